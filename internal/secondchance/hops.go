package secondchance

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// A hop is the way to another node of a ring. Each update is followed by a probe over each hop.
//
//	new ──answer──► proven ──no answer, or pings fail──► waiting ──the wait ends──► skipped
//
// An answer makes any hop proven, and a new one is skipped after the firstWait. Proven and waiting
// hops get segments. While a hop is new or waiting, the node holds: it sends each unknown segment
// to all of them at once, and gives none to kube-proxy. So no connection waits for the silent node,
// its own connections go on as soon as it is back, and a false alarm only delays resets.

const (
	// DefaultWait is how long a silent node may take to return. Linux repeats a segment after 3.0
	// and 6.2 s, so a busy connection through a dead node gets its reset at the second time.
	DefaultWait = 5 * time.Second
	// MaxWait is also the wait of a node whose own link was down: switch ports return one by one.
	MaxWait = time.Minute
	// firstWait is how long a new hop may take to answer.
	firstWait = time.Second
	// answerTime is how long an answer may take on a busy link.
	answerTime = 200 * time.Millisecond

	// busyPause spaces the updates while some hop is in doubt, and RestPause otherwise.
	busyPause = 250 * time.Millisecond
	RestPause = 2 * time.Second
)

type hopState uint8

const (
	isNew hopState = iota
	isProven
	isWaiting
	isSkipped
)

type hop struct {
	state hopState
	// answeredAt is when the last probe with an answer was sent.
	answeredAt Time
	// failedSince is the last Node.FailedSince. Another value means another failure.
	failedSince Time
	// silentSince is when a new or waiting hop began to be silent.
	silentSince Time
	// extendedUntil is the end of a longer wait, because the fault may have been at this node.
	extendedUntil Time
	// lastChanceAt is when the first probe after the end of the wait was sent, or 0.
	lastChanceAt Time
}

func (h *hop) carries() bool { return h.state == isProven || h.state == isWaiting }
func (h *hop) inDoubt() bool { return h.state == isNew || h.state == isWaiting }

// Planner decides for one node. Its zero value knows no hop, and waits for no node.
type Planner struct {
	// Wait is how long a silent node may take to return, from the start of its silence.
	Wait time.Duration

	hops map[netip.Addr]*hop
	// addresses keeps the members of the rings while they publish no networks, as after a gap.
	addresses map[place]netip.Addr
	// probedAt is the time of the last update.
	probedAt Time
}

// Decision is the result of an update.
type Decision struct {
	Rings []Ring
	// Hold means that no unknown segment may get a reset.
	Hold bool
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

// Update decides. The caller then sends a probe to the Others of each ring.
func (p *Planner) Update(now Time, f Facts) Decision {
	d := Decision{Pause: RestPause, Settled: true}
	hops := map[netip.Addr]*hop{}
	addresses := map[place]netip.Addr{}
	carriers := map[netip.Prefix][]lb.NodeName{}
	ranges := 0
	for _, g := range f.Groups {
		for _, l := range f.Links {
			members := p.membersOn(l, g, f)
			if members == nil {
				continue
			}
			if len(d.Rings) == MaxRings || ranges+len(g.ranges) > MaxRanges {
				d.OmittedPools = append(d.OmittedPools, g.pools...)
				continue
			}
			ranges += len(g.ranges)
			self := members[0]
			addresses[self.place] = self.address
			ring := Ring{Link: l.Index, Ranges: g.ranges, Self: self.address}
			var names []lb.NodeName
			for _, m := range members[1:] {
				if hops[m.address] == nil {
					hops[m.address] = p.updateHop(now, m, l, members, f)
					d.add(hops[m.address], l, f.Nodes[m.node])
				}
				addresses[m.place] = m.address
				ring.Others = append(ring.Others, m.address)
				if hops[m.address].carries() {
					ring.Carriers = append(ring.Carriers, m.address)
					names = append(names, m.node)
				}
			}
			d.Rings = append(d.Rings, ring)
			carriers[self.subnet] = append(carriers[self.subnet], names...)
		}
	}
	for _, subnet := range slices.SortedFunc(maps.Keys(carriers), netip.Prefix.Compare) {
		d.Hops = append(d.Hops, lb.ProvenHops{Subnet: subnet, Nodes: lb.SortedSet(carriers[subnet])})
	}
	d.OmittedPools = lb.SortedSet(d.OmittedPools)
	p.hops = hops
	p.addresses = addresses
	p.probedAt = now
	return d
}

func (d *Decision) add(h *hop, l Link, n Node) {
	switch {
	case h.state == isProven:
		d.Proven++
	case h.state == isSkipped:
		d.Skipped++
	default:
		d.Waiting++
	}
	// A link can stay down for good. Its hops lose nothing without a hold, since none is skipped.
	holds := h.inDoubt() && !l.Down
	// No pings watch a node whose speaker has left, but it has its connections until it is off.
	isStopping := h.state == isProven && n.ShutDown
	if holds || isStopping {
		d.Pause = busyPause
	}
	d.Hold = d.Hold || holds
	d.Settled = d.Settled && h.state != isNew
}

func (p *Planner) updateHop(now Time, m member, l Link, ring []member, f Facts) *hop {
	node := f.Nodes[m.node]
	known := p.hops[m.address]
	if known == nil {
		return &hop{silentSince: now, failedSince: node.FailedSince}
	}
	h := *known
	switch {
	case slices.Contains(f.Answered, m.address):
		h = hop{state: isProven, answeredAt: p.probedAt, failedSince: h.failedSince}
	case h.state == isProven:
		h.state = isWaiting
		h.silentSince = p.probedAt
	}
	if node.FailedSince != h.failedSince && h.carries() { // the answer may be older than the failure
		began := max(node.FailedSince, h.answeredAt)
		h.state = isWaiting
		h.silentSince = min(cmp.Or(h.silentSince, began), began)
	}
	h.failedSince = node.FailedSince

	switch {
	case h.state != isWaiting:
	case l.Down:
		h.extendedUntil = now + MaxWait
	case l.Silent && p.carriersIn(ring) > 1: // one silent node is no sign of a fault at this end
		h.extendedUntil = max(h.extendedUntil, h.silentSince+MaxWait)
	}
	if h.inDoubt() {
		p.skipIfOverdue(&h, now, node)
	}
	return &h
}

func (p *Planner) carriersIn(ring []member) (count int) {
	for _, m := range ring {
		if h := p.hops[m.address]; h != nil && h.carries() {
			count++
		}
	}
	return count
}

// skipIfOverdue skips a hop once a probe that was sent after the wait has had no answer. So a pause
// of this process skips nobody.
func (p *Planner) skipIfOverdue(h *hop, now Time, node Node) {
	waitEnds := max(h.silentSince+p.Wait, h.extendedUntil)
	switch {
	case h.state == isNew:
		waitEnds = h.silentSince + firstWait
	case node.ShutDown:
		waitEnds = h.silentSince
	}
	if p.probedAt < waitEnds {
		h.lastChanceAt = 0
		return
	}
	h.lastChanceAt = cmp.Or(h.lastChanceAt, p.probedAt)
	if now >= h.lastChanceAt+answerTime {
		h.state = isSkipped
	}
}
