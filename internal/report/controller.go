package report

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// Controller is what the controller reports about itself. The zero value means that all is well.
type Controller struct {
	// MissingGuards has a message for each policy or permission that the controller lacks.
	MissingGuards []string
	// AssignmentPaused means that one of them keeps the controller from assigning new addresses.
	AssignmentPaused bool
}

// EncodeController returns status.controller, and the conditions that repeat it for people. Both
// are nil if no guard is missing.
func EncodeController(c Controller) (*v1beta1.ControllerReport, []metav1.Condition) {
	if len(c.MissingGuards) == 0 {
		return nil, nil
	}
	messages := encodeList(c.MissingGuards, maxItems, func(message string) string { return shorten(message, maxText) })
	fields := &v1beta1.ControllerReport{MissingGuards: messages, AssignmentPaused: c.AssignmentPaused}
	return fields, []metav1.Condition{condition(lb.GuardMissing, c.MissingGuards)}
}

// DecodeController finds the report of the controller among the ConfigurationStates.
func DecodeController(states []v1beta1.ConfigurationState) Controller {
	for i := range states {
		if fields := states[i].Status.Controller; fields != nil {
			return Controller{MissingGuards: fields.MissingGuards, AssignmentPaused: fields.AssignmentPaused}
		}
	}
	return parseMissingGuards(states)
}
