// The controller assigns addresses to Services of type LoadBalancer.
//
// This package has only the flags (options.go) and the wiring (wiring.go, webhook.go). The work is
// done by packages below internal/controller.
//
// On every replica:
//   - snapshot reads the cluster, parses the configuration, and publishes an immutable snapshot for
//     all others.
//   - webhook reviews changes of the configuration.
//   - nodefailure takes the pods of a dead node out of Services, and its addresses out of the
//     Services that list nodes.
//
// On the replica that package leader has elected:
//   - services writes the status of Services, with the addresses that package allocator decides on.
//   - probe has speakers probe new addresses before a status shows them.
//   - configstatus writes the status of configuration objects.
//   - guards reports a missing admission policy or permission.
//   - gossipkey keeps the Secret with the speakers' key.
//
// The Jobs of the chart run this program only for package chartvalues.
//
// No part writes a file. After a restart, they read all addresses from the statuses of Services and
// pools.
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
	"github.com/herald-lb/herald/internal/controller/services"
	"github.com/herald-lb/herald/internal/controller/snapshot"
	"github.com/herald-lb/herald/internal/diagnosis/statuspage"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/startup"
	"github.com/herald-lb/herald/internal/kube/status"
	"github.com/herald-lb/herald/internal/kube/transport"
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
		logging.Exit("controller", err)
	}
}

// run reads the settings, creates the manager with its parts, and runs the manager until ctx ends.
func run(ctx context.Context, args []string) error {
	if len(args) > 0 && args[0] == applyValuesCommand {
		return applyChartValues(ctx, args[1:])
	}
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
	transport.PingOften()
	o.ServerLeft = wake.New()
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
	updates := herald.NewClient(metrics.Registry)
	source := snapshot.NewSource(snapshot.Options{
		Logger: logger, Cache: mgr.GetCache(), Informers: mgr.GetCache(), API: mgr.GetAPIReader(), Metrics: updates,
		Namespace: o.Namespace, ProtectAPIAddress: o.protectAPIAddress,
	})
	w := &wiring{options: o, logger: logger, manager: mgr, direct: direct, events: events, guard: guard, updates: updates, snapshots: source}
	if o.webhookMode != webhookDisabled {
		if err := w.addWebhook(ctx); err != nil {
			return err
		}
	}
	if o.webhookMode != webhookOnly {
		if err := w.addLoops(ctx, elector); err != nil {
			return err
		}
	}
	if o.statusPage {
		err = mgr.AddMetricsServerExtraHandler("/herald/", http.StripPrefix("/herald", statuspage.New(direct, o.Namespace, "")))
	}
	go kube.WatchAPIAddressPods(ctx, direct, source.LookAgain, source.SetUnwatched)
	if err := errors.Join(err, mgr.Add(source)); err != nil {
		return err
	}
	if err := startup.Run(ctx, mgr); err != nil {
		return err
	}
	if o.webhookMode != webhookOnly {
		services.Retire(direct, logger, o.pod(), o.LoadBalancerClass)
	}
	level.Info(logger).Log("msg", "controller stopped")
	return nil
}
