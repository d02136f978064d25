package snapshot

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/process/wake"
	"github.com/herald-lb/herald/internal/report"
)

// snapshotPause is the pause between two snapshots while the cluster keeps changing.
const snapshotPause = 50 * time.Millisecond

// Source takes a new snapshot whenever the cluster changes. It runs on each replica, because a
// standby may become the leader at any time, and must then know the last valid version of each object.
type Source struct {
	logger      log.Logger
	cache       client.Reader
	informers   cache.Informers
	stored      client.Reader // reads from the API server
	namespace   string
	metrics     *metrics.Client
	observers   []func(*Snapshot)
	subscribers []func()
	reported    func(*v1beta1.ConfigurationState)
	latest      atomic.Pointer[Snapshot]
	changed     wake.Signal
	// poolChanges counts the changes of IPAddressPools and Namespaces, which affect address
	// assignment. otherChanges counts all other changes of the configuration. Neither counts
	// changes in the state of nodes and sessions.
	poolChanges, otherChanges atomic.Uint64
	// poolVersion is the resource version of the last change of a pool, until a snapshot takes it.
	poolVersion atomic.Pointer[string]
	// edits counts the changes of Herald's own kinds.
	edits atomic.Int64
	// edited is the time at which the watch or the webhook last showed work on the configuration.
	edited   atomic.Pointer[time.Time]
	complete bool
	// watchesPeers may be true although the snapshots are not complete.
	watchesPeers bool
	keeper       config.Keeper
	// surroundings holds what was last read about the control plane, at the time "looked".
	surroundings config.Surroundings
	looked       time.Time
	// formerMembers adds to the surroundings.
	formerMembers formerMembers
	// unheard holds the time since which the speaker of a node has no report.
	unheard map[lb.NodeName]time.Time
	// outdated means that a pod for the address of the API server has appeared or disappeared since
	// then.
	outdated atomic.Bool
	members  memberSight
}

// Options are the dependencies and settings of a [Source].
type Options struct {
	Logger    log.Logger
	Cache     client.Reader
	Informers cache.Informers
	// API reads from the API server.
	API     client.Reader
	Metrics *metrics.Client
	// Namespace has the configuration.
	Namespace string
	// ProtectAPIAddress stops the assignment of addresses while the address of the API server is
	// unknown.
	ProtectAPIAddress bool
}

// NewSource returns a Source without a snapshot. Add observers and subscribers before it starts.
func NewSource(o Options) *Source {
	return &Source{
		logger: o.Logger, cache: o.Cache, informers: o.Informers, stored: o.API, metrics: o.Metrics, namespace: o.Namespace,
		changed: wake.New(), members: memberSight{required: o.ProtectAPIAddress},
	}
}

// Latest returns the latest snapshot, or nil before the first one.
func (s *Source) Latest() *Snapshot { return s.latest.Load() }

// BeforePublishing adds a function that gets each snapshot before Latest returns it. A feature
// derives its own state there, which is then never older than the latest snapshot. The function
// must not block.
func (s *Source) BeforePublishing(observe func(*Snapshot)) {
	s.observers = append(s.observers, observe)
}

// Subscribe adds functions that are called after each new snapshot. They must not block.
func (s *Source) Subscribe(taken ...func()) { s.subscribers = append(s.subscribers, taken...) }

// OnState sets the function that gets each new version of a ConfigurationState at once, without a
// snapshot. It must not block.
func (s *Source) OnState(changed func(*v1beta1.ConfigurationState)) { s.reported = changed }

// HasCurrentPools reports whether the watch has shown no change of a pool or a Namespace since a
// snapshot was read.
func (s *Source) HasCurrentPools(taken *Snapshot) bool {
	return taken.poolChanges == s.poolChanges.Load()
}

