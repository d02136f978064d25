package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ConfigurationState shows whether one of Herald's processes considers the configuration valid. Herald creates one object named
// "controller" and, for each node, one named "speaker-NODE". The objects have the labels metallb.io/component-type (controller or
// speaker) and metallb.io/node-name.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:path=configurationstates
// +kubebuilder:printcolumn:name="Result",type=string,JSONPath=`.status.result`
// +kubebuilder:printcolumn:name="ErrorSummary",type=string,JSONPath=`.status.errorSummary`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Node Problems",type=string,JSONPath=`.status.conditions[?(@.type=="nodeProblems")].message`
type ConfigurationState struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// +optional
	Spec   ConfigurationStateSpec   `json:"spec,omitzero"`
	Status ConfigurationStateStatus `json:"status,omitempty"`
}

// ConfigurationStateSpec holds what the controller asks of a speaker. Users do not set it.
type ConfigurationStateSpec struct {
	// Probe is the last request to probe addresses. The answer is in status.node.probe.
	//
	// +optional
	Probe *ProbeRequest `json:"probe,omitempty"`
}

// ConfigurationResult is the result of the validation.
//
// +kubebuilder:validation:Enum=Valid;Invalid;Unknown
type ConfigurationResult string

// The values of ConfigurationResult.
const (
	ConfigurationValid   ConfigurationResult = "Valid"
	ConfigurationInvalid ConfigurationResult = "Invalid"
	ConfigurationUnknown ConfigurationResult = "Unknown"
)

// ConfigurationStateStatus is the status of a ConfigurationState.
type ConfigurationStateStatus struct {
	// Result is Valid if the whole configuration is valid, Invalid if an object is invalid, and Unknown if the process has
	// not read the configuration yet.
	//
	// +optional
	Result ConfigurationResult `json:"result,omitempty"`

	// ErrorSummary lists the errors in the configuration, one per line. It is empty if the result is Valid. Other problems of a speaker are
	// in the conditions.
	//
	// +optional
	ErrorSummary string `json:"errorSummary,omitempty"`

	// Conditions contain configReconcilerValid from a speaker, or poolReconcilerValid from the controller. The reason is
	// Reconciled, ConfigurationError or UnknownError. A speaker also sets the condition "connected", which lists the networks in which
	// its node can announce addresses. Each of the following conditions is present only while the speaker has that problem:
	// speakersUnreachable (it cannot reach other speakers), kubeProxyFailed, nodeMisconfigured (a setting of its node prevents
	// traffic to an address), statusContested (another program keeps changing its objects) and tooManyNetworks. While any of these
	// is present, the condition nodeProblems repeats all their messages.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// Node is the report of a speaker about its node, for programs. The conditions repeat it for people.
	//
	// +optional
	Node *NodeReport `json:"node,omitempty"`

	// Controller is the report of the controller, for programs. It is present only while a guard is missing. The condition guardMissing repeats
	// it for people.
	//
	// +optional
	Controller *ControllerReport `json:"controller,omitempty"`
}

// ControllerReport is what the controller tells "kubectl herald" about itself.
//
// +structType=atomic
type ControllerReport struct {
	// MissingGuards has a message for each admission policy or permission that the controller lacks.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=128
	// +kubebuilder:validation:items:MaxLength=1024
	// +listType=atomic
	MissingGuards []string `json:"missingGuards,omitempty"`

	// AssignmentPaused means that the controller assigns no new addresses, because it cannot read which address the API server has.
	//
	// +optional
	AssignmentPaused bool `json:"assignmentPaused,omitempty"`
}

// ConfigurationStateList is a list of ConfigurationStates.
//
// +kubebuilder:object:root=true
type ConfigurationStateList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []ConfigurationState `json:"items"`
}
