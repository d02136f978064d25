package liveness

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// linkState is the state of a link of this node:
//
//	down ─► blocked ─► recovering ─► up ─► cutOff ─► recovering
//
// Each state leads to down when the link loses its carrier.
type linkState uint8

const (
	// down: the link has no carrier.
	down linkState = iota
	// blocked: the carrier is back, but nobody has replied yet. The switch port may not forward.
	blocked
	// cutOff: the link has carrier, but the other nodes reply only on other links.
	cutOff
	// recovering: the link works, but the kernel may not reach its neighbors yet.
	recovering
	up
)

var linkNotes = [...]string{
	"link has no carrier", "link waits for its switch port", "link reaches no other node",
	"link recovers", "link is up",
}

const (
	// blockedTime is how long a switch port may drop all packets after its link is back: two
	// forward delays (IEEE 802.1D-2004 section 17.14), plus a margin for the first reply to arrive.
	blockedTime = 35 * time.Second
	// cutOffTime is how long nobody must reply before a link counts as cut off.
	cutOffTime = 300 * time.Millisecond
	// recoveryTime is the time that a kernel needs to reach its neighbors again. It retries a
	// failed resolution only once per second (RFC 4861 section 10, RETRANS_TIMER).
	recoveryTime = 1500 * time.Millisecond
	// renewalTime is how long a link keeps a network after its address has gone. Some DHCP clients
	// remove the address for a moment when they renew the lease.
	renewalTime = 50 * time.Millisecond
	// removedTime is how long other nodes may still ping a former address of this node.
	removedTime = 10 * time.Second
)

type ownLinks struct {
	// resyncing: this node waits for the States of the others. See resync.go.
	resyncing   bool
	resyncStart Time
	// resumedAt is when this process last resumed after a pause.
	resumedAt Time
	// all is the last event Links. "known" is the time of the first.
	all          []lb.Link
	firstLinksAt Time
	// links are those that are usable, or only lack a carrier.
	links []*link
	// tunnel stands for the gossip link if that is none of the links above, as with a VPN. Only
	// pings show its state, so it is never down or blocked.
	tunnel *link
	gossip *link
	// removed holds former addresses, each with the time at which it is forgotten.
	removed         map[netip.Addr]Time
	hosts, gateways []netip.Addr
	fastPingsUntil  Time
	pathsStale      bool
	// macs and nodes are the last values of Actions.MACs and Actions.Nodes. newNeighbor means that
	// the kernel has just resolved a node.
	macs        []lb.Neighbor
	nodes       []NodeAddress
	newNeighbor bool

	signs, label  string
	notForwarding []string
	omitted       []lb.Network
	// capacity caches how many networks of sizedMeta fit into gossip metadata.
	sizedMeta Metadata
	capacity  int
	// witnessSince is the time since which this node is connected well enough to report others.
	witnessSince Time
	silences     []lb.Silence
}

// link is a link of this node.
type link struct {
	lb.Link
	state linkState
	// until ends the states blocked and recovering, or in the state up the recovery from a silence.
	until Time
	// networks are as of the last carrier. One whose address has gone stays until renewalEnds.
	networks    []lb.Network
	renewalEnds Time
	// servesPool: the link is unnumbered, but clients of some pool may be on it.
	hadCarrier, servesPool bool

	// paths lead to nodes and hosts. "hosts" holds the latter while the paths are found again.
	paths, hosts []*path
	sampleIndex  int // the last path that was pinged because it was its turn
	unsent       bool
	// throttledPings counts the throttled ARP pings, and throttledAt is the time of the last.
	throttledPings int
	throttledAt    Time
	// replied: a node or host has replied in this round.
	replied       bool
	nodeRepliedAt Time
	// silentRounds counts the rounds in a row without any reply, from silentSince on.
	silentRounds int
	silentSince  Time
	// suspect: clients may not receive what this node sends here, or the link has just recovered.
	suspect bool
}

