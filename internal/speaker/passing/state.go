package passing

import (
	"github.com/herald-lb/herald/internal/filter/passing"
	"github.com/herald-lb/herald/internal/secondchance"
)

// stateOf puts a decision into the words of the filter, which does not import the planner.
func (l *Loop) stateOf(d secondchance.Decision, w *wish) passing.State {
	s := passing.State{
		Hold: d.Hold, Nudge: d.Nudge, Drained: w != nil && w.drained, Unprobed: d.Unprobed,
		Lifetime: l.settings.RestartTime + extraLifetime,
	}
	// The others skip a node that says that it has lost the pod network. One that is cut off cannot
	// tell them, but may still get their segments on a second link, where they would hang.
	s.Mute = l.Liveness.Grades().CutOffFromPods
	if len(d.Tunnel) > 0 {
		s.Tunnel = &passing.Tunnel{Self: passing.TunnelEnd(d.Tunnel[0])}
		for _, peer := range d.Tunnel[1:] {
			s.Tunnel.Peers = append(s.Tunnel.Peers, passing.TunnelEnd(peer))
		}
	}
	for _, r := range d.Rings {
		ring := passing.Ring{
			InTunnel: s.Tunnel != nil, Link: r.Link.Index, LinkName: r.Link.Name, BridgeMAC: r.Link.BridgeMAC,
			Ranges: r.Ranges, Self: r.Self, Others: r.Others, Carriers: r.Carriers,
		}
		for _, e := range r.Entries {
			ring.Entries = append(ring.Entries, passing.Entry{Name: e.Name, BridgeMAC: e.BridgeMAC})
		}
		s.Rings = append(s.Rings, ring)
	}
	return s
}
