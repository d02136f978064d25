package grading

import (
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/alive/liveness"
	"github.com/herald-lb/herald/internal/fitness"
)

func TestAnIsolationCountsLateAndEndsAtOnce(t *testing.T) {
	g := New(false)
	v := &liveness.View{Gossips: true, Self: node("a", ""), Others: []*liveness.Node{node("b", "")}}
	g.Update(1, v)
	const never = liveness.Never
	for _, step := range []struct {
		at, next                   time.Duration
		isolated, cutOff, regraded bool
	}{
		{at: 10 * time.Second, isolated: true, next: 17 * time.Second},
		{at: 16 * time.Second, next: never},
		{at: 20 * time.Second, isolated: true, next: 27 * time.Second},
		{at: 27 * time.Second, isolated: true, next: never, cutOff: true, regraded: true},
		{at: time.Hour, isolated: true, next: never, cutOff: true},
		{at: 2 * time.Hour, next: never, regraded: true},
	} {
		v.Isolated = step.isolated
		r := g.Update(step.at, v)
		if g.Grades().CutOff != step.cutOff || r.Regraded != step.regraded || r.Next != step.next {
			t.Errorf("cut off: %t, result %+v, want %+v", g.Grades().CutOff, r, step)
		}
	}
}

func TestToHearNoSpeakerNeedsASecondSign(t *testing.T) {
	for name, tc := range map[string]struct {
		others []*liveness.Node
		pods   fitness.Evidence
		want   bool
	}{
		"a single node":                {nil, fitness.Unchecked, false},
		"a firewall drops gossip":      {[]*liveness.Node{{}}, fitness.Works, false},
		"the pod network fails, too":   {[]*liveness.Node{{}}, fitness.Failed, true},
		"another node can be compared": {[]*liveness.Node{node("b", "")}, fitness.Failed, false},
	} {
		g := New(false)
		g.SetChecked(fitness.Signs{PodNetwork: fitness.Both(tc.pods)})
		g.Update(time.Hour, &liveness.View{Gossips: true, Self: node("a", ""), Others: tc.others})
		if got := g.Grades().CutOff; got != tc.want {
			t.Errorf("%s: cut off is %t", name, got)
		}
	}
}
