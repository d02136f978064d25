package v1beta2

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
)

// BGPPeer is a router with which each selected node has a BGP session (RFC 4271). BGPAdvertisements define the routes that
// the nodes advertise in these sessions.
//
// An edit restarts the sessions, unless it changes only nodeSelectors, defaultGateway.within, passive, keepaliveTime, connectTime, bfdProfile or
// bfdMultiHop. A new password in the Secret restarts them, too. So does keepaliveTime if holdTime is not set, and adding or removing
// bfdProfile with bfdStrict. The nodes take turns, and all have the new settings within a minute.
//
// +kubebuilder:object:root=true
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:resource:path=bgppeers
// +kubebuilder:printcolumn:name="Address",type=string,JSONPath=`.spec.peerAddress`
// +kubebuilder:printcolumn:name="ASN",type=string,JSONPath=`.spec.peerASN`
// +kubebuilder:printcolumn:name="BFD Profile",type=string,JSONPath=`.spec.bfdProfile`
// +kubebuilder:printcolumn:name="Multi Hops",type=string,JSONPath=`.spec.ebgpMultiHop`
// +kubebuilder:printcolumn:name="Established",type=string,JSONPath=`.status.established`
// +kubebuilder:printcolumn:name="Problem",type=string,JSONPath=`.status.problem`
type BGPPeer struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   BGPPeerSpec   `json:"spec"`
	Status BGPPeerStatus `json:"status,omitempty"`
}

