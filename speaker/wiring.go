package main

import (
	"context"
	"fmt"
	"iter"
	"maps"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	ctrlmetrics "sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/herald-lb/herald/internal/alive/liveness"
	"github.com/herald-lb/herald/internal/filter"
	filterpassing "github.com/herald-lb/herald/internal/filter/passing"
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/reporting"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/link"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/report"
	"github.com/herald-lb/herald/internal/speaker/engines"
	"github.com/herald-lb/herald/internal/speaker/filtering"
	"github.com/herald-lb/herald/internal/speaker/nodecheck"
	"github.com/herald-lb/herald/internal/speaker/passing"
	"github.com/herald-lb/herald/internal/speaker/passwords"
	"github.com/herald-lb/herald/internal/speaker/podnetwork"
	"github.com/herald-lb/herald/internal/speaker/reporter"
	"github.com/herald-lb/herald/internal/speaker/ring"
	"github.com/herald-lb/herald/internal/speaker/rounds"
	"github.com/herald-lb/herald/internal/speaker/servicestore"
	"github.com/herald-lb/herald/internal/speaker/sessions"
	"github.com/herald-lb/herald/internal/speaker/signs"
)

// wiring holds the parts that one step builds and a later one needs.
type wiring struct {
	mgr     ctrl.Manager
	logger  logger
	options options
	events  *kube.Events
	// parts are what the manager runs.
	parts []manager.Runnable

	links    *link.Watcher
	reporter *reporter.Reporter
	engines  *engines.Engines

	direct  client.WithWatch
	changes *rounds.Changes
	inputs  *rounds.Inputs

	services *servicestore.Store
	host     *nodecheck.HostReport
}

// addSpeaker adds the parts of the speaker to the manager, and returns the engines, which outlive
// the manager.
func addSpeaker(ctx context.Context, mgr ctrl.Manager, l logger, o options, events *kube.Events) (*engines.Engines, error) {
	w := &wiring{mgr: mgr, logger: l, options: o, events: events, changes: rounds.NewChanges()}
	w.run(events)
	if err := w.addNetwork(); err != nil {
		return nil, err
	}
	if err := w.addInputs(ctx); err != nil {
		return nil, err
	}
	w.addServicesAndSigns()
	w.addNodeCheck()
	w.addFiltering()
	if err := w.addRounds(); err != nil {
		return nil, err
	}
	for _, part := range w.parts {
		if err := mgr.Add(part); err != nil {
			return nil, err
		}
	}
	return w.engines, nil
}

func (w *wiring) run(parts ...manager.Runnable) { w.parts = append(w.parts, parts...) }

// addNetwork adds the links, gossip, layer 2, BGP and BFD, and the reporter that tells what they do.
func (w *wiring) addNetwork() error {
	l, o := w.logger, w.options
	mgr := w.mgr
	excludes, err := readExcludes(excludesFile)
	if err != nil {
		return err
	}
	w.links = link.New(l, excludes)
	gossip, err := ring.NewMembers(l, o.ring(), mgr.GetAPIReader(), mgr.GetClient(), ring.Hooks{ // gossip calls them only after it has started
		FoundPods: func(pods ownership.Pods) { w.engines.Driver.Post(pods) },
		Leaving:   func() bool { return w.engines.Leaving() },
	})
	if err != nil {
		return err
	}
	w.reporter = reporter.New(l, o.reporter(), mgr, w.events, ctrlmetrics.Registry, ring.HasSpeaker(gossip))
	w.engines = engines.New(l, o.engines(), mgr.GetAPIReader(), gossip, w.reporter)
	w.engines.RegisterMetrics(ctrlmetrics.Registry, w.reporter.Announced)
	w.reporter.State().OnProbeRequest(func(request lb.ProbeRequest) { w.engines.Driver.Post(ownership.Probe(request)) })
	monitor := ring.NewMonitor(l, o.ring(), gossip, mgr.GetClient(), w.reporter)
	metrics.RegisterRing(ctrlmetrics.Registry, monitor.Metrics)
	contests := reporter.NewContestMonitor(w.reporter, ctrlmetrics.Registry, o.gossip.bindPort)
	key := ring.NewKeyUpdater(l, o.ring(), gossip, mgr.GetAPIReader())
	w.run(w.reporter.Writers()...)
	w.run(w.links, w.engines.Driver, w.reporter, monitor, contests, key)
	return nil
}

// addInputs adds the watches of the configuration, its Secrets and the Nodes.
func (w *wiring) addInputs(ctx context.Context) (err error) {
	mgr := w.mgr
	w.direct, err = client.NewWithWatch(mgr.GetConfig(), client.Options{HTTPClient: mgr.GetHTTPClient(), Scheme: mgr.GetScheme(), Mapper: mgr.GetRESTMapper()})
	if err != nil {
		return fmt.Errorf("set up the API client: %w", err)
	}
	secrets := passwords.NewSecrets(w.logger, w.direct, w.options.Namespace, w.changes.AddAll)
	w.inputs = rounds.NewInputs(w.logger, w.options.rounds(), mgr.GetClient(), secrets, w.links, w.changes)
	if err := w.inputs.Watch(ctx, mgr.GetCache()); err != nil {
		return fmt.Errorf("watch Kubernetes: %w", err)
	}
	if err := w.engines.WatchNode(ctx, mgr.GetCache()); err != nil {
		return fmt.Errorf("watch Nodes: %w", err)
	}
	w.run(secrets)
	return nil
}

