package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ProbeRequest asks a speaker whether other machines use some addresses.
//
// +structType=atomic
type ProbeRequest struct {
	// ID identifies the request. The speaker answers each request whose ID differs from that of the one before.
	ID int64 `json:"id"`

	// Addresses are the IP addresses to probe.
	//
	// +kubebuilder:validation:MaxItems=128
	// +kubebuilder:validation:items:MaxLength=45
	// +listType=atomic
	Addresses []string `json:"addresses"`

	// Pace says how much of a link's budget of frames the probes may use: Prompt, Measured or AtRest. Any other value means Prompt.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=32
	Pace string `json:"pace,omitempty"`
}

// NodeReport is what a speaker tells the controller and "kubectl herald" about its node.
//
// +structType=atomic
type NodeReport struct {
	// Version is the version of this format, currently 6. A later version adds fields, and keeps the meaning of the others.
	//
	// +kubebuilder:validation:Minimum=1
	Version int32 `json:"version"`

	// Pod is the name of the speaker's pod. If another pod owns the object, that is an older speaker, which does not read spec.probe.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Pod string `json:"pod,omitempty"`

	// StartTime is when the speaker's process started. It tells a report from before a reboot from one with the same results after it.
	//
	// +optional
	StartTime *metav1.Time `json:"startTime,omitempty"`

	// Links says where the node can announce addresses. It is absent while the speaker starts.
	//
	// +optional
	Links *LinksReport `json:"links,omitempty"`

	// ProxyDown is true while the health check of kube-proxy fails.
	//
	// +optional
	ProxyDown bool `json:"proxyDown,omitempty"`

	// NonStrictARP is true while kube-proxy in IPVS mode lets the kernel answer ARP for an address
	// that is announced over layer 2.
	//
	// +optional
	NonStrictARP bool `json:"nonStrictARP,omitempty"`

	// GossipAddressLost is true while no interface of the node has the address that gossip uses.
	//
	// +optional
	GossipAddressLost bool `json:"gossipAddressLost,omitempty"`

	// Signs are the results of the speaker's checks of its node.
	//
	// +optional
	Signs *SignsReport `json:"signs,omitempty"`

	// NodesWithoutAPIServer lists the other nodes whose speakers run, but have lost the API server. Their own reports are out of date.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=128
	// +kubebuilder:validation:items:MaxLength=253
	// +listType=atomic
	NodesWithoutAPIServer []string `json:"nodesWithoutAPIServer,omitempty"`

	// CutOff is true while the node reaches no other node. It is absent before version 7.
	//
	// +optional
	CutOff bool `json:"cutOff,omitempty"`

	// Routes describes the BGP routes that the node sends. It is absent while the speaker starts, and
	// before version 7.
	//
	// +optional
	Routes *RoutesReport `json:"routes,omitempty"`

	// Unforwarded names, for each network and IP family, one announced address whose packets the kernel does not forward.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=128
	// +listType=atomic
	Unforwarded []UnforwardedReport `json:"unforwarded,omitempty"`

	// Host is what pools with nodeAddresses or followNetwork need to know about the node.
	//
	// +optional
	Host *HostReport `json:"host,omitempty"`

	// Gateways are the IP addresses of the node's default gateways.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=128
	// +kubebuilder:validation:items:MaxLength=45
	// +listType=atomic
	Gateways []string `json:"gateways,omitempty"`

	// PauseTolerance says how long the other nodes wait for this node while it is silent.
	//
	// +optional
	PauseTolerance *PauseToleranceReport `json:"pauseTolerance,omitempty"`

	// Silences lists the other nodes that have stopped answering in the last minute, or answer again.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=64
	// +listType=atomic
	Silences []SilenceReport `json:"silences,omitempty"`

	// Unanswered lists the other nodes that do not answer, but are not in silences: the fault may be in
	// the network, as when half of the nodes are silent. It is absent before version 7.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=128
	// +kubebuilder:validation:items:MaxLength=253
	// +listType=atomic
	Unanswered []string `json:"unanswered,omitempty"`

	// LossyPaths lists the paths to other nodes that steadily lose some pings. The fault may be at
	// either end.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=128
	// +listType=atomic
	LossyPaths []LossyPathReport `json:"lossyPaths,omitempty"`

	// Filter says whether the node can keep clients away from the pods of a dead node. It is absent
	// while the speaker starts, and before version 5.
	//
	// +optional
	Filter *FilterReport `json:"filter,omitempty"`

	// SecondChance says whether the node passes the TCP segments of unknown connections to other
	// nodes. It is absent while the speaker starts, and before version 6.
	//
	// +optional
	SecondChance *SecondChanceReport `json:"secondChance,omitempty"`

	// BFDPriorityRefused is true if the kernel has refused real-time priority to the process for BFD.
	//
	// +optional
	BFDPriorityRefused bool `json:"bfdPriorityRefused,omitempty"`

	// Conflicts lists the addresses of Services that other machines use.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=256
	// +listType=atomic
	Conflicts []ConflictReport `json:"conflicts,omitempty"`

	// Probe answers spec.probe. It is present as soon as the speaker can probe addresses.
	//
	// +optional
	Probe *ProbeReport `json:"probe,omitempty"`
}

