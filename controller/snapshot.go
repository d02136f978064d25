package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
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
	// poolChanges and otherChanges are the values that the counters in [snapshots] had when this snapshot was read.
	poolChanges, otherChanges uint64
	// complete is false with MetalLB's RBAC roles, which do not permit the controller to watch BGPPeers, Nodes and the reports
	// of speakers. An incomplete snapshot has none of these objects, and the fields below are empty.
	complete bool
	// ready is true for each Node that is ready. speakers is true for each Node that runs a speaker.
	ready, speakers map[lb.NodeName]bool
	states          map[lb.NodeName]report.Node
	sessions        map[lb.PeerName]map[lb.NodeName]v1beta1.BGPSessionStateStatus
	// planner explains why no node announces a Service. Its input is the field "view".
	planner *plan.Planner
	view    plan.View
}

// snapshotPause is the pause between two snapshots while the cluster keeps changing.
const snapshotPause = 50 * time.Millisecond

// snapshots takes a new snapshot whenever the cluster changes. It runs on each replica, because a standby may become the leader at any time,
// and must then know the last valid version of each object.
type snapshots struct {
	logger      log.Logger
	cache       client.Reader
	informers   cache.Informers
	stored      client.Reader // reads from the API server
	namespace   string
	metrics     *metrics.Client
	observers   []func(*snapshot)
	subscribers []func()
	reported    func(*v1beta1.ConfigurationState)
	latest      atomic.Pointer[snapshot]
	changed     wake.Signal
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

// snapshotOptions are the dependencies and settings of a [Source].
type snapshotOptions struct {
	Logger    log.Logger
	Cache     client.Reader
	Informers cache.Informers
	// API reads from the API server.
	API     client.Reader
	Metrics *metrics.Client
	// Namespace has the configuration.
	Namespace string
	// ProtectAPIAddress stops the assignment of addresses while the address of the API server is unknown.
	ProtectAPIAddress bool
}

// newSnapshots returns a Source without a snapshot. Add observers and subscribers before it starts.
func newSnapshots(o snapshotOptions) *snapshots {
	return &snapshots{
		logger: o.Logger, cache: o.Cache, informers: o.Informers, stored: o.API, metrics: o.Metrics, namespace: o.Namespace,
		changed: wake.New(), members: memberSight{required: o.ProtectAPIAddress},
	}
}

// Latest returns the latest snapshot, or nil before the first one.
func (s *snapshots) Latest() *snapshot { return s.latest.Load() }

// BeforePublishing adds a function that gets each snapshot before Latest returns it. A feature derives its own state there, which is then never
// older than the latest snapshot. The function must not block.
func (s *snapshots) BeforePublishing(observe func(*snapshot)) {
	s.observers = append(s.observers, observe)
}

// Subscribe adds functions that are called after each new snapshot. They must not block.
func (s *snapshots) Subscribe(taken ...func()) { s.subscribers = append(s.subscribers, taken...) }

// OnState sets the function that gets each new version of a ConfigurationState at once, without a snapshot. It must not block.
func (s *snapshots) OnState(changed func(*v1beta1.ConfigurationState)) { s.reported = changed }

// HasCurrentPools reports whether the watch has shown no change of a pool or a Namespace since a snapshot was read.
func (s *snapshots) HasCurrentPools(taken *snapshot) bool {
	return taken.poolChanges == s.poolChanges.Load()
}

// Start publishes snapshots until ctx ends.
func (s *snapshots) Start(ctx context.Context) error {
	kinds := []client.Object{
		&v1beta1.IPAddressPool{}, &v1beta1.L2Advertisement{}, &v1beta1.BGPAdvertisement{}, &v1beta1.BFDProfile{}, &v1beta1.Community{}, &corev1.Namespace{},
	}
	var complete bool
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
		case complete = <-permitted:
			if complete {
				kinds = append(kinds, &v1beta2.BGPPeer{}, &corev1.Node{}, &v1beta1.ConfigurationState{}, &v1beta1.BGPSessionState{})
			} else {
				level.Info(s.logger).Log("msg", "cannot read BGPSessionStates (missing CRD or RBAC permission); configuration objects get no conditions")
			}
			if err := s.watch(ctx, kinds); err != nil {
				return err
			}
			kinds = nil // all of them are watched now
		case <-s.changed:
			if err := s.read(ctx, complete); err != nil {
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
		if err := kube.OnChangeOnceDefined(ctx, s.informers, kind, s.note, missing); err != nil && ctx.Err() == nil {
			return fmt.Errorf("watch the configuration: %w", err)
		}
	}
	if !s.informers.WaitForCacheSync(ctx) {
		return nil // ctx has ended
	}
	s.keeper = config.Keeper{} // an object that seemed valid may become invalid once BGPPeers and Nodes are known
	s.otherChanges.Add(1)
	s.changed.Notify()
	return nil
}

// note handles a change of a watched object. It triggers a new snapshot, unless the change is only the heartbeat of a Node.
func (s *snapshots) note(before, now client.Object) {
	if state, ok := now.(*v1beta1.ConfigurationState); ok && s.reported != nil {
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

// editedWithin reports whether the watch or the webhook has just shown work on the configuration.
func (s *snapshots) editedWithin(d time.Duration) bool {
	edited := s.edited.Load()
	return edited != nil && time.Since(*edited) < d
}

func equalNodes(a, b *corev1.Node) bool {
	return equality.Semantic.DeepEqual(a.Spec, b.Spec) && equality.Semantic.DeepEqual(a.Status, b.Status)
}

// read publishes a snapshot of the cache. Start calls it after each change; it must not run twice at once.
func (s *snapshots) read(ctx context.Context, complete bool) error {
	s.complete = complete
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
	if edited || latest.isOutdatedBy(objects) {
		objects.RecordedPools, err = kube.RecordedPools(ctx, reader)
		if err != nil {
			return err
		}
		next.config, next.problems = s.keeper.Parse(objects.WithPlaceholderSecrets())
		next.lastValid = s.keeper.LastValid(objects)
		if len(objects.Pools) == 0 {
			next.leftovers = kube.Leftovers(ctx, s.stored, s.namespace)
		}
	} else {
		next.config = latest.config
		next.problems = latest.problems
		next.lastValid = latest.lastValid
		next.leftovers = latest.leftovers
	}
	for _, n := range objects.Namespaces {
		next.namespaces[n.Name] = true
	}
	if next.complete {
		next.addPlanner(latest)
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

// isOutdatedBy reports whether the configuration has to be parsed again because of new surroundings, although no object was edited.
func (s *snapshot) isOutdatedBy(now config.Objects) bool {
	switch {
	case now.APIAddressesUnknown != s.objects.APIAddressesUnknown:
		return true
	case !maps.Equal(now.ClusterAddresses(nil), s.objects.ClusterAddresses(nil)):
		return true
	}
	return s.usesReports() && !reflect.DeepEqual(now.Surroundings, s.objects.Surroundings)
}

// addNodes adds the state of the nodes and the reports of their speakers.
func (s *snapshot) addNodes(nodes []corev1.Node, states []v1beta1.ConfigurationState, sessions []v1beta1.BGPSessionState) {
	s.states = kube.SpeakerStates(states, nodes)
	s.ready = map[lb.NodeName]bool{}
	s.speakers = map[lb.NodeName]bool{}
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

// problemMetrics counts the problems of the configuration, by kind.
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

// usesNodes reports whether a pool has nodeAddresses.
func (s *snapshot) usesNodes() bool {
	return slices.ContainsFunc(s.config.Pools, func(p lb.Pool) bool { return p.Nodes != nil })
}

// allocationProblems returns the problems that the controller reports: those of IPAddressPools and L2Advertisements. Speakers report the rest.
func (s *snapshot) allocationProblems() []lb.Problem {
	return slices.DeleteFunc(slices.Clone(s.problems), func(p lb.Problem) bool {
		return p.Object.Kind != "IPAddressPool" && p.Object.Kind != "L2Advertisement"
	})
}

// Objects returns the configuration of the latest snapshot. If the configuration has changed since that snapshot, Objects reads the cache,
// because waiting for the next snapshot would slow down "kubectl apply". If "fresh" is true, Objects reads from the API server. The webhook sets
// "fresh" before it denies a change.
func (s *snapshots) Objects(ctx context.Context, fresh bool) (config.Objects, error) {
	s.edited.Store(new(time.Now()))
	latest := s.latest.Load()
	source := s.cache
	switch {
	case fresh || latest == nil || !latest.complete:
		source = s.stored
	case latest.poolChanges == s.poolChanges.Load() && latest.otherChanges == s.otherChanges.Load():
		return latest.objects, nil
	}
	objects, err := kube.Configuration(ctx, source, s.namespace, "")
	if latest != nil {
		objects.Surroundings = latest.objects.Surroundings
	}
	return objects, err
}