// BGPPeerSpec contains the parameters of the sessions.
//
// +kubebuilder:validation:XValidation:rule=`(has(self.peerASN) && self.peerASN != 0) != has(self.dynamicASN)`,message="exactly one of peerASN and dynamicASN must be set"
// +kubebuilder:validation:XValidation:rule=`has(self.defaultGateway) || (has(self.peerAddress) && self.peerAddress != "") != (has(self.interface) && self.interface != "")`,message="exactly one of peerAddress and interface must be set, or else defaultGateway"
// +kubebuilder:validation:XValidation:rule=`!has(self.defaultGateway) || (!has(self.peerAddress) || self.peerAddress == "") && (!has(self.interface) || self.interface == "")`,message="defaultGateway replaces peerAddress and interface: set only one of the three",fieldPath=".defaultGateway"
// +kubebuilder:validation:XValidation:rule=`has(self.myASN) || has(self.myASNFrom)`,message="missing local ASN: set myASN or myASNFrom",fieldPath=".myASN",reason=FieldValueRequired
// +kubebuilder:validation:XValidation:rule=`!has(self.myASN) || !has(self.myASNFrom)`,message="myASN and myASNFrom are mutually exclusive",fieldPath=".myASNFrom"
// +kubebuilder:validation:XValidation:rule=`!has(self.ebgpMultiHop) || !self.ebgpMultiHop || !has(self.peerASN) || self.peerASN != (has(self.localASN) ? self.localASN : has(self.myASN) ? self.myASN : -1)`,message="ebgpMultiHop is for external peers: peerASN must differ from myASN, or from localASN if that is set"
// +kubebuilder:validation:XValidation:rule=`!has(self.ttlSecurity) || !self.ttlSecurity || !has(self.ebgpMultiHop) || !self.ebgpMultiHop`,message="ttlSecurity and ebgpMultiHop are mutually exclusive: ttlSecurity is for a router that is one hop away"
// +kubebuilder:validation:XValidation:rule=`!has(self.password) || self.password == "" || !has(self.passwordSecret) || !has(self.passwordSecret.name) || self.passwordSecret.name == ""`,message="password and passwordSecret are mutually exclusive"
// +kubebuilder:validation:XValidation:rule=`!has(self.holdTime) || !has(self.keepaliveTime) || !self.holdTime.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$") || !self.keepaliveTime.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$") || duration(self.keepaliveTime) <= duration(self.holdTime)`,message="keepaliveTime must not be longer than holdTime"
type BGPPeerSpec struct {
	// MyASN is the AS number of the nodes: 1 to 4294967295, such as 64512. Set either myASN or myASNFrom.
	//
	// +optional
	// +kubebuilder:validation:Format=int64
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=4294967295
	// +kubebuilder:validation:XValidation:rule=`self != 0`,message="missing local ASN: myASN must be 1 to 4294967295"
	MyASN uint32 `json:"myASN,omitempty"`

	// MyASNFrom lets each node take its AS number from a label or an annotation of its Node object. A node without a valid value
	// opens no session, and reports why. If the value becomes invalid later, the node keeps its last number until its speaker restarts.
	// Set either myASN or myASNFrom. MetalLB does not have this field.
	//
	// +optional
	MyASNFrom *v1beta1.ASNSource `json:"myASNFrom,omitempty"`

	// PeerASN is the AS number of the router: 1 to 4294967295. If it equals myASN, the session is internal (iBGP). Set either
	// peerASN or dynamicASN.
	//
	// +optional
	// +kubebuilder:validation:Format=int64
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=4294967295
	PeerASN uint32 `json:"peerASN,omitempty"`

	// DynamicASN accepts the AS number that the router sends: "internal" accepts only myASN, "external" accepts any other.
	// Set either peerASN or dynamicASN.
	//
	// +optional
	DynamicASN DynamicASN `json:"dynamicASN,omitempty"`

	// LocalASN replaces myASN for this router, also in the AS path of the routes: 1 to 4294967295. It is useful for external
	// sessions during a migration to another AS number. Default: myASN.
	//
	// +optional
	// +kubebuilder:validation:Format=int64
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=4294967295
	LocalASN uint32 `json:"localASN,omitempty"`

	// PeerAddress is the IPv4 or IPv6 address of the router, such as "192.0.2.1". Set one of peerAddress, interface and defaultGateway.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule=`!self.matches("^[fF][eE][89aAbB]")`,message="for a router with a link-local address, set interface instead of peerAddress"
	// +kubebuilder:validation:XValidation:rule=`self == "" || isIP(self) || self.matches("^[fF][eE][89aAbB]")`,message="invalid BGPPeer address: peerAddress must be an IP address such as 192.0.2.1"
	PeerAddress string `json:"peerAddress,omitempty"`

	// Interface is the network interface of the node, such as "eth1", for an unnumbered session: the node learns the IPv6
	// link-local address of the router on this interface. Set one of peerAddress, interface and defaultGateway.
	//
	// +optional
	Interface string `json:"interface,omitempty"`

	// DefaultGateway lets each node find its routers: it has a session with each gateway of its default routes, at most 8. If another
	// BGPPeer names the same router, that BGPPeer has the session. Set one of peerAddress, interface and defaultGateway. MetalLB does
	// not have this field.
	//
	// +optional
	DefaultGateway *v1beta1.DefaultGateway `json:"defaultGateway,omitempty"`

	// SourceAddress is the address of the node in this session. Each selected node must have this address. Default: the address that
	// the routing table of the node selects.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule=`self == "" || isIP(self)`,message="sourceAddress must be an IP address such as 192.0.2.10"
	SourceAddress string `json:"sourceAddress,omitempty"`

	// PeerPort is the TCP port of the router: 1 to 16384. Default: 179.
	//
	// +optional
	// +kubebuilder:default=179
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=16384
	PeerPort uint16 `json:"peerPort,omitempty"`

	// Passive lets the router open the connection: the node accepts it on TCP port 179. The node waits for connectTime, or about a
	// second if connectTime is not set. If the router has not connected by then, the node opens the connection itself. The speakers
	// need permission to listen on the port: set the chart value speaker.allowPassivePeers. MetalLB does not have this field.
	// Default: false, which means that the node connects.
	//
	// +optional
	Passive bool `json:"passive,omitempty"`

	// HoldTime is how long the router may stay silent before the session ends, such as "90s". The node and the router
	// use the lower of their values. HoldTime is truncated to whole seconds and must be 0s (no limit) or at least 3s. Default: 90s;
	// if keepaliveTime is set, three times that, but at least 3s.
	//
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:XValidation:rule=`self.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$")`,message="holdTime must be a duration such as 90s"
	// +kubebuilder:validation:XValidation:rule=`!self.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$") || duration(self).getSeconds() == 0 || duration(self).getSeconds() >= 3`,message="holdTime must be 0s or at least 3s"
	HoldTime *metav1.Duration `json:"holdTime,omitempty"`

	// KeepaliveTime is the interval at which the node sends KEEPALIVE messages, such as "30s". It must not be longer than
	// holdTime. Less than 1s counts as 1s. Default: a third of the negotiated hold time.
	//
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:XValidation:rule=`self.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$") && duration(self) >= duration("0s")`,message="keepaliveTime must be a duration such as 30s"
	KeepaliveTime *metav1.Duration `json:"keepaliveTime,omitempty"`

	// ConnectTime is the pause between two connection attempts, in whole seconds: "1s" to "65535s". Default: a backoff that
	// starts with short pauses.
	//
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:XValidation:rule=`self.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$") && duration(self) >= duration("1s") && duration(self) <= duration("65535s") && duration(self).getMilliseconds() % 1000 == 0`,message="connectTime must be 1s to 65535s, in whole seconds"
	ConnectTime *metav1.Duration `json:"connectTime,omitempty"`

	// RouterID is the BGP identifier of the node, written as an IPv4 address such as "192.0.2.10". It may differ between the
	// BGPPeers of a node. Default: the IPv4 address of the node or, if it has none, a number derived from its name.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule=`self == "" || (isIP(self) && ip(self).family() == 4)`,message="routerID must be an IPv4 address such as 192.0.2.10"
	RouterID string `json:"routerID,omitempty"`

	// NodeSelectors select the nodes that have a session with this router. A node must match one of them. Default: all nodes.
	//
	// +optional
	NodeSelectors []v1beta1.LabelSelector `json:"nodeSelectors,omitempty"`

	// Password is the TCP MD5 password of the session (RFC 2385). Everyone who can read this object sees the password, so prefer
	// passwordSecret. Do not set both. Default: no signatures.
	//
	// +optional
	Password string `json:"password,omitempty"`

	// PasswordSecret is the Secret with the TCP MD5 password. Its type must be kubernetes.io/basic-auth, with the password in the
	// key "password". The Secret must be in Herald's namespace; passwordSecret.namespace is ignored. An empty password means no signatures.
	// Do not set both password and passwordSecret.
	//
	// +optional
	PasswordSecret corev1.SecretReference `json:"passwordSecret,omitempty,omitzero"`

	// BFDProfile is the name of the BFDProfile for a BFD session with the router, which detects failures quickly. Default: no
	// BFD.
	//
	// +optional
	BFDProfile string `json:"bfdProfile,omitempty"`

	// BFDStrict keeps the BGP session down whenever the BFD session with the router is not up. The router must run BFD even while
	// BGP is down. Without bfdStrict, the node normally waits for BFD only after a BFD failure, and then for
	// at most 10 seconds. MetalLB does not have this field. Default: false.
	//
	// +optional
	BFDStrict bool `json:"bfdStrict,omitempty"`

	// BFDMultiHop selects multihop BFD (RFC 5883) if true, and single-hop BFD (RFC 5881) if false. BFD stays down unless the node and
	// the router use the same kind. Set it to true for an external FRR router with ttlSecurity. MetalLB does not have this field.
	// Default: multihop for a router with ebgpMultiHop, and for an internal router outside the networks of the node.
	//
	// +optional
	BFDMultiHop *bool `json:"bfdMultiHop,omitempty"`

	// EnableGracefulRestart makes the router keep the routes while the speaker on the node restarts (RFC 4724), if the router
	// supports graceful restart. Without it, an update of the speakers interrupts the routes, and only TCP connections with a second
	// chance survive that. You can add the field to an existing BGPPeer, or remove it.
	// To replace an explicit false by true, first remove the field. Default: false.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="enableGracefulRestart is immutable: remove the field, and then add it with the new value"
	EnableGracefulRestart bool `json:"enableGracefulRestart,omitempty"`

	// GracefulRestartTime sets how long the router keeps the routes while the speaker restarts, in whole seconds: "1s" to "4095s".
	// It has an effect only with enableGracefulRestart. MetalLB does not have this field. Default: 120s.
	//
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:XValidation:rule=`self.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$") && duration(self) >= duration("1s") && duration(self) <= duration("4095s") && duration(self).getMilliseconds() % 1000 == 0`,message="gracefulRestartTime must be 1s to 4095s, in whole seconds"
	GracefulRestartTime *metav1.Duration `json:"gracefulRestartTime,omitempty"`

	// GracefulRestartNotification makes the router keep the routes also when a session ends with a NOTIFICATION, for example because
	// the speaker hangs (RFC 8538). The disadvantage is that the router also keeps the routes of a failed node, for the hold time
	// plus gracefulRestartTime. This field has an effect only with enableGracefulRestart. MetalLB does not have this field. Default:
	// false.
	//
	// +optional
	GracefulRestartNotification bool `json:"gracefulRestartNotification,omitempty"`

	// EBGPMultiHop allows an external router to be more than one hop away. Do not set it for internal routers: they may
	// always be several hops away. A router whose peerASN equals myASN does not need it either, even with another localASN.
	// Default: false.
	//
	// +optional
	EBGPMultiHop bool `json:"ebgpMultiHop,omitempty"`

	// TTLSecurity accepts only packets with a TTL of 255, which cannot come from more than one hop away (RFC 5082). This
	// protects the session from attackers in other networks. Configure the same on the router, for example with "neighbor
	// 192.0.2.10 ttl-security hops 1". TTLSecurity cannot be combined with ebgpMultiHop. With BFD, see also bfdMultiHop. MetalLB
	// does not have this field. Default: false.
	//
	// +optional
	TTLSecurity bool `json:"ttlSecurity,omitempty"`

	// VRF is the name of a Linux VRF device on the node. The session runs in this VRF. Default: none.
	//
	// +optional
	VRF string `json:"vrf,omitempty"`

	// DisableMP has no effect.
	//
	// Deprecated: use dualStackAddressFamily.
	//
	// +optional
	// +kubebuilder:default=false
	DisableMP bool `json:"disableMP,omitempty"`

	// DualStackAddressFamily advertises both IPv4 and IPv6 routes in the session. Without it, the session carries only routes of the
	// IP family of the router's address. A session with a link-local address always carries both families. Default: false.
	//
	// +optional
	// +kubebuilder:default=false
	DualStackAddressFamily bool `json:"dualStackAddressFamily,omitempty"`
}

