package deadpods

import (
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

func TestAbsence(t *testing.T) {
	node := []lb.NodeName{""}
	var (
		works     = Observation{Ready: true}
		lost      = Observation{Ready: true, Verdict: Verdict{Lost: []Loss{{Silent: shortGap}}, Suspected: node}}
		justLost  = Observation{Ready: true, Verdict: Verdict{Lost: []Loss{{Silent: 80 * time.Millisecond}}, Suspected: node}}
		suspected = Observation{Ready: true, Verdict: Verdict{Suspected: node}}
		back      = Observation{Ready: true, Verdict: Verdict{Back: node}}
		disputed  = Observation{Ready: true, Verdict: Verdict{Back: node, Suspected: node}}
		notReady  = Observation{}
	)
	type step struct {
		second int
		seen   Observation
		out    bool
	}
	for name, steps := range map[string][]step{
		"gaps of less than a second":   {{0, justLost, false}, {1, back, false}, {5, justLost, false}, {6, justLost, true}},
		"three gaps":                   {{0, lost, true}, {1, works, false}, {1, back, false}, {5, lost, false}, {9, back, false}, {20, lost, false}, {26, back, false}},
		"longer and longer gaps":       {{0, lost, true}, {1, back, false}, {5, lost, false}, {15, lost, true}, {16, back, false}, {20, lost, false}, {38, lost, false}, {39, lost, true}},
		"it has been calm":             {{0, lost, true}, {1, back, false}, {601, lost, true}},
		"two reboots":                  {{0, lost, true}, {20, works, false}, {30, lost, true}},
		"one witness is not enough":    {{0, suspected, false}},
		"a witness drops out":          {{0, lost, true}, {1, suspected, true}},
		"a witness leaves an old word": {{0, lost, true}, {1, disputed, false}},
		"the speakers give up":         {{0, lost, true}, {60, works, true}, {89, works, true}, {90, works, false}},
		"it answers after that":        {{0, lost, true}, {60, works, true}, {61, back, false}},
		"Kubernetes notices":           {{0, lost, true}, {60, works, true}, {65, notReady, false}, {70, works, false}},
	} {
		var a Absence
		start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
		for _, s := range steps {
			now := start.Add(time.Duration(s.second) * time.Second)
			a.Observe(s.seen, now)
			out, deadlines := a.Silent(), a.Deadlines(now)
			if out != s.out {
				t.Errorf("%s: at second %d, the node is left out: %t", name, s.second, out)
			}
			waits := !out && s.seen.Verdict.Lost != nil
			if waits && len(deadlines) == 0 || slices.ContainsFunc(deadlines, func(d time.Time) bool { return !d.After(now) }) {
				t.Errorf("%s: at second %d, the deadlines are %v", name, s.second, deadlines)
			}
		}
	}
}

func TestANodeIsDeadAfterASecondAndWhileItIsNotReady(t *testing.T) {
	lost := Observation{Ready: true, Verdict: Verdict{Lost: []Loss{{}}}}
	back := Observation{Ready: true, Verdict: Verdict{Back: []lb.NodeName{""}}}
	var a Absence
	for second, step := range []struct {
		seen Observation
		dead bool
	}{{Observation{}, false}, {lost, false}, {lost, true}, {back, false}, {lost, false}, {lost, true}, {Observation{}, true}, {Observation{Ready: true}, false}} {
		a.Observe(step.seen, time.Unix(int64(second), 0))
		if a.Dead() != step.dead {
			t.Errorf("at second %d, the node is dead: %t", second, a.Dead())
		}
	}
}
