// The controller assigns addresses to Services of type LoadBalancer.
//
// Each replica runs a part named "snapshots". It reads the configuration, Nodes and BGP sessions from one cache, parses the configuration, and
// publishes an immutable snapshot. The webhook and the metrics read this snapshot.
// On the leader, two writers read the snapshot:
//   - "services" writes the status of Services. Its allocator decides on the addresses, without any I/O. The conditions of a
//     Service show which nodes announce the addresses.
//   - "configStatuses" is the only writer of the status of configuration objects.
//
// The leader's "prober" has speakers probe new addresses before a status shows them.
//
// On every replica, a Detector takes the pods of a dead node out of Services, and its addresses out of the Services that list nodes.
//
// The only state of the two writers is the last snapshot and their own last writes. After a restart, they read all addresses from the statuses of
// Services and pools.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"syscall"

	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/herald-lb/herald/internal/controller/leader"
	"github.com/herald-lb/herald/internal/diagnosis/statuspage"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/status"
	"github.com/herald-lb/herald/internal/process"
	"github.com/herald-lb/herald/internal/process/logging"
	herald "github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/process/version"
	"github.com/herald-lb/herald/internal/process/wake"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Args[1:]); err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "controller:", err)
		os.Exit(1)
	}
}

// run reads the settings, creates the manager with its parts, and runs the manager until ctx ends.
func run(ctx context.Context, args []string) error {
	defer process.TuneGC(50)()
	o, err := parseOptions(args)
	if err != nil {
		return err
	}
	logger, err := logging.New(os.Stdout, o.LogLevel)
	if err != nil {
		return fmt.Errorf("--log-level: %w", err)
	}
	level.Info(logger).Log("msg", "controller starting", "version", version.String())
	scheme := kube.Scheme()
	elector := leader.New(logger, leader.Options{Namespace: o.Namespace, Identity: o.PodName, Terms: o.lease}, herald.NewLeaseWrites(metrics.Registry))
	mgr, err := o.Manager(ctx, logger, scheme, kube.ControllerCache(o.Namespace), "", func(m *ctrl.Options) {
		m.NewClient = elector.NewClient
		m.Client.Cache = &client.CacheOptions{DisableFor: []client.Object{&corev1.Secret{}}}
	})
	if errors.Is(err, context.Canceled) {
		return nil
	}
	if err != nil {
		return err
	}
	// This client can write even while this replica does not lead.
	direct, err := client.NewWithWatch(mgr.GetConfig(), client.Options{HTTPClient: mgr.GetHTTPClient(), Scheme: scheme, Mapper: mgr.GetRESTMapper()})
	if err != nil {
		return fmt.Errorf("set up the client: %w", err)
	}
	events, err := kube.NewEvents(mgr.GetConfig(), scheme, "metallb-controller", "")
	if err != nil {
		return fmt.Errorf("set up events: %w", err)
	}
	guard := status.NewGuard(mgr.GetAPIReader(), events)
	snapshots := newSnapshots(logger, mgr.GetCache(), mgr.GetAPIReader(), herald.NewClient(metrics.Registry), o.Namespace)
	snapshots.members.required = o.protectAPIAddress
	policy := newPodPolicy(direct, o)
	if o.webhookMode != webhookDisabled {
		if err := addWebhook(ctx, mgr, direct, guard, snapshots, logger, o); err != nil {
			return err
		}
	}
	if o.webhookMode != webhookOnly {
		if err := addParts(ctx, mgr, direct, events, guard, snapshots, policy, elector, logger, o); err != nil {
			return err
		}
	}
	if o.statusPage {
		err = mgr.AddMetricsServerExtraHandler("/herald/", http.StripPrefix("/herald", statuspage.New(direct, o.Namespace, "")))
	}
	go kube.WatchAPIAddressPods(ctx, direct, snapshots.lookAgain, snapshots.setUnwatched)
	if err := errors.Join(err, mgr.Add(snapshots)); err != nil {
		return err
	}
	if err := process.Run(ctx, mgr); err != nil {
		return err
	}
	if o.webhookMode != webhookOnly {
		retire(direct, logger, o)
	}
	level.Info(logger).Log("msg", "controller stopped")
	return nil
}

