package main

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/sources"
	"github.com/herald-lb/herald/e2e/lab"
)

// installPage replaces the lab by one with Herald, the web pods and the manifests of a page of the documentation.
func (t *trial) installPage(ctx context.Context, page string) error {
	objects, err := sources.Manifests(t.root, page)
	if err != nil {
		return err
	}
	if err := t.install(ctx, lab.Options{Light: true}, objects); err != nil {
		return err
	}
	return herald.DeployWeb(ctx, t.cluster, "")
}

// prefixChange measures from the start of radvd with a new prefix until 100 Services have answered on their new addresses.
func prefixChange(ctx context.Context, t *trial) error {
	var all map[string][]netip.Addr
	moved := func(n int) (err error) {
		all, err = sources.AwaitAll(ctx, t.cluster, "the new addresses", func(_ string, has []netip.Addr) bool { return len(has) == 2 && sources.Prefix(n).Contains(has[1]) })
		if err != nil {
			return err
		}
		return sources.AwaitAnswers(ctx, t.cluster, 80, column(all, 1))
	}
	err := steps(
		func() error { return t.installPage(ctx, sources.PrefixPage) },
		func() error { return sources.AcceptAdvertisements(ctx, t.cluster) },
		func() error { return sources.Advertise(ctx, t.cluster, lab.Router, sources.Prefix(1)) },
		func() error { return sources.CreateMany(ctx, t.cluster, 99, func(int32) int32 { return 80 }) }, // the page has one
		func() error { return moved(1) },
	)
	if err != nil {
		return err
	}
	var times, failures []float64
	for n := 2; n < t.runs+2; n++ {
		clients, err := herald.StartSlowClients(ctx, t.cluster, lab.Client, column(all, 0)[:3])
		if err != nil {
			return err
		}
		_ = sleep(ctx, 10*time.Second) // the statuses and events of the last change are written
		start := time.Now()
		err = steps(
			func() error {
				return sources.Advertise(ctx, t.cluster, lab.Router, sources.Prefix(n), sources.Prefix(n-1))
			},
			func() error { return moved(n) },
		)
		times = append(times, time.Since(start).Seconds())
		failures = append(failures, float64(len(clients.Failures())))
		if err != nil {
			return err
		}
	}
	t.add("time", "s", times...)
	t.add("failed IPv4 connections", "", failures...)
	return nil
}

// column returns one address of each Service, sorted by the name of the Service.
func column(all map[string][]netip.Addr, i int) (out []netip.Addr) {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		out = append(out, all[name][i])
	}
	return out
}

// unlisting measures from the power cut of a node until none of 10 Services lists it. Each run has a new lab, because a node that fails again is reported later.
func unlisting(ctx context.Context, t *trial) error {
	for _, leads := range []bool{false, true} {
		var times []float64
		for range t.runs {
			seconds, err := t.unlist(ctx, leads)
			if err != nil {
				return err
			}
			times = append(times, seconds)
		}
		t.add(fmt.Sprintf("time, leader %t", leads), "s", times...)
	}
	return nil
}

func (t *trial) unlist(ctx context.Context, leads bool) (seconds float64, err error) {
	listing := func(nodes int) error {
		_, err := sources.AwaitAll(ctx, t.cluster, fmt.Sprint(nodes, " nodes"), func(_ string, has []netip.Addr) bool { return len(has) == 2*nodes })
		return err
	}
	err = steps(
		func() error { return t.installPage(ctx, sources.NodesPage) },
		func() error { return sources.CreateMany(ctx, t.cluster, 10, func(n int32) int32 { return 8000 + n }) },
		func() error { return listing(3) },
		func() error { return sleep(ctx, 5*time.Second) },
	)
	if err != nil {
		return 0, err
	}
	leader, err := herald.LeadingController(ctx, t.cluster)
	if err != nil {
		return 0, err
	}
	nodes := t.cluster.NodeNames()
	node := nodes[slices.IndexFunc(nodes, func(n lab.Host) bool { return (string(n) == leader.Spec.NodeName) == leads })]
	start := time.Now()
	err = steps(func() error { return t.cluster.Kill(ctx, node) }, func() error { return listing(2) })
	return time.Since(start).Seconds(), err
}
