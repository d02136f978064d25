package main

import (
	"context"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// Both nodes are behind one router, whose address stays.
func TestAStandbyUnlistsADeadNode(t *testing.T) {
	router, dead, alive := netip.MustParseAddr("203.0.113.1"), netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
	for leads, want := range map[bool]string{false: "203.0.113.1,192.0.2.2", true: "203.0.113.1,192.0.2.1,192.0.2.2"} {
		synctest.Test(t, func(t *testing.T) {
			listing := func(svc *corev1.Service) { kube.SetNodeAddresses(svc, []netip.Addr{router, dead, alive}, "nodes") }
			c := newCluster(t, service("web", 0, listing), service("ordinary", 0, holding(dead.String(), "lan")))
			latest := &snapshot{config: lb.Config{Pools: []lb.Pool{{Nodes: &lb.NodePool{}}}}, troubles: map[lb.NodeName]ipam.Trouble{"a": silent}}
			latest.objects.Nodes = []lb.Node{
				{Name: "a", Addresses: []netip.Addr{dead}, ExternalAddresses: []netip.Addr{router}},
				{Name: "b", Addresses: []netip.Addr{alive}, ExternalAddresses: []netip.Addr{router}},
			}
			c.snapshots.latest.Store(latest)
			u := &unlister{logger: log.NewNopLogger(), api: c.api, cache: c.api, snapshots: c.snapshots, leads: func() bool { return leads }, changed: wake.New()}
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			go func() { _ = u.Start(ctx) }()
			u.changed.Notify()
			time.Sleep(time.Second)
			if got := c.statuses(); got["web"] != want || got["ordinary"] != "192.0.2.1 lan" {
				t.Errorf("leading: %t: the Services have %v, want %s", leads, got, want)
			}
		})
	}
}

func TestAStandbyLeavesTheLastAddressOfAFamily(t *testing.T) {
	dead4, alive4, dead6 := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2"), netip.MustParseAddr("2001:db8::1")
	got := withoutDead([]netip.Addr{dead4, alive4, dead6}, []netip.Addr{dead4, dead6})
	if want := []netip.Addr{alive4, dead6}; !slices.Equal(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}
