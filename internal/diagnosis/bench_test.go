package diagnosis_test

import (
	"testing"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/diagnosistest"
)

func BenchmarkOverview(b *testing.B) {
	c := diagnosistest.Large()
	for b.Loop() {
		diagnosis.New(c).Overview()
	}
}

// Services that fail for the same cause share one Problem, so the overview of a large cluster stays
// short.
func TestOverviewIsShort(t *testing.T) {
	o := diagnosis.New(diagnosistest.Large()).Overview()
	if o.Services.WithoutAddress != 1000 || len(o.Problems) > 10 {
		t.Errorf("%d Services without an address, problems %+v", o.Services.WithoutAddress, o.Problems)
	}
}