// DynamicASN selects which AS numbers the node accepts from a router.
//
// +kubebuilder:validation:Enum=internal;external
type DynamicASN string

// The values of DynamicASN.
const (
	DynamicASNInternal DynamicASN = "internal"
	DynamicASNExternal DynamicASN = "external"
)

// BGPPeerStatus summarizes the sessions of all nodes. Each session has its own BGPSessionState.
type BGPPeerStatus struct {
	// Established is the number of established sessions and the number of expected ones, such as "2/3". A session is expected
	// for each selected node with a speaker, or for each of its gateways. Sessions of nodes that are not Ready do not count as established.
	//
	// +optional
	Established string `json:"established,omitempty"`

	// Problem describes what is wrong with this object or with one of its sessions. It is empty if nothing is wrong.
	//
	// +optional
	Problem string `json:"problem,omitempty"`

	// Conditions contain Established and Valid. Established is False if an expected session is down; its message gives the
	// reason for each node. Valid is False if the object is invalid; its message gives the reason. Most mistakes are refused
	// when the object is applied, but some appear later, for example when another object is deleted.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// LastValid is Herald's record of the last valid version of this object, without its password. Herald uses that version while
	// the current version is invalid. Do not edit this field.
	//
	// +optional
	LastValid string `json:"lastValid,omitempty"`
}

// BGPPeerList is a list of BGPPeers.
//
// +kubebuilder:object:root=true
type BGPPeerList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []BGPPeer `json:"items"`
}