// silent reports whether nobody replies on the link, although somebody used to.
func (l *link) silent() bool { return l.silentRounds >= silentThreshold }

// works reports whether missed pings on this link can be blamed on other nodes.
func (l *link) works() bool { return l.state >= recovering }

// unnumbered reports whether a link has no address.
func (l *link) unnumbered() bool { return !lb.HasAddress(l.networks, l.Name) }

func (l *link) contains(a netip.Addr) bool {
	return slices.ContainsFunc(l.networks, func(n lb.Network) bool { return n.Contains(a) })
}

func (e Links) apply(t *Tracker) {
	before := t.own.links
	t.own.firstLinksAt = cmp.Or(t.own.firstLinksAt, t.now)
	t.own.all = e
	t.own.links = nil
	for _, now := range e {
		i := slices.IndexFunc(before, func(l *link) bool { return l.Name == now.Name })
		known := i >= 0
		usable := now.ARP || now.NDP
		lacksCarrier := now.UnusableReason == lb.NoCarrier || known && now.Disconnected()
		if !usable && !lacksCarrier {
			continue
		}
		l := &link{}
		if known {
			l = before[i]
		}
		if known && lb.MACOf(l.MAC) != lb.MACOf(now.MAC) {
			t.recordNewMAC(t.me, now.Name)
		}
		l.Link = now
		t.own.links = append(t.own.links, l)
	}
	t.own.pathsStale = true
	t.changed = true
}

// updateNetworks reads the networks of a link. It prefers the gossip address to other addresses of
// its network, which may move between nodes.
func (t *Tracker) updateNetworks(l *link) {
	if l.Disconnected() && l.networks != nil {
		return
	}
	hardware := l.Link
	if l.Disconnected() {
		hardware.ARP = true
		hardware.NDP = true
	}
	if i := slices.IndexFunc(l.Addrs, func(p netip.Prefix) bool { return p.Addr() == t.me.Addr.Addr() }); i > 0 {
		hardware.Addrs = slices.Concat(l.Addrs[i:i+1], l.Addrs)
	}
	now := plan.Networks([]lb.Link{hardware})
	maps.DeleteFunc(t.own.removed, func(_ netip.Addr, until Time) bool { return t.now >= until })
	loses := false
	for _, n := range l.networks {
		if n.Addr.Bits() > 0 && !slices.Contains(now, n) {
			loses = true
			t.own.removed[n.Addr.Addr()] = t.now + removedTime
		}
	}
	if loses && l.renewalEnds == 0 {
		l.renewalEnds = t.now + renewalTime
	}
	if loses && t.now < l.renewalEnds {
		t.recheckAt(l.renewalEnds)
		return
	}
	l.networks = now
	l.renewalEnds = 0
}

func (t *Tracker) updateLinks() {
	t.eachLink(func(l *link) {
		t.recheckStateOf(l)
		if next := t.nextState(l); next != l.state {
			t.enter(l, next)
		}
	})
	for _, l := range t.own.links {
		t.updateLinkSuspect(l)
		used := l.unnumbered() && slices.Contains(t.demand.UnnumberedLinks, l.Name)
		if used != l.servesPool {
			l.servesPool = used
			t.own.pathsStale = true
		}
	}
}

// updateLinkSuspect updates link.suspect. When that ends, the clients get a refresh.
func (t *Tracker) updateLinkSuspect(l *link) {
	healthy := l.state == up && !l.silent()
	if healthy {
		t.recheckAt(l.until)
	}
	justRecovered := t.now < l.until
	neverReplied := l.nodeRepliedAt == 0 && len(l.paths) > 0 && t.config.Pings != Nobody
	suspect := !healthy || justRecovered || neverReplied
	if suspect == l.suspect {
		return
	}
	l.suspect = suspect
	if !suspect {
		t.out.Refresh = true
	}
	t.changes.Links = true
}

