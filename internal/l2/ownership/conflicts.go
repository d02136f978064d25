package ownership

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// One node watches each address of a Service: its owner, or else its keeper. If an unknown machine uses the address, an inquiry shows whether
// that is a node or a proxy. Otherwise, it is a conflict. Anybody can send such frames, so a conflict never changes who answers.

const (
	// defenseInterval is DEFEND_INTERVAL of RFC 5227. It is also the time between two inquiries about a conflict.
	defenseInterval = 10 * time.Second
	// A conflict is over when the other machine has been silent for conflictTime, and in silentInquiries. These may wait for the budget of the link.
	conflictTime    = 35 * time.Second
	silentInquiries = 2
	// maxAsked limits the suspects of one inquiry.
	maxAsked = 16
	// sweepInterval is the time between two queries for a watched address. Without them, a machine that only answers clients would stay unnoticed.
	sweepInterval = 2 * time.Minute
	// The watched addresses are updated watchDelay after a change, so that a failover does not wait for that, and at most once in watchPause.
	watchDelay = 100 * time.Millisecond
	watchPause = 500 * time.Millisecond
	// releaseTime is how long nodes may go on answering for the address of a deleted Service.
	releaseTime = time.Minute
)

// Sighting is a frame in which another machine uses an address: ARP with that sender address, or a neighbor advertisement.
type Sighting struct {
	Address netip.Addr
	Link    string
	// MAC is the address that the frame gives out, and Source the address from which it comes.
	MAC, Source lb.MAC
	// Broadcast means that clients have received the frame, too.
	Broadcast bool
}

// conflicts holds what this speaker knows about other machines that use its addresses.
type conflicts struct {
	due Time
	// watched is sorted, and "reserved" is its part without an owner. watchAt is the time of their next update, or 0.
	watched, reserved  []netip.Addr
	watchAt, watchedAt Time
	// relisten means that Actions.Listen is out of date.
	relisten bool
	// sweepAt is the time of the next queries for all watched addresses.
	sweepAt Time

	// suspects is sorted by address. "reported" is in Status.
	suspects []*suspect
	reported []lb.Conflict

	// request waits for its inquiry. "pending" is the last request until it is answered, and progressAt the time of the next report about it.
	request    Probe
	pending    lb.ProbeProgress
	progressAt Time
	// round and newcomers are the values of the last Actions.Round.
	round      uint64
	newcomers  []netip.Addr
	inquiry    *inquiry
	result     lb.ProbeResult
	identities map[lb.MAC]identity
	// released holds the addresses of deleted Services, each with the time at which it is forgotten.
	released map[netip.Addr]Time
	// defendAt holds the earliest time of the next defense of each defended address. It outlasts a suspect and a change of the owner.
	defendAt map[netip.Addr]Time
}

// suspect is a machine that uses a watched address.
type suspect struct {
	Sighting
	seen, askAt Time
	// asked means that an inquiry has ended since the first sighting. "answered" means that the machine was seen during one that has ended.
	asked, answered bool
	// silences counts the inquiries that have ended since the last sighting.
	silences int
	// node is set if the machine is a node without a speaker.
	node lb.NodeName
	// attacked means that clients may have the machine's MAC address.
	attacked bool
}

func (s Sighting) apply(m *Machine) {
	c := &m.conflicts
	if c.inquiry != nil {
		m.hear(c.inquiry, s)
	}
	if !isIn(c.watched, s.Address) || m.harmless(s) || !slices.Contains(m.planner.ProbeLinks(s.Address), s.Link) {
		return
	}
	i, known := slices.BinarySearchFunc(c.suspects, s.Address, func(o *suspect, a netip.Addr) int { return o.Address.Compare(a) })
	node, _ := m.machineOf(s)
	// A node that answers for one address answers for all. It must not crowd out other machines.
	repeats := node != "" && slices.ContainsFunc(c.suspects, func(o *suspect) bool { return o.node == node && o.Address != s.Address })
	switch {
	case repeats, !known && len(c.suspects) == lb.MaxConflicts:
		return
	case !known:
		c.suspects = slices.Insert(c.suspects, i, &suspect{Sighting: s})
	case c.suspects[i].MAC != s.MAC && node == "" && (c.suspects[i].node != "" || m.now >= c.suspects[i].seen+2*defenseInterval):
		c.suspects[i] = &suspect{Sighting: s}
	}
	o := c.suspects[i]
	if o.attacked = o.attacked || s.Broadcast && node == ""; o.MAC == s.MAC {
		o.Broadcast, o.silences = o.Broadcast || s.Broadcast, 0
		o.seen = m.now
	}
	c.due = m.now
}

