package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// BFDProfile contains parameters for Bidirectional Forwarding Detection (RFC 5880), which detects the failure of a router
// within a fraction of a second. A BGPPeer names its profile in the field bfdProfile. A profile cannot be deleted while a BGPPeer
// refers to it.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:path=bfdprofiles
// +kubebuilder:printcolumn:name="Passive Mode",type=boolean,JSONPath=`.spec.passiveMode`
// +kubebuilder:printcolumn:name="Transmit Interval",type=integer,JSONPath=`.spec.transmitInterval`
// +kubebuilder:printcolumn:name="Receive Interval",type=integer,JSONPath=`.spec.receiveInterval`
// +kubebuilder:printcolumn:name="Multiplier",type=integer,JSONPath=`.spec.detectMultiplier`
type BFDProfile struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   BFDProfileSpec   `json:"spec,omitempty"`
	Status BFDProfileStatus `json:"status,omitempty"`
}

// BFDProfileSpec contains the parameters. Each field has a default.
//
// +kubebuilder:validation:XValidation:rule=`!has(self.echoMode) || !self.echoMode || !has(self.echoInterval) || self.echoInterval != 0`,message="echoMode needs an echoInterval other than 0"
type BFDProfileSpec struct {
	// ReceiveInterval is the shortest interval at which the node can receive control packets, in milliseconds: 10 to
	// 60000. Default: 300.
	//
	// +optional
	// +kubebuilder:validation:Minimum=10
	// +kubebuilder:validation:Maximum=60000
	ReceiveInterval *uint32 `json:"receiveInterval,omitempty"`

	// TransmitInterval is the shortest interval at which the node sends control packets, in milliseconds: 10 to 60000. If
	// the receive interval of the router is longer, the node uses that interval. Default: 300.
	//
	// +optional
	// +kubebuilder:validation:Minimum=10
	// +kubebuilder:validation:Maximum=60000
	TransmitInterval *uint32 `json:"transmitInterval,omitempty"`

	// DetectMultiplier is the number of missed packets after which the session goes down: 2 to 255. For example, an
	// interval of 300 ms and a multiplier of 3 detect a failure after 900 ms. Default: 3.
	//
	// +optional
	// +kubebuilder:validation:Minimum=2
	// +kubebuilder:validation:Maximum=255
	DetectMultiplier *uint32 `json:"detectMultiplier,omitempty"`

	// EchoInterval is the shortest interval of echo packets in both directions, in milliseconds: 10 to 60000. Without
	// echoMode, only the router may send echo packets. 0 tells the router to send none; MetalLB does not accept 0. Default: 50.
	//
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=60000
	// +kubebuilder:validation:XValidation:rule=`self == 0 || self >= 10`,message="echoInterval must be 0, or 10 to 60000"
	EchoInterval *uint32 `json:"echoInterval,omitempty"`

	// EchoMode makes the node also send echo packets, which the router forwards back to the node (RFC 5880, section 6.4). This tests
	// the forwarding plane of the router. EchoMode has no effect if the router may be several hops away. Default: false.
	//
	// +optional
	EchoMode *bool `json:"echoMode,omitempty"`

	// PassiveMode makes the node wait for the first control packet from the router before it sends its own (RFC 5880, section 6.1).
	// Default: false.
	//
	// +optional
	PassiveMode *bool `json:"passiveMode,omitempty"`

	// MinimumTTL is the lowest TTL of accepted packets in a multihop session: 1 to 254. The TTL starts at 255 and decreases by 1 at
	// each hop (RFC 5883, section 5). Default: 254.
	//
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=254
	MinimumTTL *uint32 `json:"minimumTtl,omitempty"`
}

// BFDProfileStatus is the status of a BFDProfile.
type BFDProfileStatus struct {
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

// BFDProfileList is a list of BFDProfiles.
//
// +kubebuilder:object:root=true
type BFDProfileList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []BFDProfile `json:"items"`
}
