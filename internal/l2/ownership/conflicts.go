package ownership

import (
	"iter"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/l2/conflict"
	"github.com/herald-lb/herald/internal/lb"
)

// The Machine runs a [conflict.Detector]. The Detector reads the Machine through conflictView, and nothing that it finds changes who answers.

// The Machine passes these events on to its Detector.
type (
	// Sighting is a [conflict.Sighting].
	Sighting conflict.Sighting
	// Probe is a [conflict.Probe].
	Probe conflict.Probe
	// Asked is a [conflict.Asked].
	Asked conflict.Asked
)

func (e Sighting) apply(m *Machine) {
	if !m.mayComeFromSpeaker(e) {
		m.detector.Handle(m.now, conflict.Sighting(e))
	}
}

// mayComeFromSpeaker reports whether a frame may be the answer of a speaker whose MAC address is unknown. With IPv4, the Detector finds that out:
// Linux answers ARP for the addresses of all its links. It answers NDP only for those of the same link.
func (m *Machine) mayComeFromSpeaker(s Sighting) bool {
	i := slices.IndexFunc(m.own.links, func(l *link) bool { return l.Name == s.Link })
	if s.Address.Is4() || !m.hasService(s.Address) || i < 0 {
		return false
	}
	onThisLink := func(o lb.Neighbor) bool { return o.Link == m.own.links[i].Index }
	return slices.ContainsFunc(m.peers, func(n *node) bool {
		mayAnswer := m.alive(n) || n.standing.forwards || n.gossipPath.answers()
		return mayAnswer && n.details.Links == nil && !slices.ContainsFunc(n.neighbors, onThisLink)
	})
}

func (e Probe) apply(m *Machine) { m.detector.Handle(m.now, conflict.Probe(e)) }
func (e Asked) apply(m *Machine) { m.detector.Handle(m.now, conflict.Asked(e)) }

// detectConflicts steps the Detector, and adds its actions to those of the Machine. It returns the time of the Detector's next step.
func (m *Machine) detectConflicts() Time {
	a := m.detector.Step(m.now)
	m.out.Frames = a.Frames
	for _, n := range a.Notes {
		m.note(n.Text, "", n.Link)
	}
	if a.StatusChanged {
		m.out.StatusChanged = true
	}
	return a.Next
}

// conflictView implements [conflict.Cluster].
type conflictView struct{ m *Machine }

func (v conflictView) Watched() (owned, reserved []netip.Addr) {
	m := v.m
	for addr, owner := range m.holders.Owners() {
		switch {
		case owner == m.me.Name && m.planner.DetectsConflicts(addr):
			owned = append(owned, addr)
		case owner == "" && m.planner.DetectsConflicts(addr) && m.isKeeper(addr):
			reserved = append(reserved, addr)
		}
	}
	return owned, reserved
}

// isKeeper reports whether this node looks after an address while it has no owner.
func (m *Machine) isKeeper(addr netip.Addr) bool {
	return slices.ContainsFunc(m.services.index.At(addr), func(key lb.ServiceKey) bool {
		return m.planner.Keeper(m.services.byKey[key].ServiceEndpoints.Service, addr) == m.me.Name
	})
}

func (v conflictView) HasService(a netip.Addr) bool { return v.m.hasService(a) }

func (m *Machine) hasService(a netip.Addr) bool { return len(m.services.index.At(a)) > 0 }

func (v conflictView) Links() (links []lb.Link) {
	for _, l := range v.m.own.links {
		links = append(links, l.Link)
	}
	return links
}

func (v conflictView) Networks() []lb.Network { return v.m.me.standing.carries }

func (v conflictView) ProbeLinks(a netip.Addr) []string { return v.m.planner.ProbeLinks(a) }

func (v conflictView) CanAsk(a netip.Addr, name string) bool {
	return slices.ContainsFunc(v.m.own.links, func(l *link) bool {
		hasSocket := a.Is4() && l.ARP || a.Is6() && l.NDP
		return l.Name == name && l.works() && hasSocket
	})
}

func (v conflictView) NodeWith(mac, source lb.MAC) (name lb.NodeName) {
	v.m.eachNode(func(n *node) {
		if n.hasMAC(mac) || n.hasMAC(source) {
			name = n.Name
		}
	})
	return name
}

func (v conflictView) HasSpeaker(name lb.NodeName) bool {
	if name == v.m.me.Name {
		return true
	}
	n := v.m.peer(name)
	return n != nil && (v.m.alive(n) || n.standing.forwards)
}

func (v conflictView) UnidentifiedNodes() iter.Seq[lb.Node] {
	return func(yield func(lb.Node) bool) {
		for _, n := range v.m.cluster.View.Nodes {
			peer := v.m.peer(n.Name)
			if n.Name == v.m.me.Name || peer != nil && peer.hasToldMACs() {
				continue
			}
			if !yield(n) {
				return
			}
		}
	}
}

// hasToldMACs reports whether the speaker of a node has told its MAC addresses, and would tell a change.
func (n *node) hasToldMACs() bool {
	return n.details.Links != nil && n.standing.speaks && n.member && n.gossipPath.answers()
}

// hasMAC reports whether a node is known to have a MAC address, from its speaker or from the neighbor table.
func (n *node) hasMAC(mac lb.MAC) bool {
	return slices.ContainsFunc(n.details.Links, func(l Link) bool { return l.MAC == mac }) ||
		slices.Contains(n.details.Ports, mac) ||
		slices.ContainsFunc(n.neighbors, func(o lb.Neighbor) bool { return lb.MACOf(o.MAC) == mac })
}
