package services

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/flowcontrol"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/controller/allocator"
	"github.com/herald-lb/herald/internal/controller/contested"
	"github.com/herald-lb/herald/internal/controller/snapshot"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/process/wake"
)

const (
	serviceWriters = 8
	pageSize       = 500
	// cacheWait is the pause before a Service is retried if the pools or its Namespace are not
	// loaded yet.
	cacheWait = 10 * time.Millisecond
)

// allServices is the queue key that stands for all Services.
var allServices = lb.ServiceKey{Namespace: "*", Name: "*"}

// Writer writes the addresses that the allocator decides on into the status of Services, and uses
// [conditions] to write the conditions.
type Writer struct {
	logger     log.Logger
	client     client.Reader // reads from the cache
	stored     client.Reader // reads from the API server
	snapshots  *snapshot.Source
	allocator  *allocator.Allocator
	announcers Announcers
	updates    *metrics.Client
	namespace  string
	reports    *serviceReports
	class      string
	writer     *contested.Writer
	written    kube.OwnWrites
	// loaded is the snapshot from which the allocator got its pools. It is nil until all Services
	// are known.
	loaded    atomic.Pointer[snapshot.Snapshot]
	poolCheck poolCheck
	nodes     Nodes
	endpoints endpointWatch
	// queued is what "nodes" showed at the last call of enqueueAffected.
	queued nodeView
	// queuedConflicts is the result of "conflicts" at the last call of enqueueConflicts.
	conflicts       func() map[netip.Addr]lb.Conflict
	queuedConflicts map[netip.Addr]lb.Conflict
	// inherited holds the keys of the Services that Herald does not handle, and that had its
	// conditions when this replica began to lead.
	inherited sync.Map
	// queues holds the work queues. They are processed only while this replica leads.
	queues atomic.Pointer[serviceQueues]
}

type serviceQueues struct{ addresses, conditions kube.Queue[lb.ServiceKey] }

// Options are the dependencies of a [Writer].
type Options struct {
	Logger log.Logger
	Cache  client.Reader
	// API reads from the API server. All writes pass through Statuses.
	API      client.WithWatch
	Statuses *contested.Writer
	Events   *kube.Events
	// Updates counts the processed Services. Waits measures how long they wait for their first
	// address, in seconds.
	Updates *metrics.Client
	Waits   prometheus.Observer

	Snapshots  *snapshot.Source
	Allocator  *allocator.Allocator
	Announcers Announcers
	Nodes      Nodes
	// Conflicts returns the addresses that other machines use, too.
	Conflicts func() map[netip.Addr]lb.Conflict

	// Namespace has the pools. Class is the loadBalancerClass of Herald's Services.
	Namespace, Class string
}

// NewWriter returns a Writer. The caller passes changes of Services to ServiceChanged, the Services
// that the allocator wakes to Enqueue, and calls Refresh after each snapshot and each change of the
// troubles.
func NewWriter(o Options) *Writer {
	return &Writer{
		logger: o.Logger, client: o.Cache, stored: o.API, writer: o.Statuses, updates: o.Updates,
		snapshots: o.Snapshots, allocator: o.Allocator, announcers: o.Announcers, conflicts: o.Conflicts,
		namespace: o.Namespace, class: o.Class,
		reports: newServiceReports(o.Logger, o.Events, o.Waits),
		nodes:   o.Nodes, endpoints: endpointWatch{api: o.API, needed: wake.New()},
	}
}

// Refresh makes the Writer look for changes in the snapshot, the troubles and the conflicts. It
// does not block.
func (s *Writer) Refresh() { s.Enqueue(allServices) }

// IsLoaded reports whether this replica leads, and knows all Services.
func (s *Writer) IsLoaded() bool { return s.loaded.Load() != nil }

// WaitingMetrics counts the Services that have no address, by reason.
func (s *Writer) WaitingMetrics() map[string]int { return s.reports.waitingMetrics() }

