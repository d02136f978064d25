package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ServiceL2Status shows which node announces the addresses of a Service on the local network. Herald creates one object for each
// Service that it announces this way, or one for each address if the Service has several of one IP family. The object
// has the labels metallb.io/node, metallb.io/service-name and metallb.io/service-namespace.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:path=servicel2statuses,singular=servicel2status
// +kubebuilder:printcolumn:name="Allocated Node",type=string,JSONPath=`.status.node`
// +kubebuilder:printcolumn:name="Service Name",type=string,JSONPath=`.status.serviceName`
// +kubebuilder:printcolumn:name="Service Namespace",type=string,JSONPath=`.status.serviceNamespace`
// +kubebuilder:printcolumn:name="Address",type=string,JSONPath=`.status.address`,priority=1
type ServiceL2Status struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   ServiceL2StatusSpec   `json:"spec,omitempty"`
	Status ServiceL2StatusStatus `json:"status,omitempty"`
}

// ServiceL2StatusSpec is empty.
type ServiceL2StatusSpec struct{}

// ServiceL2StatusStatus is the current state. Its node and Service are immutable: to change them, Herald creates a new object.
type ServiceL2StatusStatus struct {
	// Node is the name of the node that announces the addresses.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="node is immutable: delete the object and create another"
	Node string `json:"node,omitempty"`

	// ServiceName is the name of the Service.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="serviceName is immutable: delete the object and create another"
	ServiceName string `json:"serviceName,omitempty"`

	// ServiceNamespace is the namespace of the Service.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="serviceNamespace is immutable: delete the object and create another"
	ServiceNamespace string `json:"serviceNamespace,omitempty"`

	// Address is the one address that this object is about. It is set only if the Service has several addresses of one IP family.
	//
	// +optional
	Address string `json:"address,omitempty"`

	// Interfaces are the network interfaces on which the node answers. The list is empty if the L2Advertisements allow all
	// interfaces.
	//
	// +optional
	Interfaces []InterfaceInfo `json:"interfaces,omitempty"`

	// Unannounced are the addresses of the Service that no node announces.
	//
	// +optional
	Unannounced []UnannouncedAddress `json:"unannounced,omitempty"`

	// Holders are the other nodes that keep their earlier clients until the drain time ends. They
	// are listed only while a check finds a fault on some node.
	//
	// +optional
	// +listType=atomic
	Holders []AddressHolder `json:"holders,omitempty"`
}

// AddressHolder is a node whose MAC address clients may still use for an address.
type AddressHolder struct {
	// Address is the IPv4 or IPv6 address.
	Address string `json:"address"`

	// Node is the name of the node.
	Node string `json:"node"`
}

// UnannouncedAddress is an address of a Service that is not announced, although another address of the Service is.
type UnannouncedAddress struct {
	// Address is the IPv4 or IPv6 address.
	Address string `json:"address"`

	// Reason explains in one word why the address is not announced.
	Reason string `json:"reason"`

	// Message explains in a sentence why the address is not announced.
	//
	// +optional
	Message string `json:"message,omitempty"`
}

// InterfaceInfo names one network interface of a node.
type InterfaceInfo struct {
	// Name is the interface's name on the node, such as "eth0".
	//
	// +optional
	Name string `json:"name,omitempty"`
}

// ServiceL2StatusList is a list of ServiceL2Statuses.
//
// +kubebuilder:object:root=true
type ServiceL2StatusList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []ServiceL2Status `json:"items"`
}
