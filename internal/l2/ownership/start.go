package ownership

import (
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/l2/holders"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

const (
	// stateWait limits how long a new speaker waits for the States of the others.
	stateWait = time.Second
	// pingWait limits how long it waits for the first answer of a node whose speaker does not run.
	pingWait = 200 * time.Millisecond
)

// start is the state of a new speaker. It takes no address before it knows who holds what.
type start struct {
	restarted bool
	// searched is the time at which the first search for the other speakers ended.
	searched Time
	// done means that the speaker takes part in elections, and "merged" that it has its first list of holders.
	done, merged bool
}

func (e Pods) apply(m *Machine) {
	m.start.restarted = e.Restarted
	for _, p := range e.Peers {
		if p.Name != m.me.Name && m.peer(p.Name) == nil {
			n := m.addPeer(p)
			n.report.Unusable = true
			n.absentSince = m.now
			n.listed = m.now
		}
	}
}

func (Searched) apply(m *Machine) {
	m.start.searched = m.now
	m.changed = true
}

// tryToStart ends the start, as soon as this speaker knows its inputs and has heard enough of the other nodes.
func (m *Machine) tryToStart() {
	hasInputs := m.cluster != nil && m.own.known != 0 && m.start.searched != 0
	if m.start.done || !hasInputs {
		return
	}
	for _, n := range m.peers {
		if until := m.awaitedUntil(n); m.now < until {
			m.recheckAt(until)
			return
		}
	}
	m.start.done = true
	m.out.StatusChanged = true
}

// awaitedUntil returns the time until which a new speaker waits for the State or the first answer of a node, or 0.
func (m *Machine) awaitedUntil(n *node) Time {
	switch {
	case m.alive(n) && !n.isOld() && n.toldAt == 0:
		return m.start.searched + stateWait
	case !m.alive(n) && !n.gossipPath.known:
		return max(n.listed, m.own.known) + pingWait
	}
	return 0
}

// assumeHolders gives a new speaker its first holders. Clients may use any node if speakers have run before, but none of them remembers the holders.
// They most likely use the node that ranks first among all that have a speaker pod and answer pings.
func (m *Machine) assumeHolders() {
	if m.start.merged {
		return
	}
	m.start.merged = true
	remembered := m.holders.Start(m.now)
	untold := slices.ContainsFunc(m.peers, func(n *node) bool { return n.standing.speaks && !m.holders.HasHeard(n.Name) })
	if remembered || !m.gossips() || !untold && !m.start.restarted {
		return
	}
	before := plan.New(m.viewBeforeStart())
	for _, s := range m.services.list {
		keys := m.services.index.Group(s.Key)
		for _, first := range before.Layer2(m.services.group(keys))[slices.Index(keys, s.Key)].Owners {
			addr := first.Address
			if m.holders.HasHolder(addr) {
				continue
			}
			e := m.electionOf(addr)
			m.eachNode(func(n *node) {
				hadSpeaker := n != m.me || m.start.restarted
				serves := m.canServe(n, addr, e) && !e.podTerminates(n, addr)
				// If no speaker has noticed failures, nodes that cannot serve count, too: their holds end with a burst.
				if hadSpeaker && (serves || !untold) && !m.holders.HasHeard(n.Name) {
					m.holders.Assume(m.now, addr, n.Name, holders.Maybe)
				}
			})
			m.holders.Assume(m.now, addr, first.Node, holders.Certain)
		}
	}
}

// viewBeforeStart returns the view that the speakers probably had before this one and others stopped.
func (m *Machine) viewBeforeStart() plan.View {
	v := m.view()
	if !m.start.restarted {
		v.Speakers = slices.DeleteFunc(v.Speakers, func(n lb.NodeName) bool { return n == m.me.Name })
	}
	for _, name := range v.Restarting {
		report := m.me.standing.serves
		if s := m.peer(name).standing; s.carries != nil {
			report = plan.Report{Networks: s.carries, Lost: s.serves.Lost}
		}
		v.Speakers = append(v.Speakers, name)
		v.Reports[name] = report
	}
	v.Restarting = nil
	return v
}
