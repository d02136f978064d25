package kube

import (
	"github.com/herald-lb/herald/internal/kube/status"
	"github.com/herald-lb/herald/internal/lb"
)

// LabelNodeName is the label of a speaker's ConfigurationState that names its node.
const LabelNodeName = "metallb.io/node-name"

// Reporter describes a process that writes a ConfigurationState. Name, Condition and FieldManager
// have the same values as in MetalLB.
type Reporter struct {
	// Name of the ConfigurationState: "controller" or "speaker-NODE".
	Name string
	// Component is "controller" or "speaker".
	Component string
	// Node is the node of the speaker; empty for the controller.
	Node string
	// Condition is the type of the condition. FieldManager is the field manager for server-side apply.
	Condition    string
	FieldManager string
	// Pod is the name of the pod that owns the object. If it is empty, the object has no owner.
	Pod string
}

// ControllerReporter returns the Reporter of the controller.
func ControllerReporter(pod string) Reporter {
	return Reporter{
		Name: "controller", Component: "controller", Pod: pod,
		Condition: "poolReconcilerValid", FieldManager: status.ControllerManager,
	}
}

// SpeakerReporter returns the Reporter of the speaker on a node.
func SpeakerReporter(pod string, node lb.NodeName) Reporter {
	return Reporter{
		Name: shortened("speaker-"+string(node), longestName), Component: "speaker", Node: string(node), Pod: pod,
		Condition: "configReconcilerValid", FieldManager: status.SpeakerManager,
	}
}