func isIn(sorted []netip.Addr, a netip.Addr) bool {
	_, found := slices.BinarySearchFunc(sorted, a, netip.Addr.Compare)
	return found
}

// harmless reports whether a frame comes from a proxy, or from a node with a speaker. That speaker reports itself if its kernel answers.
func (m *Machine) harmless(s Sighting) bool {
	name, proxy := m.machineOf(s)
	n := m.peer(name)
	return proxy || name == m.me.Name || n != nil && (m.alive(n) || n.standing.forwards)
}

// watchLater has to be called when the owner of an address may have changed.
func (m *Machine) watchLater() {
	if c := &m.conflicts; c.watchAt == 0 {
		c.watchAt = max(m.now+watchDelay, c.watchedAt+watchPause)
		c.due = min(c.due, c.watchAt)
	}
}

func (m *Machine) watchConflicts() {
	c := &m.conflicts
	if m.now < c.due {
		return
	}
	c.due = Never
	if c.watchAt != 0 && c.reached(m.now, c.watchAt) {
		m.updateWatched()
	}
	if len(c.watched)+len(c.released)+len(c.identities) > 0 && c.reached(m.now, c.sweepAt) {
		m.askLater(c.watched)
		c.sweepAt = m.now + sweepInterval
		c.due = min(c.due, c.sweepAt)
		maps.DeleteFunc(c.identities, func(_ lb.MAC, i identity) bool { return m.now >= i.until })
		maps.DeleteFunc(c.released, func(_ netip.Addr, until Time) bool { return m.now >= until })
	}
	m.runInquiries()
	m.reportProgress()
	m.updateSuspects()
	if c.relisten {
		c.relisten, m.out.Listen = false, &lb.Listening{Addresses: slices.Clone(c.watched), Reserved: c.reserved}
		for i := 0; c.inquiry != nil && i < len(c.inquiry.questions); i++ {
			m.out.Listen.Addresses = append(m.out.Listen.Addresses, c.inquiry.questions[i].Address)
		}
		slices.SortFunc(m.out.Listen.Addresses, netip.Addr.Compare)
	}
}

// askLater asks once for watched addresses, when their links have nothing more urgent to send.
func (m *Machine) askLater(addresses []netip.Addr) {
	for _, a := range addresses {
		m.out.Queries = append(m.out.Queries, m.queriesFor(a, true)...)
	}
}

// reached reports whether a time has come. If not, watchConflicts runs again at that time.
func (c *conflicts) reached(now, t Time) bool {
	if now < t {
		c.due = min(c.due, t)
	}
	return now >= t
}

func (m *Machine) updateWatched() {
	c := &m.conflicts
	var watched, reserved, added []netip.Addr
	for addr, a := range m.addresses.all {
		if a.owner != m.me && a.owner != nil || !m.planner.DetectsConflicts(addr) {
			continue
		}
		if a.owner == nil {
			keeps := func(key lb.ServiceKey) bool {
				return m.planner.Keeper(m.services.byKey[key].ServiceEndpoints.Service, addr) == m.me.Name
			}
			if !slices.ContainsFunc(m.services.index.At(addr), keeps) {
				continue
			}
			reserved = append(reserved, addr)
		}
		if watched = append(watched, addr); !isIn(c.watched, addr) || a.owner != nil && isIn(c.reserved, addr) {
			added = append(added, addr)
		}
	}
	for _, list := range [][]netip.Addr{watched, reserved, added} {
		slices.SortFunc(list, netip.Addr.Compare)
	}
	c.relisten = c.relisten || !slices.Equal(watched, c.watched) || !slices.Equal(reserved, c.reserved)
	m.askLater(added)
	c.watched, c.reserved, c.watchAt, c.watchedAt = watched, reserved, 0, m.now
}