// RoutesReport says which BGP routes of a node are the last choice because the node is not fit.
type RoutesReport struct {
	// LastChoice lists the addresses of these routes.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=128
	// +kubebuilder:validation:items:MaxLength=45
	// +listType=atomic
	LastChoice []string `json:"lastChoice,omitempty"`

	// Incomplete is true if there are more such addresses than the list can hold.
	//
	// +optional
	Incomplete bool `json:"incomplete,omitempty"`
}

// SignsReport holds the result of each check: works, faltering, failed, recovered, or silent if the check has never worked. A result is absent
// if there is nothing to check with.
type SignsReport struct {
	// Proxy is the health check of kube-proxy, or of its replacement.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Proxy string `json:"proxy,omitempty"`

	// APIServer is the speaker's connection to the API server.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=253
	APIServer string `json:"apiServer,omitempty"`

	// PodNetwork is the way from the node to the pods of other nodes. It has the worse result of the IP families that have ever worked.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=253
	PodNetwork string `json:"podNetwork,omitempty"`

	// PodNetworkIPv4 is the result for IPv4 alone. If nothing has ever answered, it can also be routed or
	// unrouted: the node has a route to the pods of other nodes, or none.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=253
	PodNetworkIPv4 string `json:"podNetworkIPv4,omitempty"`

	// PodNetworkIPv6 is the same for IPv6.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=253
	PodNetworkIPv6 string `json:"podNetworkIPv6,omitempty"`

	// PodRoutesIPv4 describes the node's IPv4 routes to the pods of other nodes.
	//
	// +optional
	PodRoutesIPv4 *PodRoutesReport `json:"podRoutesIPv4,omitempty"`

	// PodRoutesIPv6 is the same for IPv6.
	//
	// +optional
	PodRoutesIPv6 *PodRoutesReport `json:"podRoutesIPv6,omitempty"`

	// ProxyStalledIPv4 means that the proxy answers that it cannot write its rules for IPv4.
	//
	// +optional
	ProxyStalledIPv4 bool `json:"proxyStalledIPv4,omitempty"`

	// ProxyStalledIPv6 means the same for IPv6.
	//
	// +optional
	ProxyStalledIPv6 bool `json:"proxyStalledIPv6,omitempty"`

	// RulesIPv4 says whether the node translates the IPv4 addresses of Services, as kube-proxy's rules do.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=253
	RulesIPv4 string `json:"rulesIPv4,omitempty"`

	// RulesIPv6 is the same for IPv6.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=253
	RulesIPv6 string `json:"rulesIPv6,omitempty"`
}

