package lab

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestNodeIsReady(t *testing.T) {
	started := time.Date(2026, 7, 1, 12, 0, 7, 300_000_000, time.UTC)
	for name, tc := range map[string]struct {
		heartbeat time.Time
		status    corev1.ConditionStatus
		taint     string
		want      bool
	}{
		"heartbeat before the start":                {started.Add(-10 * time.Second), corev1.ConditionTrue, "", false},
		"heartbeat in the same second as the start": {started.Truncate(time.Second), corev1.ConditionTrue, "", true},
		"heartbeat after the start":                 {started.Add(3 * time.Second), corev1.ConditionTrue, "", true},
		"heartbeat after the start, Ready=False":    {started.Add(3 * time.Second), corev1.ConditionFalse, "", false},
		"Ready node with the not-ready taint":       {started.Add(3 * time.Second), corev1.ConditionTrue, corev1.TaintNodeNotReady, false},
	} {
		t.Run(name, func(t *testing.T) {
			var n corev1.Node
			n.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: tc.status, LastHeartbeatTime: metav1.NewTime(tc.heartbeat)}}
			if tc.taint != "" {
				n.Spec.Taints = []corev1.Taint{{Key: tc.taint}}
			}
			if got := nodeIsReady(n, started); got != tc.want {
				t.Errorf("ready: %t, want %t", got, tc.want)
			}
		})
	}
}
