package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// L2Advertisement announces addresses on the local network. For each address, one node answers ARP (IPv4) or NDP (IPv6).
// If that node fails, another node takes over. With an empty spec, the addresses of all pools are announced, from any node
// and on all its interfaces.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:path=l2advertisements
// +kubebuilder:printcolumn:name="IPAddressPools",type=string,JSONPath=`.spec.ipAddressPools`
// +kubebuilder:printcolumn:name="IPAddressPool Selectors",type=string,JSONPath=`.spec.ipAddressPoolSelectors`
// +kubebuilder:printcolumn:name="Interfaces",type=string,JSONPath=`.spec.interfaces`
// +kubebuilder:printcolumn:name="Node Selectors",type=string,priority=10,JSONPath=`.spec.nodeSelectors`
type L2Advertisement struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   L2AdvertisementSpec   `json:"spec,omitempty"`
	Status L2AdvertisementStatus `json:"status,omitempty"`
}

// L2AdvertisementSpec selects addresses, nodes and interfaces.
type L2AdvertisementSpec struct {
	// IPAddressPools are the names of the pools to announce. Names that do not exist are ignored. Without ipAddressPools
	// and ipAddressPoolSelectors, all pools are announced.
	//
	// +optional
	IPAddressPools []string `json:"ipAddressPools,omitempty"`

	// IPAddressPoolSelectors select more pools by their labels. A pool must match one of them.
	//
	// +optional
	IPAddressPoolSelectors []LabelSelector `json:"ipAddressPoolSelectors,omitempty"`

	// NodeSelectors select the nodes that may announce the addresses. A node must match one of them. Default: all nodes.
	//
	// +optional
	NodeSelectors []LabelSelector `json:"nodeSelectors,omitempty"`

	// Interfaces are the names of the network interfaces on which nodes answer, such as "eth0". Herald prefers nodes on which one of
	// these interfaces is usable. Default: all interfaces.
	//
	// +optional
	Interfaces []string `json:"interfaces,omitempty"`

	// ServiceSelectors select Services by their labels. A Service must match one of them. A Service with the annotation
	// metallb.io/allow-shared-ip is not announced if an L2Advertisement with serviceSelectors selects it, because other Services
	// with the same address might need another node. Default: all Services.
	//
	// +optional
	ServiceSelectors []LabelSelector `json:"serviceSelectors,omitempty"`

	// PreferredNodeSelectors select the nodes that should announce the addresses if they can. The score of a node is the sum of the
	// weights of all preferences that match its labels, in all L2Advertisements for the address. The node with the highest score
	// announces the address. If scores are equal, Herald spreads the addresses over these nodes, as it does without preferences.
	//
	// +optional
	PreferredNodeSelectors []PreferredNodeSelector `json:"preferredNodeSelectors,omitempty"`

	// DrainTime sets how long a node still serves its existing clients after an address has moved to another node, for example "1h".
	// Connections that are open stay open during this time. New clients use the new node. With "0s", all clients change to the new
	// node immediately. After the change, only TCP connections with a second chance stay open: see "kubectl herald why SERVICE".
	// If several L2Advertisements select a Service, the shortest time applies.
	// Default: the flag --l2-drain-time of the speakers, which is 10 minutes.
	//
	// +optional
	DrainTime *metav1.Duration `json:"drainTime,omitempty"`
}

// PreferredNodeSelector is a weight for the nodes that match a selector.
type PreferredNodeSelector struct {
	// Weight is added to the score of each node that matches the selector in the field "preference": 1 to 100.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100
	Weight int32 `json:"weight"`

	// Preference selects nodes by their labels. An empty selector matches every node.
	Preference LabelSelector `json:"preference"`
}

// L2AdvertisementStatus is the status of an L2Advertisement. A ServiceL2Status object shows the node for each Service.
type L2AdvertisementStatus struct {
	// Conditions contain the condition Valid. If the object is invalid, Valid is False, and its message gives the reason. Most
	// mistakes are refused when the object is applied, but some appear later, for example when another object is deleted.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// LastValid is Herald's record of the last valid version of this object. Herald uses that version while the current version is
	// invalid. Do not edit this field.
	//
	// +optional
	LastValid string `json:"lastValid,omitempty"`
}

// L2AdvertisementList is a list of L2Advertisements.
//
// +kubebuilder:object:root=true
type L2AdvertisementList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []L2Advertisement `json:"items"`
}
