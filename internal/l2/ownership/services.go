package ownership

import (
	"iter"
	"maps"
	"slices"

	"github.com/herald-lb/herald/internal/l2/conflict"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// services holds the Services with the results of their elections.
type services struct {
	byKey map[lb.ServiceKey]*service
	// list has the same Services. The order of all results follows it, so that a simulation can be repeated.
	list  []*service
	index *plan.AddressIndex
	// byOwner holds the Services whose addresses a node owns. The key "" holds the Services that share an address, because the loss of any node
	// can change their election.
	byOwner map[lb.NodeName]map[*service]struct{}
	// queue holds the Services that need an election. "all" means that all of them do.
	queue []*service
	all   bool
	// others holds the other nodes while gossip is off.
	others map[lb.NodeName]*node
}

type service struct {
	Service
	verdict  lb.Layer2Verdict
	position int
	queued   bool
}

func newServices() services {
	return services{
		byKey: map[lb.ServiceKey]*service{}, index: plan.NewAddressIndex(),
		byOwner: map[lb.NodeName]map[*service]struct{}{}, others: map[lb.NodeName]*node{},
	}
}

// deleted is the verdict about a Service that is gone.
var deleted = lb.Layer2Verdict{Reason: lb.NotLoadBalancer, Message: plan.WhyDeleted}

func (e Service) apply(m *Machine) {
	all := &m.services
	s := all.byKey[e.Key]
	switch {
	case s != nil:
		for _, key := range all.index.Group(e.Key) {
			all.enqueue(all.byKey[key])
		}
		m.queueAddresses(s)
	case e.ServiceEndpoints == nil:
		return
	default:
		s = &service{position: len(all.list)}
		all.byKey[e.Key], all.list = s, append(all.list, s)
	}
	if s.Service = e; e.ServiceEndpoints != nil {
		all.index.Set(e.Key, e.Service.Addresses)
		all.enqueue(s)
		return
	}
	all.index.Set(e.Key, nil)
	m.setVerdict(s, deleted, false)
	last := all.list[len(all.list)-1]
	all.list[s.position], last.position = last, s.position
	all.list, s.queued = all.list[:len(all.list)-1], false
	delete(all.byKey, e.Key)
}

func (all *services) enqueue(s *service) {
	if !s.queued {
		s.queued, all.queue = true, append(all.queue, s)
	}
}

// replan makes a new planner, and queues the Services that it may decide differently. If nodes have only lost something, these are the
// Services whose addresses they own or hold.
func (m *Machine) replan(changed []*node, gained bool) {
	all, before := &m.services, m.planner
	m.planner = plan.New(m.view())
	m.detector.Handle(m.now, conflict.OwnersChanged{})
	if before == nil || all.all { // which links are in use, and which nodes exist, depends on the planner
		m.recheck = m.now
	}
	if all.all = false; gained || !m.planner.ElectsLike(before) {
		for _, s := range all.list {
			all.enqueue(s)
		}
		return
	}
	affected := slices.Collect(maps.Keys(all.byOwner[""]))
	for _, n := range changed {
		affected = slices.AppendSeq(affected, maps.Keys(all.byOwner[n.Name]))
	}
	slices.SortFunc(affected, func(a, b *service) int { return a.position - b.position })
	for _, s := range affected {
		all.enqueue(s)
	}
	for _, a := range m.addresses.unsettled {
		if slices.ContainsFunc(a.holds, func(h hold) bool { return slices.Contains(changed, h.node) }) {
			for _, key := range all.index.At(a.addr) {
				all.enqueue(all.byKey[key])
			}
		}
	}
}

// elect elects the owners for the queued Services.
func (m *Machine) elect() {
	all := &m.services
	for _, s := range all.queue {
		if !s.queued {
			continue
		}
		keys := all.index.Group(s.Key)
		for i, v := range m.planner.Layer2(all.group(keys)) {
			member := all.byKey[keys[i]]
			member.queued = false
			m.setVerdict(member, v, len(keys) > 1)
			m.queueAddresses(member)
		}
	}
	all.queue = nil
}

func (all *services) group(keys []lb.ServiceKey) []plan.ServiceEndpoints {
	group := make([]plan.ServiceEndpoints, len(keys))
	for i, key := range keys {
		group[i] = *all.byKey[key].ServiceEndpoints
	}
	return group
}

func (m *Machine) setVerdict(s *service, v lb.Layer2Verdict, shares bool) {
	all := &m.services
	if delete(all.byOwner[""], s); shares {
		all.addOwner("", s)
	}
	if v.Equal(s.verdict) {
		return
	}
	for _, o := range s.verdict.Owners {
		delete(all.byOwner[o.Node], s)
	}
	for _, o := range v.Owners {
		all.addOwner(o.Node, s)
	}
	changed := Verdict{Key: s.Key, Before: s.verdict, Now: v}
	if s.ServiceEndpoints != nil {
		changed.Service = &s.ServiceEndpoints.Service
	}
	s.verdict, m.out.Verdicts = v, append(m.out.Verdicts, changed)
}

func (all *services) addOwner(owner lb.NodeName, s *service) {
	if all.byOwner[owner] == nil {
		all.byOwner[owner] = map[*service]struct{}{}
	}
	all.byOwner[owner][s] = struct{}{}
}

// Verdicts yields all Services with the verdicts of this node. The caller must not change them.
func (m *Machine) Verdicts() iter.Seq2[*plan.ServiceEndpoints, lb.Layer2Verdict] {
	return func(yield func(*plan.ServiceEndpoints, lb.Layer2Verdict) bool) {
		for _, s := range m.services.list {
			if !yield(s.ServiceEndpoints, s.verdict) {
				return
			}
		}
	}
}

// election is the result of the election for one address.
type election struct {
	// owner is nil if there is no candidate.
	owner *node
	// services are the Services that the owner serves at the address, or all Services at the address if there is no owner.
	services []*service
	// announces means that this node is the owner, and has a link to answer on. "links" is nil for all links.
	announces bool
	links     []string
	// pending means that this node is the owner, but does not forward packets for the address yet.
	pending bool
}

func (m *Machine) electionOf(a *address) (e election) {
	keys := m.services.index.At(a.addr)
	e.services = m.addresses.scratch[:0]
	for _, key := range keys {
		s := m.services.byKey[key]
		owner := s.verdict.Owner(a.addr)
		if owner == "" {
			continue
		}
		e.owner, e.services = m.named(owner), append(e.services, s)
		e.pending = e.pending || s.Pending && e.owner == m.me
		for _, an := range slices.Concat(s.verdict.Announcements, s.verdict.Unreachable) {
			switch {
			case an.Address != a.addr:
			case !e.announces:
				e.announces, e.links = true, an.Links
			case an.Links == nil || e.links == nil:
				e.links = nil
			default:
				e.links = lb.SortedSet(slices.Concat(e.links, an.Links))
			}
		}
	}
	if e.owner == nil {
		for _, key := range keys {
			e.services = append(e.services, m.services.byKey[key])
		}
	}
	m.addresses.scratch = e.services
	return e
}

func (e election) ownerName() lb.NodeName {
	if e.owner == nil {
		return ""
	}
	return e.owner.Name
}
