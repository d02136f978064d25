//go:build e2e

package networks

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"testing"

	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// winner returns the node that announces an address if all nodes in its network are candidates.
func winner(address netip.Addr) lab.Host {
	candidates := slices.DeleteFunc(cluster.NodeNames(), func(h lab.Host) bool { return !lab.NetworkOf(address).Has(h) })
	return herald.Ranking(address, candidates)[0]
}

// wonBy returns the first address, counting up from start, whose winner is the given node.
func wonBy(node lab.Host, start string) netip.Addr {
	address := netip.MustParseAddr(start)
	for winner(address) != node {
		address = address.Next()
	}
	return address
}

// service creates a Service for the web pods, and waits until the given node announces its
// addresses. For each element of starts, the Service gets the address that wonBy returns. The
// Service is deleted after the test.
func service(ctx context.Context, t *testing.T, name string, node lab.Host, starts ...string) []netip.Addr {
	t.Helper()
	addresses := create(ctx, t, name, node, starts...)
	awaitOwners(ctx, t, addresses, herald.Only(node))
	return addresses
}

// create is like service, but does not wait for an announcement.
func create(ctx context.Context, t *testing.T, name string, node lab.Host, starts ...string) (addresses []netip.Addr) {
	t.Helper()
	for _, start := range starts {
		addresses = append(addresses, wonBy(node, start))
	}
	services := cluster.Client().CoreV1().Services("default")
	_, err := services.Create(ctx, herald.WebService(name, addresses...), metav1.CreateOptions{})
	must.Succeed(t, err)
	t.Cleanup(func() { must.Succeed(t, services.Delete(context.Background(), name, metav1.DeleteOptions{})) })
	_, err = herald.AwaitAddresses(ctx, cluster, "default", name, len(addresses))
	must.Succeed(t, err)
	return addresses
}

// awaitOwners waits until exactly one host answers for each address, and wanted(host) is true. It
// returns the hosts.
func awaitOwners(ctx context.Context, t *testing.T, addresses []netip.Addr, wanted func(lab.Host) bool) []lab.Host {
	t.Helper()
	owners, err := herald.AwaitOwners(ctx, cluster, addresses, wanted)
	must.Succeed(t, err)
	return owners
}

// awaitNewOwners waits until each address has moved away from the old owner, and checks that no
// second host answers in the next seconds. A call of herald.Responders without any answer is not an
// error: on a busy machine, the answer can arrive too late.
//
// An old owner that has just gained the address and then loses contact with the other speakers
// answers for a moment with the MAC address of the node that owned the address before. So the new
// owner is the first other host that answers twice in a row.
func awaitNewOwners(ctx context.Context, t *testing.T, addresses []netip.Addr, old lab.Host) {
	t.Helper()
	var before []lab.Host
	owners := awaitOwners(ctx, t, addresses, herald.OtherThan(old))
	for !slices.Equal(before, owners) {
		before, owners = owners, awaitOwners(ctx, t, addresses, herald.OtherThan(old))
	}
	var all errgroup.Group
	for i, a := range addresses {
		all.Go(func() error {
			for range 3 { // each call takes a second
				hosts, err := herald.Responders(ctx, cluster, a)
				if err != nil {
					return err
				}
				if len(hosts) > 0 && !slices.Equal(hosts, owners[i:i+1]) {
					return fmt.Errorf("%s: %v answer, want only %s", a, hosts, owners[i])
				}
			}
			return nil
		})
	}
	must.Succeed(t, all.Wait())
}

// awaitAnswers waits until each address has accepted a connection from the given host.
func awaitAnswers(ctx context.Context, t *testing.T, from lab.Host, addresses []netip.Addr) {
	t.Helper()
	clients, err := herald.StartClients(ctx, cluster, from, addresses)
	must.Succeed(t, err)
	clients.Stop()
}

// inject injects a fault. The returned function repairs it. If the test does not call that
// function, the cleanup repairs the fault.
func inject(ctx context.Context, t *testing.T, node lab.Host, fault, repair func(context.Context, lab.Host) error) func() {
	t.Helper()
	once := sync.OnceValue(func() error { return repair(context.Background(), node) })
	t.Cleanup(func() { must.Succeed(t, once()) })
	must.Succeed(t, fault(ctx, node))
	return func() { t.Helper(); must.Succeed(t, once()) }
}
