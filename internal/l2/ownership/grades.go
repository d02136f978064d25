package ownership

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// Grades is what BGP needs to know about the fitness of the nodes. Its times are those of the Machine.
type Grades struct {
	// Nodes has this node, and the other nodes that forward packets. Without gossip, it has all Nodes, but only the signs of this one.
	Nodes fitness.Nodes
	// Gossips means that the signs of the other nodes are known.
	Gossips bool
	// Advice is nil unless this node has lost the API server.
	Advice *plan.Advice
}

// grading holds what package fitness needs to know about the nodes.
type grading struct {
	records map[lb.NodeName]*fitness.Record
	// nodes is replaced as a whole, because planners keep it.
	nodes fitness.Nodes
	// observed has the same content, and "spare" is the memory for its next value.
	observed, spare []observation
	// unavailable has an entry for each Node: its condition NetworkUnavailable.
	unavailable map[lb.NodeName]bool
	// "older" is View.Older. withoutAPI is in Status.
	older      bool
	withoutAPI []lb.NodeName
}

type observation struct {
	name lb.NodeName
	node fitness.Node
}

// Grades returns the present grades. The caller must not change them.
func (m *Machine) Grades() Grades {
	return Grades{Nodes: m.grading.nodes, Gossips: m.gossips(), Advice: m.advice.followed}
}

// updateGrades follows the signs of all nodes. It reports whether any election may now have another result.
func (m *Machine) updateGrades() (matters bool) {
	g := &m.grading
	before := g.nodes
	wasOlder := g.older
	changed := m.observeNodes()
	g.older = slices.ContainsFunc(m.peers, hasOlderSpeaker)
	m.updateWithoutAPI()
	if !changed && wasOlder == g.older {
		return false
	}
	m.out.Regraded = true
	if wasOlder != g.older {
		return true
	}
	if g.older { // the election assumes that kube-proxy works on the other nodes
		return before.HaveSuspect() || g.nodes.HaveSuspect()
	}
	return before.MayDiffer() || g.nodes.MayDiffer()
}

// observeNodes updates grading.nodes, and reports whether that has changed.
func (m *Machine) observeNodes() (changed bool) {
	g := &m.grading
	all := g.spare[:0]
	if !m.gossips() && m.cluster != nil {
		for _, n := range m.cluster.View.Nodes {
			if n.Name != m.me.Name {
				all = append(all, observation{n.Name, m.observe(m.recordOf(n.Name), fitness.Signs{}, n.NetworkUnavailable)})
			}
		}
	}
	withoutFamilies := slices.ContainsFunc(m.peers, m.ranksWithoutFamilies)
	m.eachNode(func(n *node) {
		record := m.recordOf(n.Name)
		if n != m.me && m.start.done {
			record.ObserveSilence(!n.standing.speaks || m.deaf(), m.now)
		}
		if n.standing.forwards {
			signs := n.signs
			if withoutFamilies {
				signs = signs.WithoutFamilies()
			}
			known := m.observe(record, signs, g.unavailable[n.Name])
			known.Frozen = n.frozen
			all = append(all, observation{n.Name, known})
		}
	})
	g.spare = g.observed
	g.observed = all
	if slices.Equal(all, g.spare) {
		return false
	}
	g.nodes = make(fitness.Nodes, len(all))
	for _, o := range all {
		g.nodes[o.name] = o.node
	}
	return true
}

// recordConditions reads the conditions of the Nodes, and forgets the records of nodes that are gone.
func (m *Machine) recordConditions() {
	g := &m.grading
	g.unavailable = map[lb.NodeName]bool{}
	for _, n := range m.cluster.View.Nodes {
		g.unavailable[n.Name] = n.NetworkUnavailable
	}
	maps.DeleteFunc(g.records, func(name lb.NodeName, _ *fitness.Record) bool {
		_, exists := g.unavailable[name]
		return !exists && name != m.me.Name && m.peer(name) == nil
	})
}

func (m *Machine) recordOf(name lb.NodeName) *fitness.Record {
	record := m.grading.records[name]
	if record == nil {
		record = &fitness.Record{}
		m.grading.records[name] = record
	}
	return record
}

func (m *Machine) observe(record *fitness.Record, signs fitness.Signs, networkUnavailable bool) fitness.Node {
	known := record.Observe(signs, networkUnavailable, m.now)
	if deadline, exists := record.Deadline(m.now); exists {
		m.recheckAt(deadline)
	}
	return known
}

func hasOlderSpeaker(n *node) bool { return n.standing.old && n.standing.forwards }

// ranksWithoutFamilies reports whether a node has a speaker of 68cd8a84 or older.
func (m *Machine) ranksWithoutFamilies(n *node) bool {
	return m.alive(n) && n.standing.forwards && !n.report.Signs.hasFamilies()
}

func (m *Machine) updateWithoutAPI() {
	var names []lb.NodeName
	for _, n := range m.peers {
		if m.alive(n) && !n.hasFailed() && n.signs.API.IsBad() {
			names = append(names, n.Name)
		}
	}
	if !slices.Equal(names, m.grading.withoutAPI) {
		m.grading.withoutAPI = names
		m.out.StatusChanged = true
	}
}

// doubtAbout returns why a node that can serve its clients gets no new ones, or "".
func (m *Machine) doubtAbout(n *node, a netip.Addr, e election) lb.Reason {
	for _, s := range e.services {
		if v := m.planner.Layer2Fitness(n.Name, *s.ServiceEndpoints, a); v.Grade != fitness.Fit {
			return v.Reason
		}
	}
	return ""
}
