package services

import (
	"context"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/controller/allocator"
	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/controller/configstatus"
	"github.com/herald-lb/herald/internal/controller/contested"
	"github.com/herald-lb/herald/internal/controller/nodefailure"
	"github.com/herald-lb/herald/internal/controller/snapshot"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/reporting"
	"github.com/herald-lb/herald/internal/kube/status"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
	"github.com/herald-lb/herald/internal/process/metrics"
)

// cluster consists of an in-memory API server and a controller.
type cluster struct {
	*clustertest.Cluster
	controller *Writer
	snapshots  *snapshot.Source
	allocator  *allocator.Allocator
	guard      *status.Guard
	reporter   *configstatus.Writer
	problems   *reporting.ProblemReporter
	// settings are those of the next controller. "incomplete" gives it the roles of MetalLB.
	settings          allocator.Options
	protectAPIAddress bool
	incomplete        bool
	// podListError is the result of the controller's lists of pods.
	podListError error
	// lagging holds old versions of Services that the cache still shows.
	lagging map[types.NamespacedName]*corev1.Service
	// announced holds the announcers of each Service, by Service name.
	announced map[string][]outlook.Announcer
	// dead replaces the verdict on dead nodes, if it is set.
	dead atomic.Pointer[map[lb.NodeName]bool]
	// conflicts holds what the speakers report about other machines.
	conflicts map[netip.Addr]lb.Conflict
	// running is true if the controller runs in a synctest bubble. Otherwise the test calls the
	// controller's functions directly.
	running bool
	// updates is the registry of the metrics for the number of processed updates.
	updates *prometheus.Registry
}

func newCluster(t *testing.T, objects ...client.Object) *cluster {
	t.Helper()
	c := &cluster{
		Cluster: clustertest.New(t, objects...),
		lagging: map[types.NamespacedName]*corev1.Service{}, announced: map[string][]outlook.Announcer{},
	}
	c.restart()
	return c
}

// restart replaces the controller by a new one.
func (c *cluster) restart() {
	c.T.Helper()
	l := log.NewNopLogger()
	events := c.NewRecorder()
	cached := interceptor.NewClient(c.API, interceptor.Funcs{Get: c.get, List: c.list})
	c.updates = prometheus.NewRegistry()
	updates := metrics.NewClient(c.updates)
	c.guard = status.NewGuard(c.API, events)
	statuses := contested.NewWriter(cached, c.guard)
	state := &reporting.ConfigurationState{}
	c.snapshots = snapshot.NewSource(snapshot.Options{
		Logger: l, Cache: cached, API: interceptor.NewClient(c.API, interceptor.Funcs{List: c.listOrFail}), Metrics: updates,
		Namespace: "metallb-system", ProtectAPIAddress: c.protectAPIAddress,
	})
	c.allocator = allocator.New(c.settings)
	detector := nodefailure.NewDetector(nodefailure.Options{})
	c.controller = NewWriter(Options{
		Logger: l, Cache: cached, API: c.API, Statuses: statuses, Events: events,
		Updates: updates, Waits: metrics.NewAssignments(prometheus.NewRegistry()),
		Snapshots: c.snapshots, Allocator: c.allocator, Announcers: c, Namespace: "metallb-system",
		Nodes: surveyed{detector, c}, Conflicts: func() map[netip.Addr]lb.Conflict { return c.conflicts },
	})
	c.reporter = configstatus.NewWriter(configstatus.Options{Logger: l, Statuses: statuses, Events: events, State: state, Snapshots: c.snapshots, Allocator: c.allocator})
	c.problems = reporting.NewProblemReporter(l, events, state)
	c.allocator.OnOutdated(c.controller.Enqueue)
	detector.OnTroubles(c.controller.Refresh)
	c.snapshots.BeforePublishing(detector.Observe)
	c.snapshots.Subscribe(c.controller.Refresh, c.reporter.SnapshotTaken)
	queues := &serviceQueues{kube.NewQueue[lb.ServiceKey](), kube.NewQueue[lb.ServiceKey]()}
	c.controller.queues.Store(queues)
	c.T.Cleanup(func() {
		queues.addresses.ShutDown()
		queues.conditions.ShutDown()
	})
}

// restartWith replaces the controller by one with these settings.
func (c *cluster) restartWith(settings allocator.Options) {
	c.T.Helper()
	c.settings = settings
	c.restart()
}

func (c *cluster) listOrFail(ctx context.Context, api client.WithWatch, into client.ObjectList, options ...client.ListOption) error {
	if _, pods := into.(*corev1.PodList); pods && c.podListError != nil {
		return c.podListError
	}
	return api.List(ctx, into, options...)
}

