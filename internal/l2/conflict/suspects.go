package conflict

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

const (
	// defenseInterval is DEFEND_INTERVAL of RFC 5227. It is also the time between two inquiries
	// about a conflict.
	defenseInterval = 10 * time.Second
	// A conflict is over when the other machine has been silent for conflictTime, and in
	// silentInquiries. These may wait for the budget of the link.
	conflictTime    = 35 * time.Second
	silentInquiries = 2
	// maxAsked limits the suspects of one inquiry.
	maxAsked = 16
)

// suspect is a machine that uses a watched address. An address has at most one.
type suspect struct {
	// Sighting is the machine's first frame. Its Broadcast is also set by later ones.
	Sighting
	// seen is the time of the machine's last frame.
	seen Time
	// askAt is the earliest time of the next inquiry. It is 0 until the first has ended.
	askAt Time
	// asked means that an inquiry has ended which could tell what the machine is.
	asked bool
	// answered means that the machine has answered in such an inquiry.
	answered bool
	// silences counts the inquiries that have ended since the last sighting.
	silences int
	// node is set if the machine is a node without a speaker.
	node lb.NodeName
	// attacked means that clients may have the machine's MAC address.
	attacked bool
}

func (s Sighting) apply(d *Detector) {
	if d.inquiry != nil {
		d.hear(d.inquiry, s)
	}
	if d.isSuspicious(s) {
		d.recordSuspect(s)
	}
}

// isSuspicious reports whether a frame may show a conflict for a watched address.
func (d *Detector) isSuspicious(s Sighting) bool {
	return d.watch.has(s.Address) && !d.isHarmless(s) && slices.Contains(d.cluster.ProbeLinks(s.Address), s.Link)
}

// isHarmless reports whether a frame comes from a proxy, or from a node with a speaker. That
// speaker reports itself if its kernel answers.
func (d *Detector) isHarmless(s Sighting) bool {
	node, proxy := d.machineOf(s)
	return proxy || d.cluster.HasSpeaker(node)
}

// recordSuspect records a suspicious frame.
func (d *Detector) recordSuspect(s Sighting) {
	node, _ := d.machineOf(s)
	byStranger := node == ""
	// A node that answers for one address answers for all. It must not crowd out other machines.
	sameNodeElsewhere := func(o *suspect) bool { return o.node == node && o.Address != s.Address }
	if !byStranger && slices.ContainsFunc(d.suspects, sameNodeElsewhere) {
		return
	}
	i, known := slices.BinarySearchFunc(d.suspects, s.Address, func(o *suspect, a netip.Addr) int { return o.Address.Compare(a) })
	switch {
	case !known && len(d.suspects) == lb.MaxConflicts:
		return
	case !known:
		d.suspects = slices.Insert(d.suspects, i, &suspect{Sighting: s})
	case byStranger && d.suspects[i].MAC != s.MAC && d.isReplaceable(d.suspects[i]):
		d.suspects[i] = &suspect{Sighting: s}
	}
	o := d.suspects[i]
	if s.Broadcast && byStranger {
		o.attacked = true
	}
	if o.MAC == s.MAC {
		o.Broadcast = o.Broadcast || s.Broadcast
		o.silences = 0
		o.seen = d.now
	}
	d.due = d.now
}

// isReplaceable reports whether another stranger may take the place of a suspect. An active
// stranger stays, so a flood of MAC addresses is one conflict.
func (d *Detector) isReplaceable(s *suspect) bool {
	return s.node != "" || d.now >= s.seen+2*defenseInterval
}

// askAboutSuspects begins an inquiry about the suspects that have waited longest. It hurries only
// if the defense against a new claim waits for it.
func (d *Detector) askAboutSuspects() {
	var due []*suspect
	for _, s := range d.suspects {
		if d.now >= s.askAt {
			due = append(due, s)
		} else {
			d.wakeAt(s.askAt)
		}
	}
	if due == nil {
		return
	}
	slices.SortStableFunc(due, func(a, b *suspect) int { return cmp.Compare(a.askAt, b.askAt) })
	due = due[:min(len(due), maxAsked)]
	var addresses []netip.Addr
	pace := lb.AtRest
	for _, s := range due {
		addresses = append(addresses, s.Address)
		if s.attacked && !s.asked {
			pace = lb.Measured
		}
	}
	slices.SortFunc(addresses, netip.Addr.Compare)
	d.beginInquiry(0, pace, addresses)
	for _, s := range due {
		if o := d.inquiry.find(s.Address, s.Link); o != nil && !s.asked {
			d.askWhoAnswers(d.inquiry, o.Query)
		}
	}
}

// judgeSuspects is called at the end of an inquiry.
func (d *Detector) judgeSuspects(q *inquiry) {
	for _, s := range d.suspects {
		if !isIn(q.addresses, s.Address) {
			continue
		}
		s.askAt = d.now + defenseInterval
		heard := q.heard(s.Sighting)
		if !heard {
			s.silences++
		}
		// A suspect that has appeared during the inquiry, or on a link that does not work, may not
		// have been asked what it is.
		identified := q.identifiesOn(s.Link, s.Address) || !d.isUnknown(s.Sighting)
		if identified && len(d.queriesFor(s.Address, true)) > 0 {
			s.node, _ = d.machineOf(s.Sighting)
			s.asked = true
			s.answered = s.answered || heard
		}
	}
}

// updateSuspects forgets the conflicts that are over, and reports and defends the others.
func (d *Detector) updateSuspects() {
	var remaining []*suspect
	var conflicts []lb.Conflict
	for _, s := range d.suspects {
		d.wakeAt(s.seen + conflictTime)
		nodeIsReported := s.node != "" && slices.ContainsFunc(conflicts, func(o lb.Conflict) bool { return o.Node == s.node })
		if nodeIsReported || d.isCleared(s) {
			continue
		}
		remaining = append(remaining, s)
		if !s.isConfirmed() {
			continue
		}
		conflicts = append(conflicts, lb.Conflict{Address: s.Address, MAC: s.MAC.String(), Node: s.node})
		if s.node == "" && s.attacked {
			d.defend(s)
		}
	}
	d.suspects = remaining
	if len(d.out.Defend) > 0 {
		d.note("addresses defended against another machine", "")
	}
	if !slices.Equal(conflicts, d.status.Conflicts) {
		d.status.Conflicts = conflicts
		d.out.StatusChanged = true
	}
}

// isCleared reports whether a suspect can be forgotten.
func (d *Detector) isCleared(s *suspect) bool {
	gone := d.now >= s.seen+conflictTime && s.silences >= silentInquiries
	harmless := s.asked && d.isHarmless(s.Sighting)
	return gone || harmless || !d.watch.has(s.Address)
}

// isConfirmed reports whether a suspect is a conflict. A proxy that has not heard the inquiry would
// look like a stranger, so silence confirms nothing.
func (s *suspect) isConfirmed() bool {
	return s.asked && (s.answered || s.Broadcast)
}

// defend fetches the clients back from a stranger, as soon as the last defense of the address is
// long enough ago.
func (d *Detector) defend(s *suspect) {
	if at := d.defendAt[s.Address]; d.now < at {
		d.wakeAt(at)
		return
	}
	maps.DeleteFunc(d.defendAt, func(_ netip.Addr, at Time) bool { return d.now >= at })
	s.attacked = false
	d.defendAt[s.Address] = d.now + defenseInterval
	d.out.Defend = append(d.out.Defend, s.Address)
}
