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
	// blocked: the carrier is back, but nobody has answered yet. The switch port may still drop all packets.
	blocked
	// cutOff: the link has carrier, but the other nodes answer only on other links.
	cutOff
	// recovering: the link works, but the kernel may not reach its neighbors yet.
	recovering
	up
)

var linkNotes = [...]string{"link has no carrier", "link waits for its switch port", "link reaches no other node", "link recovers", "link is up"}

const (
	// blockedTime is how long a switch port may drop all packets after its link is back: two forward delays (IEEE 802.1D-2004
	// section 17.14), plus a margin for the first answer to arrive.
	blockedTime = 35 * time.Second
	// cutOffTime is how long nobody must answer before a link counts as cut off.
	cutOffTime = 300 * time.Millisecond
	// recoveryTime is the time that a kernel needs to reach its neighbors again. It retries a failed resolution only once per second
	// (RFC 4861 section 10, RETRANS_TIMER).
	recoveryTime = 1500 * time.Millisecond
	// renewalTime is how long a link keeps a network after its address has gone. Some DHCP clients remove the address for a moment when they
	// renew the lease.
	renewalTime = 50 * time.Millisecond
	// removedTime is how long this node remembers its former addresses. Other nodes may ping them until they learn the new ones.
	removedTime = 10 * time.Second
)

// ownLinks holds the links of this node.
type ownLinks struct {
	// rejoins means that this node was alone on a link, and waits for the states of the nodes that answer again, since rejoinedAt.
	rejoins    bool
	rejoinedAt Time
	// wokeAt is the last time at which this speaker continued after it had not run for a while.
	wokeAt Time
	// all is the last event Links. "known" is the time of the first.
	all   []lb.Link
	known Time
	// links are those that are usable, or only lack a carrier.
	links []*link
	// routed stands for the link of the gossip address if that is none of the links above, for example a tunnel.
	// Only pings show its state, so it is never down or blocked.
	routed *link
	// gossip is the link of the gossip address.
	gossip *link
	// removed holds former addresses, each with the time at which it is forgotten.
	removed         map[netip.Addr]Time
	hosts, gateways []netip.Addr
	// stirredUntil is the time until which pings by ARP are frequent.
	stirredUntil Time
	// rewire means that the paths have to be found again.
	rewire bool
	// macs and nodes are the last values of Actions.MACs and Actions.Nodes. newNeighbor means that the kernel has just resolved a node.
	macs        []lb.Neighbor
	nodes       []NodeAddress
	newNeighbor bool

	signs, label  string
	notForwarding []string
	omitted       []lb.Network
	// measured is the last report whose size was checked, and "room" the number of its networks that fit.
	measured Report
	room     int
	// trusted is the time since which the silence of a node on the link of gossip says something about that node. "silences" is in Status.
	trusted  Time
	silences []lb.Silence
}

// link is a link of this node.
type link struct {
	lb.Link
	state linkState
	// until is the end of the states blocked and recovering. In the state up, it is the end of the recovery from a quiet time.
	until Time
	// networks are the networks that the link had when it last had carrier. If the link has just lost an address, "renews" is the time at
	// which it loses the network, too.
	networks []lb.Network
	renews   Time
	// worked means that the link has had carrier. "used" means that the link has no address, but clients of some pool may be on it.
	worked, used bool

	// paths lead to nodes and hosts. "hosts" holds the latter while the paths are found again.
	paths, hosts []*path
	turn         int // the last path that was pinged because it was its turn
	// unsent means that a ping of this round was not sent.
	unsent bool
	// rations counts the pings by ARP at rest, and rationedAt is the time of the last one.
	rations    int
	rationedAt Time
	// answered means that somebody has answered in this round. nodeAnswered is the time of the last answer of a node.
	answered     bool
	nodeAnswered Time
	// quietRounds counts the rounds in a row in which nobody answered. quietSince is the start of the first.
	quietRounds int
	quietSince  Time
	// unheard means that clients may not receive what this node sends on the link, or that the link has only just recovered.
	unheard bool
}

// quiet reports whether nobody answers on the link, although somebody used to.
func (l *link) quiet() bool { return l.quietRounds >= quietPings }

// works reports whether the silence of another node on this link says something about that node.
func (l *link) works() bool { return l.state >= recovering }

// plain reports whether a link has no address.
func (l *link) plain() bool { return !lb.HasAddress(l.networks, l.Name) }

func (l *link) contains(a netip.Addr) bool {
	return slices.ContainsFunc(l.networks, func(n lb.Network) bool { return n.Contains(a) })
}