// recheckStateOf asks for an update at the times at which the result of nextState changes by itself.
func (t *Tracker) recheckStateOf(l *link) {
	if l.Disconnected() {
		return
	}
	if l.state >= cutOff && l.silent() {
		t.recheckAt(l.silentSince + cutOffTime)
	}
	if l.state == blocked || l.state == recovering && !t.isCutOff(l) {
		t.recheckAt(l.until)
	}
}

func (t *Tracker) nextState(l *link) linkState {
	switch {
	case l.Disconnected():
		return down
	case l.state == down && l.nodeRepliedAt != 0 && len(l.paths) > 0:
		return blocked
	case l.state == blocked && t.now < l.until:
		return blocked
	case l.state >= cutOff && t.isCutOff(l):
		return cutOff
	case l.state == up, l.state == recovering && t.now >= l.until:
		return up
	case !t.start.done || !slices.ContainsFunc(t.peers, t.alive):
		return up // no other node announces, so a pause would only prolong the outage
	}
	return recovering
}

func (t *Tracker) enter(l *link, next linkState) {
	t.startFastPings()
	if !l.works() && next >= recovering {
		l.resetMisses()
		if l == t.own.gossip && t.start.done {
			t.out.Rejoin = true
		}
	}
	if next == blocked || l.state == blocked {
		t.own.pathsStale = true // hosts are pinged while a link is blocked
	}
	if l == t.own.tunnel { // for other links, updateLinkSuspect does this
		t.changes.Links = true
	}
	l.state = next
	l.until = 0
	if next != down {
		l.hadCarrier = true
	}
	switch next {
	case blocked:
		l.until = t.now + blockedTime
	case recovering:
		l.until = t.now + recoveryTime
	}
	t.recheckAt(l.until)
	if t.start.done {
		t.note(linkNotes[next], "", l.Name)
	}
}

// handleLinkBack handles the first reply on a silent or blocked link. It resets the misses of all
// paths: the fault may have been here, and switch ports do not all return at once.
func (t *Tracker) handleLinkBack(l *link) {
	l.resetMisses()
	t.out.Reconnected = true
	if l.state == blocked {
		l.until = t.now
	}
	if l.state == up {
		l.until = t.now + recoveryTime
		if l == t.own.gossip {
			t.out.Rejoin = true
		}
	}
	t.changed = true
}

func (l *link) resetMisses() {
	l.silentRounds = 0
	for _, p := range l.paths {
		p.missed = 0
		p.silentSince = 0
		p.refuted = false
		if p.node != nil {
			p.node.macsStale = true
		}
	}
}

// isCutOff reports whether nobody replies on a link, while some of the silent nodes reply on another
// link. A single silent node or host is not enough to begin with, because the fault may be there.
func (t *Tracker) isCutOff(l *link) bool {
	if !l.silent() || t.now < l.silentSince+cutOffTime {
		return false
	}
	nodes, hosts := 0, 0
	for _, p := range l.paths {
		switch {
		case p.node == nil && p.everReplied:
			hosts++
		case p.failed && p.failedAt < l.silentSince && l.state != cutOff: // it failed before the link did
		case p.node != nil && (p.everReplied || l.state == cutOff) && p.node.repliesOnOtherLink(l):
			nodes++
		}
	}
	return nodes > 0 && (nodes+hosts > 1 || l.state == cutOff)
}

// gossipDown reports whether the gossip link is not up. A missing member then proves nothing.
func (t *Tracker) gossipDown() bool { return t.own.gossip != nil && t.own.gossip.state != up }

// LinkSuspect reports whether the clients of an address may not receive what this node sends.
func (t *Tracker) LinkSuspect(a netip.Addr) bool {
	some := false
	for _, l := range t.own.links {
		if l.contains(a) {
			return l.suspect
		}
		mayHaveClients := l.hadCarrier && (l.servesPool || !l.unnumbered())
		if l.suspect && mayHaveClients {
			some = true
		}
	}
	return some
}
