package liveness

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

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

type ownLinks struct {
	// resyncing means that this node waits for the States of the others. See resync.go.
	resyncing bool
	// resyncStart is when the last resync began. A resync lasts at least two ping intervals.
	resyncStart Time
	// resumedAt is when this process last resumed after a pause.
	resumedAt Time
	// all is the last event Links, including the links that are unusable.
	all []lb.Link
	// firstLinksAt is the time of the first event Links, or 0. The speaker does not start before
	// it.
	firstLinksAt Time
	// links are those that are usable, or only lack a carrier.
	links []*link
	// tunnel stands for the gossip link if that is none of the links above, as with a VPN. Only
	// pings show its state, so it is never down or blocked.
	tunnel *link
	// gossip is the link that has the gossip address or had it last, or else the tunnel. It is nil
	// until the paths are first built.
	gossip *link
	// removed holds former addresses, each with the time at which it is forgotten.
	removed map[netip.Addr]Time
	// hosts are other machines from the last event Neighbors. They get pings if few nodes do.
	hosts []netip.Addr
	// gateways are the default gateways from the last event Neighbors, for the Status.
	gateways []netip.Addr
	// fastPingsUntil is the time until which pings are neither spaced nor throttled. Each change in
	// the state of a path or link moves it forward.
	fastPingsUntil Time
	// pathsStale means that an input of the paths has changed, so the next update builds them
	// again.
	pathsStale bool
	// macs is the last value of Actions.MACs, which is only set again if it differs.
	macs []lb.Neighbor
	// nodes is the last value of Actions.Nodes.
	nodes []NodeAddress
	// newNeighbor means that the kernel may have just resolved a node. The next list of nodes goes
	// out even if it is unchanged, so that the caller reads the neighbor table again.
	newNeighbor bool

	// signs is the text of this node's signs from the last UpdateSelf. It is not published while
	// the gossip link is down.
	signs string
	// payload is the value for Metadata.Payload, from the last UpdateSelf.
	payload string
	// notForwarding is the last event NotForwarding.
	notForwarding []string
	// omitted lists the networks that did not fit into gossip metadata at the last update.
	omitted []lb.Network
	// sizedMeta is the Metadata for which capacity was last computed.
	sizedMeta Metadata
	// capacity caches how many networks of sizedMeta fit into gossip metadata.
	capacity int
	// credibility says which failures this node may report.
	credibility
	// silences holds this speaker's reports about other nodes as of the last update, for the
	// Status.
	silences []lb.Silence
	// unanswered holds the silent nodes whose reports are held back, for the Status.
	unanswered []lb.NodeName
	// lossyPaths holds the paths that steadily lose pings as of the last update, for the Status.
	lossyPaths []lb.LossyPath
}

// link is a link of this node.
type link struct {
	// Link is the link as the last event Links has described it.
	lb.Link
	// state changes in updates, as the comment of linkState shows.
	state linkState
	// until ends the states blocked and recovering, or in the state up the recovery from a silence.
	until Time
	// networks are the link's networks as of its last carrier. One whose address has gone stays for
	// the renewalTime.
	networks []lb.Network
	// renewalEnds is when a network whose address has gone is given up. It is 0 if none has gone.
	renewalEnds Time
	// hadCarrier becomes true when the link first leaves the state down, and stays true. An
	// unnumbered link that never had carrier may be a spare port.
	hadCarrier bool
	// servesPool means that the link is unnumbered, but clients of some pool may be on it. Updates
	// take that from Demand.UnnumberedLinks.
	servesPool bool

	// paths lead to the nodes, beginning with the next one by name, and then to the hosts.
	paths []*path
	// hosts keeps the paths to hosts while rebuildPaths runs, so that their state survives.
	hosts []*path
	// sampleIndex is the index of the last path that was pinged because it was its turn.
	sampleIndex int
	// pingNotSent means that a ping of this round could not be sent. The lack of replies then does not
	// prolong a silence. The end of the round resets it.
	pingNotSent bool
	// throttledPings counts the throttled ARP pings. Every second one prefers watched or silent
	// paths.
	throttledPings int
	// throttledAt is the time of the last throttled ARP ping. The next waits for [lb.ARPPingPause].
	throttledAt Time
	// replied means that a node or host has replied in this round.
	replied bool
	// nodeRepliedAt is the time of the last reply of any node, or 0 if none has ever replied.
	nodeRepliedAt Time
	// silentRounds counts the rounds in a row in which a reply was expected, and none came. Any
	// reply resets it. It stays below the lateThreshold until Tracker.silence has passed.
	silentRounds int
	// silentSince is when the first of the silentRounds began. It is out of date while there are
	// none.
	silentSince Time
	// suspect means that clients may not receive what this node sends here, or the link has just
	// recovered.
	suspect bool
}

// silent reports whether nobody replies on the link, although somebody used to.
func (l *link) silent() bool { return l.silentRounds >= lateThreshold }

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
		t.recheckAt(l.silentSince + DefaultTolerance)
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
	case !t.start.done || !slices.ContainsFunc(t.others, t.alive):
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
	case down:
		for _, p := range l.paths {
			p.linkDownAt = cmp.Or(p.linkDownAt, t.now)
		}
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

// handleLinkWorks handles a sign of life. On a silent or blocked link, it resets the misses of all
// paths: the fault may have been here, and switch ports do not all return at once.
func (t *Tracker) handleLinkWorks(l *link) {
	if !l.silent() && l.state != blocked {
		l.silentRounds = 0
		return
	}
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
	if !l.silent() || t.now < l.silentSince+DefaultTolerance {
		return false
	}
	nodes, hosts := 0, 0
	for _, p := range l.paths {
		switch {
		case p.node == nil && p.everReplied:
			hosts++
		case p.failed && p.failedAt < l.silentSince && l.state != cutOff: // it failed before the link did
		case p.node != nil && (p.everReplied || l.state == cutOff) && t.repliesOnOtherLink(p.node, l):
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
