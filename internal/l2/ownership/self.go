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
	report, details := m.describeSelf()
	me := m.me
	report.Run, report.Seq = me.report.Run, me.report.Seq
	if !report.equal(me.report) || !details.equal(me.details) {
		report.Seq++
		if !report.equal(me.report) {
			m.out.Publish = &report
		}
		me.report, me.details = report, details
		for _, n := range m.peers {
			m.ask(n)
		}
	}
	now := standing{
		speaks: !report.Unusable, forwards: true,
		serves:  plan.Report{Networks: append([]lb.Network{}, report.Networks...), ProxyDown: report.ProxyDown, Lost: details.Lost, NotForwarding: m.own.notForwarding},
		carries: append(append([]lb.Network{}, report.Networks...), details.Recovering...),
	}
	changed := !now.equal(me.standing)
	me.standing, m.out.StatusChanged = now, m.out.StatusChanged || changed
	return changed
}

func (m *Machine) describeSelf() (r Report, d Details) {
	var working []lb.Network
	for _, l := range m.own.links {
		if l.works() {
			working = append(working, l.networks...)
		} else if m.isLost(l) {
			d.Lost = append(d.Lost, l.networks...)
		}
		if l.worked {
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
	for _, n := range m.fitting(working) {
		i := slices.IndexFunc(m.own.links, func(l *link) bool { return l.Name == n.Link })
		if m.own.links[i].state == up && m.start.done {
			r.Networks = append(r.Networks, n)
		} else {
			d.Recovering = append(d.Recovering, n)
		}
	}
	r.Unusable, r.ProxyDown, r.Label = len(r.Networks) == 0, m.own.proxyDown, m.own.label
	if m.deaf() { // this node must not leave its addresses to nodes that cannot learn of it
		r.ProxyDown = m.me.report.ProxyDown
	}
	d.Starting, d.Lost, d.Links = !m.start.done, d.Lost[:min(len(d.Lost), maxLinks)], d.Links[:min(len(d.Links), maxLinks)]
	if m.cluster != nil {
		d.Tolerance = m.cluster.Tolerance
	}
	return r, d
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
func (m *Machine) fitting(networks []lb.Network) []lb.Network {
	const alwaysFit = 3
	before := m.own.omitted
	if m.own.omitted = nil; len(networks) > alwaysFit {
		rank := func(n lb.Network) int {
			if m.hasPool(n) {
				return 0
			}
			return 2 - min(1, n.Addr.Bits())
		}
		slices.SortStableFunc(networks, func(a, b lb.Network) int { return cmp.Compare(rank(a), rank(b)) })
		fit := sort.Search(len(networks), func(n int) bool {
			text, err := json.Marshal(Report{ProxyDown: true, Networks: networks[:n+1], Label: m.own.label, Run: math.MaxUint32, Seq: math.MaxUint32})
			return err != nil || len(text) > maxReport
		})
		m.own.omitted = slices.DeleteFunc(slices.Clone(networks[fit:]), func(n lb.Network) bool { return n.Addr.Bits() == 0 })
		networks = networks[:fit]
	}
	m.out.StatusChanged = m.out.StatusChanged || !slices.Equal(before, m.own.omitted)
	return networks
}

// equal ignores Seq.
func (r Report) equal(o Report) bool {
	return r.Unusable == o.Unusable && r.ProxyDown == o.ProxyDown && r.Label == o.Label && r.Run == o.Run && slices.Equal(r.Networks, o.Networks)
}

func (d Details) equal(o Details) bool {
	return d.Starting == o.Starting && d.Tolerance == o.Tolerance && slices.Equal(d.Recovering, o.Recovering) && slices.Equal(d.Lost, o.Lost) &&
		slices.Equal(d.Links, o.Links) && slices.Equal(d.Ports, o.Ports)
}
