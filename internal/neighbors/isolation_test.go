package neighbors

import (
	"net/netip"
	"slices"
	"testing"
	"time"
)

// withoutSpeakers returns the nodes b and c. It marks the nodes in the argument as having no speaker.
func withoutSpeakers(gone ...netip.Addr) []Node {
	nodes := []Node{{Network: lan, Addr: b, Watched: true}, {Network: lan, Addr: c, Watched: true}}
	for i := range nodes {
		nodes[i].SpeakerGone = slices.Contains(gone, nodes[i].Addr)
	}
	return nodes
}

// While this node is isolated, gossip loses the other nodes one by one. By the end of the isolation, gossip may have lost some or all of them.
// The nodes may answer again at different times.
func TestANodeNoticesTheEndOfItsIsolation(t *testing.T) {
	for name, tc := range map[string]struct {
		gone []netip.Addr
		// "lasts" is how long the isolation continues after gossip has lost the nodes in "gone".
		// Node c answers first. Node b answers after the delay in "later".
		lasts, later time.Duration
	}{
		"gossip has lost both nodes":            {gone: []netip.Addr{b, c}, lasts: 2 * time.Second},
		"gossip has lost one node":              {gone: []netip.Addr{b}, lasts: 2 * time.Second},
		"gossip has just lost one node":         {gone: []netip.Addr{b}, lasts: interval + interval/5},
		"the lost node answers a round later":   {gone: []netip.Addr{b}, lasts: 2 * time.Second, later: interval / roundsPerInterval},
		"the lost node answers later":           {gone: []netip.Addr{b}, lasts: 2 * time.Second, later: time.Second},
		"the node with a speaker answers later": {gone: []netip.Addr{c}, lasts: 2 * time.Second, later: time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			for offset := range 10 {
				inWorld(t, interval, func(t *testing.T, w *world) {
					w.Set(withoutSpeakers())
					time.Sleep(time.Second)
					w.set(2*time.Second, func() { w.down[b], w.down[c], w.heard = true, true, false })
					w.Set(withoutSpeakers(tc.gone...))
					time.Sleep(tc.lasts + time.Duration(offset)*interval/10)
					w.set(tc.later, func() { w.down[c] = false })
					noticed := interval / 4 // before the next gratuitous ARP or NA
					if tc.later > cutOffTime {
						noticed = 2 * interval
					}
					w.set(noticed, func() { w.down[b] = false })
					for _, a := range []netip.Addr{b, c} {
						if _, failed := w.Failed(a); failed || w.Reconnected(a) != slices.Contains(tc.gone, a) {
							t.Errorf("%s: failed %t, reconnected %t", a, failed, w.Reconnected(a))
						}
					}
					w.set(0, func() {
						if !w.reconnected || len(w.returned) > 0 {
							t.Errorf("reconnected: %t; Returned was called for %v", w.reconnected, w.returned)
						}
					})
					if time.Sleep(rejoinTime + 2*interval); w.Reconnected(tc.gone[0]) {
						t.Error("a speaker that gossip does not find again still counts as reconnected")
					}
				})
			}
		})
	}
}

func TestANodeNoticesTheEndOfASecondIsolationBeforeGossipHasRecovered(t *testing.T) {
	inWorld(t, interval, func(t *testing.T, w *world) {
		w.Set(withoutSpeakers())
		time.Sleep(time.Second)
		for i := range 2 {
			w.set(2*time.Second, func() { w.down[b], w.down[c], w.reconnected = true, true, false })
			w.Set(withoutSpeakers(b, c))
			time.Sleep(4 * time.Second)
			w.set(time.Second, func() { clear(w.down) })
			if _, failed := w.Failed(b); failed || !w.Reconnected(b) {
				t.Errorf("isolation %d: failed %t, reconnected %t", i+1, failed, w.Reconnected(b))
			}
			w.set(0, func() {
				if !w.reconnected {
					t.Errorf("the end of isolation %d is not reported", i+1)
				}
			})
		}
	})
}

func TestANodeThatKeptItsAddressesWasNotIsolated(t *testing.T) {
	for name, happens := range map[string]func(*world){
		"one node fails and returns": func(w *world) {
			w.set(2*time.Second, func() { w.down[b] = true })
			w.Set(withoutSpeakers(b))
			time.Sleep(time.Second)
		},
		"the switch fails for a second": func(w *world) {
			w.set(time.Second, func() { w.down[b], w.down[c] = true, true })
		},
		"the switch fails while a speaker restarts": func(w *world) {
			w.Set(withoutSpeakers(b))
			w.set(time.Second, func() { w.down[b], w.down[c] = true, true })
		},
		"the switch fails after a node has failed": func(w *world) {
			w.set(2*time.Second, func() { w.down[b] = true })
			w.Set(withoutSpeakers(b))
			w.set(time.Second, func() { w.down[c] = true })
		},
		"a node returns long after the switch has recovered": func(w *world) {
			w.set(time.Second, func() { w.down[b], w.down[c] = true, true })
			w.set(time.Second, func() { w.down[c] = false })
			w.Set(withoutSpeakers(b))
			time.Sleep(returnTime)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, interval, func(t *testing.T, w *world) {
				w.Set(withoutSpeakers())
				time.Sleep(time.Second)
				happens(w)
				w.set(time.Second, func() { clear(w.down) })
				w.set(0, func() {
					if w.reconnected {
						t.Error("this node counts as reconnected")
					}
				})
			})
		})
	}
}
