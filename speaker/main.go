// The speaker announces the addresses of Services from the node that it runs on.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/go-kit/log/level"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/herald-lb/herald/internal/apiaddress/member"
	"github.com/herald-lb/herald/internal/bfd"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/link"
	"github.com/herald-lb/herald/internal/process"
	"github.com/herald-lb/herald/internal/process/logging"
	herald "github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/process/version"
	"github.com/herald-lb/herald/internal/speaker/engines"
	"github.com/herald-lb/herald/internal/speaker/nodecheck"
	"github.com/herald-lb/herald/internal/speaker/reporter"
	"github.com/herald-lb/herald/internal/speaker/ring"
	"github.com/herald-lb/herald/internal/speaker/rounds"
	"github.com/herald-lb/herald/internal/speaker/servicestore"
	"github.com/herald-lb/herald/internal/speaker/sessions"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "speaker:", err)
		os.Exit(1)
	}
}

// run runs the speaker, its child process for BFD, or the program for the address of the API server.
func run(args []string) error {
	if slices.Equal(args, []string{engines.BFDCommand}) {
		return bfd.Serve(os.Stdin, os.Stdout)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if len(args) > 0 && args[0] == lb.APIAddressCommand {
		return member.Main(ctx, args[1:])
	}
	defer process.TuneGC(25)() // with 10,000 Services, a value of 50 would need 20 MB more memory
	o, err := parseOptions(args)
	if errors.Is(err, flag.ErrHelp) {
		return nil
	}
	if err != nil {
		return err
	}
	logger, err := logging.New(os.Stdout, o.LogLevel)
	if err != nil {
		return fmt.Errorf("--log-level: %w", err)
	}
	level.Info(logger).Log("msg", "speaker starting", "version", version.String(), "node", o.node)
	unused, err := o.unused()
	if err != nil {
		return err
	}
	process.LogIgnored(logger, unused)

	scheme := kube.Scheme()
	mgr, err := o.Manager(ctx, logger, scheme, kube.CacheOptions(o.Namespace, kube.SpeakerReporter(o.PodName, o.node)), "127.0.0.1", func(m *ctrl.Options) { m.NewCache = kube.NewCache })
	if errors.Is(err, context.Canceled) {
		return nil
	}
	if err != nil {
		return err
	}
	events, err := kube.NewEvents(mgr.GetConfig(), mgr.GetScheme(), "metallb-speaker", string(o.node))
	if err != nil {
		return fmt.Errorf("set up events: %w", err)
	}
	e, err := addSpeaker(ctx, mgr, logger, o, events)
	if err != nil {
		return err
	}
	return e.Run(ctx, mgr)
}

// addSpeaker adds the parts of the speaker to the manager, and returns the engines, which outlive the manager.
func addSpeaker(ctx context.Context, mgr ctrl.Manager, l logger, o options, events *kube.Events) (*engines.Engines, error) {
	excludes, err := readExcludes(excludesFile)
	if err != nil {
		return nil, err
	}
	links := link.New(l, excludes)
	var e *engines.Engines // gossip calls its hooks only after it has started
	gossip, err := ring.NewMembers(l, o.ring(), mgr.GetAPIReader(), mgr.GetClient(), ring.Hooks{
		FoundPods: func(pods ownership.Pods) { e.Driver.Post(pods) },
		Pinged:    func() bool { return e.Driver.Status().Pinged },
		Leaving:   func() { e.Leaving() },
	})
	if err != nil {
		return nil, err
	}
	r := reporter.New(l, o.reporter(), mgr, events, metrics.Registry, ring.HasSpeaker(gossip))
	e = engines.New(l, o.engines(), gossip, r)
	direct, err := client.NewWithWatch(mgr.GetConfig(), client.Options{HTTPClient: mgr.GetHTTPClient(), Scheme: mgr.GetScheme(), Mapper: mgr.GetRESTMapper()})
	if err != nil {
		return nil, fmt.Errorf("set up the API client: %w", err)
	}
	changes := rounds.NewChanges()
	secrets := kube.NewSecrets(l, direct, o.Namespace, changes.AddAll)
	inputs := rounds.NewInputs(l, o.rounds(), mgr.GetClient(), secrets, links, changes)
	if err := inputs.Watch(ctx, mgr.GetCache()); err != nil {
		return nil, fmt.Errorf("watch Kubernetes: %w", err)
	}
	if err := e.WatchNode(ctx, mgr.GetCache()); err != nil {
		return nil, fmt.Errorf("watch Nodes: %w", err)
	}
	states := kube.NewBGPSessionStates(l, mgr, r.Guard(), o.Namespace, o.PodName, o.node)
	bgpSessions := sessions.New(l, sessions.Settings{Namespace: o.Namespace, Node: o.node}, sessions.Dependencies{
		BGP: e.BGP, BFD: e.BFD, Paths: e.Paths, Cache: mgr.GetClient(), Events: events, States: states,
	})
	r.State().OnProbeRequest(func(r lb.ProbeRequest) { e.Driver.Post(ownership.Probe(r)) })
	monitor := ring.NewMonitor(l, o.ring(), gossip, mgr.GetClient(), r)
	herald.RegisterRing(metrics.Registry, monitor.Metrics)
	store := servicestore.New(direct, o.LoadBalancerClass, r.ServiceAdded, changes.AddService)
	rules := nodecheck.NewProxyRules(o.node, o.hostAddress(), links, changes.AddService)
	host := nodecheck.NewHostReport(o.hostReport(), mgr.GetClient(), links, r.State())
	loop := rounds.New(l, inputs, rounds.Dependencies{
		Services:  store,
		Rules:     rules,
		Tolerance: nodecheck.NewPauseTolerance(o.node, o.pauseTolerance, "/sys", r),
		Host:      host,
		Layer2:    e.Driver,
		Sessions:  bgpSessions,
		Reporter:  r,
	})
	if err := mgr.AddReadyzCheck("announcing", loop.Ready); err != nil {
		return nil, err
	}
	e.RegisterMetrics(metrics.Registry, r.Announced)
	contests := reporter.NewContestMonitor(r, metrics.Registry, o.gossip.bindPort)
	herald.RegisterBGP(metrics.Registry, bgpSessions.Metrics)
	key := ring.NewKeyUpdater(l, o.ring(), gossip, mgr.GetAPIReader())
	proxy := nodecheck.NewProxyCheck(l, func(down bool) { e.Driver.Post(ownership.ProxyDown(down)) })
	node := nodecheck.New(o.node, nodecheck.Dependencies{Services: store, Links: links, Layer2: e.Driver, Reporter: r, Host: host})
	for _, part := range append(r.Writers(),
		events, secrets, store, links, manager.RunnableFunc(loop.FollowLinks), e.Driver, key, proxy, bgpSessions, states, contests,
		monitor, r, rules, node, loop,
	) {
		if err := mgr.Add(part); err != nil {
			return nil, err
		}
	}
	return e, nil
}