func (e Links) apply(t *Tracker) {
	before := t.own.links
	t.own.known = cmp.Or(t.own.known, t.now)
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
			t.noteNewMAC(t.me, now.Name)
		}
		l.Link = now
		t.own.links = append(t.own.links, l)
	}
	t.own.rewire = true
	t.changed = true
}

// updateNetworks reads the networks of a link. It prefers the gossip address to other addresses of its network, which may move between nodes.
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
	if loses && l.renews == 0 {
		l.renews = t.now + renewalTime
	}
	if loses && t.now < l.renews {
		t.recheckAt(l.renews)
		return
	}
	l.networks = now
	l.renews = 0
}

// updateLinks moves each link to its next state.
func (t *Tracker) updateLinks() {
	t.eachLink(func(l *link) {
		t.recheckStateOf(l)
		if next := t.nextState(l); next != l.state {
			t.enter(l, next)
		}
	})
	for _, l := range t.own.links {
		t.updateUnheard(l)
		used := l.plain() && slices.Contains(t.demand.PlainLinks, l.Name)
		if used != l.used {
			l.used = used
			t.own.rewire = true
		}
	}
}

// updateUnheard records whether clients may miss what this node sends on a link. When they no longer do, they get a refresh.
func (t *Tracker) updateUnheard(l *link) {
	healthy := l.state == up && !l.quiet()
	if healthy {
		t.recheckAt(l.until)
	}
	justRecovered := t.now < l.until
	neverAnswered := l.nodeAnswered == 0 && len(l.paths) > 0 && t.config.Pings != Nobody
	unheard := !healthy || justRecovered || neverAnswered
	if unheard == l.unheard {
		return
	}
	l.unheard = unheard
	if !unheard {
		t.out.Refresh = true
	}
	t.changes.Links = true
}

// recheckStateOf asks for an update at the times at which the result of nextState changes by itself.
func (t *Tracker) recheckStateOf(l *link) {
	if l.Disconnected() {
		return
	}
	if l.state >= cutOff && l.quiet() {
		t.recheckAt(l.quietSince + cutOffTime)
	}
	if l.state == blocked || l.state == recovering && !t.isCutOff(l) {
		t.recheckAt(l.until)
	}
}

func (t *Tracker) nextState(l *link) linkState {
	switch {
	case l.Disconnected():
		return down
	case l.state == down && l.nodeAnswered != 0 && len(l.paths) > 0:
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

// enter moves a link to another state.
func (t *Tracker) enter(l *link, next linkState) {
	t.stir()
	if !l.works() && next >= recovering {
		l.restart()
		if l == t.own.gossip && t.start.done {
			t.out.Rejoin = true
		}
	}
	if next == blocked || l.state == blocked {
		t.own.rewire = true // hosts are pinged while a link is blocked
	}
	if l == t.own.routed { // for other links, updateUnheard does this
		t.changes.Links = true
	}
	l.state = next
	l.until = 0
	if next != down {
		l.worked = true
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

// heard records that somebody answers on a link again. The others get a new chance: the fault may have been here, and ports do not all return at once.
func (t *Tracker) heard(l *link) {
	l.restart()
	t.out.Reunited = true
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

// restart forgets the silence of all paths of a link.
func (l *link) restart() {
	l.quietRounds = 0
	for _, p := range l.paths {
		p.missed = 0
		p.silentSince = 0
		p.refuted = false
		if p.node != nil {
			p.node.outOfTouch = true
		}
	}
}

// isCutOff reports whether nobody answers on a link, while some of the silent nodes answer on another link. A single silent node or host is not
// enough to begin with, because the fault may be there.
func (t *Tracker) isCutOff(l *link) bool {
	if !l.quiet() || t.now < l.quietSince+cutOffTime {
		return false
	}
	nodes, hosts := 0, 0
	for _, p := range l.paths {
		switch {
		case p.node == nil && p.known:
			hosts++
		case p.failed && p.failedAt < l.quietSince && l.state != cutOff: // that node fell silent while others still answered
		case p.node != nil && (p.known || l.state == cutOff) && p.node.answersBeside(l):
			nodes++
		}
	}
	return nodes > 0 && (nodes+hosts > 1 || l.state == cutOff)
}

// deaf reports whether the link of the gossip address does not work. Gossip then says nothing about the other speakers.
func (t *Tracker) deaf() bool { return t.own.gossip != nil && t.own.gossip.state != up }

// Unheard reports whether the clients of an address may not receive what this node sends.
func (t *Tracker) Unheard(a netip.Addr) bool {
	some := false
	for _, l := range t.own.links {
		if l.contains(a) {
			return l.unheard
		}
		mayHaveClients := l.worked && (l.used || !l.plain())
		if l.unheard && mayHaveClients {
			some = true
		}
	}
	return some
}
