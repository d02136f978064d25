package secondchance

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// Planner decides for one node. Its zero value knows no hop, and waits for no node.
type Planner struct {
	// Wait is how long a silent node may take to return, from the start of its silence.
	Wait time.Duration

	hops map[netip.Addr]*hop
	// addresses keeps the members of the rings while they publish no networks, as after a gap.
	addresses map[place]netip.Addr
	// slots has the place of each other node in the subnets of the tunnel.
	slots map[lb.NodeName]int
	// probedAt is the time of the last update.
	probedAt Time
	// carriers holds the nodes that get segments, or may soon.
	carriers map[netip.Addr]bool
	// nudgeUntil is when the nudges for the last lost carrier end.
	nudgeUntil Time
}

// nudgeTime lets each client get several nudges. The first ones may be too early for another node,
// or for a router.
const nudgeTime = 7 * time.Second

// Decision is the result of an update.
type Decision struct {
	Rings []Ring
	// Tunnel has the nodes in the tunnel, beginning with this one. It is nil if no ring is there.
	Tunnel []TunnelEnd
	// Hold means that no unknown segment may get a reset.
	Hold bool
	// Nudge means that connections may have been lost, and that silent clients must find out.
	Nudge bool
	// Unprobed lists the nodes that get no probe this time.
	Unprobed []netip.Addr
	// Pause is the time until the next update, unless the facts change sooner.
	Pause time.Duration
	// Settled means that each hop has had its time to answer.
	Settled bool
	// Hops and OmittedPools are for [lb.SecondChance].
	Hops         []lb.ProvenHops
	OmittedPools []lb.PoolName
	// Proven, Waiting and Skipped count the hops. New ones count as waiting.
	Proven, Waiting, Skipped int
}

// Update decides. The caller then sends a probe to the Others of each ring, except to the Unprobed.
func (p *Planner) Update(now Time, f Facts) Decision {
	d := Decision{Pause: RestPause, Settled: true}
	next := Planner{Wait: p.Wait, hops: map[netip.Addr]*hop{}, addresses: map[place]netip.Addr{}, probedAt: now}
	links, ranges := 0, 0
	for _, g := range f.Groups {
		for _, s := range p.sitesOf(g, f) {
			if s.members == nil {
				continue
			}
			itsLinks := max(1, len(s.entries))
			if links+itsLinks > MaxRings || ranges+len(g.ranges) > MaxRanges {
				d.OmittedPools = append(d.OmittedPools, g.pools...)
				continue
			}
			links += itsLinks
			ranges += len(g.ranges)
			for _, m := range s.members {
				next.addresses[m.place] = m.address
				if m.node != f.Self && next.hops[m.address] == nil {
					h := p.updateHop(now, m, s.link, s.members, f)
					next.hops[m.address] = h
					d.add(h, s.link, f.Nodes[m.node])
					if h.probedAt != now {
						d.Unprobed = append(d.Unprobed, m.address)
					}
				}
			}
			d.Rings = append(d.Rings, next.ring(s, g, f))
		}
	}
	if f.Tunnel != nil {
		d.Tunnel = next.keepSlots(p, f)
	}
	next.planNudges(now, p, &d)
	*p = next
	d.Hops = p.provenHops()
	d.OmittedPools = lb.SortedSet(d.OmittedPools)
	return d
}

// planNudges asks for nudges after a carrier was lost, also if it is back: it may have rebooted.
// They cost a living connection only a duplicate ACK. During a hold, they would be in vain.
func (p *Planner) planNudges(now Time, before *Planner, d *Decision) {
	p.carriers = map[netip.Addr]bool{}
	for _, r := range d.Rings {
		for _, a := range r.Others {
			// The previous speaker may have used a new hop.
			if slices.Contains(r.Carriers, a) || p.hops[a].state == isNew {
				p.carriers[a] = true
			}
		}
	}
	hasLost := false
	for a := range before.carriers {
		hasLost = hasLost || !p.carriers[a]
	}
	p.nudgeUntil = before.nudgeUntil
	isPostponed := d.Hold && before.probedAt < before.nudgeUntil
	if hasLost || isPostponed {
		p.nudgeUntil = now + nudgeTime
	}
	d.Nudge = !d.Hold && now < p.nudgeUntil
}

// workingFirst lets a working link decide about a hop that two links in one subnet share.
func workingFirst(links []Link) []Link {
	var working, down []Link
	for _, l := range links {
		if l.Down {
			down = append(down, l)
		} else {
			working = append(working, l)
		}
	}
	return append(working, down...)
}

// ring skips a node that has lost the pod network. It knows its connections, but they would hang.
func (p *Planner) ring(s site, g Group, f Facts) Ring {
	r := Ring{Link: s.link, Entries: s.entries, Ranges: g.ranges, Self: s.members[0].address}
	grades := fitness.Compare(f.Fitness, g.nodes, fitness.Demand{Address: r.Self})
	for _, m := range s.members[1:] {
		r.Others = append(r.Others, m.address)
		h := p.hops[m.address]
		// A link can stay down for good, so its hops cause no hold. They are not skipped instead.
		carries := h.state == isProven || h.state == isWaiting && s.link.Down
		if carries && !grades.HasLostPodNetwork(m.node) {
			r.Carriers = append(r.Carriers, m.address)
		}
	}
	return r
}

func (p *Planner) provenHops() (out []lb.ProvenHops) {
	nodes := map[netip.Prefix][]lb.NodeName{}
	for at, address := range p.addresses {
		list := nodes[at.subnet]
		if h := p.hops[address]; h != nil && h.counts() {
			list = append(list, at.node)
		}
		nodes[at.subnet] = list
	}
	for _, subnet := range slices.SortedFunc(maps.Keys(nodes), netip.Prefix.Compare) {
		out = append(out, lb.ProvenHops{Subnet: subnet, Nodes: lb.SortedSet(nodes[subnet])})
	}
	return out
}

func (d *Decision) add(h *hop, l Link, n Node) {
	switch h.state {
	case isProven:
		d.Proven++
	case isSkipped:
		d.Skipped++
	default:
		d.Waiting++
	}
	holds := h.inDoubt() && !l.Down
	// No pings watch a node whose speaker has left, but it has its connections until it is off.
	mayFail := h.state == isProven && (h.misses > 0 || n.ShutDown)
	if holds || mayFail {
		d.Pause = busyPause
	}
	d.Hold = d.Hold || holds
	d.Settled = d.Settled && h.state != isNew
}
