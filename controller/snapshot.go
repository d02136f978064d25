package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/process/wake"
	"github.com/herald-lb/herald/internal/report"
)

// snapshot holds the state of the cluster as the controller last read it, without the Services. It is immutable.
type snapshot struct {
	objects  config.Objects
	config   lb.Config
	problems []lb.Problem
	// lastValid is the status.lastValid that each object should have.
	lastValid map[lb.ObjectRef]string
	// leftovers lists the configuration objects of old MetalLB versions. It is empty if there is an IPAddressPool.
	leftovers  []string
	namespaces map[string]bool
	// poolsSeen holds the time at which each pool appeared, or found its first network. It is zero for the pools of the first snapshot.
	poolsSeen map[lb.PoolName]time.Time
	// poolChanges and otherChanges are the values that the counters in [snapshots] had when this snapshot was read.
	poolChanges, otherChanges uint64
	// complete is false with MetalLB's RBAC roles, which do not permit the controller to watch BGPPeers, Nodes and the reports
	// of speakers. An incomplete snapshot has none of these objects, and the fields below are empty.
	complete bool
	// ready is true for each Node that is ready. speakers is true for each Node that runs a speaker.
	ready, speakers map[lb.NodeName]bool
	states          map[lb.NodeName]report.Node
	sessions        map[lb.PeerName]map[lb.NodeName]v1beta1.BGPSessionStateStatus
	// probers are the ready nodes whose speakers can probe addresses. "conflicts" holds what they report about addresses in use.
	probers   map[lb.NodeName]bool
	conflicts map[netip.Addr]lb.Conflict
	// planner explains why no node announces a Service. Its input is the field "view".
	planner *plan.Planner
	view    plan.View
}

// snapshotPause is the pause between two snapshots while the cluster keeps changing.
const snapshotPause = 50 * time.Millisecond

// snapshots takes a new snapshot whenever the cluster changes. It runs on each replica, because a standby may become the leader at any time,
// and must then know the last valid version of each object.
type snapshots struct {
	logger    logger
	cache     cache.Cache
	stored    client.Reader // reads from the API server
	namespace string
	metrics   *metrics.Client
	// observers get each snapshot before it is published. They must not block.
	observers []func(*snapshot)
	// subscribers are called after each new snapshot. They must not block.
	subscribers []func()
	// reported gets each new version of a ConfigurationState. It must not block.
	reported func(*v1beta1.ConfigurationState)
	latest   atomic.Pointer[snapshot]
	changed  wake.Signal
	// poolChanges counts the changes of IPAddressPools and Namespaces, which affect address assignment. otherChanges counts all other
	// changes of the configuration. Neither counts changes in the state of nodes and sessions.
	poolChanges, otherChanges atomic.Uint64
	// edited is the time at which the watch or the webhook last showed work on the configuration.
	edited   atomic.Pointer[time.Time]
	complete bool
	keeper   config.Keeper
	// surroundings holds what was last read about the control plane, at the time "looked".
	surroundings config.Surroundings
	looked       time.Time
	// formerMembers adds to the surroundings.
	formerMembers formerMembers
	// unheard holds the time since which the speaker of a node has no report.
	unheard map[lb.NodeName]time.Time
	// outdated means that a pod for the address of the API server has appeared or disappeared since then.
	outdated atomic.Bool
	members  memberSight
}

func newSnapshots(l logger, c cache.Cache, stored client.Reader, m *metrics.Client, namespace string) *snapshots {
	return &snapshots{logger: l, cache: c, stored: stored, metrics: m, namespace: namespace, changed: wake.New(), reported: func(*v1beta1.ConfigurationState) {}}
}

// Start publishes snapshots until ctx ends.
func (s *snapshots) Start(ctx context.Context) error {
	kinds := []client.Object{
		&v1beta1.IPAddressPool{}, &v1beta1.L2Advertisement{}, &v1beta1.BGPAdvertisement{}, &v1beta1.BFDProfile{}, &v1beta1.Community{}, &corev1.Namespace{},
	}
	permitted := make(chan bool, 2)
	go func() {
		if kube.AwaitReadable(ctx, s.stored, s.namespace, func() { permitted <- false }, &v1beta1.BGPSessionStateList{}) {
			permitted <- true
		}
	}()
	for {
		select {
		case <-ctx.Done():
			return nil
		case s.complete = <-permitted:
			if s.complete {
				kinds = append(kinds, &v1beta2.BGPPeer{}, &corev1.Node{}, &v1beta1.ConfigurationState{}, &v1beta1.BGPSessionState{})
			} else {
				level.Info(s.logger).Log("msg", "cannot read BGPSessionStates (missing CRD or RBAC permission); configuration objects get no conditions")
			}
			if err := s.watch(ctx, kinds); err != nil {
				return err
			}
			kinds = nil // all of them are watched now
		case <-s.changed:
			if err := s.read(ctx); err != nil {
				return err
			}
			wake.Pause(ctx, snapshotPause)
		}
	}
}