// ServiceChanged is called on each replica when a Service was created, changed or deleted.
func (s *Writer) ServiceChanged(before, after client.Object) {
	isAssigned := func(svc *corev1.Service) bool { return kube.Handled(svc, s.class) && !kube.AssignmentLost(svc) }
	if old, ok := before.(*corev1.Service); ok && isAssigned(old) {
		now, exists := after.(*corev1.Service)
		if !exists || now.UID != old.UID || !isAssigned(now) || lostInRestore(old, now) {
			s.allocator.Use(func(a *ipam.Allocator) { a.Remember(kube.Key(old), kube.Held(old)) })
		}
	}
	if now, ok := after.(*corev1.Service); ok && s.IsLoaded() {
		s.expect(now)
	}
	if after != nil {
		s.poolCheck.newest.Store(new(after.GetResourceVersion()))
	}
	s.Enqueue(kube.Key(cmp.Or(after, before)))
}

// expect keeps the Services that are ahead in the queue from taking the addresses that a Service
// names. The caller must queue that Service afterwards.
func (s *Writer) expect(svc *corev1.Service) {
	isHandled := kube.Handled(svc, s.class)
	isUndecided := isNew(svc) || len(kube.Unassigned(svc)) > 0
	switch {
	case isHandled && (isUndecided || len(svc.Spec.ExternalIPs) > 0):
		s.allocator.Expect(kube.Service(svc))
	case !isHandled && hasAddresses(svc):
		s.allocator.Change(func(a *ipam.Allocator) { a.Avoid(kube.Unhandled(svc)) })
	}
}

// hasAddresses reports whether a Service gets traffic for other addresses than its cluster IPs.
func hasAddresses(svc *corev1.Service) bool {
	return len(svc.Status.LoadBalancer.Ingress) > 0 || len(svc.Spec.ExternalIPs) > 0
}

// Enqueue queues one Service or all Services. It does not block. Before the first snapshot, it does
// nothing, because the first snapshot queues all Services.
func (s *Writer) Enqueue(key lb.ServiceKey) {
	if q := s.queues.Load(); q != nil && s.snapshots.Latest() != nil {
		q.addresses.Add(key)
	}
}

// enqueueConditions is like enqueue, but queues an update of the conditions. It delays the update
// by conditionsPause, so that all changes in this time cause one write.
func (s *Writer) enqueueConditions(key lb.ServiceKey) {
	if q := s.queues.Load(); q != nil && s.snapshots.Latest() != nil {
		q.conditions.AddAfter(key, conditionsPause)
	}
}

// Start keeps the status of Services up to date until ctx ends. ctx ends when this replica stops
// leading.
func (s *Writer) Start(ctx context.Context) error {
	failures := log.With(s.logger, "kind", "Service")
	queues := &serviceQueues{kube.NewQueue[lb.ServiceKey](), kube.NewQueue[lb.ServiceKey]()}
	s.endpoints.reset(kube.NewEndpointStore(s.endpointsChanged)) // those from an earlier term as leader are out of date
	s.queues.Store(queues)
	s.Enqueue(allServices)
	conditions := &conditions{
		Writer: s, pace: flowcontrol.NewTokenBucketRateLimiter(conditionsPace, conditionsBurst), unannounced: map[lb.ServiceKey]time.Time{},
	}
	var running sync.WaitGroup
	running.Go(func() { s.announcers.Start(ctx, s.enqueueConditions, func() { s.enqueueConditions(allServices) }) })
	running.Go(func() { s.watchEndpoints(ctx) })
	running.Go(func() { queues.conditions.Run(ctx, 1, conditions.update, failures) })
	queues.addresses.Run(ctx, serviceWriters, s.process, failures)
	running.Wait()
	s.loaded.Store(nil)
	s.allocator.Reset()
	s.reports.reset()
	s.inherited.Clear()
	s.queued = nodeView{}
	return nil
}

func (s *Writer) process(ctx context.Context, key lb.ServiceKey) (time.Duration, error) {
	again, err := s.reconcile(ctx, key)
	if !kube.IsOutdated(err) {
		s.updates.Processed(1, err)
	}
	return again, err
}

