package diagnosis

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestPodsAreFoundAfterAKustomizationHasSetLabels(t *testing.T) {
	for name, c := range map[string]struct {
		labels map[string]string
		want   string
	}{
		"manifest": {map[string]string{"app": "edge", "component": Speaker, "app.kubernetes.io/component": "network"}, Speaker},
		"chart":    {map[string]string{"app": "edge", "component": "network", "app.kubernetes.io/component": Controller}, Controller},
		"neither":  {map[string]string{"app": "edge", "component": "network"}, ""},
	} {
		pod := corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Env: []corev1.EnvVar{{Name: "METALLB_NODE_NAME"}}}}}}
		pod.Labels = c.labels
		if got := componentOf(&pod); got != c.want {
			t.Errorf("%s: got the component %q, want %q", name, got, c.want)
		}
	}
}
