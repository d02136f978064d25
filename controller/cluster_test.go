package main

import (
	"context"
	"net/netip"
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
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/status"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
)

// cluster consists of an in-memory API server and a controller.
type cluster struct {
	*fakeCluster
	controller *services
	snapshots  *snapshots
	allocator  *allocator
	guard      *status.Guard
	reporter   *configStatuses
	problems   *kube.ProblemReporter
	// settings are those of the next controller. "incomplete" gives it the roles of MetalLB.
	settings          allocatorOptions
	protectAPIAddress bool
	incomplete        bool
	// podListError is the result of the controller's lists of pods.
	podListError error
	// lagging holds old versions of Services that the cache still shows.
	lagging map[types.NamespacedName]*corev1.Service
	// announced holds the announcers of each Service, by Service name.
	announced map[string][]kube.Announcer
	// conflicts holds what the speakers report about other machines.
	conflicts map[netip.Addr]lb.Conflict
	// running is true if the controller runs in a synctest bubble. Otherwise the test calls the controller's functions directly.
	running bool
	// updates is the registry of the metrics for the number of processed updates.
	updates *prometheus.Registry
}

func newCluster(t *testing.T, objects ...client.Object) *cluster {
	t.Helper()
	c := &cluster{
		fakeCluster: newFakeCluster(t, objects...),
		lagging:     map[types.NamespacedName]*corev1.Service{}, announced: map[string][]kube.Announcer{},
	}
	c.restart()
	return c
}

// restart replaces the controller by a new one.
func (c *cluster) restart() {
	c.t.Helper()
	l := log.NewNopLogger()
	events := c.newRecorder()
	cached := interceptor.NewClient(c.api, interceptor.Funcs{Get: c.get, List: c.list})
	c.updates = prometheus.NewRegistry()
	updates := metrics.NewClient(c.updates)
	c.guard = status.NewGuard(c.api, events)
	statuses := kube.NewStatusWriter(cached, c.guard)
	state := &kube.ConfigurationState{}
	c.snapshots = newSnapshots(snapshotOptions{
		Logger: l, Cache: cached, API: interceptor.NewClient(c.api, interceptor.Funcs{List: c.listOrFail}), Metrics: updates,
		Namespace: "metallb-system", ProtectAPIAddress: c.protectAPIAddress,
	})
	c.allocator = newAllocator(c.settings)
	detector := NewDetector(DetectorOptions{})
	c.controller = newServices(serviceOptions{
		Logger: l, Cache: cached, API: c.api, Statuses: statuses, Events: events,
		Updates: updates, Waits: metrics.NewAssignments(prometheus.NewRegistry()),
		Snapshots: c.snapshots, Allocator: c.allocator, Announcers: c, Namespace: "metallb-system",
		Troubles: detector.Troubles, Conflicts: func() map[netip.Addr]lb.Conflict { return c.conflicts },
	})
	c.reporter = newConfigStatuses(statusOptions{Logger: l, Statuses: statuses, Events: events, State: state, Snapshots: c.snapshots, Allocator: c.allocator})
	c.problems = kube.NewProblemReporter(l, events, state)
	c.allocator.OnOutdated(c.controller.enqueue)
	c.snapshots.BeforePublishing(detector.Observe)
	c.snapshots.Subscribe(c.controller.Refresh, c.reporter.snapshotTaken)
	queues := &serviceQueues{kube.NewQueue[lb.ServiceKey](), kube.NewQueue[lb.ServiceKey]()}
	c.controller.queues.Store(queues)
	c.t.Cleanup(func() {
		queues.addresses.ShutDown()
		queues.conditions.ShutDown()
	})
}

// restartWith replaces the controller by one with these settings.
func (c *cluster) restartWith(settings allocatorOptions) {
	c.t.Helper()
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
	c.t.Helper()
	c.readCluster()
	if err := c.reporter.write(c.t.Context(), c.snapshots.Latest()); err != nil {
		c.t.Fatal(err)
	}
}

// Start implements the announcers interface.
func (c *cluster) Start(_ context.Context, _ func(lb.ServiceKey), synced func()) { synced() }

// Of returns the announcers that the test has set for a Service.
func (c *cluster) Of(key lb.ServiceKey) ([]kube.Announcer, bool) { return c.announced[key.Name], true }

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
	c.t.Helper()
	if c.controller.loaded.Load() == nil {
		c.lookAtPools()
	}
	for _, name := range names {
		c.controller.enqueue(lb.ServiceKey{Namespace: "default", Name: name})
		c.settle()
	}
}

// lookAtPools makes the controller read the configuration.
func (c *cluster) lookAtPools() {
	c.t.Helper()
	c.readCluster()
	latest := c.snapshots.Latest()
	c.problems.Report(latest.objects, latest.allocationProblems(), func(lb.ObjectRef) bool { return true })
	c.settle()
}

func (c *cluster) readCluster() {
	c.t.Helper()
	if c.snapshots.Latest() != nil {
		c.snapshots.note(nil, &v1beta1.IPAddressPool{})
	}
	if err := c.snapshots.read(c.t.Context(), !c.incomplete); err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) settle() {
	c.t.Helper()
	if c.running {
		time.Sleep(2 * cacheWait) // while the controller loads the pools, it retries a Service after cacheWait
		synctest.Wait()
		return
	}
	for q := c.controller.queues.Load().addresses; q.Len() > 0; {
		key, _ := q.Get()
		_, err := c.controller.reconcile(c.t.Context(), key)
		q.Done(key)
		if kube.IsOutdated(err) {
			q.AddRateLimited(key)
		} else if err != nil {
			c.t.Fatalf("reconcile %q: %s", key, err)
		}
	}
}

// change changes a Service.
func (c *cluster) change(name string, change func(*corev1.Service)) {
	c.t.Helper()
	svc := c.service(name)
	change(svc)
	if err := c.api.Update(c.t.Context(), svc); err != nil {
		c.t.Fatal(err)
	}
}

// setAddresses changes the ranges of a pool.
func (c *cluster) setAddresses(name string, addresses ...string) {
	c.t.Helper()
	p := &v1beta1.IPAddressPool{}
	if err := c.api.Get(c.t.Context(), types.NamespacedName{Namespace: "metallb-system", Name: name}, p); err != nil {
		c.t.Fatal(err)
	}
	p.Spec.Addresses = addresses
	if err := c.api.Update(c.t.Context(), p); err != nil {
		c.t.Fatal(err)
	}
}

// lead runs the controller as the leader until the returned function is called. The test must run in a synctest bubble.
func (c *cluster) lead() (stop func()) {
	c.t.Helper()
	if c.snapshots.Latest() == nil {
		c.readCluster()
	}
	ctx, cancel := context.WithCancel(c.t.Context())
	go func() { _ = c.controller.Start(ctx) }()
	c.running = true
	c.settle()
	return func() {
		cancel()
		synctest.Wait()
	}
}
