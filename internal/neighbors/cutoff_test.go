package neighbors

import (
	"net/netip"
	"testing"
	"time"
)

func TestCutOff(t *testing.T) {
	for _, tc := range []struct {
		name   string
		nodes  []netip.Addr
		change func(*world)
		want   bool
	}{
		{"all nodes answer", []netip.Addr{b, c}, func(*world) {}, false},
		{"no node answers any more", []netip.Addr{b, c}, func(w *world) { w.down[b], w.down[c] = true, true }, true},
		{"one node still answers", []netip.Addr{b, c}, func(w *world) { w.down[c] = true }, false},
		{"an unwatched node still answers", []netip.Addr{b, c, d}, func(w *world) { w.down[b], w.down[c] = true, true }, false},
		{"there is only one other node", []netip.Addr{b}, func(w *world) { w.down[b] = true }, false},
		{"the other nodes have failed", []netip.Addr{b, c}, func(w *world) { w.down[b], w.down[c], w.heard = true, true, false }, false},
		{"one node answers again", []netip.Addr{b, c}, func(w *world) {
			w.down[b], w.down[c] = true, true
			time.AfterFunc(time.Second, func() { w.set(0, func() { w.down[c] = false }) })
		}, false},
	} {
		for _, interval := range []time.Duration{0, interval} {
			t.Run(tc.name+", interval "+interval.String(), func(t *testing.T) {
				inWorld(t, interval, func(t *testing.T, w *world) {
					w.Set(watched(tc.nodes...))
					time.Sleep(time.Second)
					w.set(2*time.Second, func() { tc.change(w) })
					if got := w.CutOff(lan); got != tc.want {
						t.Errorf("cut off: %t, want %t", got, tc.want)
					}
				})
			})
		}
	}
}

// While this node is cut off, the other nodes announce its addresses. A change in the list of nodes does not show that this node is
// connected again. If this node took its addresses back after such a change, clients would get no answer.
func TestACutOffNodeNeedsAnAnswerToReturn(t *testing.T) {
	inWorld(t, interval, func(t *testing.T, w *world) {
		w.Set(watched(b, c))
		time.Sleep(time.Second)
		w.set(time.Second, func() { w.down[b], w.down[c], w.down[d] = true, true, true })
		for _, nodes := range [][]netip.Addr{{b, c}, {c}, {c, d}} {
			w.Set(watched(nodes...))
			if time.Sleep(time.Second); !w.CutOff(lan) {
				t.Errorf("connected again without an answer, with the nodes %v", nodes)
			}
		}
		w.set(time.Second, func() { w.down[d] = false })
		if w.CutOff(lan) {
			t.Error("still cut off after an answer")
		}
	})
}

// In a network of two nodes, each node sees the other fail. The node that still reaches a third machine takes over the other node's addresses.
func TestAnswersFromAThirdMachineShowWhichOfTwoNodesIsCutOff(t *testing.T) {
	for name, tc := range map[string]struct {
		// The addresses in "first" stop answering a while before the addresses in "down".
		first, down []netip.Addr
		want        bool
	}{
		"this node is isolated":      {nil, []netip.Addr{b, c}, true},
		"the other node is isolated": {nil, []netip.Addr{b}, false},
		"the host was switched off":  {[]netip.Addr{c}, []netip.Addr{b}, false},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, interval, func(t *testing.T, w *world) {
				w.Set([]Node{{Network: lan, Addr: b, Watched: true}, {Network: lan, Addr: c, Host: true}})
				time.Sleep(time.Second)
				fail := func(nodes []netip.Addr) {
					for _, a := range nodes {
						w.down[a] = true
					}
				}
				w.set(2*hostInterval, func() { fail(tc.first) })
				w.set(2*time.Second, func() { fail(tc.down) })
				if _, failed := w.Failed(b); w.CutOff(lan) != tc.want || !failed {
					t.Errorf("cut off: %t, the other node failed: %t", w.CutOff(lan), failed)
				}
				w.Set([]Node{{Network: lan, Addr: b, Watched: true}})
				w.set(time.Second, func() { w.down[c] = false })
				if w.CutOff(lan) {
					t.Error("still cut off after the host answers")
				}
			})
		})
	}
}

// Gossip runs over the network that this node is cut off from, so gossip is silent, too.
func TestAnswersInOtherNetworksShowThatThisNodeIsCutOff(t *testing.T) {
	inWorld(t, interval, func(t *testing.T, w *world) {
		second := netip.MustParsePrefix("192.168.40.0/24")
		e := netip.MustParseAddr("192.168.40.2")
		w.Set(append(watched(b, c), Node{Network: second, Addr: e, Watched: true}))
		time.Sleep(time.Second)
		w.set(time.Second, func() { w.heard, w.down[b], w.down[c] = false, true, true })
		if !w.CutOff(lan) || w.CutOff(second) {
			t.Errorf("cut off from the first network: %t, from the second: %t", w.CutOff(lan), w.CutOff(second))
		}
	})
}
