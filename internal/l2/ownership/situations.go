package ownership

import (
	"bytes"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/l2/conflict"
	"github.com/herald-lb/herald/internal/l2/holders"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

const (
	burstTime = holders.BurstTime
	// checkTime is how long after the return of a speaker a client may still ask all nodes, because its last check got no answer.
	// It includes the time to notice that the speaker has stopped again before the next check.
	checkTime = 3 * time.Second
	// ProxyTime is the longest time that kube-proxy may take to start forwarding to a new endpoint.
	ProxyTime = 15 * time.Second
)

// RefreshTimes are the times of the frames that Actions.Refresh asks for. The first comes after the bursts of a failover, and after the
// States of nodes that have just returned.
var RefreshTimes = [...]time.Duration{300 * time.Millisecond, 1500 * time.Millisecond}

// settleAddresses lets package holders decide about the addresses that are due.
func (m *Machine) settleAddresses() {
	due := m.holders.Due(m.now)
	if len(due) > 0 {
		m.detector.Handle(m.now, conflict.OwnersChanged{})
		m.advice.outdated = true
	}
	for _, addr := range due {
		e := m.electionOf(addr)
		r := m.holders.Settle(m.now, addr, m.situationOf(addr, e))
		switch {
		case !r.Changed:
		case r.Answer.Address.IsValid():
			m.out.Answer = append(m.out.Answer, r.Answer)
		default:
			m.out.Withdraw = append(m.out.Withdraw, addr)
		}
		if r.Burst {
			m.lastBurst = m.now
		}
		if r.Released {
			m.detector.Handle(m.now, conflict.Released(addr))
		}
		m.reportTakeover(addr, e, r)
	}
	if m.holders.MustTell(m.now) {
		m.askAll()
	}
}

// situationOf returns a value that is valid until the next call.
func (m *Machine) situationOf(addr netip.Addr, e election) *holders.Situation {
	s := &m.situation
	*s = holders.Situation{Nodes: s.Nodes[:0]}
	if len(e.services) == 0 {
		return s
	}
	s.Exists = true
	s.Owner = e.ownerName()
	s.Server = m.serverOf(addr, e)
	s.Announces = e.announces
	s.Links = e.links
	s.Pending = e.pending
	s.Unheard = m.unheard(addr)
	s.Quiet = m.own.rejoins
	s.Deaf = m.mayYield()
	var buffer [16]lb.NodeName
	names := m.holders.Nodes(append(buffer[:0], m.me.Name, s.Owner, s.Server), addr)
	for i, name := range names {
		if n := m.named(name); n != nil && !slices.Contains(names[:i], name) {
			s.Nodes = append(s.Nodes, m.describe(n, addr, e))
		}
	}
	if m.gossips() { // otherwise, no speaker would notice if a holder failed
		s.DrainTime = m.drainTime(addr, e)
	}
	return s
}

func (m *Machine) describe(n *node, addr netip.Addr, e election) holders.Node {
	why := m.failure(n, addr, e)
	d := holders.Node{
		Name:       n.Name,
		Speaks:     n.standing.speaks,
		Reachable:  n.standing.forwards && why != lb.NoUsableLink && why != lb.MemberDead,
		Serves:     why == "" && !m.mustLeavePod(n, addr, e),
		Stale:      n.lacksAPI(),
		NewMAC:     n.newMACs != nil && n.hasNewMAC(addr),
		UnknownMAC: !m.knowsMAC(n, addr),
	}
	switch {
	case m.absent(n, addr, e):
		d.AbsentUntil = Never
	case n == m.me:
		d.AbsentUntil = m.own.wokeAt + checkTime
	case !d.UnknownMAC:
		d.AbsentUntil = n.backAt + checkTime
	}
	return d
}

// serverOf returns the node that should get the clients. An owner that does not forward packets leaves them to a node that does.
func (m *Machine) serverOf(addr netip.Addr, e election) lb.NodeName {
	if e.owner == nil || !e.localTraffic() || m.canServe(e.owner, addr, e) {
		return e.ownerName()
	}
	for _, n := range m.peers {
		if m.canServe(n, addr, e) {
			return n.Name
		}
	}
	return ""
}

// A node that sends a gratuitous frame is a holder. If gossip does not work, the frame is also the only sign that the fault is at this node, and
// that the others have taken over.
func (c Claim) apply(m *Machine) {
	if i := slices.IndexFunc(m.own.macs, func(n lb.Neighbor) bool { return bytes.Equal(n.MAC, c.MAC[:]) }); i >= 0 {
		m.holders.Claim(c.Address, m.own.macs[i].Node)
	}
}

// mayYield reports whether other nodes may know better who owns an address, because this node hears nobody on the link of gossip.
func (m *Machine) mayYield() bool { return m.deaf() || m.own.gossip.quiet() }

// mustLeavePod reports whether the clients of a node have to move, because its last local pod terminates.
func (m *Machine) mustLeavePod(n *node, addr netip.Addr, e election) bool {
	return !e.pending && !m.missesChanges() && e.podTerminates(n, addr)
}

// hasNewMAC reports whether a node has just got a new MAC address on the link in the network of an address. If it has no such link, any link counts.
func (n *node) hasNewMAC(a netip.Addr) bool {
	for _, network := range slices.Concat(n.standing.carries, n.standing.serves.Lost) {
		if network.Contains(a) {
			return slices.Contains(n.newMACs, network.Link)
		}
	}
	return true
}

// failure returns why a node cannot serve the clients that have its MAC address, or "" if it can.
func (m *Machine) failure(n *node, addr netip.Addr, e election) lb.Reason {
	if !n.standing.forwards {
		return m.whySilent(n)
	}
	why := m.plannedFailure(n, addr, e)
	if why == lb.NodeNetworkUnavailable && m.me.lacksAPI() && !m.grading.older { // the condition may have ended
		why = ""
	}
	if m.isAdvised() {
		return m.advisedFailure(n, addr, why)
	}
	return why
}

// plannedFailure returns why a node that forwards packets cannot serve one of the Services at an address, or "".
func (m *Machine) plannedFailure(n *node, addr netip.Addr, e election) lb.Reason {
	report := n.standing.serves
	report.Networks = n.standing.carries
	for _, s := range e.services {
		if why := m.planner.Failure(n.Name, report, e.ownerName(), *s.ServiceEndpoints, addr); why != "" {
			return why
		}
	}
	return ""
}

// whySilent returns the reason for users why a node does not forward or answer.
func (m *Machine) whySilent(n *node) lb.Reason {
	switch {
	case n.wasLeaving:
		return lb.MemberLeft
	case n == m.me, m.alive(n) && n.report.Unusable && !n.allPathsFailed():
		return lb.NoUsableLink
	case m.stalls(n):
		return lb.NoSpeaker
	}
	return lb.MemberDead
}

// absent reports whether a node that forwards the packets for an address has no speaker that answers for the address.
func (m *Machine) absent(n *node, addr netip.Addr, e election) bool {
	s := &n.standing
	if !s.speaks {
		return true
	}
	recovering := len(s.carries) > len(s.serves.Networks)
	return recovering && m.planner.Failure(n.Name, s.serves, e.ownerName(), *e.services[0].ServiceEndpoints, addr) != ""
}

// canServe reports whether a node can serve the clients that have its MAC address.
func (m *Machine) canServe(n *node, addr netip.Addr, e election) bool {
	return m.failure(n, addr, e) == ""
}

func (m *Machine) drainTime(addr netip.Addr, e election) time.Duration {
	services := make([]plan.ServiceEndpoints, len(e.services))
	for i, s := range e.services {
		services[i] = *s.ServiceEndpoints
	}
	return m.planner.DrainTime(addr, services...)
}
