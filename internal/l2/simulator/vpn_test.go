package simulator

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// vpnGap takes the VPN from a node.
func vpnGap(node int, at, lasts time.Duration) Fault {
	return Fault{At: at, Lasts: lasts, Kind: CablePulled, Node: node}
}

// onVPN runs faults in a cluster on a VPN, and calls a check at a time. The seeds give each node
// each rank.
func onVPN(t *testing.T, nodes int, faults []Fault, at time.Duration, check func(*world)) {
	t.Helper()
	runOnVPN(t, Scenario{Nodes: nodes, Faults: faults}, at, check)
}

func runOnVPN(t *testing.T, s Scenario, at time.Duration, check func(*world)) {
	t.Helper()
	s.Topology = VPN
	s.Tolerance = second
	for s.Seed = range seeds(16, 4) {
		s.Gateway = s.Seed%2 == 0
		s.IPv6 = s.Seed%3 == 0
		var story strings.Builder
		w := newWorld(s, &story)
		w.runWhile(func() bool { return w.now < ready+at })
		check(w)
		if v := w.run(); v != nil {
			t.Fatalf("seed %d:\n%s%s", s.Seed, &story, v)
		}
	}
}

func TestARestartOfTheVPNMovesNoClientAndNoPod(t *testing.T) {
	const begin = 10 * second
	for name, faults := range map[string][]Fault{
		"for a moment":          {vpnGap(0, begin, 1500*ms)},
		"for 3 s":               {vpnGap(0, begin, 3*second)},
		"until the last second": {vpnGap(0, begin, restartTime-second)},
		"twice":                 {vpnGap(0, begin, 3*second), vpnGap(0, begin+4*second, 3*second)},
		"in turn":               {vpnGap(0, begin, 3*second), vpnGap(1, begin+4*second, 3*second)},
		"on two nodes":          {vpnGap(0, begin, 4*second), vpnGap(1, begin+2*second, 4*second)},
		"on all nodes":          {{At: begin, Lasts: 5 * second, Kind: SwitchFails}},
	} {
		for _, nodes := range []int{2, 3, 5} {
			t.Run(fmt.Sprintf("%s/%d nodes", name, nodes), func(t *testing.T) {
				onVPN(t, nodes, faults, time.Minute, func(w *world) {
					if w.tally.Breaks > 0 {
						w.violate(4, "%d connections have broken", w.tally.Breaks)
					}
					if len(w.reports) > 0 {
						w.violate(7, "speakers have reported silent nodes: %v", w.reports)
					}
				})
			})
		}
	}
}

func TestANodeThatStaysWithoutVPNLeavesItsAddresses(t *testing.T) {
	const begin = 10 * second
	faults := []Fault{vpnGap(0, begin, 2*time.Minute)}
	for _, at := range []time.Duration{begin + restartTime + 2*second, 100 * second} {
		onVPN(t, 3, faults, at, func(w *world) {
			lost := w.nodes[0]
			for _, s := range w.services {
				keeps := w.hasClients(lost, s) || lost.speaker.announces[s.index]
				if keeps && w.hasCandidate(s) {
					w.violate(6, "A has clients for %s, or says that it announces it", s.address)
				}
			}
			if len(w.reports) != 2 {
				w.violate(7, "want reports of B and C, got %v", w.reports)
			}
		})
	}
}

func TestAPowerCutDoesNotWaitForTheVPN(t *testing.T) {
	cut := Fault{At: 10 * second, Lasts: 20 * second, Kind: PowerCut}
	for _, faults := range [][]Fault{{cut}, {vpnGap(0, 7*second, 5*second), cut}} {
		for _, nodes := range []int{3, 5} {
			onVPN(t, nodes, faults, cut.At+1500*ms, func(w *world) {
				for _, s := range w.services {
					if w.hasClients(w.nodes[0], s) && w.hasCandidate(s) {
						w.violate(1, "clients still use A for %s", s.address)
					}
				}
				if len(w.deadNodes) != 1 {
					w.violate(7, "the pods on A are still in their Services")
				}
			})
		}
	}
}

// The election also changes twice when the controller marks the pod, and the kubelet reverts that.
func TestANodeWithoutVPNTakesNoAddressBackForANewPod(t *testing.T) {
	faults := []Fault{
		{Kind: PodAdded, Node: 0, Other: 1},
		{Kind: PodAdded, Node: 1, Other: 1},
		vpnGap(0, 10*second, 2*time.Minute),
		{At: 55 * second, Lasts: second, Kind: PodReplaced, Node: 0, Other: 2},
		{At: 65 * second, Kind: PodAdded, Node: 0, Other: 1},
	}
	runOnVPN(t, Scenario{Nodes: 3, APILink: 1, Faults: faults}, 68*second, func(w *world) {
		for _, s := range w.services {
			if w.nodes[0].speaker.announces[s.index] && w.hasCandidate(s) {
				w.violate(6, "A announces %s, too", s.address)
			}
		}
	})
}