// reconcile asks the allocator for the addresses of a Service, and writes them into its status. It
// returns the time after which to reconcile the Service again, or 0 if that is not needed.
func (s *Writer) reconcile(ctx context.Context, key lb.ServiceKey) (time.Duration, error) {
	if key == allServices {
		return s.load(ctx)
	}
	svc, wait, err := s.read(ctx, key)
	switch {
	case wait > 0 || err != nil:
		return wait, err
	case svc == nil:
		s.remove(lb.Service{Key: key})
		return 0, nil
	case !kube.Handled(svc, s.class):
		return s.abandon(ctx, svc)
	}
	seen := time.Now()
	read, d, want := s.decide(svc)
	if want == nil {
		return 0, nil
	}
	if !kube.SameStatus(svc, want) {
		kube.Remember(want, d)
		if !d.OnNodes {
			kube.SetConditions(want, s.predict(svc, read, d)...)
		}
		if len(d.Addresses) > 0 && !slices.Equal(d.Addresses, read.Addresses) {
			s.reports.update(svc, func(r *serviceReport) { r.assigned = time.Now() })
		}
		var stored *corev1.Service
		stored, wait, err = s.write(ctx, svc, want)
		if stored == nil {
			return wait, err
		}
		level.Info(s.logger).Log("msg", "status written", "service", key, "addresses", lb.JoinAddresses(kube.Ingress(want)), "pool", d.Pool, "reason", d.Reason)
	}
	s.reports.reportRequest(svc, read.Request)
	s.reports.reportDecision(svc, seen, d)
	s.enqueueConditions(key)
	return sooner(wait, d.ValidFor), nil
}

