package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// LabelSelector selects objects by their labels. An object must match all matchLabels and all matchExpressions. An empty
// selector matches every object.
//
// ---
// It is like metav1.LabelSelector, but its schema also checks the operators and their values.
//
// +structType=atomic
type LabelSelector struct {
	// MatchLabels are labels that an object must have, with their values.
	//
	// +optional
	MatchLabels map[string]string `json:"matchLabels,omitempty"`

	// MatchExpressions are further conditions on the labels.
	//
	// +optional
	// +listType=atomic
	MatchExpressions []LabelSelectorRequirement `json:"matchExpressions,omitempty"`
}

// LabelSelectorRequirement is a condition on one label.
//
// +kubebuilder:validation:XValidation:rule=`(self.operator == "In" || self.operator == "NotIn") == (has(self.values) && size(self.values) > 0)`,message="invalid label selector: the operators In and NotIn need values, and the other operators must have none"
type LabelSelectorRequirement struct {
	// Key is the name of the label.
	Key string `json:"key"`

	// Operator is In (the label has one of the values), NotIn (it has none of them, or the object lacks the label),
	// Exists (the object has the label) or DoesNotExist.
	//
	// +kubebuilder:validation:Enum=In;NotIn;Exists;DoesNotExist
	Operator metav1.LabelSelectorOperator `json:"operator"`

	// Values are the values for In and NotIn. They must be empty for Exists and DoesNotExist.
	//
	// +optional
	// +listType=atomic
	Values []string `json:"values,omitempty"`
}

// Selector converts the selector to the type that the Kubernetes libraries use.
func (s LabelSelector) Selector() *metav1.LabelSelector {
	out := &metav1.LabelSelector{MatchLabels: s.MatchLabels}
	for _, r := range s.MatchExpressions {
		out.MatchExpressions = append(out.MatchExpressions, metav1.LabelSelectorRequirement(r))
	}
	return out
}
