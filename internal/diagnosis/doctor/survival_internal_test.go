package doctor

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/diagnosis"
)

func TestDoctorPromisesNoMoreThanEBPFKeeps(t *testing.T) {
	replacement := func(value string) *corev1.ConfigMap {
		return &corev1.ConfigMap{Data: map[string]string{"kube-proxy-replacement": value}}
	}
	for name, test := range map[string]struct {
		caveat  string
		cilium  *corev1.ConfigMap
		skipped string
		hints   int
	}{
		"Calico in eBPF mode":     {diagnosis.LostCanHang, nil, "", 1},
		"Cilium is not the proxy": {diagnosis.UnlessCiliumIsProxy, replacement("false"), "", 0},
		"Cilium is the proxy":     {diagnosis.UnlessCiliumIsProxy, replacement("true"), "no, they can break: see the hints", 1},
		"Cilium may be the proxy": {diagnosis.UnlessCiliumIsProxy, nil, "not confirmed: see the hints", 1},
	} {
		answer := diagnosis.Survival{Survive: true, Caveat: test.caveat}
		answer = withSettingsOfCilium(answer, Surroundings{CiliumConfiguration: test.cilium})
		all := []poolSurvival{{Survival: answer}}
		check, hints := checkSurvival(all), survivalHints(all)
		if check.Skipped != test.skipped || len(hints) != test.hints {
			t.Errorf("%s: the check is %+v, and the hints are %+v", name, check, hints)
		}
	}
}