// runInquiries continues the inquiry, or begins the most urgent one. A new Service does not wait for an inquiry about suspects, which begins again later.
func (m *Machine) runInquiries() {
	c := &m.conflicts
	running := c.inquiry != nil && !c.inquiry.ended
	requestWaits := running && c.inquiry.id == 0 && c.request.Pace == lb.AtRest
	switch {
	case c.request.ID != 0 && !requestWaits:
		m.beginRequest(c.request)
		c.request = Probe{}
	case !running:
		m.askAboutSuspects()
	}
	if q := c.inquiry; q != nil && !q.ended {
		c.due = min(c.due, m.inquire(q))
	} else if q != nil && c.reached(m.now, q.askedAt+answerTime+lateTime) {
		c.inquiry, c.relisten = nil, true
	}
}

// askAboutSuspects begins an inquiry about the suspects that have waited longest. It hurries only if the defense against a new claim waits for it.
func (m *Machine) askAboutSuspects() {
	c := &m.conflicts
	var due []*suspect
	for _, s := range c.suspects {
		if c.reached(m.now, s.askAt) {
			due = append(due, s)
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
	m.beginInquiry(0, pace, addresses)
	for _, s := range due {
		if o := c.inquiry.find(s.Address, s.Link); o != nil && !s.asked {
			m.askWhoAnswers(c.inquiry, o.Query)
		}
	}
}

// judgeSuspects is called at the end of an inquiry.
func (m *Machine) judgeSuspects(q *inquiry) {
	for _, s := range m.conflicts.suspects {
		if !isIn(q.addresses, s.Address) {
			continue
		}
		s.askAt = m.now + defenseInterval
		if !q.heard(s.Sighting) {
			s.silences++
		}
		// A suspect that has appeared during the inquiry, or on a link that does not work, may not have been asked what it is.
		alike := func(o lb.Query) bool { return o.Link == s.Link && o.Address.Is4() == s.Address.Is4() }
		identified := slices.ContainsFunc(q.identifies, alike) || !m.isUnknown(s.Sighting)
		if identified && len(m.queriesFor(s.Address, true)) > 0 {
			s.node, _ = m.machineOf(s.Sighting)
			s.asked, s.answered = true, s.answered || q.heard(s.Sighting)
		}
	}
}

// updateSuspects forgets the conflicts that are over, and reports and defends the others.
func (m *Machine) updateSuspects() {
	c := &m.conflicts
	var reported []lb.Conflict
	c.suspects = slices.DeleteFunc(c.suspects, func(s *suspect) bool {
		repeats := s.node != "" && slices.ContainsFunc(reported, func(o lb.Conflict) bool { return o.Node == s.node })
		over := c.reached(m.now, s.seen+conflictTime) && s.silences >= silentInquiries
		if repeats || over || !isIn(c.watched, s.Address) || s.asked && m.harmless(s.Sighting) {
			return true
		}
		if !s.asked || !s.answered && !s.Broadcast { // a proxy that has not heard the inquiry would look like a stranger
			return false
		}
		reported = append(reported, lb.Conflict{Address: s.Address, MAC: s.MAC.String(), Node: s.node})
		if s.node == "" && s.attacked && c.reached(m.now, c.defendAt[s.Address]) {
			maps.DeleteFunc(c.defendAt, func(_ netip.Addr, at Time) bool { return m.now >= at })
			s.attacked, c.defendAt[s.Address], m.out.Defend = false, m.now+defenseInterval, append(m.out.Defend, s.Address)
		}
		return false
	})
	if len(m.out.Defend) > 0 {
		m.note("addresses defended against another machine", "", "")
	}
	if !slices.Equal(reported, c.reported) {
		c.reported, m.out.StatusChanged = reported, true
	}
}
