package plan

import (
	"cmp"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// View holds all inputs for the decisions of one node, except the Services. [NewView] builds it.
type View struct {
	// Node is the node that decides.
	Node   lb.NodeName
	Config lb.Config
	// Nodes is sorted by name.
	Nodes []lb.Node
	// Roster counts only live speakers that have a plan and a usable link. Without gossip, they are
	// unknown.
	lb.Roster
	// Restarting lists the nodes that forward packets while their speakers are gone for a moment.
	Restarting []lb.NodeName
	// HasMetalLB means that some speaker is from MetalLB, or publishes no signs. All speakers must
	// elect the same owner, so the election then ignores Report.Lost, terminating endpoints,
	// trafficDistribution and most signs.
	HasMetalLB bool
	// Reports holds what each speaker reports about its node.
	Reports map[lb.NodeName]Report
	// Fitness holds what is known about how well each node delivers traffic.
	Fitness fitness.Nodes
	// OneOwner means that some speaker may not spread the addresses of a Service. They then all
	// have the same election key.
	OneOwner bool
	// Advice is nil unless this node has lost the API server, and another speaker tells it what has
	// changed.
	Advice *Advice
	// CutOff means that this node reaches no other node.
	CutOff bool
	// Sent holds what the speakers report about their routes. It is nil in a speaker, and for a state
	// that does not exist yet.
	Sent map[lb.NodeName]*report.Routes
	// Links are the links of this node.
	Links []lb.Link
	// Draining means that this node has just received the exclude label. The node keeps advertising
	// its routes for a short time, with the community GRACEFUL_SHUTDOWN.
	Draining bool
	// DrainTime is the default for L2Advertisements without drainTime: how long the previous owner
	// of an address keeps serving its clients.
	DrainTime time.Duration
}

// DefaultDrainTime is the default of View.DrainTime.
const DefaultDrainTime = 10 * time.Minute

// NewView returns the View that follows from the objects of a cluster, if the speakers run with
// their default flags. The argument "reports" holds the reports of the speakers, and may be nil.
// The order of the arguments' elements does not matter.
//
// The caller adds what only it knows: which speakers are alive, their flags, the links of its own
// node, and how long the signs of the nodes have lasted.
func NewView(c lb.Config, nodes []lb.Node, reports map[lb.NodeName]report.Node) View {
	nodes = slices.Clone(nodes)
	slices.SortFunc(nodes, func(a, b lb.Node) int { return cmp.Compare(a.Name, b.Name) })
	return View{Config: c, Nodes: nodes, Reports: reportsOf(reports), Fitness: fitnessOf(nodes, reports), DrainTime: DefaultDrainTime}
}

// reportsOf returns the networks of each node. MetalLB's speakers report nothing.
func reportsOf(reports map[lb.NodeName]report.Node) map[lb.NodeName]Report {
	out := map[lb.NodeName]Report{}
	for node, r := range reports {
		if l := r.Links; l != nil {
			out[node] = Report{Networks: l.Networks, Lost: l.Lost, NotForwarding: l.NotForwarding}
		}
	}
	return out
}

// fitnessOf returns what an observer knows about the nodes at first sight.
func fitnessOf(nodes []lb.Node, reports map[lb.NodeName]report.Node) fitness.Nodes {
	out := make(fitness.Nodes, len(nodes))
	for _, n := range nodes {
		out[n.Name] = fitness.Node{
			Signs: reports[n.Name].Signs, Address: fitness.AddressOf(n.Addresses),
			NetworkUnavailable: n.NetworkUnavailable,
		}
	}
	return out
}
