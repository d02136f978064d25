package main

import (
	"time"

	"github.com/herald-lb/herald/internal/layer2"
	"github.com/herald-lb/herald/internal/lb"
)

// applier passes decisions to layer 2 and BGP. It does not wait for either of them.
type applier struct {
	announcer *layer2.Announcer
	sessions  *sessions
	links     *nodeLinks
	// startRound starts a round for all Services.
	startRound func()
	// holdsBack means that this node does not answer yet for some addresses that have moved to it: see decisions.answered.
	holdsBack bool
	// nextRole is the time of the next change of a layer 2 role. scheduleRound has scheduled a round for that time.
	nextRole time.Time
}

// apply passes all announcements to layer 2 if any of them changed, and all routes to BGP if any of them changed. If the argument layer2 or bgp is
// true, that protocol is updated even if no verdict has changed.
func (a *applier) apply(d *decisions, verdicts []*change, layer2, bgp bool) {
	for _, c := range verdicts {
		layer2, bgp = layer2 || c.layer2, bgp || c.bgp
	}
	if layer2 || a.holdsBack {
		now := time.Now()
		var announcements []lb.Announcement
		announcements, a.holdsBack = d.answered(now)
		a.announcer.Set(a.links.opened, announcements)
		a.scheduleRound(d.moves.Next(now))
	}
	if bgp {
		a.sessions.set(d.routes.Sessions(d.planner.Peers()), a.links.Links())
	}
}

// scheduleRound schedules a round for the time when the role of this node changes for an address.
func (a *applier) scheduleRound(at time.Time) {
	if !at.IsZero() && !at.Equal(a.nextRole) {
		a.nextRole = at
		time.AfterFunc(time.Until(at), a.startRound)
	}
}
