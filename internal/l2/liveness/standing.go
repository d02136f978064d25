package liveness

import (
	"slices"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// Standing sums up everything about a node in two separate facts. The election needs the first, and clients need the second.
type Standing struct {
	// Speaks means that the node's speaker answers requests, in the networks of the report Serves.
	Speaks bool
	Serves plan.Report
	// Forwards means that the node's kernel forwards packets, in the networks Carries. Nil stands for unknown networks.
	Forwards bool
	Carries  []lb.Network
	// Older means that the speaker is an older one.
	Older bool
}

func (s Standing) equal(o Standing) bool {
	sameSpeaker := s.Speaks == o.Speaks && s.Older == o.Older
	sameKernel := s.Forwards == o.Forwards && slices.Equal(s.Carries, o.Carries)
	sameNetworks := slices.Equal(s.Serves.Networks, o.Serves.Networks) && slices.Equal(s.Serves.Lost, o.Serves.Lost)
	sameProblems := slices.Equal(s.Serves.NotForwarding, o.Serves.NotForwarding)
	return sameSpeaker && sameKernel && sameNetworks && sameProblems
}

// gains reports whether a node may win an election that it lost with its earlier Standing.
func (s Standing) gains(earlier Standing) bool {
	if s.Forwards && !earlier.Forwards {
		return true
	}
	if !s.Speaks {
		return false
	}
	mayServeMore := s.Serves.Networks == nil || !subset(s.Serves.Networks, earlier.Serves.Networks)
	missesLess := !subset(earlier.Serves.Lost, s.Serves.Lost)
	return !earlier.Speaks || mayServeMore || missesLess
}

// carriesLess reports whether a node has stopped forwarding packets, in some network or in all.
func (s Standing) carriesLess(earlier Standing) bool {
	return earlier.Forwards && (!s.Forwards || !subset(earlier.Carries, s.Carries))
}

func subset(some, all []lb.Network) bool {
	return !slices.ContainsFunc(some, func(n lb.Network) bool { return !slices.Contains(all, n) })
}

// updatePeers updates the standing of all other nodes.
func (t *Tracker) updatePeers() {
	for _, n := range t.peers {
		t.confirmRun(n)
		t.restorePaths(n)
		t.limitAssumption(n)
		before, wasDead := n.standing, n.dead
		t.updateAbsence(n)
		n.standing = t.standingOf(n)
		if n.standing.equal(before) && t.changes.NewMACs[n.Name] == nil && n.dead == wasDead {
			continue
		}
		if n.dead != wasDead {
			t.own.rewire = true // hosts replace a dead node
		}
		if n.needsLookup() {
			t.own.newNeighbor = true
			t.own.rewire = true
		}
		if n.standing.carriesLess(before) {
			t.out.Refresh = true // a message about holders may have been lost, or clients may have missed a burst
		}
		if t.start.done && n.standing.Speaks && before.Forwards && !before.Speaks {
			n.backAt = t.now
		}
		if n.standing.gains(before) {
			t.changes.Gained = true
		}
		t.changes.Nodes = append(t.changes.Nodes, n.Name)
	}
}

// restorePaths lets failed paths count again if they answer, and the speaker at their end has had a chance to tell its state.
func (t *Tracker) restorePaths(n *node) {
	for _, p := range n.paths {
		if !p.failed || p.returnedAt == 0 {
			continue
		}
		if waitEnds := p.returnedAt + returnTime; n.toldAt < p.returnedAt && t.now < waitEnds {
			t.recheckAt(waitEnds)
			continue
		}
		p.failed = false
		p.returnedAt = 0
		t.out.Refresh = true
	}
}

// updateAbsence records whether a node has a usable speaker, and whether it is dead.
func (t *Tracker) updateAbsence(n *node) {
	alive := t.alive(n)
	if alive && !n.report.Unusable {
		n.absentSince = 0
		n.wasLeaving = false
	} else if n.absentSince == 0 {
		n.absentSince = t.now
	}
	unreachable := n.gossipPath != nil && n.gossipPath.failed
	n.dead = !alive && (n.dead || unreachable)
	switch {
	case n.absentSince == 0 || n.hasFailed():
	case t.mayBePaused(n):
		t.recheckAt(n.absentSince + n.details.Tolerance)
	default:
		t.recheckAt(n.absentSince + t.config.RestartTime)
	}
}

func (n *node) hasFailedPath() bool {
	return slices.ContainsFunc(n.paths, func(p *path) bool { return p.failed })
}

func (n *node) hasFailed() bool { return n.dead || n.allPathsFailed() }

// standingOf derives the standing of another node.
func (t *Tracker) standingOf(n *node) Standing {
	s := Standing{Older: t.alive(n) && n.isOld()}
	if n.hasFailed() || n.absentSince != 0 && !t.waitsFor(n) {
		return s
	}
	s.Forwards = true
	s.Carries = n.withoutFailed(n.networks)
	s.Serves.Networks = n.withoutFailed(n.report.Networks)
	s.Speaks = n.absentSince == 0 && (n.report.Networks == nil || len(s.Serves.Networks) > 0)
	for _, network := range n.details.Lost {
		if !hasLink(n.networks, network.Link) {
			s.Serves.Lost = append(s.Serves.Lost, network)
		}
	}
	for _, network := range n.networks {
		if n.linkFailed(network.Link) {
			s.Serves.Lost = append(s.Serves.Lost, network)
		}
	}
	return s
}

// waitsFor reports whether a node without a usable speaker keeps its clients. If the node answers no pings at all, only its own word counts: a
// firewall may drop the pings.
func (t *Tracker) waitsFor(n *node) bool {
	if t.mayBePaused(n) {
		return true
	}
	answersPings := n.gossipPath != nil && n.gossipPath.known
	mayWork := answersPings || n.returns || t.alive(n)
	return mayWork && t.now < n.absentSince+t.config.RestartTime
}

// mayBePaused reports whether the absence of a speaker is still within the pause tolerance of its node.
func (t *Tracker) mayBePaused(n *node) bool {
	return !n.leaving && t.now < n.absentSince+n.details.Tolerance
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

func (t *Tracker) gossips() bool { return t.me.Addr.IsValid() }
