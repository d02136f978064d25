package diagnosis_test

import (
	"testing"

	"github.com/herald-lb/herald/internal/diagnosis"
)

// The first Service has the only address of the pool, and the second Service waits for that address. Both Services are deleted.
func TestPredictTheDeletionOfAllServices(t *testing.T) {
	before := large()
	before.Objects.Pools[0].Spec.Addresses = []string{"10.0.0.0/32"}
	before.Services = []diagnosis.Service{before.Services[1], before.Services[10]}
	after := before
	after.Services = nil
	if p := diagnosis.Predict(before, after); len(p.Services) != 1 || p.Services[0].Why != "it is deleted" {
		t.Errorf("changes %+v, want only the deletion of the first Service", p.Services)
	}
}
