package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/go-kit/log"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/client-go/kubernetes/typed/networking/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/herald-lb/herald/internal/controller/allocator"
	"github.com/herald-lb/herald/internal/controller/configstatus"
	"github.com/herald-lb/herald/internal/controller/contested"
	"github.com/herald-lb/herald/internal/controller/gossipkey"
	"github.com/herald-lb/herald/internal/controller/guards"
	"github.com/herald-lb/herald/internal/controller/leader"
	"github.com/herald-lb/herald/internal/controller/nodefailure"
	"github.com/herald-lb/herald/internal/controller/passwordrole"
	"github.com/herald-lb/herald/internal/controller/probe"
	"github.com/herald-lb/herald/internal/controller/services"
	"github.com/herald-lb/herald/internal/controller/snapshot"
	"github.com/herald-lb/herald/internal/controller/webhook"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/reporting"
	"github.com/herald-lb/herald/internal/kube/status"
	herald "github.com/herald-lb/herald/internal/process/metrics"
)

// wiring holds what several parts need.
type wiring struct {
	options options
	logger  log.Logger
	// The client of the manager writes only while this replica leads. "direct" always does, and has
	// no cache.
	manager   ctrl.Manager
	direct    client.WithWatch
	events    *kube.Events
	guard     *status.Guard
	updates   *herald.Client
	snapshots *snapshot.Source
}

// addLoops creates the control loops, connects them, and gives them to the manager. The elector
// runs most of them only while this replica leads.
func (w *wiring) addLoops(ctx context.Context, elector *leader.Elector) error {
	mgr, o := w.manager, w.options
	statuses := contested.NewWriter(mgr.GetClient(), w.guard)
	state := reporting.NewConfigurationState(w.logger, mgr, w.guard, o.Namespace, kube.ControllerReporter(o.PodName))
	passwords := passwordrole.NewKeeper(w.logger, mgr.GetClient(), w.direct, w.guard, o.Namespace, o.passwordRole)
	policies := w.newPolicies()
	probes := &probe.Survey{}
	assignments := allocator.New(allocator.Options{Grace: o.grace, ReuseDelay: o.reuseDelay, Quarantine: o.quarantine, CanProbe: probes.CanProbe})
	detector, err := w.newDetector(policies, assignments.IsLoaded)
	if err != nil {
		return err
	}
	serviceWriter := services.NewWriter(services.Options{
		Logger: w.logger, Cache: mgr.GetClient(), API: w.direct, Statuses: statuses, Events: w.events,
		Updates: w.updates, Waits: herald.NewAssignments(metrics.Registry),
		Snapshots: w.snapshots, Allocator: assignments, Announcers: services.NewAnnouncerIndex(w.logger, w.direct, o.Namespace),
		Nodes: detector, Conflicts: probes.Conflicts,
		Namespace: o.Namespace, Class: o.LoadBalancerClass,
	})
	prober := probe.NewProber(probe.Options{
		Logger: w.logger, Client: mgr.GetClient(), Namespace: o.Namespace, Events: w.events, Survey: probes, Allocator: assignments,
	})
	configWriter := configstatus.NewWriter(configstatus.Options{
		Logger: w.logger, Statuses: statuses, Events: w.events, State: state, Snapshots: w.snapshots, Allocator: assignments,
	})
	guardReporter := guards.NewReporter(w.logger, state, w.snapshots, policies)
	keyKeeper := gossipkey.NewKeeper(gossipkey.Options{
		Logger: w.logger, Client: mgr.GetClient(), Watcher: w.direct, Guard: w.guard,
		Namespace: o.Namespace, Name: o.memberlistSecret, Deployment: o.deployment,
	})

	// Who tells whom about a change.
	w.snapshots.BeforePublishing(probes.Observe)
	w.snapshots.BeforePublishing(detector.Observe)
	w.snapshots.Subscribe(serviceWriter.Refresh, prober.SnapshotTaken, guardReporter.SnapshotTaken, configWriter.SnapshotTaken)
	w.snapshots.Subscribe(func() {
		if latest := w.snapshots.Latest(); latest.HasPeers {
			passwords.SetPeers(latest.Objects.Peers)
		}
	})
	w.snapshots.OnState(prober.StateChanged)
	assignments.OnOutdated(serviceWriter.Enqueue)
	assignments.OnUsage(configWriter.UsageChanged)
	detector.OnTroubles(serviceWriter.Refresh)
	if err := kube.OnChange(ctx, mgr.GetCache(), &corev1.Service{}, serviceWriter.ServiceChanged); err != nil {
		return fmt.Errorf("watch Services: %w", err)
	}

	herald.RegisterPools(metrics.Registry, assignments.PoolMetrics)
	herald.RegisterWaiting(metrics.Registry, serviceWriter.WaitingMetrics)
	herald.RegisterProblems(metrics.Registry, w.snapshots.ProblemMetrics)
	herald.RegisterFindings(metrics.Registry, detector.FindingMetrics)
	herald.RegisterContested(metrics.Registry, w.guard.Contested)
	ready := func(r *http.Request) error {
		if serviceWriter.IsLoaded() { // do not ask the elector: with MetalLB's RBAC roles, there is no Lease
			return nil
		}
		return elector.Ready(r)
	}
	return errors.Join(
		mgr.AddReadyzCheck("leader", ready),
		mgr.Add(w.events),
		mgr.Add(detector),
		elector.Register(mgr, w.direct, serviceWriter, prober, configWriter, state, guardReporter, passwords, keyKeeper),
	)
}

func (w *wiring) newPolicies() *guards.Policies {
	o := w.options
	return guards.NewPolicies(w.direct, guards.Options{
		Pod: o.pod(), RemovesDeadPods: o.removeDeadPods, WebhookConfiguration: o.webhook.configuration, CRD: webhook.ConvertedCRD,
	})
}

func (w *wiring) newDetector(policies *guards.Policies, leads func() bool) (*nodefailure.Detector, error) {
	o := nodefailure.Options{
		Logger: w.logger, API: w.direct, Cache: w.manager.GetCache(), Informers: w.manager.GetCache(),
		Namespace: w.options.Namespace, Class: w.options.LoadBalancerClass, Leads: leads, ServerLeft: w.options.ServerLeft,
	}
	if w.options.removeDeadPods {
		o.Pods = &nodefailure.PodOptions{
			Events: w.events, Metrics: herald.NewDeadPods(metrics.Registry), PodConfined: policies.CheckPod, SliceConfined: policies.CheckSlice,
		}
	}
	if o.Pods != nil && w.options.removeDeadBackends {
		api, err := networkingv1.NewForConfigAndClient(w.manager.GetConfig(), w.manager.GetHTTPClient())
		if err != nil {
			return nil, fmt.Errorf("set up the client for routes: %w", err)
		}
		o.Pods.Backends = nodefailure.Routes{API: api.RESTClient()}.Backends
	}
	return nodefailure.NewDetector(o), nil
}