// watch starts to watch the given kinds, and waits while a CRD is missing. No snapshot is published during the wait, and Services keep their addresses.
func (s *snapshots) watch(ctx context.Context, kinds []client.Object) error {
	missing := func(err error) {
		level.Error(s.logger).Log("msg", "cannot assign addresses: a CRD is missing", "error", err)
	}
	for _, kind := range kinds {
		if err := kube.OnChangeOnceDefined(ctx, s.cache, kind, s.note, missing); err != nil && ctx.Err() == nil {
			return fmt.Errorf("watch the configuration: %w", err)
		}
	}
	if !s.cache.WaitForCacheSync(ctx) {
		return nil // ctx has ended
	}
	s.keeper = config.Keeper{} // an object that seemed valid may become invalid once BGPPeers and Nodes are known
	s.otherChanges.Add(1)
	s.changed.Notify()
	return nil
}

// note handles a change of a watched object. It triggers a new snapshot, unless the change is only the heartbeat of a Node.
func (s *snapshots) note(before, now client.Object) {
	if state, ok := now.(*v1beta1.ConfigurationState); ok {
		s.reported(state)
	}
	if config.Changed(before, now) {
		switch cmp.Or(now, before).(type) {
		case *v1beta1.ConfigurationState, *v1beta1.BGPSessionState:
		case *v1beta1.IPAddressPool, *corev1.Namespace:
			s.poolChanges.Add(1)
			s.edited.Store(new(time.Now()))
		default:
			s.otherChanges.Add(1)
		}
	} else if node, ok := now.(*corev1.Node); ok && equalNodes(before.(*corev1.Node), node) {
		return
	}
	s.changed.Notify()
}

// reportOf returns the report of a speaker in the latest snapshot.
func (s *snapshots) reportOf(node lb.NodeName) report.Node {
	if latest := s.latest.Load(); latest != nil {
		return latest.states[node]
	}
	return report.Node{}
}

// logUnread logs what is new among the parts of reports that this version cannot read.
func (s *snapshots) logUnread(reports map[lb.NodeName]report.Node) {
	for node, r := range reports {
		if r.Unread != "" && r.Unread != s.reportOf(node).Unread {
			level.Warn(s.logger).Log("msg", "cannot read the whole report of a speaker", "node", node, "detail", r.Unread)
		}
	}
}

func (s *snapshots) editedWithin(d time.Duration) bool {
	edited := s.edited.Load()
	return edited != nil && time.Since(*edited) < d
}

func equalNodes(a, b *corev1.Node) bool {
	return equality.Semantic.DeepEqual(a.Spec, b.Spec) && equality.Semantic.DeepEqual(a.Status, b.Status)
}

// read publishes a snapshot of the cache.
func (s *snapshots) read(ctx context.Context) error {
	poolChanges, otherChanges := s.poolChanges.Load(), s.otherChanges.Load()
	var (
		nodes    corev1.NodeList
		states   v1beta1.ConfigurationStateList
		sessions v1beta1.BGPSessionStateList
		reader   = kube.PermittedReader{Reader: s.cache}
	)
	objects, err := kube.Configuration(ctx, reader, s.namespace, "")
	if err == nil {
		err = kube.List(ctx, reader, s.namespace, &nodes, &states, &sessions)
	}
	if err != nil {
		return err
	}
	next := &snapshot{objects: objects, complete: s.complete, poolChanges: poolChanges, otherChanges: otherChanges, namespaces: map[string]bool{}}
	latest := s.latest.Load()
	edited := latest == nil || latest.poolChanges != poolChanges || latest.otherChanges != otherChanges
	next.addNodes(nodes.Items, states.Items, sessions.Items)
	s.logUnread(next.states)
	objects.Surroundings = s.look(ctx, edited, next)
	next.objects.Surroundings = objects.Surroundings
	if edited || objects.APIAddressesUnknown != latest.objects.APIAddressesUnknown || !maps.Equal(objects.ClusterAddresses(nil), latest.objects.ClusterAddresses(nil)) ||
		latest.usesReports() && !reflect.DeepEqual(objects.Surroundings, latest.objects.Surroundings) {
		if objects.RecordedPools, err = kube.RecordedPools(ctx, reader); err != nil {
			return err
		}
		next.config, next.problems = s.keeper.Parse(objects.WithPlaceholderSecrets())
		next.lastValid = s.keeper.LastValid(objects)
		if len(objects.Pools) == 0 {
			next.leftovers = kube.Leftovers(ctx, s.stored, s.namespace)
		}
	} else {
		next.config, next.problems, next.lastValid, next.leftovers = latest.config, latest.problems, latest.lastValid, latest.leftovers
	}
	for _, n := range objects.Namespaces {
		next.namespaces[n.Name] = true
	}
	next.addPoolsSeen(latest)
	if next.complete {
		next.addPlanner(latest)
		next.addConflicts()
	}
	s.metrics.Loaded(len(next.allocationProblems()) > 0)
	for _, observe := range s.observers {
		observe(next)
	}
	s.latest.Store(next)
	for _, notify := range s.subscribers {
		notify()
	}
	return nil
}

