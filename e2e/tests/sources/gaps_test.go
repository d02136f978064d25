//go:build e2e

package sources

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/sources"
	"github.com/herald-lb/herald/e2e/lab"
)

// The client keeps using the address of one node, as it does with a cached DNS answer or a
// forwarded port.
func TestANodeWithGapsKeepsItsClients(t *testing.T) {
	const node lab.Host = "node3"
	ctx := begin(t, sources.NodesPage)
	restartControllers(ctx, t) // they remember the failures of earlier tests
	t.Cleanup(func() { restartControllers(context.Background(), t) })
	must.Succeed(t, herald.AwaitReady(ctx, cluster))
	address := lab.AddressesOf(node).V4
	create(ctx, t, "web", 80)
	create(ctx, t, "pinned", 81, func(svc *corev1.Service) {
		svc.Annotations["metallb.io/loadBalancerIPs"], svc.Spec.IPFamilyPolicy = address.String(), nil
	})
	awaitAddresses(ctx, t, "web", 80, of(everyNode...)...)
	awaitAddresses(ctx, t, "pinned", 81, address)
	pinnedLists := watchChanges(ctx, t, "pinned")

	// gap returns the number of connections that the node refuses.
	gap := func(wait func()) (refused int) {
		clients := must.Get(herald.StartClients(ctx, cluster, lab.Client, []netip.Addr{address}))(t)
		defer clients.Stop()
		must.Succeed(t, cluster.Isolate(ctx, lab.LAN, node))
		defer func() { _ = cluster.Unisolate(context.Background(), lab.LAN, node) }()
		wait()
		must.Succeed(t, cluster.Unisolate(ctx, lab.LAN, node))
		back := time.Now()
		awaitStatus(ctx, t, "web", of(everyNode...)...)
		must.Succeed(t, clients.AwaitSteady(ctx, back))
		for _, attempt := range clients.Failures() {
			if errors.Is(attempt.Err, syscall.ECONNREFUSED) {
				refused++
			}
		}
		t.Logf("%d connections were refused; the last failed one began %s after the return", refused, clients.LastFailure(back))
		return refused
	}
	gap(func() { awaitStatus(ctx, t, "web", of(without(node)...)...) })
	await(ctx, t, get("-n metallb-system configurationstates"), string(node)+" answers again")
	lists := watchChanges(ctx, t, "web")
	for _, length := range []time.Duration{4 * time.Second, 6 * time.Second} {
		if refused := gap(func() { time.Sleep(length) }); refused > 0 {
			t.Errorf("after a gap of %s, the node refused %d connections", length, refused)
		}
	}
	if got := slices.Concat(lists(), pinnedLists()); len(got) != 2 {
		t.Errorf("the two Services had these lists, want one each:\n%s", strings.Join(got, "\n"))
	}
}
