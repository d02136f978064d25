package neighbors

import (
	"net/netip"
	"testing"
	"time"
)

var (
	own       = netip.MustParsePrefix("192.168.20.1/24")
	elsewhere = []Node{{Network: netip.MustParsePrefix("192.168.40.0/24"), Addr: netip.MustParseAddr("192.168.40.2"), Watched: true}}
)

// With spanning tree, a switch port drops all packets for half a minute after its link is back. Other nodes serve the clients meanwhile.
func TestAPortIsBlockedUntilAPingIsAnswered(t *testing.T) {
	nodes, connected := watched(b, c), map[string][]netip.Prefix{"eth0": {own}}
	for name, tc := range map[string]struct {
		firewall, forwards bool
		left               []Node
		want               bool
	}{
		"the port still drops packets":    {left: nodes, want: true},
		"the port forwards packets":       {left: nodes, forwards: true},
		"no node has ever answered pings": {left: nodes, firewall: true},
		"there is no other node any more": {},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, interval, func(t *testing.T, w *world) {
				w.down[b], w.down[c] = tc.firewall, tc.firewall
				w.SetLinks(connected)
				w.Set(nodes)
				if time.Sleep(time.Second); w.Blocked("eth0") {
					t.Error("blocked although the link has always worked")
				}
				w.set(time.Second, func() { w.down[b], w.down[c] = true, true })
				w.SetLinks(nil)
				w.Set(elsewhere)
				time.Sleep(10 * time.Second)
				w.SetLinks(map[string][]netip.Prefix{"eth0": nil}) // the link gets its address later
				w.Set(elsewhere)
				time.Sleep(100 * time.Millisecond)
				w.SetLinks(connected)
				time.Sleep(interval) // a round ends before the nodes are known
				w.Set(tc.left)
				w.set(time.Second, func() { w.down[c] = !tc.forwards })
				if got := w.Blocked("eth0"); got != tc.want {
					t.Errorf("blocked: %t, want %t", got, tc.want)
				}
				if time.Sleep(forwardingTime); w.Blocked("eth0") {
					t.Error("still blocked after forwardingTime")
				}
			})
		})
	}
}

// The other nodes ping only one address of each link. If that address is removed, they suspect the node, although it still works
// in other networks of the link.
func TestANodeRefutesASuspicionOfItsFormerAddress(t *testing.T) {
	inWorld(t, interval, func(t *testing.T, w *world) {
		refuted := false
		for _, step := range []struct {
			links map[string][]netip.Prefix
			after time.Duration
			want  bool
		}{
			{map[string][]netip.Prefix{"eth0": {own}}, 0, false},
			{map[string][]netip.Prefix{"eth0": nil}, 0, true},
			{map[string][]netip.Prefix{"eth0": nil}, memory, false},
			{map[string][]netip.Prefix{"eth0": {own}}, 0, false},
			{nil, 0, false}, // a link without carrier has really failed
		} {
			w.SetLinks(step.links)
			time.Sleep(step.after)
			refuted = false
			if w.Check(own.Addr(), func() { refuted = true }); refuted != step.want {
				t.Errorf("with the links %v after %s: refuted: %t", step.links, step.after, refuted)
			}
		}
	})
}
