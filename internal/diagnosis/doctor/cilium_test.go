package doctor_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/doctor"
	"github.com/herald-lb/herald/internal/lb"
)

func TestDoctorKnowsWhatEachCiliumSupports(t *testing.T) {
	const cutOff, ignored = "cuts off the nodes", "ignores trafficDistribution"
	topology := map[string]string{"enable-service-topology": "true"}
	c := diagnosis.Cluster{Services: []diagnosis.Service{{Service: lb.Service{Key: lb.ServiceKey{Namespace: "default", Name: "web"}, PrefersSameNode: true}}}}
	c.Objects.Pools = []v1beta1.IPAddressPool{{ObjectMeta: metav1.ObjectMeta{Name: "nodes"}, Spec: v1beta1.IPAddressPoolSpec{NodeAddresses: &v1beta1.NodeAddresses{}}}}
	for _, test := range []struct {
		tag      string
		settings map[string]string
		want     []string
	}{
		{"v1.18.6", nil, []string{ignored}},
		{"v1.19.0", nil, []string{cutOff, ignored}},
		{"v1.19.4-build.2", topology, []string{cutOff, ignored}},
		{"v1.19.4", map[string]string{"default-lb-service-ipam": "none"}, []string{ignored}},
		{"v1.19.4", map[string]string{"kube-proxy-replacement": "false"}, nil},
		{"v1.19.5", nil, []string{ignored}},
		{"v1.20.0", nil, []string{ignored}},
		{"v1.20.0", topology, nil},
		{"latest", topology, nil},
	} {
		settings := map[string]string{"kube-proxy-replacement": "true"}
		maps.Copy(settings, test.settings)
		agent := corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "cilium-agent", Image: "quay.io/cilium/cilium:" + test.tag}}}}
		checkup := doctor.Examine(diagnosis.New(c), doctor.Surroundings{CiliumConfiguration: &corev1.ConfigMap{Data: settings}, Pods: []corev1.Pod{agent}})

		var got []string
		for _, hint := range checkup.Hints {
			if strings.Contains(hint.Message, "Cilium") {
				got = append(got, hint.Message)
			}
		}
		if !slices.EqualFunc(got, test.want, strings.Contains) {
			t.Errorf("%s with %v: got %q, want %q", test.tag, test.settings, got, test.want)
		}
	}
}