// sooner returns the shorter of two pauses, of which 0 means "never".
func sooner(a, b time.Duration) time.Duration {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

// decide returns three values: svc converted to an lb.Service, the allocator's decision, and a copy
// of svc with the decided addresses. The copy is nil while the status has to stay as it is. The
// Service is queued when that ends.
func (s *Writer) decide(svc *corev1.Service) (read lb.Service, d lb.Decision, want *corev1.Service) {
	read = kube.Service(svc)
	want = kube.CopyStatus(svc)
	s.endpoints.noteService(read, isNew(svc), s.nodes.Now())
	d = s.allocator.Decide(read)
	switch {
	case d.Probing:
		want = nil
	case d.OnNodes:
		want = s.withNodeList(want, read, d)
	case !d.KeepStatus:
		kube.SetAddresses(want, d.Addresses, d.Pool)
	}
	return read, d, want
}

// read returns a Service from the cache, or nil if it is gone. The caller must not change the
// Service. While the cache is stale, read returns how long to wait.
func (s *Writer) read(ctx context.Context, key lb.ServiceKey) (svc *corev1.Service, wait time.Duration, err error) {
	svc = &corev1.Service{}
	err = s.client.Get(ctx, types.NamespacedName(key), svc, client.UnsafeDisableDeepCopy)
	if err != nil {
		return nil, 0, client.IgnoreNotFound(err)
	}
	s.written.Observe(svc)
	switch loaded := s.loaded.Load(); {
	case s.written.Pending(svc):
		return nil, kube.MaxLag, nil
	case loaded == nil, !s.snapshots.HasCurrentPools(loaded) && !loaded.HasNewerPools(svc):
		return nil, cacheWait, nil // until the allocator has the changes that are older than the Service
	case !loaded.Namespaces[svc.Namespace]:
		// Wait for the Namespace, because pools select Services by Namespace labels. A Namespace
		// that was deleted by force never appears in the cache, so this wait may never end. To
		// avoid frequent retries in that case, the pause grows with the age of the Service.
		return nil, min(max(cacheWait, time.Since(svc.CreationTimestamp.Time)/100), kube.MaxLag), nil
	case kube.Handled(svc, s.class) && isNew(svc):
		wait, err := s.awaitOlderPools(ctx, svc)
		if wait == 0 && err == nil {
			wait, err = s.awaitLabels(ctx, svc.Namespace)
		}
		if wait > 0 || err != nil {
			return nil, wait, err
		}
	}
	return svc, 0, nil
}

// isNew reports whether a Service still waits for the controller's first decision.
func isNew(svc *corev1.Service) bool {
	return len(kube.Held(svc)) == 0 && meta.FindStatusCondition(svc.Status.Conditions, kube.AddressAssigned) == nil
}

// write stores the status of a Service, and returns the stored Service. It returns nil if the write
// failed or has to wait. If the returned duration is not 0, the caller must reconcile the Service
// again after that time.
func (s *Writer) write(ctx context.Context, svc, want *corev1.Service) (_ *corev1.Service, again time.Duration, err error) {
	result, again, err := s.writer.Write(ctx, svc, want)
	stored, _ := result.(*corev1.Service)
	if stored != nil && stored != svc {
		s.written.Add(stored)
		s.allocator.Use(func(a *ipam.Allocator) { a.SetShown(kube.Key(stored), kube.Held(stored)) })
	}
	return stored, again, err
}

// load assigns addresses to all Services again if the pools have changed. If the pools or the
// planner have changed, it queues an update of the conditions of all Services.
func (s *Writer) load(ctx context.Context) (wait time.Duration, err error) {
	latest := s.snapshots.Latest()
	before := s.loaded.Load()
	outdated, grace := s.allocator.Prepare(latest.Config, latest.Leftovers)
	if outdated {
		all, fresh, err := s.list(ctx, latest.Namespaces)
		if err != nil {
			return 0, fmt.Errorf("list Services: %w", err)
		}
		if before == nil {
			if err := s.rememberCached(ctx, all); err != nil {
				return 0, fmt.Errorf("list cached Services: %w", err)
			}
		}
		if wait, err := s.awaitCurrent(ctx, latest, fresh); wait > 0 || err != nil {
			return wait, err
		}
		s.allocator.Load(latest.Config, latest.Objects.Pools, all)
		level.Info(s.logger).Log("msg", "configuration loaded", "pools", len(latest.Config.Pools), "services", len(all))
	}
	s.loaded.Store(latest)
	s.enqueueAffected()
	if outdated {
		s.enqueueOnNodes()
	}
	if outdated || before.Planner != latest.Planner {
		s.enqueueConditions(allServices)
	}
	s.enqueueConflicts()
	return grace, nil
}

// list returns all Services that Herald handles, except Services that have no address and whose
// Namespace is not known yet. The first call reads from the API server, because the cache may lack
// the last addresses that the previous leader assigned. "fresh" holds those of them that are new.
func (s *Writer) list(ctx context.Context, namespaces map[string]bool) (out []lb.Service, fresh []*corev1.Service, err error) {
	first := s.loaded.Load() == nil
	reader, option := s.client, client.ListOption(client.UnsafeDisableDeepCopy)
	if first {
		reader, option = s.stored, client.Limit(pageSize)
	}
	add := func(page *corev1.ServiceList) error {
		for i := range page.Items {
			svc := &page.Items[i]
			if !kube.Handled(svc, s.class) {
				s.noteUnhandled(svc, first)
				continue
			}
			read := kube.Service(svc)
			if !read.Holds() && !namespaces[svc.Namespace] {
				s.allocator.Expect(read)
				s.Enqueue(read.Key)
				continue
			}
			s.written.Observe(svc)
			if first {
				s.written.Add(svc)
			} else if s.written.Pending(svc) {
				read.Addresses = s.allocator.Addresses(read.Key)
			}
			out = append(out, read)
			if isNew(svc) {
				fresh = append(fresh, &corev1.Service{ObjectMeta: svc.ObjectMeta}) // keeps no page in memory
			}
		}
		return nil
	}
	err = kube.EachPage(ctx, reader, &corev1.ServiceList{}, add, option)
	return out, fresh, err
}
