package v1beta1

import "k8s.io/apimachinery/pkg/util/intstr"

// NodeAddresses selects the nodes whose own addresses a pool offers.
type NodeAddresses struct {
	// NodeSelectors select nodes by their labels. A node must match one of them. Default: all nodes.
	//
	// +optional
	NodeSelectors []LabelSelector `json:"nodeSelectors,omitempty"`

	// Type is InternalIP or ExternalIP. Default: ExternalIP where a node has one, and otherwise InternalIP.
	//
	// +optional
	Type NodeAddressType `json:"type,omitempty"`

	// AllowedPorts are ports that Services may have, although they are reserved: those of SSH, Kubernetes, Herald and common network plugins,
	// and the NodePorts 30000-32767. Each item is a number such as 22, or a range such as "30000-30100". A program on the nodes can no longer
	// be reached on a port that a Service has.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=256
	AllowedPorts []intstr.IntOrString `json:"allowedPorts,omitempty"`

	// ReservedPorts are more ports that no Service may have, for example that of an SSH server on port 2222. The items are like those of allowedPorts.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=256
	ReservedPorts []intstr.IntOrString `json:"reservedPorts,omitempty"`
}

// NodeAddressType is a type of address in the status of a Node.
//
// +kubebuilder:validation:Enum=InternalIP;ExternalIP
type NodeAddressType string

// The values of NodeAddressType.
const (
	NodeInternalIP NodeAddressType = "InternalIP"
	NodeExternalIP NodeAddressType = "ExternalIP"
)

// FollowNetwork describes addresses in a network of the nodes whose prefix can change.
type FollowNetwork struct {
	// Within is a CIDR that contains the network to follow, and all its future prefixes. For example, "2000::/3" means a public IPv6 network.
	// Default: any network of the family of the hosts.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=100
	Within string `json:"within,omitempty"`

	// Interface is the name of the network interface on which the nodes have the network. Default: any interface.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=15
	Interface string `json:"interface,omitempty"`

	// Hosts are the host parts of the addresses, with zeros in place of the network: "::200-::250", or "0.0.0.200-0.0.0.250". They are
	// written like the items of spec.addresses, and are all of one family.
	//
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=100
	Hosts []string `json:"hosts"`
}

// FollowedNetwork is the network that an item of spec.followNetwork follows.
type FollowedNetwork struct {
	// Within is the CIDR of the item.
	Within string `json:"within"`

	// Interface is the interface of the item.
	//
	// +optional
	Interface string `json:"interface,omitempty"`

	// Network is the prefix of the network.
	Network string `json:"network"`

	// FoundOn is the interface on which most nodes have had the network. The pool takes a successor only from there. It is empty if the item
	// names an interface.
	//
	// +optional
	FoundOn string `json:"foundOn,omitempty"`

	// FoundOnByNode has the interfaces of up to 256 nodes that differ from foundOn, by the name of the node.
	//
	// +optional
	FoundOnByNode map[string]string `json:"foundOnByNode,omitempty"`

	// Earlier lists up to three earlier networks, the newest first. A Service with an address in one of them moves to the current network.
	//
	// +optional
	// +listType=atomic
	Earlier []string `json:"earlier,omitempty"`
}
