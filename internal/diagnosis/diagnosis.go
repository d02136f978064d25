// Package diagnosis answers the questions of an operator: whether Herald works, why clients cannot
// reach a Service, and which node announces an address.
//
// A [Cluster] holds the objects that the user may read. [New] runs the decision code of the
// controller and the speakers on these objects. If the controller has already written a reason into
// a condition, that reason takes precedence over the computed reason. Each question has its own
// method. The method and its result type are in the same file:
//
//   - Does Herald work? overview.go, with the notes in risks.go.
//   - Why can clients not reach a Service? why.go. faults.go finds the fault, and causes.go the
//     remedy for a failed allocation.
//   - What do the checks of the nodes show? fitness.go.
//   - Which nodes are silent, but do not count as dead? silent.go.
//   - Which node loses packets? packetloss.go.
//   - Where does the filter for dead pods not work? filter.go.
//   - Do open connections survive a move? survival.go. entries.go finds the nodes, and
//     secondchance.go judges their reports.
//   - Do clients fail? Package outlook decides. verdict.go and ports.go prepare its input.
//   - May a router still use a dead node? staleroutes.go.
//   - Why may a pool not work? poolwarnings.go.
//   - What would MetalLB refuse or ignore? wayback.go, with the facts in metallb.go.
//   - Which node announces an address? addresses.go.
//   - What has failed over? moves.go, losses.go, podremovals.go and filterings.go. They read the
//     facts of events, never their wording.
//   - In which namespace is Herald, and which pods are its own? installations.go.
//   - Why is one of these pods missing, or not Ready? workloads.go and pods.go quote what
//     Kubernetes has recorded.
//
// Three packages build on a Diagnosis: doctor checks the installation, prediction says what a change
// would do, and proposal finds pools that fit. topics.go has the problems and notes that they share.
//
// The package is pure. Package clusterreader fills a Cluster, and cmd/kubectl-herald and package
// statuspage show the answers.
//
// # Rare cases: kubectl herald status and doctor
//
//   - For kubectl herald status and doctor, a failed check is a problem even if other nodes serve
//     the clients. They only note the condition NetworkUnavailable, and checks that have never
//     worked on a node.
//   - The condition Announced is False if a Service fails clients. The plugin also finds a port
//     without endpoints, as with a named targetPort that no pod has, and a speaker that has
//     crashed. The condition can stay True in these cases.
package diagnosis

import (
	"slices"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
	"github.com/herald-lb/herald/internal/plan"
)

// Diagnosis holds a Cluster and the decisions that Herald's code computes for it. Other packages
// only read its fields. It is not safe for concurrent use.
type Diagnosis struct {
	Cluster
	// complete means that the user may read the whole configuration. Otherwise, Herald's real
	// decisions may differ from the computed ones.
	complete bool
	// problems lists the errors in the configuration, sorted by object.
	problems []lb.Problem
	// View is the input of the speakers' decisions. Planner explains decisions about all nodes. For
	// the decisions of one node, use PlannerOf.
	View    plan.View
	Planner *plan.Planner
	// advertisements are those of the View.
	advertisements map[lb.PoolName]lb.Advertisements
	// allocator makes the same decisions as the controller.
	allocator *ipam.Allocator
	// known is what the verdicts about Services rest on.
	known outlook.Cluster
	// Survey says which nodes are dead, and how fit the others are.
	Survey outlook.Survey
	// failures is the result of recordedFailures.
	failures map[failureKey]lb.Cause
	// oldConditions is the result of hasOldConditions.
	oldConditions bool
}

// New returns the Diagnosis of a cluster.
func New(c Cluster) *Diagnosis {
	sessions := make([]v1beta1.BGPSessionStateStatus, len(c.Sessions))
	for i := range c.Sessions {
		sessions[i] = c.Sessions[i].Status
	}
	return newDiagnosis(c, sessions)
}

