package rounds

import (
	"fmt"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// After every edit, the controller also writes status.lastValid. This write must not make the
// speaker decide about thousands of Services again, because the speaker would then react late to
// the next change.
func TestAStoredVersionCausesDecisionsOnlyIfItChangesTheConfiguration(t *testing.T) {
	for name, tc := range map[string]struct {
		addresses    string
		decidesAgain bool
	}{
		"the pool is valid":   {"192.0.2.0/24", false},
		"the pool is invalid": {"nonsense", true},
	} {
		t.Run(name, func(t *testing.T) {
			objects := ordinary()
			before := objects[1].(*v1beta1.IPAddressPool)
			before.Spec.Addresses = []string{tc.addresses}
			s := newTestSpeaker(t, interceptor.Funcs{}, objects...)
			s.mustRound(t)
			planner := s.decisions.planner

			var after v1beta1.IPAddressPool
			if err := s.api.Get(t.Context(), client.ObjectKeyFromObject(before), &after); err != nil {
				t.Fatal(err)
			}
			after.Status.LastValid = fmt.Sprintf(`{"generation":%d,"spec":{"addresses":["192.0.2.0/24"]}}`, after.Generation)
			if err := s.api.Update(t.Context(), &after); err != nil {
				t.Fatal(err)
			}
			s.inputs.configChanged(before, &after)
			if err := s.round(t.Context()); err != nil {
				t.Fatal(err)
			}
			s.layer2.Step()
			if got := s.decisions.planner != planner; got != tc.decidesAgain {
				t.Errorf("decided about all Services again: %t, want %t", got, tc.decidesAgain)
			}
			if v := s.layer2Verdicts()["web"]; v.Reason == lb.NoPool {
				t.Errorf("the pool is not in use: %+v", v)
			}
		})
	}
}
