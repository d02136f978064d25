package plan_test

import (
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

func TestWeightsAreDamped(t *testing.T) {
	start := time.Unix(0, 0)
	w := plan.NewWeights()
	for _, step := range []struct {
		name             string
		at               time.Duration
		endpoints, want  int
		decideAgainAfter time.Duration
	}{
		{"the first weight is sent immediately", 0, 4, 4, 0},
		{"a change within 10 s has to wait", 2 * time.Second, 8, 4, 8 * time.Second},
		{"a second waiting change needs no second timer", 3 * time.Second, 9, 4, 0},
		{"the latest weight is sent after 10 s", 10 * time.Second, 20, 20, 0},
		{"an increase of less than a quarter is not sent", time.Minute, 24, 20, 0},
		{"a decrease of less than a quarter is not sent", time.Minute, 16, 20, 0},
		{"a decrease of a quarter is sent", time.Minute, 15, 15, 0},
		{"a large decrease within 10 s has to wait", time.Minute + time.Second, 1, 15, 9 * time.Second},
		{"a change that is reverted while it waits is not sent", 70 * time.Second, 15, 15, 0},
		{"after a pause, a change is sent immediately", 2 * time.Minute, 10, 10, 0},
		{"without a weight, nothing is remembered", 2*time.Minute + time.Second, 0, 0, 0},
		{"a new weight is sent immediately", 2*time.Minute + 2*time.Second, 1, 1, 0},
	} {
		routes := []lb.AdvertisedRoute{
			advertised("10.0.0.1/32", lb.Attributes{Weight: step.endpoints}, "tor"),
			advertised("10.0.0.1/32", lb.Attributes{Weight: step.endpoints}, "spine"),
			advertised("10.0.0.0/24", lb.Attributes{}, "tor"),
		}
		again := w.Damp(named("web"), routes, start.Add(step.at))
		if routes[0].Weight != step.want || routes[1].Weight != step.want || routes[2].Weight != 0 || again != step.decideAgainAfter {
			t.Errorf("%s: weights %d, %d and %d, want %d for the first two and 0 for the third; delay %s, want %s",
				step.name, routes[0].Weight, routes[1].Weight, routes[2].Weight, step.want, again, step.decideAgainAfter)
		}
		other := []lb.AdvertisedRoute{advertised("10.0.0.2/32", lb.Attributes{Weight: 7}, "tor")}
		if w.Damp(named("other"), other, start.Add(step.at)); other[0].Weight != 7 {
			t.Errorf("%s: the other Service has weight %d, want 7", step.name, other[0].Weight)
		}
	}
}
