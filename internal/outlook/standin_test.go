package outlook

import (
	"net/netip"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// While the speaker of b restarts, a answers with the MAC address of b.
func TestAStandInWithoutPodsClosesNoPort(t *testing.T) {
	onB := []lb.Endpoint{{Node: "b", Serving: true}}
	svc := plan.ServiceEndpoints{Service: lb.Service{LocalTraffic: true}, Endpoints: onB}
	ports := []Port{{Number: 80, Endpoints: onB}}
	entrances := []Entrance{{Address: netip.MustParseAddr("192.0.2.1"), Nodes: []lb.NodeName{"a"}}}
	if got := (Survey{}).Failure(svc, ports, entrances); got.Reason != "" {
		t.Errorf("got %v, want no failure", got)
	}
	svc.Endpoints = append(svc.Endpoints, lb.Endpoint{Node: "a", Serving: true})
	if got := (Survey{}).Failure(svc, ports, entrances); got.Reason != lb.NoLocalEndpoints {
		t.Errorf("got %v, although the pod on a lacks the port", got)
	}
}
