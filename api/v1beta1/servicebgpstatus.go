package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ServiceBGPStatus shows to which BGPPeers one node advertises the addresses of a Service. Herald creates one object for each
// Service and node. The object has the labels metallb.io/node, metallb.io/service-name and metallb.io/service-namespace.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:path=servicebgpstatuses,singular=servicebgpstatus
// +kubebuilder:printcolumn:name="Node",type=string,JSONPath=`.status.node`
// +kubebuilder:printcolumn:name="Service Name",type=string,JSONPath=`.status.serviceName`
// +kubebuilder:printcolumn:name="Service Namespace",type=string,JSONPath=`.status.serviceNamespace`
type ServiceBGPStatus struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   ServiceBGPStatusSpec   `json:"spec,omitempty"`
	Status ServiceBGPStatusStatus `json:"status,omitempty"`
}

// ServiceBGPStatusSpec is empty.
type ServiceBGPStatusSpec struct{}

// ServiceBGPStatusStatus is the current state.
type ServiceBGPStatusStatus struct {
	// Node is the name of the node that advertises the addresses.
	//
	// +optional
	Node string `json:"node,omitempty"`

	// ServiceName is the name of the Service.
	//
	// +optional
	ServiceName string `json:"serviceName,omitempty"`

	// ServiceNamespace is the namespace of the Service.
	//
	// +optional
	ServiceNamespace string `json:"serviceNamespace,omitempty"`

	// Peers are the names of the BGPPeers to which the node advertises the addresses, sorted. The list includes peers with
	// a session that is down.
	//
	// +optional
	Peers []string `json:"peers,omitempty"`

	// Unannounced are the addresses of the Service that this node does not advertise.
	//
	// +optional
	Unannounced []UnannouncedAddress `json:"unannounced,omitempty"`
}

// ServiceBGPStatusList is a list of ServiceBGPStatuses.
//
// +kubebuilder:object:root=true
type ServiceBGPStatusList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []ServiceBGPStatus `json:"items"`
}
