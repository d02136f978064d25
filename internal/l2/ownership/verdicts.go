package ownership

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// A node without gossip goes on winning its own elections after another node has taken its
// addresses. It no longer answers for them, so it must not tell users that it does.

// setPreemptor records which node has taken an address from this one. "" stands for none.
func (m *Machine) setPreemptor(a netip.Addr, preemptor lb.NodeName) {
	all := &m.services
	if all.preemptors[a] == preemptor {
		return
	}
	all.preemptors[a] = preemptor
	if preemptor == "" {
		delete(all.preemptors, a)
	}
	for _, key := range all.index.At(a) {
		m.reportVerdict(all.byKey[key])
	}
}

// setHolders records which other nodes keep clients at an address of this one.
func (m *Machine) setHolders(a netip.Addr, nodes []lb.NodeName) {
	all := &m.services
	if slices.Equal(all.holders[a], nodes) {
		return
	}
	all.holders[a] = nodes
	if len(nodes) == 0 {
		delete(all.holders, a)
	}
	for _, key := range all.index.At(a) {
		m.reportVerdict(all.byKey[key])
	}
}

// reportVerdict reports what this node does for a Service, if that has changed.
func (m *Machine) reportVerdict(s *service) {
	v := s.verdict
	for i, o := range s.verdict.Owners {
		if preemptor := m.services.preemptors[o.Address]; preemptor != "" {
			v = takenBy(v, i, preemptor)
		}
	}
	for _, an := range v.Announcements {
		for _, node := range m.services.holders[an.Address] {
			v.Holders = append(v.Holders, lb.AddressHolder{Address: an.Address, Node: node})
		}
	}
	if v.Equal(s.reported) {
		return
	}
	changed := Verdict{Key: s.Key, Before: s.reported, Now: v}
	if s.ServiceEndpoints != nil {
		changed.Service = &s.ServiceEndpoints.Service
	}
	s.reported = v
	m.out.Verdicts = append(m.out.Verdicts, changed)
}

// takenBy returns a verdict in which another node has the address of v.Owners[i].
func takenBy(v lb.Layer2Verdict, i int, preemptor lb.NodeName) lb.Layer2Verdict {
	v.Owners = slices.Clone(v.Owners)
	v.Owners[i].Node = preemptor
	isTaken := func(an lb.Announcement) bool { return an.Address == v.Owners[i].Address }
	v.Announcements = slices.DeleteFunc(slices.Clone(v.Announcements), isTaken)
	if len(v.Announcements) > 0 {
		return v
	}
	message := "node " + string(preemptor) + " announces the Service"
	return lb.Layer2Verdict{Reason: lb.NotOwner, Message: message, Owners: v.Owners}
}
