package simulator

import (
	"testing"
)

// Each scenario outlasts the drain time, so a needless move would break connections.
func TestOnlyTheAddressesOfAFailedNodeMove(t *testing.T) {
	const a, b = 0, 1
	for name, faults := range map[string][]Fault{
		"a node loses power":              {{3 * second, 60 * second, PowerCut, a, 0}},
		"two nodes lose power":            {{3 * second, 60 * second, PowerCut, a, 0}, {12 * second, 60 * second, PowerCut, b, 0}},
		"an address is removed and added": {{3 * second, 0, AddressToggled, 0, 0}, {12 * second, 0, AddressToggled, 0, 0}},
		"the speakers restart in turn":    {{3 * second, 9 * second, RollingRestart, a, 0}},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(12) {
				s := Scenario{Seed: seed, Nodes: 4 + int(seed%2), Gateway: true, Faults: faults, Several: SeveralForCluster + Several(seed/2%2), SpareFirst: seed < 6}
				s.Services = []Placement{{firstPoolHost + int(seed), []int{3}}, {firstPoolHost + 50 + int(seed), []int{0, 1, 2, 3, 4}}}
				w := newWorld(s, nil)
				w.runWhile(func() bool { return w.now < ready+2*second })
				router := w.clients[1]
				before := router.cache
				w.runWhile(func() bool { return w.now < ready+55*second })
				for _, svc := range w.services {
					if n := w.nodeWith(before[svc.index].mac); !n.off && router.cache[svc.index].mac != before[svc.index].mac {
						w.violate(4, "%s has left %s", svc.address, n.name)
					}
				}
				if w.violation != nil {
					t.Fatalf("%s\n%s", w.violation, Story(s))
				}
			}
		})
	}
}

func TestAddressesSpreadAfterAnUpgrade(t *testing.T) {
	replay(t, Scenario{Several: SeveralForCluster, Old: 3, Faults: []Fault{{0, 9 * second, RollingRestart, 0, 0}}}, "older speaker")
}

func TestAStaleViewConcernsAllAddressesOfAService(t *testing.T) {
	w := newWorld(Scenario{Nodes: 2, Several: SeveralForLocal}, nil)
	w.runWhile(func() bool { return w.now < ready })
	w.nodes[0].apiLost++
	w.spreadService().version++
	for _, s := range w.services {
		if got := w.hasStaleView(w.nodes[0], s); got != s.local {
			t.Errorf("the view of %s is stale: %t, want %t", s.address, got, s.local)
		}
	}
}
