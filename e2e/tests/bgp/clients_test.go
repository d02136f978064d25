//go:build e2e

package bgp

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/internal/probe"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// farClients use a Service from behind FRR, over new and over open connections.
type farClients struct {
	// probes open new connections to each address. An answer is the source that the pod sees.
	probes map[netip.Addr]*probe.Probe
	// open has the open connections.
	open *patient.Clients
	// routes records when the router changes its routes.
	routes *router.KernelRouteWatch
}

// watchClients starts clients, which run until the test ends.
func watchClients(ctx context.Context, t *testing.T, addresses []netip.Addr) *farClients {
	t.Helper()
	c := &farClients{probes: map[netip.Addr]*probe.Probe{}}
	c.routes = must.Get(router.WatchKernelRoutes(cluster, lab.Router))(t)
	t.Cleanup(c.routes.Stop)

	dial := cluster.DialFrom(lab.Far)
	c.open = must.Get(patient.Open(ctx, patient.Options{
		Dial: dial, Addresses: patient.Port80(addresses...),
		Kinds: []patient.Kind{patient.Busy}, Count: 20,
	}))(t)
	t.Cleanup(c.open.Close)

	for _, address := range addresses {
		p := probe.Start(probe.Options{
			Dial: dial, Address: netip.AddrPortFrom(address, 80), Path: "/client",
			Every: 40 * time.Millisecond, AllowSlow: true,
		})
		t.Cleanup(func() { p.Stop() })
		c.probes[address] = p
		must.Succeed(t, p.AwaitSuccess(ctx, time.Time{}))
	}
	return c
}

// lastRouteChange returns the present time if no route to the Service has changed.
func (c *farClients) lastRouteChange() time.Time {
	time.Sleep(100 * time.Millisecond) // the watch reads its last events
	for _, e := range slices.Backward(c.routes.Events()) {
		if c.probes[e.Prefix.Addr()] != nil {
			return e.At
		}
	}
	return time.Now()
}

// awaitNewThrough waits for 50 new connections to each address after a moment. They must have
// entered the cluster at exactly these nodes.
func (c *farClients) awaitNewThrough(ctx context.Context, t *testing.T, nodes []lab.Host, since time.Time) {
	t.Helper()
	const wanted = 50
	for address, p := range c.probes {
		var entries []lab.Host
		await(ctx, t, "answers from "+address.String(), func(context.Context) error {
			entries = entryNodes(p.Attempts(), since)
			if len(entries) < wanted {
				return fmt.Errorf("got %d: %s", len(entries), p.ReportSince(since))
			}
			return nil
		})
		slices.Sort(entries)
		entries = slices.Compact(entries)
		if !slices.Equal(entries, nodes) {
			t.Errorf("new connections to %s go through %v, want %v", address, entries, nodes)
		}
	}
}

// entryNodes returns, for each answer, the node whose source NAT the pod has seen.
func entryNodes(attempts []probe.Attempt, since time.Time) (entries []lab.Host) {
	for _, a := range attempts {
		source, err := netip.ParseAddrPort(a.Answer)
		if err != nil || a.Start.Before(since) {
			continue
		}
		for _, node := range cluster.NodeNames() {
			if lab.IsAddressOf(node, source.Addr().Unmap()) {
				entries = append(entries, node)
			}
		}
	}
	return entries
}

// checkNew stops the new connections. Those that began after the outage must have lost no packet.
func (c *farClients) checkNew(t *testing.T, outageEnd time.Time) {
	t.Helper()
	for address, p := range c.probes {
		t.Logf("new connections to %s: %s", address, p.Stop())
		var failed []probe.Attempt
		for _, a := range p.Attempts() {
			if a.Err != nil && a.Start.After(outageEnd) {
				failed = append(failed, a)
			}
		}
		if len(failed) > 0 {
			t.Errorf("%d new connections to %s failed, the first at %s: %v",
				len(failed), address, failed[0].Start.Format(time.StampMilli), failed[0].Err)
		}
	}
}

// awaitOpen waits until each open connection has ended, or has worked after a moment.
func (c *farClients) awaitOpen(ctx context.Context, t *testing.T, since time.Time) patient.Connections {
	t.Helper()
	await(ctx, t, "no open connection to hang", func(context.Context) error {
		hanging := c.open.Connections().Hanging(since)
		if len(hanging) > 0 {
			return fmt.Errorf("these hang: %s", hanging)
		}
		return nil
	})
	return c.open.Connections()
}
