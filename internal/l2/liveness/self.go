package liveness

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"sort"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// updateSelf updates what this node publishes, and its standing.
func (t *Tracker) updateSelf() {
	report, details, omitted := t.describeSelf()
	if !slices.Equal(omitted, t.own.omitted) {
		t.out.StatusChanged = true
	}
	t.own.omitted = omitted
	me := t.me
	report.Run = me.report.Run
	report.Seq = me.report.Seq
	if !report.equal(me.report) || !details.equal(me.details) {
		report.Seq++
		if !report.equal(me.report) {
			t.out.Publish = &report
		}
		me.report = report
		me.details = details
		t.AskAll()
	}
	now := Standing{
		Speaks:   !report.Unusable,
		Forwards: true,
		Serves: plan.Report{
			Networks:      append([]lb.Network{}, report.Networks...),
			Lost:          details.Lost,
			NotForwarding: t.own.notForwarding,
		},
		Carries: append(append([]lb.Network{}, report.Networks...), details.Recovering...),
	}
	if !now.equal(me.standing) {
		t.out.StatusChanged = true
		t.changes.Gained = true
	}
	me.standing = now
}

// describeSelf returns what this node has to publish, and the networks for which gossip metadata has no room.
func (t *Tracker) describeSelf() (r Report, d Details, omitted []lb.Network) {
	working := make([]lb.Network, 0, 2*len(t.own.links))
	for _, l := range t.own.links {
		lost := !l.works() && t.isLost(l)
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
	for _, l := range t.own.all {
		if l.BondPort && len(d.Ports) < maxLinks {
			d.Ports = append(d.Ports, lb.MACOf(l.MAC))
		}
	}
	published, omitted := t.fitting(working)
	for _, n := range published {
		i := slices.IndexFunc(t.own.links, func(l *link) bool { return l.Name == n.Link })
		if t.own.links[i].state == up && t.start.done {
			r.Networks = append(r.Networks, n)
		} else {
			d.Recovering = append(d.Recovering, n)
		}
	}
	r.Unusable = len(r.Networks) == 0
	r.Signs = t.own.signs
	r.Label = t.own.label
	if t.deaf() { // this node must not leave its addresses to nodes that cannot learn of it
		r.Signs = t.me.report.Signs
	}
	d.Starting = !t.start.done
	d.Lost = d.Lost[:min(len(d.Lost), maxLinks)]
	d.Links = d.Links[:min(len(d.Links), maxLinks)]
	if t.cluster != nil {
		d.Tolerance = t.cluster.Tolerance
	}
	return r, d, omitted
}

// isLost reports whether clients may miss a link that does not work. A link without an address may be a spare port, unless it has worked, or another
// node uses a link with the same name.
func (t *Tracker) isLost(l *link) bool {
	if !l.plain() {
		return slices.ContainsFunc(l.networks, t.hasPool)
	}
	return l.used && (l.worked || slices.ContainsFunc(t.peers, func(n *node) bool {
		networks := slices.Concat(n.networks, n.details.Lost)
		return hasLink(networks, l.Name) && !lb.HasAddress(networks, l.Name)
	}))
}

func (t *Tracker) hasPool(n lb.Network) bool {
	first := n.Addr.Masked().Addr()
	return t.cluster != nil && n.Addr.Bits() > 0 && slices.ContainsFunc(t.cluster.Pools, func(p lb.Pool) bool {
		return slices.ContainsFunc(p.Ranges, func(r lb.Range) bool { return n.Addr.Contains(r.First) || r.Contains(first) })
	})
}

// fitting returns the networks that fit into gossip metadata, which has room for about 15. A node can have many, for example one for each Docker
// network. Networks with pools come first, and links without an address last.
func (t *Tracker) fitting(networks []lb.Network) (fit, omitted []lb.Network) {
	const alwaysFit = 3
	if len(networks) <= alwaysFit {
		return networks, nil
	}
	rank := func(n lb.Network) int {
		switch {
		case t.hasPool(n):
			return 0
		case n.Addr.Bits() > 0:
			return 1
		}
		return 2
	}
	networks = slices.Clone(networks)
	slices.SortStableFunc(networks, func(a, b lb.Network) int { return cmp.Compare(rank(a), rank(b)) })
	largest := Report{Signs: t.me.report.Signs, Networks: networks, Label: t.own.label, Run: math.MaxUint32, Seq: math.MaxUint32}
	if !largest.equal(t.own.measured) {
		t.own.measured = largest
		t.own.measured.Networks = slices.Clone(networks)
		t.own.room = largest.room()
	}
	count := t.own.room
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
