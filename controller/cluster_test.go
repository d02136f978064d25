package main

import (
	"context"
	"encoding/json"
	"maps"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/status"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/process/wake"
)

// cluster consists of an in-memory API server and a controller.
type cluster struct {
	*services
	t        *testing.T
	api      client.WithWatch
	reporter *configStatuses
	problems *kube.ProblemReporter
	recorder *kube.Events
	guard    *status.Guard
	events   *eventSink
	marks    int
	writes   atomic.Int32
	// refuse is the error that the API server returns for status writes. If it is nil, the writes succeed.
	refuse atomic.Pointer[error]
	// lagging holds old versions of Services that the cache still shows.
	lagging map[types.NamespacedName]*corev1.Service
	// announced holds the announcers of each Service, by Service name.
	announced map[string][]kube.Announcer
	// running is true if the controller runs in a synctest bubble. Otherwise the test calls the controller's functions directly.
	running bool
	// updates is the registry of the metrics for the number of processed updates.
	updates *prometheus.Registry
}

func newCluster(t *testing.T, objects ...client.Object) *cluster {
	t.Helper()
	c := &cluster{
		t: t, events: &eventSink{arrived: make(chan string, 1000)},
		lagging: map[types.NamespacedName]*corev1.Service{}, announced: map[string][]kube.Announcer{},
	}
	kinds := kube.Scheme()
	c.api = fake.NewClientBuilder().WithScheme(kinds).WithObjects(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "default"}}).WithObjects(objects...).
		WithStatusSubresource(&v1beta2.BGPPeer{}, &v1beta1.IPAddressPool{}, &v1beta1.L2Advertisement{}, &v1beta1.BGPAdvertisement{}, &v1beta1.BFDProfile{}, &v1beta1.Community{}).
		WithInterceptorFuncs(interceptor.Funcs{SubResourcePatch: c.patchStatus, SubResourceUpdate: c.updateStatus}).Build()
	c.restart()
	return c
}

// refuseWrites makes the API server return err for status writes. If err is nil, the writes succeed.
func (c *cluster) refuseWrites(err error) { c.refuse.Store(&err) }

func (c *cluster) refusal() error {
	if err := c.refuse.Load(); err != nil {
		return *err
	}
	return nil
}

// restart replaces the controller by a new one.
func (c *cluster) restart() {
	c.t.Helper()
	cfg := &rest.Config{Host: "http://api.invalid", Transport: c.events}
	events, err := kube.NewEvents(cfg, c.api.Scheme(), "metallb-controller", "")
	if err != nil {
		c.t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	c.t.Cleanup(stop)
	go func() { _ = events.Start(ctx) }()
	c.recorder = events
	l, cached := log.NewNopLogger(), interceptor.NewClient(c.api, interceptor.Funcs{Get: c.get, List: c.list})
	c.updates = prometheus.NewRegistry()
	snapshots := newSnapshots(l, apiCache{api: cached}, c.api, metrics.NewClient(c.updates), "metallb-system")
	snapshots.complete = true
	reports := newServiceReports(l, events, metrics.NewAssignments(prometheus.NewRegistry()))
	c.guard = status.NewGuard(c.api, events)
	c.services = newServices(l, cached, c.api, c.api, kube.NewStatusWriter(cached, c.guard), snapshots, c, reports, func() {}, "")
	detector := NewDetector(DetectorOptions{})
	c.lists.troubles = detector.Troubles
	snapshots.observers = append(snapshots.observers, detector.Observe)
	c.reporter = &configStatuses{
		logger: l, writer: c.writer, events: events, state: &kube.ConfigurationState{}, snapshots: snapshots, allocator: c.allocator, changed: wake.New(), urgent: wake.New(),
	}
	c.problems = kube.NewProblemReporter(l, events, c.reporter.state)
	snapshots.subscribers = append(snapshots.subscribers, c.reporter.snapshotTaken)
	queues := &serviceQueues{kube.NewQueue[lb.ServiceKey](), kube.NewQueue[lb.ServiceKey]()}
	c.queues.Store(queues)
	c.t.Cleanup(func() {
		queues.addresses.ShutDown()
		queues.conditions.ShutDown()
	})
}

// apiCache is a fake cache that passes each read on to a client.
type apiCache struct {
	cache.Cache
	api client.Reader
}

func (c apiCache) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	return c.api.Get(ctx, key, o, opts...)
}

