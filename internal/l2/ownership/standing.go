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
	// hangs means that the speaker hangs. The node's pods may then hang, too.
	hangs bool
	// old means that the speaker ranks the candidates in the old way.
	old bool
}

func (s standing) equal(o standing) bool {
	return s.speaks == o.speaks && s.forwards == o.forwards && s.hangs == o.hangs && s.old == o.old && slices.Equal(s.carries, o.carries) &&
		s.serves.ProxyDown == o.serves.ProxyDown && slices.Equal(s.serves.Networks, o.serves.Networks) && slices.Equal(s.serves.Lost, o.serves.Lost) &&
		slices.Equal(s.serves.NotForwarding, o.serves.NotForwarding)
}

// gains reports whether a node may win an election that it lost with its earlier standing.
func (s standing) gains(earlier standing) bool {
	return s.forwards && !earlier.forwards || s.speaks && (!earlier.speaks || earlier.serves.ProxyDown && !s.serves.ProxyDown ||
		s.serves.Networks == nil || !subset(s.serves.Networks, earlier.serves.Networks) || !subset(earlier.serves.Lost, s.serves.Lost))
}

func subset(some, all []lb.Network) bool {
	return !slices.ContainsFunc(some, func(n lb.Network) bool { return !slices.Contains(all, n) })
}

// updatePeers updates the standing of all other nodes. It returns the nodes that have only lost something, and whether any node has gained something.
func (m *Machine) updatePeers() (lost []*node, gained bool) {
	for _, n := range m.peers {
		m.confirmRun(n)
		m.restorePaths(n)
		m.limitAssumption(n)
		before, dead := n.standing, n.dead
		n.standing = m.standingOf(n)
		if n.standing.equal(before) && n.newMACs == nil && dead == n.dead {
			continue
		}
		m.own.rewire = m.own.rewire || dead != n.dead // hosts replace a dead node
		// A message about holders may have been lost, or clients may have missed a burst.
		m.out.Refresh = m.out.Refresh || before.forwards && (!n.standing.forwards || !subset(before.carries, n.standing.carries))
		if m.start.done && n.standing.speaks && before.forwards && !before.speaks {
			n.backAt = m.now
		}
		if n.standing.gains(before) {
			gained = true
		}
		lost = append(lost, n)
	}
	return lost, gained
}

// restorePaths lets failed paths count again if they answer, and the speaker at their end has had a chance to tell its state.
func (m *Machine) restorePaths(n *node) {
	for _, p := range n.paths {
		if p.failed && p.returnedAt != 0 && (n.toldAt >= p.returnedAt || !m.before(p.returnedAt+returnTime)) {
			p.failed, p.returnedAt, m.out.Refresh = false, 0, true
			m.exchanges.oldSpeakers = m.exchanges.oldSpeakers || n.isOld()
		}
	}
}

func (m *Machine) standingOf(n *node) standing {
	alive, cut := m.alive(n), n.gossipPath != nil && n.gossipPath.failed
	if alive && !n.report.Unusable {
		n.absentSince, n.dead, n.wasLeaving = 0, false, false
	} else if n.absentSince == 0 {
		n.absentSince = m.now
	}
	n.dead = !alive && (n.dead || cut)
	s := standing{hangs: n.hangs, old: alive && n.isOld(), serves: plan.Report{ProxyDown: n.report.ProxyDown}}
	if n.dead || n.allPathsFailed() || n.absentSince != 0 && !m.waitsFor(n) {
		return s
	}
	s.forwards, s.carries = true, n.withoutFailed(n.networks)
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
	if !n.leaving && m.before(n.absentSince+n.details.Tolerance) {
		return true
	}
	return m.before(n.absentSince+m.config.RestartTime) && (n.gossipPath != nil && n.gossipPath.known || n.returns || m.alive(n))
}

// allPathsFailed reports whether a node has failed on all paths that can tell. It then also counts as failed on links that this node cannot check.
func (n *node) allPathsFailed() bool {
	failed := false
	for _, p := range n.paths {
		if p.known && p.link.works() && !p.failed {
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
		if p.far == link && p.known && !p.failed {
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
	v.Node, v.Links = m.me.Name, m.own.all
	if !m.gossips() {
		return v
	}
	v.Speakers, v.Reports = make([]lb.NodeName, 0, len(m.peers)+1), make(map[lb.NodeName]plan.Report, len(m.peers)+1)
	m.eachNode(func(n *node) {
		v.OldRanking = v.OldRanking || n.standing.old && n.standing.forwards
		if n.standing.speaks {
			v.Speakers, v.Reports[n.Name] = append(v.Speakers, n.Name), n.standing.serves
		} else if n.standing.forwards && !n.standing.hangs && n != m.me {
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

// named returns this node or another node, or nil if it is unknown. Without gossip, all nodes count as working.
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