// PodRoutesReport describes the routes of a node to the pods of other nodes, in one IP family.
type PodRoutesReport struct {
	// Kind is direct or tunneled. It is absent if the node has no such route through a gateway.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Kind string `json:"kind,omitempty"`

	// Missing names up to four nodes with serving pods to which only the default route leads, if any.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=128
	// +kubebuilder:validation:items:MaxLength=253
	// +listType=atomic
	Missing []string `json:"missing,omitempty"`
}

// LinksReport describes the interfaces on which a node announces addresses.
type LinksReport struct {
	// Networks are the networks in which the node can announce addresses.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=512
	// +listType=atomic
	Networks []NetworkReport `json:"networks,omitempty"`

	// LostNetworks are the networks of interfaces that have no carrier, or reach no other node.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=512
	// +listType=atomic
	LostNetworks []NetworkReport `json:"lostNetworks,omitempty"`

	// ForwardingOff lists the sysctls that turn the forwarding of packets off.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=512
	// +kubebuilder:validation:items:MaxLength=253
	// +listType=atomic
	ForwardingOff []string `json:"forwardingOff,omitempty"`
}

// NetworkReport is one network of a node.
type NetworkReport struct {
	// Interface is the name of the network interface.
	//
	// +kubebuilder:validation:MaxLength=253
	Interface string `json:"interface"`

	// Prefix is the network in CIDR notation. 0.0.0.0/0 and ::/0 stand for an interface without an address of that IP family.
	//
	// +kubebuilder:validation:MaxLength=49
	Prefix string `json:"prefix"`
}

// UnforwardedReport is an address whose packets do not reach the pods.
type UnforwardedReport struct {
	// Address is the IP address.
	//
	// +kubebuilder:validation:MaxLength=45
	Address string `json:"address"`

	// Message gives the cause and the remedy.
	//
	// +kubebuilder:validation:MaxLength=1024
	Message string `json:"message"`
}

// HostReport describes the addresses, ports and proxy of a node, and the settings of its speaker.
type HostReport struct {
	// Networks are the networks in which the node has an address that is not deprecated.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=128
	// +listType=atomic
	Networks []NetworkReport `json:"networks,omitempty"`

	// TranslatedAddresses are the ExternalIPs of the node that none of its interfaces has.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=128
	// +kubebuilder:validation:items:MaxLength=45
	// +listType=atomic
	TranslatedAddresses []string `json:"translatedAddresses,omitempty"`

	// Ports are the ports on which the speaker listens.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=128
	// +listType=atomic
	Ports []PortReport `json:"ports,omitempty"`

	// IPVS is true if the node's proxy adds the addresses of Services to an interface.
	//
	// +optional
	IPVS bool `json:"ipvs,omitempty"`

	// KubeRouter is true if that proxy is the one of kube-router.
	//
	// +optional
	KubeRouter bool `json:"kubeRouter,omitempty"`

	// Cilium is true if the node has the interface of Cilium's agent.
	//
	// +optional
	Cilium bool `json:"cilium,omitempty"`

	// IgnoresExcludeLabel is true if the speaker runs with --ignore-exclude-lb.
	//
	// +optional
	IgnoresExcludeLabel bool `json:"ignoresExcludeLabel,omitempty"`
}

// PortReport is a port of a node.
type PortReport struct {
	// Protocol is TCP or UDP.
	//
	// +kubebuilder:validation:MaxLength=32
	Protocol string `json:"protocol"`

	// Port is the number of the port.
	//
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=65535
	Port int32 `json:"port"`
}

// PauseToleranceReport is the pause tolerance of a node.
type PauseToleranceReport struct {
	// Duration is the tolerance, such as "1s".
	//
	// +kubebuilder:validation:MaxLength=32
	Duration string `json:"duration"`

	// Origin says where the value comes from.
	//
	// +kubebuilder:validation:MaxLength=1024
	Origin string `json:"origin"`
}

