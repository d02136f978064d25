package ownership

import (
	"github.com/herald-lb/herald/internal/l2/liveness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// view returns the input of the election.
func (m *Machine) view() plan.View {
	grades := m.grader.Grades()
	v := m.cluster.View
	v.Node = m.nodes.Self.Name
	v.Links = m.links
	v.Fitness = grades.Nodes
	v.Older = grades.Older
	v.OneOwner = v.Older || !m.nodes.Gossips // only gossip shows what the other speakers can do
	v.Advice = m.advice.followed
	if !m.nodes.Gossips {
		return v
	}
	v.Speakers = make([]lb.NodeName, 0, len(m.nodes.Peers)+1)
	v.Reports = make(map[lb.NodeName]plan.Report, len(m.nodes.Peers)+1)
	for n := range m.nodes.All {
		if n.Speaks {
			v.Speakers = append(v.Speakers, n.Name)
			v.Reports[n.Name] = n.Serves
		} else if n.Forwards && n != m.nodes.Self {
			v.Restarting = append(v.Restarting, n.Name)
		}
	}
	return v
}

// named returns this node or another node, or nil if it is unknown. Without gossip, all nodes count as working, and get an entry on first use.
func (m *Machine) named(name lb.NodeName) *liveness.Node {
	if name == "" || name == m.nodes.Self.Name || m.nodes.Gossips {
		return m.nodes.Node(name)
	}
	if m.services.others[name] == nil {
		m.services.others[name] = &liveness.Node{Peer: liveness.Peer{Name: name}, Standing: liveness.Standing{Speaks: true, Forwards: true}}
	}
	return m.services.others[name]
}
