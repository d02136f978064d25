package snapshot

import (
	"maps"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/resourceversion"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/report"
)

// Snapshot holds the state of the cluster as the controller last read it, without the Services. It
// is immutable.
type Snapshot struct {
	Objects  config.Objects
	Config   lb.Config
	Problems []lb.Problem
	// LastValid is the status.lastValid that each object should have.
	LastValid map[lb.ObjectRef]string
	// Leftovers lists the configuration objects of old MetalLB versions. It is empty if there is an
	// IPAddressPool.
	Leftovers  []string
	Namespaces map[string]bool
	// poolChanges and otherChanges are the values that the counters in [Source] had when this
	// snapshot was read.
	poolChanges, otherChanges uint64
	// poolVersion is empty unless a pool has just changed, because a restore of etcd lowers versions.
	poolVersion string
	// HasPeers is false with MetalLB's RBAC roles, which do not permit the controller to watch
	// BGPPeers.
	HasPeers bool
	// Complete is false with MetalLB's RBAC roles or CRDs. An incomplete snapshot has no Nodes and
	// no reports of speakers, and the fields below are empty.
	Complete bool
	// Ready is true for each Node that is ready. Speakers is true for each Node that runs a speaker.
	Ready, Speakers map[lb.NodeName]bool
	States          map[lb.NodeName]report.Node
	Sessions        outlook.Sessions
	// Planner explains why no node announces a Service, if all nodes are fit. Its input is View.
	Planner *plan.Planner
	View    plan.View
}

// HasNewerPools reports whether the snapshot has a change of a pool that is newer than a Service.
// It then has all older ones, too: a watch keeps the order, and all versions come from one counter.
func (s *Snapshot) HasNewerPools(svc *corev1.Service) bool {
	order, err := resourceversion.CompareResourceVersion(svc.ResourceVersion, s.poolVersion)
	return err == nil && order < 0
}

// isOutdatedBy reports whether the configuration has to be parsed again because of new
// surroundings, although no object was edited.
func (s *Snapshot) isOutdatedBy(now config.Objects) bool {
	switch {
	case now.APIAddressesUnknown != s.Objects.APIAddressesUnknown:
		return true
	case !maps.Equal(now.ClusterAddresses(nil), s.Objects.ClusterAddresses(nil)):
		return true
	}
	return s.usesReports() && !reflect.DeepEqual(now.Surroundings, s.Objects.Surroundings)
}

// addNodes adds the state of the nodes and the reports of their speakers.
func (s *Snapshot) addNodes(nodes []corev1.Node, states []v1beta1.ConfigurationState, sessions []v1beta1.BGPSessionState) {
	s.States = kube.SpeakerStates(states, nodes)
	s.Ready = map[lb.NodeName]bool{}
	s.Speakers = map[lb.NodeName]bool{}
	for _, n := range nodes {
		name := lb.NodeName(n.Name)
		s.Ready[name] = kube.Ready(&n)
		_, s.Speakers[name] = s.States[name]
	}
	s.Sessions = outlook.SessionsOf(sessions)
}

// addPlanner sets the planner. It reuses the previous planner unless an input of the condition
// Announced has changed.
func (s *Snapshot) addPlanner(before *Snapshot) {
	var sessions []v1beta1.BGPSessionStateStatus
	for _, byNode := range s.Sessions {
		for _, states := range byNode {
			sessions = append(sessions, states...)
		}
	}
	s.View = plan.NewView(s.Objects.WithUnused(s.Config, s.Problems, sessions), s.Objects.Nodes, s.States)
	s.View.Fitness = nil // it needs the history of the nodes, which package nodefailure has
	s.View.Roster = s.Objects.Roster()
	s.View.Speakers = []lb.NodeName{} // a speaker that restarts announces nothing
	for _, n := range s.View.Nodes {
		if s.Speakers[n.Name] && s.Ready[n.Name] {
			s.View.Speakers = append(s.View.Speakers, n.Name)
		}
	}
	if before != nil && before.Planner != nil && s.equalView(before) {
		s.Planner = before.Planner
		return
	}
	s.Planner = plan.New(s.View)
}

func (s *Snapshot) equalView(o *Snapshot) bool {
	equalState := func(a, b v1beta1.BGPSessionStateStatus) bool {
		return a.BGPStatus == b.BGPStatus && a.Reason == b.Reason && a.OmittedFamily == b.OmittedFamily && a.GatewayFamily == b.GatewayFamily
	}
	equalNode := func(a, b []v1beta1.BGPSessionStateStatus) bool { return slices.EqualFunc(a, b, equalState) }
	equalPeer := func(a, b map[lb.NodeName][]v1beta1.BGPSessionStateStatus) bool {
		return maps.EqualFunc(a, b, equalNode)
	}
	return reflect.DeepEqual(s.View, o.View) && maps.Equal(s.Ready, o.Ready) && maps.EqualFunc(s.Sessions, o.Sessions, equalPeer)
}

// UsesNodes reports whether a pool has nodeAddresses.
func (s *Snapshot) UsesNodes() bool {
	return slices.ContainsFunc(s.Config.Pools, func(p lb.Pool) bool { return p.Nodes != nil })
}

// AllocationProblems returns the problems that the controller reports: those of IPAddressPools and
// L2Advertisements. Speakers report the rest.
func (s *Snapshot) AllocationProblems() []lb.Problem {
	return slices.DeleteFunc(slices.Clone(s.Problems), func(p lb.Problem) bool {
		return p.Object.Kind != "IPAddressPool" && p.Object.Kind != "L2Advertisement"
	})
}