func (c apiCache) List(ctx context.Context, l client.ObjectList, opts ...client.ListOption) error {
	return c.api.List(ctx, l, opts...)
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

// patchStatus patches the status and also the annotations, as the real API server does for Services.
func (c *cluster) patchStatus(ctx context.Context, api client.Client, _ string, obj client.Object, patch client.Patch, _ ...client.SubResourcePatchOption) error {
	c.writes.Add(1)
	if c.refusal() != nil {
		return c.refusal()
	}
	// The fake client needs one request for the annotations and one for the status.
	if err := api.Patch(ctx, obj, patch); err != nil {
		return err
	}
	data, err := patch.Data(obj)
	if err != nil {
		return err
	}
	var status struct {
		Status json.RawMessage `json:"status"`
	}
	if err := json.Unmarshal(data, &status); err != nil {
		return err
	}
	if data, err = json.Marshal(status); err != nil {
		return err
	}
	return api.Status().Patch(ctx, obj, client.RawPatch(patch.Type(), data))
}

func (c *cluster) updateStatus(ctx context.Context, api client.Client, _ string, obj client.Object, _ ...client.SubResourceUpdateOption) error {
	c.writes.Add(1)
	if c.refusal() != nil {
		return c.refusal()
	}
	return api.Update(ctx, obj)
}

// reconcileNamed reconciles the named Services, and all Services that are queued as a result.
func (c *cluster) reconcileNamed(names ...string) {
	c.t.Helper()
	if c.loaded.Load() == nil {
		c.lookAtPools()
	}
	for _, name := range names {
		c.enqueue(lb.ServiceKey{Namespace: "default", Name: name})
		c.settle()
	}
}

// lookAtPools makes the controller read the configuration.
func (c *cluster) lookAtPools() {
	c.t.Helper()
	c.readCluster()
	latest := c.snapshots.latest.Load()
	c.problems.Report(latest.objects, latest.allocationProblems(), func(lb.ObjectRef) bool { return true })
	c.settle()
}

func (c *cluster) readCluster() {
	c.t.Helper()
	c.snapshots.poolChanges.Add(1)
	if err := c.snapshots.read(c.t.Context()); err != nil {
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
	for q := c.queues.Load().addresses; q.Len() > 0; {
		key, _ := q.Get()
		_, err := c.reconcile(c.t.Context(), key)
		q.Done(key)
		if kube.IsOutdated(err) {
			q.AddRateLimited(key)
		} else if err != nil {
			c.t.Fatalf("reconcile %q: %s", key, err)
		}
	}
}

func (c *cluster) create(o client.Object) {
	c.t.Helper()
	if err := c.api.Create(c.t.Context(), o); err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) remove(o client.Object) {
	c.t.Helper()
	if err := c.api.Delete(c.t.Context(), o); err != nil {
		c.t.Fatal(err)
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

func (c *cluster) service(name string) *corev1.Service {
	c.t.Helper()
	svc := &corev1.Service{}
	if err := c.api.Get(c.t.Context(), types.NamespacedName{Namespace: "default", Name: name}, svc); err != nil {
		c.t.Fatal(err)
	}
	return svc
}

// statuses returns the addresses and the pool of each Service.
func (c *cluster) statuses() map[string]string {
	c.t.Helper()
	var list corev1.ServiceList
	if err := c.api.List(c.t.Context(), &list); err != nil {
		c.t.Fatal(err)
	}
	out := map[string]string{}
	for _, svc := range list.Items {
		var ips []string
		for _, in := range svc.Status.LoadBalancer.Ingress {
			ips = append(ips, in.IP)
		}
		out[svc.Name] = strings.TrimSpace(strings.Join(ips, ",") + " " + svc.Annotations["metallb.io/ip-allocated-from-pool"])
	}
	return out
}

func pool(name string, addresses ...string) *v1beta1.IPAddressPool {
	return &v1beta1.IPAddressPool{
		ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: name},
		Spec:       v1beta1.IPAddressPoolSpec{Addresses: addresses},
	}
}

// service returns a Service of type LoadBalancer. Its creation time is a fixed time plus the given number of minutes.
func service(name string, minute int, changes ...func(*corev1.Service)) *corev1.Service {
	svc := &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "default", Name: name, UID: types.UID("uid of " + name),
			CreationTimestamp: metav1.NewTime(time.Date(2026, 7, 20, 9, minute, 0, 0, time.UTC)),
		},
		Spec: corev1.ServiceSpec{
			Type: corev1.ServiceTypeLoadBalancer, ClusterIPs: []string{"10.96.0.1"}, Ports: []corev1.ServicePort{{Port: 80}},
		},
	}
	for _, change := range changes {
		change(svc)
	}
	return svc
}

// holding writes an address to the status of a Service and the pool to its annotation, as MetalLB does.
func holding(ip, pool string) func(*corev1.Service) {
	return func(svc *corev1.Service) {
		vip := corev1.LoadBalancerIPModeVIP
		svc.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: ip, IPMode: &vip}}
		annotated("metallb.io/ip-allocated-from-pool", pool)(svc)
	}
}

func annotated(key, value string) func(*corev1.Service) {
	return func(svc *corev1.Service) {
		annotations := maps.Clone(svc.Annotations)
		if annotations == nil {
			annotations = map[string]string{}
		}
		annotations[key] = value
		svc.Annotations = annotations
	}
}

// lead runs the controller as the leader until the returned function is called. The test must run in a synctest bubble.
func (c *cluster) lead() (stop func()) {
	c.t.Helper()
	if c.snapshots.latest.Load() == nil {
		c.readCluster()
	}
	ctx, cancel := context.WithCancel(c.t.Context())
	go func() { _ = c.services.Start(ctx) }()
	c.running = true
	c.settle()
	return func() {
		cancel()
		synctest.Wait()
	}
}
