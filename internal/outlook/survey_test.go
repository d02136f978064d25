package outlook_test

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/report"
)

// healthy returns the nodes a, b and c.
func healthy() outlook.Input {
	in := outlook.Input{Ready: map[lb.NodeName]bool{}, Reports: map[lb.NodeName]report.Node{}}
	for _, name := range []lb.NodeName{"a", "b", "c"} {
		in.Nodes = append(in.Nodes, lb.Node{Name: name})
		in.Ready[name] = true
		in.Reports[name] = report.Node{Signs: fitness.Signs{Proxy: fitness.Works, API: fitness.Works, PodNetwork: fitness.Both(fitness.Works)}}
	}
	return in
}

func observe(in outlook.Input) outlook.Survey { return new(outlook.Observer).Observe(in, time.Second) }

func TestAStaleReportIsNoEvidence(t *testing.T) {
	in := healthy()
	in.Ready["b"] = false
	in.Reports["a"] = report.Node{WithoutAPI: []lb.NodeName{"b"}}
	in.Dead = map[lb.NodeName]bool{"c": true}
	s := observe(in)
	if s.Known["b"].Signs != (fitness.Signs{API: fitness.Failed}) || s.Known["c"].Proxy.IsGood() {
		t.Errorf("known: %+v", s.Known)
	}
	view := s.AddTo(plan.View{Roster: lb.Roster{Speakers: []lb.NodeName{"a", "c"}}})
	if !slices.Equal(view.Speakers, []lb.NodeName{"a", "b"}) {
		t.Errorf("speakers: %v", view.Speakers)
	}
}

func TestTheWordOfANodeWithoutTheAPIServerDoesNotCount(t *testing.T) {
	in := healthy()
	in.Reports["a"] = report.Node{WithoutAPI: []lb.NodeName{"b"}}
	in.Reports["c"] = report.Node{WithoutAPI: []lb.NodeName{"a"}}
	if got := observe(in).WithoutAPI; len(got) != 1 || !got["a"] {
		t.Errorf("without the API server: %v", got)
	}
}

func TestADeadNodeFailsOnlyTheClientsOfItsPods(t *testing.T) {
	in := healthy()
	in.Dead = map[lb.NodeName]bool{"c": true}
	entrances := []outlook.Entrance{{Address: netip.MustParseAddr("192.0.2.1"), Nodes: []lb.NodeName{"a"}}}
	const some = "some connections fail: c: " + fitness.DeadText + ", and has pods of the Service"
	for name, tc := range map[string]struct {
		service lb.Service
		onDead  lb.Endpoint
		want    string
	}{
		"an unmarked pod":   {onDead: lb.Endpoint{Node: "c", Serving: true}, want: some},
		"a marked pod":      {onDead: lb.Endpoint{Node: "c"}},
		"a terminating pod": {onDead: lb.Endpoint{Node: "c", Serving: true, Terminating: true}},
		"local traffic":     {service: lb.Service{LocalTraffic: true}, onDead: lb.Endpoint{Node: "c", Serving: true}},
	} {
		svc := plan.ServiceEndpoints{Service: tc.service, Endpoints: []lb.Endpoint{{Node: "a", Serving: true}, tc.onDead}}
		if got := observe(in).Failure(svc, nil, entrances).Message; got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}