// Start publishes snapshots until ctx ends.
func (s *Source) Start(ctx context.Context) error {
	kinds := []client.Object{
		&v1beta1.IPAddressPool{}, &v1beta1.L2Advertisement{}, &v1beta1.BGPAdvertisement{}, &v1beta1.BFDProfile{}, &v1beta1.Community{}, &corev1.Namespace{},
	}
	var has sight
	permitted := make(chan sight, 3)
	go s.awaitSight(ctx, permitted)
	for {
		select {
		case <-ctx.Done():
			return nil
		case has = <-permitted:
			if has >= seesPeers && !s.watchesPeers {
				s.watchesPeers = true
				kinds = append(kinds, &v1beta2.BGPPeer{})
			}
			if has == seesAll {
				kinds = append(kinds, &corev1.Node{}, &v1beta1.ConfigurationState{}, &v1beta1.BGPSessionState{})
			} else {
				level.Info(s.logger).Log("msg", "cannot read BGPSessionStates (missing CRD or RBAC permission); configuration objects get no conditions")
			}
			if err := s.watch(ctx, kinds); err != nil {
				return err
			}
			kinds = nil // all of them are watched now
		case <-s.changed:
			if err := s.Read(ctx, has == seesAll); err != nil {
				return err
			}
			wake.Pause(ctx, snapshotPause)
		}
	}
}

// sight says which kinds the controller can watch.
type sight int

const (
	// seesPools is the sight with MetalLB's roles, and seesPeers the one with Herald's roles and
	// MetalLB's CRDs.
	seesPools sight = iota
	seesPeers
	seesAll
)

// awaitSight sends the present sight, and each better one. It takes the permission to list
// ServiceL2Statuses as the sign of Herald's roles.
func (s *Source) awaitSight(ctx context.Context, permitted chan<- sight) {
	if !kube.AwaitReadable(ctx, s.stored, s.namespace, func() { permitted <- seesPools }, &v1beta1.ServiceL2StatusList{}) {
		return
	}
	if kube.AwaitReadable(ctx, s.stored, s.namespace, func() { permitted <- seesPeers }, &v1beta1.BGPSessionStateList{}) {
		permitted <- seesAll
	}
}

