package ownership

import (
	"slices"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// standing sums up everything about a node in two separate facts. The election needs the first, and clients need the second.
type standing struct {
	// speaks means that the node's speaker answers requests, in the networks of the report "serves".
	speaks bool
	serves plan.Report
	// forwards means that the node's kernel forwards packets, in the networks "carries". Nil stands for unknown networks.
	forwards bool
	carries  []lb.Network
	// old means that the speaker is an older one.
	old bool
}

func (s standing) equal(o standing) bool {
	sameSpeaker := s.speaks == o.speaks && s.old == o.old
	sameKernel := s.forwards == o.forwards && slices.Equal(s.carries, o.carries)
	sameNetworks := slices.Equal(s.serves.Networks, o.serves.Networks) && slices.Equal(s.serves.Lost, o.serves.Lost)
	sameProblems := slices.Equal(s.serves.NotForwarding, o.serves.NotForwarding)
	return sameSpeaker && sameKernel && sameNetworks && sameProblems
}

// gains reports whether a node may win an election that it lost with its earlier standing.
func (s standing) gains(earlier standing) bool {
	if s.forwards && !earlier.forwards {
		return true
	}
	if !s.speaks {
		return false
	}
	mayServeMore := s.serves.Networks == nil || !subset(s.serves.Networks, earlier.serves.Networks)
	missesLess := !subset(earlier.serves.Lost, s.serves.Lost)
	return !earlier.speaks || mayServeMore || missesLess
}

// carriesLess reports whether a node has stopped forwarding packets, in some network or in all.
func (s standing) carriesLess(earlier standing) bool {
	return earlier.forwards && (!s.forwards || !subset(earlier.carries, s.carries))
}

func subset(some, all []lb.Network) bool {
	return !slices.ContainsFunc(some, func(n lb.Network) bool { return !slices.Contains(all, n) })
}

// updatePeers updates the standing of all other nodes. It returns the nodes that have changed, and whether any of them has gained something.
func (m *Machine) updatePeers() (changed []*node, gained bool) {
	for _, n := range m.peers {
		m.confirmRun(n)
		m.restorePaths(n)
		m.limitAssumption(n)
		before, wasDead := n.standing, n.dead
		m.updateAbsence(n)
		n.standing = m.standingOf(n)
		m.updateFreeze(n)
		if n.standing.equal(before) && n.newMACs == nil && n.dead == wasDead {
			continue
		}
		if n.dead != wasDead {
			m.own.rewire = true // hosts replace a dead node
		}
		if n.needsLookup() {
			m.own.newNeighbor = true
			m.own.rewire = true
		}
		if n.standing.carriesLess(before) {
			m.out.Refresh = true // a message about holders may have been lost, or clients may have missed a burst
		}
		if m.start.done && n.standing.speaks && before.forwards && !before.speaks {
			n.backAt = m.now
		}
		if n.standing.gains(before) {
			gained = true
		}
		changed = append(changed, n)
	}
	return changed, gained
}

// restorePaths lets failed paths count again if they answer, and the speaker at their end has had a chance to tell its state.
func (m *Machine) restorePaths(n *node) {
	for _, p := range n.paths {
		if !p.failed || p.returnedAt == 0 {
			continue
		}
		if waitEnds := p.returnedAt + returnTime; n.toldAt < p.returnedAt && m.now < waitEnds {
			m.recheckAt(waitEnds)
			continue
		}
		p.failed = false
		p.returnedAt = 0
		m.out.Refresh = true
	}
}

// updateAbsence records whether a node has a usable speaker, and whether it is dead.
func (m *Machine) updateAbsence(n *node) {
	alive := m.alive(n)
	if alive && !n.report.Unusable {
		n.absentSince = 0
		n.wasLeaving = false
	} else if n.absentSince == 0 {
		n.absentSince = m.now
	}
	unreachable := n.gossipPath != nil && n.gossipPath.failed
	n.dead = !alive && (n.dead || unreachable)
	switch {
	case n.absentSince == 0 || n.hasFailed():
	case m.mayBePaused(n):
		m.recheckAt(n.absentSince + n.details.Tolerance)
	default:
		m.recheckAt(n.absentSince + m.config.RestartTime)
	}
}

func (n *node) hasFailed() bool { return n.dead || n.allPathsFailed() }

// standingOf derives the standing of another node.
func (m *Machine) standingOf(n *node) standing {
	s := standing{old: m.alive(n) && n.isOld()}
	if n.hasFailed() || n.absentSince != 0 && !m.waitsFor(n) {
		return s
	}
	s.forwards = true
	s.carries = n.withoutFailed(n.networks)
	s.serves.Networks = n.withoutFailed(n.report.Networks)
	s.speaks = n.absentSince == 0 && (n.report.Networks == nil || len(s.serves.Networks) > 0)
	for _, network := range n.details.Lost {
		if !hasLink(n.networks, network.Link) {
			s.serves.Lost = append(s.serves.Lost, network)
		}
	}
	for _, network := range n.networks {
		if n.linkFailed(network.Link) {
			s.serves.Lost = append(s.serves.Lost, network)
		}
	}
	return s
}

// waitsFor reports whether a node without a usable speaker keeps its clients. If the node answers no pings at all, only its own word counts: a
// firewall may drop the pings.
func (m *Machine) waitsFor(n *node) bool {
	if m.mayBePaused(n) {
		return true
	}
	answersPings := n.gossipPath != nil && n.gossipPath.known
	mayWork := answersPings || n.returns || m.alive(n)
	return mayWork && m.now < n.absentSince+m.config.RestartTime
}

// mayBePaused reports whether the absence of a speaker is still within the pause tolerance of its node.
func (m *Machine) mayBePaused(n *node) bool {
	return !n.leaving && m.now < n.absentSince+n.details.Tolerance
}

// allPathsFailed reports whether a node has failed on all paths that can tell. It then also counts as failed on links that this node cannot check.
func (n *node) allPathsFailed() bool {
	failed := false
	for _, p := range n.paths {
		if p.canFail() && p.link.works() {
			return false
		}
		failed = failed || p.failed
	}
	return failed
}

// linkFailed reports whether a node has failed on all paths to one of its links.
func (n *node) linkFailed(link string) bool {
	failed := false
	for _, p := range n.paths {
		if p.far == link && p.canFail() {
			return false
		}
		failed = failed || p.far == link && p.failed
	}
	return failed
}

func (n *node) withoutFailed(networks []lb.Network) []lb.Network {
	failed := func(network lb.Network) bool { return n.linkFailed(network.Link) }
	if !slices.ContainsFunc(networks, failed) {
		return networks
	}
	return slices.DeleteFunc(slices.Clone(networks), failed)
}

// view returns the input of the election.
func (m *Machine) view() plan.View {
	v := m.cluster.View
	v.Node = m.me.Name
	v.Links = m.own.all
	v.Fitness = m.grading.nodes
	v.Older = m.grading.older
	v.OneOwner = v.Older || !m.gossips() // only gossip shows what the other speakers can do
	v.Advice = m.advice.followed
	if !m.gossips() {
		return v
	}
	v.Speakers = make([]lb.NodeName, 0, len(m.peers)+1)
	v.Reports = make(map[lb.NodeName]plan.Report, len(m.peers)+1)
	m.eachNode(func(n *node) {
		if n.standing.speaks {
			v.Speakers = append(v.Speakers, n.Name)
			v.Reports[n.Name] = n.standing.serves
		} else if n.standing.forwards && n != m.me {
			v.Restarting = append(v.Restarting, n.Name)
		}
	})
	return v
}

func (m *Machine) gossips() bool { return m.me.Addr.IsValid() }

func (m *Machine) eachNode(do func(*node)) {
	do(m.me)
	for _, n := range m.peers {
		do(n)
	}
}

// named returns this node or another node, or nil if it is unknown. Without gossip, all nodes count as working, and get an entry on first use.
func (m *Machine) named(name lb.NodeName) *node {
	switch {
	case name == m.me.Name:
		return m.me
	case name == "" || m.gossips():
		return m.peer(name)
	case m.services.others[name] == nil:
		m.services.others[name] = &node{Peer: Peer{Name: name}, standing: standing{speaks: true, forwards: true}}
	}
	return m.services.others[name]
}