// NewPlanned is like New, for a state that does not exist yet. It ignores which peers the speakers
// reject, because a change may repair them.
func NewPlanned(c Cluster) *Diagnosis { return newDiagnosis(c, nil) }

// newDiagnosis is like New. Peers count as invalid if these sessions say so.
func newDiagnosis(c Cluster, sessions []v1beta1.BGPSessionStateStatus) *Diagnosis {
	objects := c.Objects.WithPlaceholderSecrets()
	for _, s := range c.Services {
		for _, pool := range s.RecordedPools() {
			objects.RecordedPools = append(objects.RecordedPools, string(pool))
		}
	}
	var keeper config.Keeper
	configuration, problems := keeper.Parse(objects)
	configuration = objects.WithUnused(configuration, problems, sessions)

	view := plan.NewView(configuration, c.Objects.Nodes, c.States)
	view.Speakers = readySpeakers(c)
	view.IgnoreExcludeLabel = c.IgnoresExcludeLabel()
	view.DrainTime = c.DurationFlag(Speaker, "l2-drain-time", view.DrainTime)
	nodes := c.survey()
	view = nodes.AddTo(view)
	d := &Diagnosis{
		Cluster: c, complete: !c.Lacks(append(config.Kinds(), "Node", "Namespace")...), problems: problems,
		View: view, Planner: plan.New(view), allocator: c.restoredAllocator(configuration), oldConditions: c.hasOldConditions(),
		Survey: nodes, failures: recordedFailures(c.Failures, c.Events),
		advertisements: configuration.AdvertisementsByPool(),
	}
	d.known = d.forVerdicts()
	return d
}

// Assuming returns a new Diagnosis of the same cluster, in which the Services and the peers are these.
func (d *Diagnosis) Assuming(services []Service, peers []lb.Peer) *Diagnosis {
	out := *d
	out.Services = services
	out.View.Config.Peers = peers
	out.Planner = plan.New(out.View)
	out.allocator = out.restoredAllocator(out.View.Config)
	out.known = out.forVerdicts()
	return &out
}

// restoredAllocator returns an allocator in the state in which a new leader would start.
func (c Cluster) restoredAllocator(configuration lb.Config) *ipam.Allocator {
	recorded := make([]lb.Service, len(c.Services))
	for i, s := range c.Services {
		recorded[i] = s.Service
	}
	allocator := ipam.NewAllocator()
	allocator.RestoreQuarantine(config.Quarantine(c.Objects.Pools))
	allocator.SetPools(configuration.Pools, configuration.PoolsIncomplete)
	allocator.Restore(recorded)
	for _, s := range c.Unhandled {
		allocator.Avoid(s.Service)
	}
	return allocator
}

// readySpeakers returns the Ready nodes with a Ready speaker, sorted. It returns nil if the user
// cannot read Pods.
func readySpeakers(c Cluster) []lb.NodeName {
	if c.Lacks("Pod") {
		return nil
	}
	out := []lb.NodeName{}
	for _, pod := range c.PodsOf(Speaker) {
		if node := lb.NodeName(pod.Spec.NodeName); c.isReady(pod) && (c.Ready[node] || c.Lacks("Node")) {
			out = append(out, node)
		}
	}
	slices.Sort(out)
	return out
}

// PlannerOf returns a Planner that decides for one node.
func PlannerOf(node lb.NodeName, view plan.View) *plan.Planner {
	view.Node = node
	return plan.New(view)
}

// AdvertisementsOf returns the advertisements that select a pool, such as "L2Advertisement lan".
func (d *Diagnosis) AdvertisementsOf(pool lb.PoolName) (layer2, bgp []string) {
	for _, ad := range d.advertisements[pool].Layer2 {
		layer2 = append(layer2, "L2Advertisement "+ad.Name)
	}
	for _, ad := range d.advertisements[pool].BGP {
		bgp = append(bgp, "BGPAdvertisement "+ad.Name)
	}
	return layer2, bgp
}
