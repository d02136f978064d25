package diagnosis

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// LacksGossip reports whether gossip is off in some speaker.
func (c Cluster) LacksGossip() bool { return slices.ContainsFunc(c.PodsOf(Speaker), lacksGossip) }

// lacksGossip reports whether the settings of a speaker pod turn gossip off. It is false if the pod
// does not show all its settings.
func lacksGossip(pod *corev1.Pod) bool {
	for _, c := range pod.Spec.Containers {
		isSet := func(flag, variable string) bool {
			mayBeEmpty := variable == "METALLB_ML_BIND_ADDR" // the speaker then uses the node's address
			hasValue := func(e corev1.EnvVar) bool {
				return e.Name == variable && (mayBeEmpty || e.Value != "" || e.ValueFrom != nil)
			}
			return flagOf([]*corev1.Pod{pod}, flag) != "" || slices.ContainsFunc(c.Env, hasValue)
		}
		isSpeaker := slices.ContainsFunc(c.Env, func(e corev1.EnvVar) bool { return e.Name == "METALLB_NODE_NAME" })
		if isSpeaker && len(c.EnvFrom) == 0 {
			return !isSet("ml-bindaddr", "METALLB_ML_BIND_ADDR") || !isSet("ml-labels", "METALLB_ML_LABELS")
		}
	}
	return false
}