// addParts gives the manager the parts that assign addresses and write statuses. The elector runs the writers only while this replica leads.
func addParts(ctx context.Context, mgr ctrl.Manager, direct client.WithWatch, events *kube.Events, guard *status.Guard, snapshots *snapshots, policy *podPolicy, elector *leader.Elector, logger logger, o options) error {
	writer := kube.NewStatusWriter(mgr.GetClient(), guard)
	state := kube.NewConfigurationState(logger, mgr, guard, o.Namespace, kube.ControllerReporter(o.PodName))
	changed := wake.New()
	services := newServices(logger, mgr.GetClient(), mgr.GetAPIReader(), direct, writer, snapshots, kube.NewAnnouncers(logger, direct, o.Namespace),
		newServiceReports(logger, events, herald.NewAssignments(metrics.Registry)), changed.Notify, o.LoadBalancerClass)
	services.allocator.grace = o.grace
	services.allocator.ipam.SetReuseDelay(o.reuseDelay)
	services.allocator.ipam.SetQuarantineTime(o.quarantine)
	prober := newProber(logger, mgr.GetClient(), events, snapshots, services.allocator)
	statuses := &configStatuses{
		logger: logger, writer: writer, events: events, state: state, snapshots: snapshots, allocator: services.allocator, changed: changed, urgent: wake.New(),
	}
	failures := DetectorOptions{
		Logger: logger, API: direct, Cache: mgr.GetCache(), Informers: mgr.GetCache(), Namespace: o.Namespace, Class: o.LoadBalancerClass,
		Leads: func() bool { return services.loaded.Load() != nil },
	}
	if o.removeDeadPods {
		failures.Pods = &PodOptions{Events: events, Metrics: herald.NewDeadPods(metrics.Registry), Confined: policy.check}
	}
	detector := NewDetector(failures)
	detector.OnTroubles(func() { services.enqueue(allServices) })
	services.lists.troubles = detector.Troubles
	snapshots.observers = append(snapshots.observers, detector.Observe)
	passwords := kube.NewPasswordRole(logger, mgr.GetClient(), direct, guard, o.Namespace, o.passwordRole)
	reports := &guardReports{logger: logger, state: state, snapshots: snapshots, policy: policy, changed: wake.New()}
	snapshots.subscribers = append(snapshots.subscribers, reports.changed.Notify, statuses.snapshotTaken, func() {
		if latest := snapshots.latest.Load(); latest.complete { // an incomplete snapshot has no BGPPeers
			passwords.SetPeers(latest.objects.Peers)
		}
	})
	if err := kube.OnChange(ctx, mgr.GetCache(), &corev1.Service{}, services.serviceChanged); err != nil {
		return fmt.Errorf("watch Services: %w", err)
	}
	herald.RegisterPools(metrics.Registry, services.allocator.poolMetrics)
	herald.RegisterWaiting(metrics.Registry, services.reports.waitingMetrics)
	herald.RegisterProblems(metrics.Registry, snapshots.problemMetrics)
	herald.RegisterContested(metrics.Registry, guard.Contested)
	ready := func(r *http.Request) error {
		if services.loaded.Load() != nil { // do not ask the elector: with MetalLB's RBAC roles, there is no Lease
			return nil
		}
		return elector.Ready(r)
	}
	return errors.Join(mgr.AddReadyzCheck("leader", ready), mgr.Add(events), mgr.Add(detector),
		elector.Register(mgr, direct, services, prober, statuses, state, reports, passwords, &memberlistSecret{logger: logger, client: mgr.GetClient(), watcher: direct, guard: guard, options: o}))
}
