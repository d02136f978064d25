package plan

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// View holds all inputs for the decisions of one node, except the Services. [NewView] builds it.
type View struct {
	// Node is the node that decides.
	Node   lb.NodeName
	Config lb.Config
	// Nodes is sorted by name.
	Nodes []lb.Node
	// Roster counts only live speakers that have a plan and a usable link. Without gossip, they are unknown.
	lb.Roster
	// Restarting lists the nodes that forward packets while their speakers are gone for a moment.
	Restarting []lb.NodeName
	// OldRanking means that some speaker is from MetalLB, or is as old as commit 197dc21. All speakers must elect the same owner, so the election then
	// ignores Report.Lost, terminating endpoints and trafficDistribution.
	OldRanking bool
	// Reports holds what each speaker reports about its node.
	Reports map[lb.NodeName]Report
	// Links are the links of this node.
	Links []lb.Link
	// Draining means that this node has just received the exclude label. The node keeps advertising its routes for a short
	// time, with the community GRACEFUL_SHUTDOWN.
	Draining bool
	// DrainTime is the default for L2Advertisements without drainTime: how long the previous owner of an address keeps serving its clients.
	DrainTime time.Duration
}

// DefaultDrainTime is the default of View.DrainTime.
const DefaultDrainTime = 10 * time.Minute

// NewView returns the View that follows from the objects of a cluster, if the speakers run with their default flags. The argument "states" holds the
// ConfigurationStates of the speakers, and may be nil. The order of the arguments' elements does not matter.
//
// The caller adds what only it knows: which speakers are alive, their flags, and the links of its own node.
func NewView(c lb.Config, nodes []lb.Node, states map[lb.NodeName]v1beta1.ConfigurationStateStatus) View {
	nodes = slices.Clone(nodes)
	slices.SortFunc(nodes, func(a, b lb.Node) int { return cmp.Compare(a.Name, b.Name) })
	return View{Config: c, Nodes: nodes, Reports: reportsOf(states), DrainTime: DefaultDrainTime}
}

// reportsOf returns the networks and kube-proxy state of each node. MetalLB's speakers report nothing.
func reportsOf(states map[lb.NodeName]v1beta1.ConfigurationStateStatus) map[lb.NodeName]Report {
	out := map[lb.NodeName]Report{}
	for node, state := range states {
		connected := meta.FindStatusCondition(state.Conditions, string(lb.Connected))
		if connected == nil {
			continue
		}
		report := Report{Networks: []lb.Network{}, ProxyDown: meta.IsStatusConditionTrue(state.Conditions, string(lb.ProxyFailed))}
		if connected.Status == metav1.ConditionTrue {
			report.Networks, _ = lb.SplitNetworks(connected.Message) // nil means that the networks are unknown
		}
		if lost := meta.FindStatusCondition(state.Conditions, string(lb.NetworksLost)); lost != nil {
			report.Lost, _ = lb.SplitNetworks(strings.TrimPrefix(lost.Message, lb.NetworksLostPrefix))
		}
		if off := meta.FindStatusCondition(state.Conditions, string(lb.ForwardingOff)); off != nil {
			report.NotForwarding = strings.Split(strings.TrimPrefix(off.Message, lb.ForwardingOffPrefix), ", ")
		}
		out[node] = report
	}
	return out
}
