package diagnosis_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/diagnosis"
)

func TestPodFlagsAreParsedLikePackageFlag(t *testing.T) {
	for args, want := range map[string]struct {
		class   string
		ignores bool
	}{
		"--port=7472":                                  {},
		"--lb-class=blue --ignore-exclude-lb":          {"blue", true},
		"--ignore-exclude-lb --lb-class blue":          {"blue", true},
		"-lb-class blue -ignore-exclude-lb=true":       {"blue", true},
		"--lb-class= --ignore-exclude-lb=false --port": {},
	} {
		var c diagnosis.Cluster
		for _, component := range []string{"controller", "speaker"} {
			c.Pods = append(c.Pods, corev1.Pod{
				ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"app": "metallb", "component": component}},
				Spec:       corev1.PodSpec{Containers: []corev1.Container{{Args: strings.Fields(args)}}},
			})
		}
		if class, _ := c.LoadBalancerClass(); class != want.class || c.IgnoresExcludeLabel() != want.ignores {
			t.Errorf("%s: class %q, ignores the exclude label: %t; want %+v", args, class, c.IgnoresExcludeLabel(), want)
		}
	}
}