// SilenceReport says that another node has stopped answering, or answers again.
type SilenceReport struct {
	// Node is the name of the other node.
	//
	// +kubebuilder:validation:MaxLength=253
	Node string `json:"node"`

	// Milliseconds is how long the node had been silent when the speaker reported it.
	//
	// +optional
	// +kubebuilder:validation:Minimum=0
	Milliseconds int64 `json:"milliseconds,omitempty"`

	// Over is true if the node answers again, and has not rebooted.
	//
	// +optional
	Over bool `json:"over,omitempty"`
}

// LossyPathReport is a path to another node that steadily loses some pings.
type LossyPathReport struct {
	// Node is the name of the other node.
	//
	// +kubebuilder:validation:MaxLength=253
	Node string `json:"node"`

	// Interface is the network interface of the reporting node. It is absent for a tunnel.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Interface string `json:"interface,omitempty"`
}

// FilterReport is the state of the container "filter" in the speaker's pod.
type FilterReport struct {
	// State is working, leftOut (the pod has no such container), notRunning (it does not answer),
	// refused (by the kernel) or noEffect (with the node's proxy). A later version may add states.
	//
	// +kubebuilder:validation:MaxLength=253
	State string `json:"state"`

	// Message has details, such as the kernel's error or the name of the proxy.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	Message string `json:"message,omitempty"`
}

// SecondChanceReport says whether a node helps open TCP connections to survive a move of their
// address or route.
type SecondChanceReport struct {
	// State is working, off (--second-chance=false), noGossip, or one of the other states of the
	// filter. A later version may add states.
	//
	// +kubebuilder:validation:MaxLength=253
	State string `json:"state"`

	// Message has details, such as the kernel's error or the name of the proxy.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	Message string `json:"message,omitempty"`

	// Tunnel means that the speaker runs with --second-chance-tunnel. The hops then have the
	// link-local subnets of the tunnel.
	//
	// +optional
	Tunnel bool `json:"tunnel,omitempty"`

	// Hops has an entry for each subnet in which the node passes segments.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=128
	// +listType=atomic
	Hops []HopsReport `json:"hops,omitempty"`

	// OmittedPools names the pools for which the filter has no room.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=128
	// +kubebuilder:validation:items:MaxLength=253
	// +listType=atomic
	OmittedPools []string `json:"omittedPools,omitempty"`
}

// HopsReport lists the nodes of one subnet to which a node can pass segments.
type HopsReport struct {
	// Subnet is the subnet in CIDR notation.
	//
	// +kubebuilder:validation:MaxLength=49
	Subnet string `json:"subnet"`

	// Nodes names the other nodes that answer the probes of this node.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MaxLength=253
	// +listType=atomic
	Nodes []string `json:"nodes,omitempty"`
}

// ConflictReport is an address that another machine uses.
type ConflictReport struct {
	// Address is the IP address.
	//
	// +kubebuilder:validation:MaxLength=45
	Address string `json:"address"`

	// MAC is the MAC address of the machine.
	//
	// +kubebuilder:validation:MaxLength=59
	MAC string `json:"mac"`

	// Node is the name of the machine, if it is a node.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Node string `json:"node,omitempty"`
}

// ProbeReport is a speaker's answer to the last request that it has completed.
type ProbeReport struct {
	// ID is the ID of that request. It is absent before the first request.
	//
	// +optional
	ID int64 `json:"id,omitempty"`

	// Used lists the addresses of the request that other machines use.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=256
	// +listType=atomic
	Used []ConflictReport `json:"used,omitempty"`

	// Proxies are the MAC addresses of machines that answer for every address. Their answers do not count.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=128
	// +kubebuilder:validation:items:MaxLength=59
	// +listType=atomic
	Proxies []string `json:"proxies,omitempty"`

	// PendingID is the ID of a newer request, whose frames wait for the budget of an interface.
	//
	// +optional
	PendingID int64 `json:"pendingID,omitempty"`

	// Progress grows every few seconds while the speaker works on that newer request.
	//
	// +optional
	Progress int64 `json:"progress,omitempty"`
}
