package main

import (
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/members"
)

// gossipState is the state of this speaker in the network that gossip uses. ARCHITECTURE.md describes the states.
type gossipState uint8

const (
	connected gossipState = iota
	alone
	silent
	separated
	withdrawn
	incomplete
)

// gossipEvent is an event that can change the state.
type gossipEvent uint8

const (
	// linkFails: the gossip link has failed, and no speaker has answered since then. A speaker answered shortly before the failure.
	linkFails gossipEvent = iota
	// lastLinkFails: the link has failed, and no speaker answered shortly before the failure, either.
	lastLinkFails
	// othersLost: the link has no carrier, or gossip has lost all other speakers.
	othersLost
	// addressClaimed: after the gossip link failed, another node claimed one of this node's Service addresses on another link.
	addressClaimed
	// linkWorks: the link works again, or another speaker answers.
	linkWorks
	// speakerAnswers: another speaker has answered since the link came back. Carrier is not enough: the port may still drop all packets.
	speakerAnswers
	// ringComplete: gossip has found all speakers again, or rejoinTime has passed.
	ringComplete
)

// gossipTransitions is the whole state machine. If a state has no entry for an event, the state does not change.
var gossipTransitions = map[gossipState]map[gossipEvent]gossipState{
	connected:  {linkFails: silent, lastLinkFails: alone},
	alone:      {linkWorks: incomplete},
	silent:     {othersLost: separated, linkWorks: incomplete},
	separated:  {addressClaimed: withdrawn, linkWorks: incomplete},
	withdrawn:  {speakerAnswers: incomplete, ringComplete: connected},
	incomplete: {linkFails: silent, lastLinkFails: alone, ringComplete: connected},
}

const (
	// recentlyHeard is the time for which a speaker counts as alive after its last answer.
	recentlyHeard = 2 * time.Second
	// rejoinTime is how long the speakers may take to find each other after a switch has failed. When the switch is back, its ports may drop all packets
	// for half a minute (IEEE 802.1D-2004 section 17.14).
	rejoinTime = time.Minute
)

// gossipNetwork tracks the state of the network that contains this speaker's gossip address.
type gossipNetwork struct {
	state gossipState
	// link is the last link that had the gossip address. noAddress means that no link has this address now.
	link      string
	noAddress bool
	// failedAt is zero while the link works. silentAt is the time of the last update in which no speaker answered.
	failedAt, silentAt, worksSince time.Time
	// known holds the speakers that were alive when the state was last connected. missing holds the known speakers that gossip has lost since the link failed.
	known, missing []members.Member
}

// gossipView holds the inputs of the state machine.
type gossipView struct {
	now    time.Time
	links  []lb.Link
	addr   netip.Addr      // the gossip address of this node
	cutOff map[string]bool // the links on which no other node answers pings
	alive  []members.Member
	heard  time.Time                   // when another speaker last answered
	claims func(link string) time.Time // when another node last claimed an address
}

// update updates the state. begun means that the link has just started to work again, so the rejoinTime timeout starts now.
func (g *gossipNetwork) update(v gossipView) (begun bool) {
	missing := slices.DeleteFunc(slices.Clone(g.known), func(m members.Member) bool {
		return slices.ContainsFunc(v.alive, func(a members.Member) bool { return a.Name == m.Name })
	})
	// The ring is complete if no speaker is missing now, or if none was missing at the previous update. If gossip loses a speaker only after the
	// link is back, that speaker has really stopped, so this node does not wait for it.
	for _, e := range g.events(v, len(missing) == 0 || len(g.missing) == 0) {
		if next, ok := gossipTransitions[g.state][e]; ok {
			g.state = next
		}
	}
	if g.missing = missing; g.state == connected {
		g.known, g.missing = v.alive, nil
		return false
	}
	return g.worksSince.Equal(v.now)
}

// events returns the events that have happened, in the order in which to apply them. complete means that no speaker is missing.
func (g *gossipNetwork) events(v gossipView, complete bool) []gossipEvent {
	failed, noCarrier := g.checkLink(v)
	switch {
	case !failed:
		g.failedAt = time.Time{}
	case g.failedAt.IsZero():
		g.failedAt = v.now
	}
	var out []gossipEvent
	add := func(e gossipEvent, happened bool) {
		if happened {
			out = append(out, e)
		}
	}
	if failed && (noCarrier || !v.heard.After(g.failedAt)) { // a firewall may drop only pings
		g.silentAt, g.worksSince = v.now, time.Time{}
		recently := v.now.Sub(v.heard) < recentlyHeard
		add(linkFails, recently)
		add(lastLinkFails, !recently)
		add(othersLost, noCarrier || len(v.alive) < 2)
		add(addressClaimed, slices.ContainsFunc(v.links, func(l lb.Link) bool { return g.isClaim(l.Name, v.claims(l.Name)) }))
		return out
	}
	if g.worksSince.IsZero() {
		g.worksSince = v.now
	}
	add(linkWorks, true)
	add(speakerAnswers, v.heard.After(g.silentAt))
	add(ringComplete, complete || v.now.Sub(g.worksSince) >= rejoinTime)
	return out
}

// checkLink reports whether the link has failed: the link has no carrier or has lost the gossip address, or this node is cut off there.
func (g *gossipNetwork) checkLink(v gossipView) (failed, noCarrier bool) {
	i := slices.IndexFunc(v.links, func(l lb.Link) bool {
		return slices.ContainsFunc(l.Addrs, func(p netip.Prefix) bool { return p.Addr() == v.addr })
	})
	if g.noAddress = i < 0; g.noAddress {
		return g.link != "", false
	}
	g.link, noCarrier = v.links[i].Name, v.links[i].Disconnected()
	return noCarrier || v.cutOff[g.link], noCarrier
}

// kept reports whether this node has kept an address although gossip had lost the other speakers. A node keeps the addresses in its other networks,
// unless its state is "withdrawn". It does not keep the addresses in the gossip network.
func (g *gossipNetwork) kept(a netip.Addr, links []lb.Link, now time.Time) bool {
	return g.state != withdrawn && !g.silentAt.IsZero() && now.Sub(g.worksSince) < rejoinTime && slices.ContainsFunc(links, func(l lb.Link) bool {
		return l.Name != g.link && slices.ContainsFunc(l.Addrs, func(p netip.Prefix) bool { return p.Contains(a) })
	})
}

// isClaim reports whether another node's claim of an address is a takeover: the claim arrived on another link after the gossip link had failed.
func (g *gossipNetwork) isClaim(link string, at time.Time) bool {
	return link != g.link && at.After(g.failedAt)
}