// addServicesAndSigns adds the watches of Services and endpoints, and the checks that tell whether
// this node can follow them.
func (w *wiring) addServicesAndSigns() {
	o := w.options
	board := signs.NewBoard(w.logger, func(s fitness.Signs) { w.engines.Driver.Post(ownership.Signs(s)) })
	proxy := signs.NewProxy(board.SetProxy, signs.NewRules(w.translatedServices, board.SetRules))
	api := signs.NewAPI(w.direct, servicestore.Watches, board.SetAPI)
	nodes := func(ctx context.Context) []podnetwork.Node {
		return podnetwork.Cluster{Cache: w.mgr.GetClient(), Services: w.services}.Nodes(ctx)
	}
	routes := podnetwork.NewRouteCheck(o.node, nodes, board.SetRoutes)
	w.services = servicestore.New(api, o.LoadBalancerClass, w.reporter.ServiceAdded, func(key lb.ServiceKey) {
		w.changes.AddService(key)
		proxy.ServiceChanged()
		routes.ServiceChanged()
	})
	o.Detour.Use(w.services.APIServers)
	w.run(proxy, api, w.services)
	if o.pings != liveness.Nobody {
		w.run(podnetwork.New(w.logger, o.node, nodes, board.SetPodNetwork), routes)
	}
}

// translatedServices returns the Services for which this node needs kube-proxy's rules.
func (w *wiring) translatedServices() iter.Seq[*plan.ServiceEndpoints] {
	var services servicestore.Services
	if w.host.Proxy().WithoutNAT == "" {
		services = w.services.All()
	}
	return maps.Values(services)
}

// addNodeCheck adds the check of the node's settings.
func (w *wiring) addNodeCheck() {
	w.host = nodecheck.NewHostReport(w.options.hostReport(), w.mgr.GetClient(), w.links, w.reporter.State())
	w.run(nodecheck.New(w.options.node, nodecheck.Dependencies{
		Services: w.services, Links: w.links, Layer2: w.engines.Driver, Reporter: w.reporter, Host: w.host,
	}))
}

// addFiltering adds the loop that keeps the clients of this node away from the pods of dead nodes.
func (w *wiring) addFiltering() {
	o := w.options
	loop := filtering.New(w.logger, o.filtering(), filtering.Dependencies{
		Liveness:     w.engines.Driver,
		Filter:       &filter.Client{Socket: o.filterSocket},
		ServicePorts: w.services.ServicePorts,
		Zone:         func(ctx context.Context) string { return kube.Zone(ctx, w.mgr.GetClient(), o.node) },
		Probe:        filtering.Answers,
		OtherProxy:   func() string { return w.host.Proxy().WithoutNAT },
		Report: func(s lb.FilterStatus) {
			w.reporter.State().UpdateNode(func(n *report.Node) { n.Filter = &s })
		},
		Events: w.events,
	})
	metrics.RegisterFilter(ctrlmetrics.Registry, loop.Metrics)
	w.run(loop)
}

// addPassing adds the loop that gives open connections a second chance.
func (w *wiring) addPassing() *passing.Loop {
	settings := w.options.passing()
	loop := passing.New(w.logger, settings, passing.Dependencies{
		Liveness:   w.engines.Driver,
		Filter:     &filterpassing.Client{Socket: settings.Socket},
		OtherProxy: func() string { return w.host.Proxy().WithoutSecondChance },
		Report: func(s lb.SecondChance) {
			w.reporter.State().UpdateNode(func(n *report.Node) { n.SecondChance = &s })
		},
	})
	metrics.RegisterSecondChance(ctrlmetrics.Registry, loop.Metrics)
	w.run(loop)
	return loop
}

// addSessions adds the part that keeps the BGP sessions, and reports them.
func (w *wiring) addSessions() *sessions.Sessions {
	o, e := w.options, w.engines
	states := reporting.NewBGPSessionStates(w.logger, w.mgr, w.reporter.Guard(), o.Namespace, o.PodName, o.node)
	s := sessions.New(w.logger, sessions.Settings{Namespace: o.Namespace, Node: o.node}, sessions.Dependencies{
		BGP: e.BGP, BFD: e.BFD, Paths: e.Paths, Cache: w.mgr.GetClient(), Events: w.events, States: states,
		WatchGateways: link.WatchGateways,
	})
	metrics.RegisterBGP(ctrlmetrics.Registry, s.Metrics)
	e.AfterNodeStop = states.ReportShutdown
	w.run(s, states)
	return s
}

// addRounds adds the loop that passes each change to layer 2 and BGP.
func (w *wiring) addRounds() error {
	o := w.options
	rules := nodecheck.NewProxyRules(o.node, o.hostAddress(), w.mgr.GetClient(), w.links, w.changes.AddService)
	loop := rounds.New(w.logger, w.inputs, rounds.Dependencies{
		Services:  w.services,
		Rules:     rules,
		Tolerance: nodecheck.NewPauseTolerance(o.node, o.pauseTolerance, "/sys", w.reporter),
		Host:      w.host,
		Layer2:    w.engines.Driver,
		Echo:      w.engines.Echo,
		Relay:     w.engines.Relay,
		Passing:   w.addPassing(),
		Sessions:  w.addSessions(),
		Reporter:  w.reporter,
	})
	w.run(rules, manager.RunnableFunc(loop.FollowLinks), loop)
	return w.mgr.AddReadyzCheck("announcing", loop.Ready)
}