// writeStatuses makes the controller write the status of all configuration objects.
func (c *cluster) writeStatuses() {
	c.T.Helper()
	c.readCluster()
	if err := c.reporter.Write(c.T.Context(), c.snapshots.Latest()); err != nil {
		c.T.Fatal(err)
	}
}

// Start implements the announcers interface.
func (c *cluster) Start(_ context.Context, _ func(lb.ServiceKey), synced func()) { synced() }

// Of returns the announcers that the test has set for a Service.
func (c *cluster) Of(key lb.ServiceKey) ([]outlook.Announcer, bool) {
	return c.announced[key.Name], true
}

// get reads from the cache, which may be stale.
func (c *cluster) get(ctx context.Context, api client.WithWatch, key client.ObjectKey, obj client.Object, opts ...client.GetOption) error {
	if old, ok := c.lagging[key]; ok {
		old.DeepCopyInto(obj.(*corev1.Service))
		return nil
	}
	err := api.Get(ctx, key, obj, opts...)
	if svc, ok := obj.(*corev1.Service); ok {
		recordRival(svc)
	}
	return err
}

func (c *cluster) list(ctx context.Context, api client.WithWatch, into client.ObjectList, opts ...client.ListOption) error {
	if err := api.List(ctx, into, opts...); err != nil {
		return err
	}
	if services, ok := into.(*corev1.ServiceList); ok {
		for i := range services.Items {
			if old, ok := c.lagging[client.ObjectKeyFromObject(&services.Items[i])]; ok {
				old.DeepCopyInto(&services.Items[i])
			}
			recordRival(&services.Items[i])
		}
	}
	return nil
}

// reconcileNamed reconciles the named Services, and all Services that are queued as a result.
func (c *cluster) reconcileNamed(names ...string) {
	c.T.Helper()
	if c.controller.loaded.Load() == nil {
		c.lookAtPools()
	}
	for _, name := range names {
		c.controller.Enqueue(lb.ServiceKey{Namespace: "default", Name: name})
		c.settle()
	}
}

// lookAtPools makes the controller read the configuration.
func (c *cluster) lookAtPools() {
	c.T.Helper()
	c.readCluster()
	latest := c.snapshots.Latest()
	c.problems.Report(latest.Objects, latest.AllocationProblems(), func(lb.ObjectRef) bool { return true })
	c.settle()
}

func (c *cluster) readCluster() {
	c.T.Helper()
	if c.snapshots.Latest() != nil {
		c.snapshots.Note(nil, &v1beta1.IPAddressPool{})
	}
	if err := c.snapshots.Read(c.T.Context(), !c.incomplete); err != nil {
		c.T.Fatal(err)
	}
}

func (c *cluster) settle() {
	c.T.Helper()
	if c.running {
		time.Sleep(2 * cacheWait) // while the controller loads the pools, it retries a Service after cacheWait
		synctest.Wait()
		return
	}
	for q := c.controller.queues.Load().addresses; q.Len() > 0; {
		key, _ := q.Get()
		_, err := c.controller.reconcile(c.T.Context(), key)
		q.Done(key)
		if kube.IsOutdated(err) {
			q.AddRateLimited(key)
		} else if err != nil {
			c.T.Fatalf("reconcile %q: %s", key, err)
		}
	}
}

// change changes a Service.
func (c *cluster) change(name string, change func(*corev1.Service)) {
	c.T.Helper()
	svc := c.Service(name)
	change(svc)
	if err := c.API.Update(c.T.Context(), svc); err != nil {
		c.T.Fatal(err)
	}
}

// setAddresses changes the ranges of a pool.
func (c *cluster) setAddresses(name string, addresses ...string) {
	c.T.Helper()
	p := &v1beta1.IPAddressPool{}
	if err := c.API.Get(c.T.Context(), types.NamespacedName{Namespace: "metallb-system", Name: name}, p); err != nil {
		c.T.Fatal(err)
	}
	p.Spec.Addresses = addresses
	if err := c.API.Update(c.T.Context(), p); err != nil {
		c.T.Fatal(err)
	}
}

// lead runs the controller as the leader until the returned function is called. The test must run
// in a synctest bubble.
func (c *cluster) lead() (stop func()) {
	c.T.Helper()
	if c.snapshots.Latest() == nil {
		c.readCluster()
	}
	ctx, cancel := context.WithCancel(c.T.Context())
	go func() { _ = c.controller.Start(ctx) }()
	c.running = true
	c.settle()
	return func() {
		cancel()
		synctest.Wait()
	}
}
