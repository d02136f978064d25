package ownership

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"sort"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// updateSelf updates what this node publishes, and its standing. It reports whether the standing has changed.
func (m *Machine) updateSelf() bool {
	report, details, omitted := m.describeSelf()
	if !slices.Equal(omitted, m.own.omitted) {
		m.out.StatusChanged = true
	}
	m.own.omitted = omitted
	me := m.me
	report.Run = me.report.Run
	report.Seq = me.report.Seq
	if !report.equal(me.report) || !details.equal(me.details) {
		report.Seq++
		if !report.equal(me.report) {
			m.out.Publish = &report
		}
		me.report = report
		me.details = details
		m.askAll()
	}
	if me.signs != report.Signs.signs() {
		me.signs = report.Signs.signs()
		m.holders.QueueUnsettled()
	}
	now := standing{
		speaks:   !report.Unusable,
		forwards: true,
		serves: plan.Report{
			Networks:      append([]lb.Network{}, report.Networks...),
			Lost:          details.Lost,
			NotForwarding: m.own.notForwarding,
		},
		carries: append(append([]lb.Network{}, report.Networks...), details.Recovering...),
	}
	changed := !now.equal(me.standing)
	me.standing = now
	if changed {
		m.out.StatusChanged = true
	}
	return changed
}

// describeSelf returns what this node has to publish, and the networks for which gossip metadata has no room.
func (m *Machine) describeSelf() (r Report, d Details, omitted []lb.Network) {
	working := make([]lb.Network, 0, 2*len(m.own.links))
	for _, l := range m.own.links {
		lost := !l.works() && m.isLost(l)
		if l.works() {
			working = append(working, l.networks...)
		}
		if lost {
			d.Lost = append(d.Lost, l.networks...)
		}
		if l.worked || lost {
			d.Links = append(d.Links, Link{Name: l.Name, MAC: lb.MACOf(l.MAC)})
			if l.plain() {
				d.Links[len(d.Links)-1].LinkLocal = l.LinkLocal()
			}
		}
	}
	for _, l := range m.own.all {
		if l.BondPort && len(d.Ports) < maxLinks {
			d.Ports = append(d.Ports, lb.MACOf(l.MAC))
		}
	}
	published, omitted := m.fitting(working)
	for _, n := range published {
		i := slices.IndexFunc(m.own.links, func(l *link) bool { return l.Name == n.Link })
		if m.own.links[i].state == up && m.start.done {
			r.Networks = append(r.Networks, n)
		} else {
			d.Recovering = append(d.Recovering, n)
		}
	}
	r.Unusable = len(r.Networks) == 0
	r.Signs = TextOf(m.signs.told)
	r.Label = m.own.label
	if m.deaf() { // this node must not leave its addresses to nodes that cannot learn of it
		r.Signs = m.me.report.Signs
	}
	d.Starting = !m.start.done
	d.Lost = d.Lost[:min(len(d.Lost), maxLinks)]
	d.Links = d.Links[:min(len(d.Links), maxLinks)]
	if m.cluster != nil {
		d.Tolerance = m.cluster.Tolerance
	}
	return r, d, omitted
}

// isLost reports whether clients may miss a link that does not work. A link without an address may be a spare port, unless it has worked, or another
// node uses a link with the same name.
func (m *Machine) isLost(l *link) bool {
	if !l.plain() {
		return slices.ContainsFunc(l.networks, m.hasPool)
	}
	return l.used && (l.worked || slices.ContainsFunc(m.peers, func(n *node) bool {
		networks := slices.Concat(n.networks, n.details.Lost)
		return hasLink(networks, l.Name) && !lb.HasAddress(networks, l.Name)
	}))
}

func (m *Machine) hasPool(n lb.Network) bool {
	first := n.Addr.Masked().Addr()
	return m.cluster != nil && n.Addr.Bits() > 0 && slices.ContainsFunc(m.cluster.View.Config.Pools, func(p lb.Pool) bool {
		return slices.ContainsFunc(p.Ranges, func(r lb.Range) bool { return n.Addr.Contains(r.First) || r.Contains(first) })
	})
}

// fitting returns the networks that fit into gossip metadata, which has room for about 15. A node can have many, for example one for each Docker
// network. Networks with pools come first, and links without an address last.
func (m *Machine) fitting(networks []lb.Network) (fit, omitted []lb.Network) {
	const alwaysFit = 3
	if len(networks) <= alwaysFit {
		return networks, nil
	}
	rank := func(n lb.Network) int {
		switch {
		case m.hasPool(n):
			return 0
		case n.Addr.Bits() > 0:
			return 1
		}
		return 2
	}
	networks = slices.Clone(networks)
	slices.SortStableFunc(networks, func(a, b lb.Network) int { return cmp.Compare(rank(a), rank(b)) })
	largest := Report{Signs: m.me.report.Signs, Networks: networks, Label: m.own.label, Run: math.MaxUint32, Seq: math.MaxUint32}
	if !largest.equal(m.own.measured) {
		m.own.measured = largest
		m.own.measured.Networks = slices.Clone(networks)
		m.own.room = largest.room()
	}
	count := m.own.room
	omitted = slices.DeleteFunc(networks[count:], func(n lb.Network) bool { return n.Addr.Bits() == 0 })
	return networks[:count:count], omitted
}

// room returns how many of the networks of a report fit into gossip metadata.
func (r Report) room() int {
	return sort.Search(len(r.Networks), func(last int) bool {
		part := r
		part.Networks = r.Networks[:last+1]
		text, err := json.Marshal(part)
		return err != nil || len(text) > maxReport
	})
}

// equal ignores Seq.
func (r Report) equal(o Report) bool {
	sameHealth := r.Unusable == o.Unusable && r.Signs == o.Signs && r.Label == o.Label
	return sameHealth && r.Run == o.Run && slices.Equal(r.Networks, o.Networks)
}

func (d Details) equal(o Details) bool {
	sameNetworks := slices.Equal(d.Recovering, o.Recovering) && slices.Equal(d.Lost, o.Lost)
	sameLinks := slices.Equal(d.Links, o.Links) && slices.Equal(d.Ports, o.Ports)
	return d.Starting == o.Starting && d.Tolerance == o.Tolerance && sameNetworks && sameLinks
}
