package neighbors

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/wake"
)

// forwardingTime is how long a switch port may drop all packets after its link is back: two forward delays (IEEE 802.1D-2004
// section 17.14), plus a margin for the first answer to arrive.
const forwardingTime = 35 * time.Second

// port is the switch port that a link of this node is connected to.
type port struct {
	addrs []netip.Prefix
	// answered means that another node or a host has answered pings through the port.
	answered bool
	// disconnected means that the link has no carrier. The field "back" is the time when the carrier returned. It is zero unless the port counts as blocked.
	disconnected bool
	back         time.Time
}

// ports holds a port for each link of this node that has or had carrier.
type ports struct {
	links map[string]*port // by name
	// removed holds the addresses that this node had until recently, each with the time of its removal.
	removed map[netip.Addr]time.Time
	// changed signals that a port may have been unblocked.
	changed wake.Signal
}

// SetLinks sets the links that have carrier, with their addresses and prefix lengths.
func (w *Watcher) SetLinks(links map[string][]netip.Prefix) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ports.set(links, time.Now())
}

// Blocked reports whether the port behind a link may still drop all packets: the link was disconnected, and no other node or host has answered pings
// since the carrier returned. A port counts as blocked for at most forwardingTime, and only if a node or host has ever answered through it.
func (w *Watcher) Blocked(link string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	p := w.ports.links[link]
	return p != nil && !p.back.IsZero()
}

func (ps *ports) set(links map[string][]netip.Prefix, now time.Time) {
	maps.DeleteFunc(ps.removed, func(_ netip.Addr, at time.Time) bool { return now.Sub(at) >= memory })
	for name, p := range ps.links {
		addrs, connected := links[name]
		for _, a := range p.addrs {
			if connected && !slices.Contains(addrs, a) {
				ps.removed[a.Addr()] = now
			}
		}
		switch {
		case !connected && !p.answered:
			delete(ps.links, name)
		case !connected:
			p.disconnected, p.back = true, time.Time{}
		case p.disconnected:
			p.disconnected, p.back, p.addrs = false, now, addrs
		default:
			p.addrs = addrs
		}
	}
	for name, addrs := range links {
		if ps.links[name] == nil {
			ps.links[name] = &port{addrs: addrs}
		}
	}
}

// answered records which ports an answer came through. These ports forward packets.
func (ps *ports) answered(from netip.Addr) {
	through := func(p *port) bool {
		return slices.ContainsFunc(p.addrs, func(n netip.Prefix) bool { return n.Contains(from) })
	}
	for _, p := range ps.links {
		p.answered = p.answered || through(p)
	}
	ps.unblock(through)
}

// unblock unblocks the ports for which due returns true.
func (ps *ports) unblock(due func(*port) bool) {
	for _, p := range ps.links {
		if !p.back.IsZero() && due(p) {
			p.back = time.Time{}
			ps.changed.Notify()
		}
	}
}