func (s *snapshot) addPoolsSeen(before *snapshot) {
	s.poolsSeen = map[lb.PoolName]time.Time{}
	for i := 0; i < len(s.config.Pools) && before != nil; i++ {
		name := s.config.Pools[i].Name
		old := before.config.Pool(name)
		if s.poolsSeen[name] = before.poolsSeen[name]; old == nil || hasUnstoredNetwork(s.config.Pools[i]) && !hasUnstoredNetwork(*old) {
			s.poolsSeen[name] = time.Now()
		}
	}
}

// hasUnstoredNetwork reports whether a pool follows a network that its status does not show yet, so that the speakers do not know its ranges.
func hasUnstoredNetwork(p lb.Pool) bool {
	return slices.ContainsFunc(p.Followed, func(f lb.Followed) bool { return f.Network.IsValid() && !f.Stored })
}

// addNodes adds the state of the nodes and the reports of their speakers.
func (s *snapshot) addNodes(nodes []corev1.Node, states []v1beta1.ConfigurationState, sessions []v1beta1.BGPSessionState) {
	s.states = kube.SpeakerStates(states, nodes)
	s.ready, s.speakers = map[lb.NodeName]bool{}, map[lb.NodeName]bool{}
	for _, n := range nodes {
		name := lb.NodeName(n.Name)
		s.ready[name] = kube.Ready(&n)
		_, s.speakers[name] = s.states[name]
	}
	s.sessions = map[lb.PeerName]map[lb.NodeName]v1beta1.BGPSessionStateStatus{}
	for _, session := range sessions {
		peer := lb.PeerName(session.Status.BGPPeer)
		if s.sessions[peer] == nil {
			s.sessions[peer] = map[lb.NodeName]v1beta1.BGPSessionStateStatus{}
		}
		s.sessions[peer][lb.NodeName(session.Status.Node)] = session.Status
	}
}

// addPlanner sets the planner. It reuses the previous planner unless an input of the condition Announced has changed.
func (s *snapshot) addPlanner(before *snapshot) {
	s.view = plan.NewView(s.config, s.objects.Nodes, s.states)
	s.view.Roster = s.objects.Roster()
	s.view.Speakers = []lb.NodeName{} // a speaker that restarts announces nothing
	for _, n := range s.view.Nodes {
		if s.speakers[n.Name] && s.ready[n.Name] {
			s.view.Speakers = append(s.view.Speakers, n.Name)
		}
	}
	if before != nil && before.planner != nil && s.equalView(before) {
		s.planner = before.planner
		return
	}
	s.planner = plan.New(s.view)
}

func (s *snapshot) equalView(o *snapshot) bool {
	equalState := func(a, b v1beta1.BGPSessionStateStatus) bool {
		return a.BGPStatus == b.BGPStatus && a.Reason == b.Reason && a.OmittedFamily == b.OmittedFamily
	}
	equalPeer := func(a, b map[lb.NodeName]v1beta1.BGPSessionStateStatus) bool { return maps.EqualFunc(a, b, equalState) }
	return reflect.DeepEqual(s.view, o.view) && maps.Equal(s.ready, o.ready) && maps.EqualFunc(s.sessions, o.sessions, equalPeer)
}

func (s *snapshots) problemMetrics() map[string]int {
	out := map[string]int{}
	for _, kind := range config.Kinds() {
		out[kind] = 0
	}
	if latest := s.latest.Load(); latest != nil {
		for _, p := range latest.problems {
			out[p.Object.Kind]++
		}
	}
	return out
}