// watch starts to watch the given kinds, and waits while a CRD is missing. No snapshot is published
// during the wait, and Services keep their addresses.
func (s *Source) watch(ctx context.Context, kinds []client.Object) error {
	missing := func(err error) {
		level.Error(s.logger).Log("msg", "cannot assign addresses: a CRD is missing", "error", err)
	}
	for _, kind := range kinds {
		if err := kube.OnChangeOnceDefined(ctx, s.informers, kind, s.Note, missing); err != nil && ctx.Err() == nil {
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

// Note handles a change of a watched object. It triggers a new snapshot, unless the change is only
// the heartbeat of a Node.
func (s *Source) Note(before, now client.Object) {
	if state, ok := now.(*v1beta1.ConfigurationState); ok && s.reported != nil {
		s.reported(state)
	}
	// The leader's own writes of status.lastValid must not hold up Services.
	known := cmp.Or(s.latest.Load(), &Snapshot{}).LastValid
	if config.Changed(before, now, known) {
		object := cmp.Or(now, before)
		if config.IsConfiguration(object) {
			s.edits.Add(1)
		}
		switch object.(type) {
		case *v1beta1.ConfigurationState, *v1beta1.BGPSessionState:
		case *v1beta1.IPAddressPool, *corev1.Namespace:
			s.poolChanges.Add(1)
			s.edited.Store(new(time.Now()))
		default:
			s.otherChanges.Add(1)
		}
		if pool, ok := object.(*v1beta1.IPAddressPool); ok {
			s.poolVersion.Store(&pool.ResourceVersion)
		}
	} else if node, ok := now.(*corev1.Node); ok && equalNodes(before.(*corev1.Node), node) {
		return
	}
	s.changed.Notify()
}

// logUnread logs what is new among the parts of reports that this version cannot read.
func (s *Source) logUnread(reports map[lb.NodeName]report.Node) {
	before := cmp.Or(s.latest.Load(), &Snapshot{}).States
	for node, r := range reports {
		if r.Unread != "" && r.Unread != before[node].Unread {
			level.Warn(s.logger).Log("msg", "cannot read the whole report of a speaker", "node", node, "detail", r.Unread)
		}
	}
}

// EditedWithin reports whether the watch or the webhook has just shown work on the configuration.
func (s *Source) EditedWithin(d time.Duration) bool {
	edited := s.edited.Load()
	return edited != nil && time.Since(*edited) < d
}

// Edits counts the stored changes of pools, peers and Herald's other objects.
func (s *Source) Edits() int64 { return s.edits.Load() }

func equalNodes(a, b *corev1.Node) bool {
	return equality.Semantic.DeepEqual(a.Spec, b.Spec) && equality.Semantic.DeepEqual(a.Status, b.Status)
}

// Read publishes a snapshot of the cache. Start calls it after each change; it must not run twice
// at once.
func (s *Source) Read(ctx context.Context, complete bool) error {
	s.complete = complete
	poolVersion := s.poolVersion.Swap(nil) // first, so that the counters and the cache include that change
	poolChanges, otherChanges := s.poolChanges.Load(), s.otherChanges.Load()
	var (
		nodes    corev1.NodeList
		states   v1beta1.ConfigurationStateList
		sessions v1beta1.BGPSessionStateList
		reader   = permittedReader{Reader: s.cache}
	)
	objects, err := kube.Configuration(ctx, reader, s.namespace, "")
	if err == nil {
		err = kube.List(ctx, reader, s.namespace, &nodes, &states, &sessions)
	}
	if err != nil {
		return err
	}
	next := &Snapshot{Objects: objects, Complete: s.complete, poolChanges: poolChanges, otherChanges: otherChanges, Namespaces: map[string]bool{}}
	next.poolVersion = ptr.Deref(poolVersion, "")
	next.HasPeers = s.complete || s.watchesPeers
	latest := s.latest.Load()
	edited := latest == nil || latest.poolChanges != poolChanges || latest.otherChanges != otherChanges
	next.addNodes(nodes.Items, states.Items, sessions.Items)
	s.logUnread(next.States)
	objects.Surroundings = s.look(ctx, edited, next)
	next.Objects.Surroundings = objects.Surroundings
	if edited || latest.isOutdatedBy(objects) {
		objects.RecordedPools, err = kube.RecordedPools(ctx, reader)
		if err != nil {
			return err
		}
		next.Config, next.Problems = s.keeper.Parse(objects.WithPlaceholderSecrets())
		next.LastValid = s.keeper.LastValid(objects)
		if len(objects.Pools) == 0 {
			next.Leftovers = leftovers(ctx, s.stored, s.namespace)
		}
	} else {
		next.Config = latest.Config
		next.Problems = latest.Problems
		next.LastValid = latest.LastValid
		next.Leftovers = latest.Leftovers
	}
	for _, n := range objects.Namespaces {
		next.Namespaces[n.Name] = true
	}
	if next.Complete {
		next.addPlanner(latest)
	}
	s.metrics.Loaded(len(next.AllocationProblems()) > 0)
	for _, observe := range s.observers {
		observe(next)
	}
	s.latest.Store(next)
	for _, notify := range s.subscribers {
		notify()
	}
	return nil
}

// ProblemMetrics counts the problems of the configuration, by kind.
func (s *Source) ProblemMetrics() map[string]int {
	out := map[string]int{}
	for _, kind := range config.Kinds() {
		out[kind] = 0
	}
	if latest := s.latest.Load(); latest != nil {
		for _, p := range latest.Problems {
			out[p.Object.Kind]++
		}
	}
	return out
}

// Objects reads the configuration from the cache, because waiting for the next snapshot would slow
// down "kubectl apply". If "fresh" is true, it reads from the API server. The webhook sets "fresh"
// before it denies a change.
func (s *Source) Objects(ctx context.Context, fresh bool) (config.Objects, error) {
	s.edited.Store(new(time.Now()))
	latest := s.latest.Load()
	source := s.cache
	if fresh || latest == nil || !latest.Complete {
		source = s.stored
	}
	objects, err := kube.Configuration(ctx, source, s.namespace, "")
	if latest != nil {
		objects.Surroundings = latest.Objects.Surroundings
	}
	return objects, err
}
