package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/e2e/internal/herald"
)

// Faults in which an operator moves and renumbers addresses of Services, following the documented
// steps. Each step must reach the API server within the grace period for pool changes. So no API
// server fault may happen in the same round. A round has at most one fault per target, so these
// faults use targetAPIServer.

const (
	editedPools     = 3
	editedAddresses = 6 // of each family
)

// poolLayout maps each address to the number of its pool. The first layout has all addresses in
// pool 0, see configuration.yaml.
type poolLayout [editedAddresses]int

// editPools moves addresses to other pools and back. This renames, splits and merges pools.
func editPools(ctx context.Context, c *cluster, f fault) error {
	random, now := f.rand(), poolLayout{}
	for _, next := range []poolLayout{randomLayout(random), randomLayout(random), {}} {
		if err := now.changeTo(ctx, c, next); err != nil {
			return err
		}
		now = next
	}
	return nil
}

func randomLayout(random *rand.Rand) (l poolLayout) {
	for i := range l {
		l[i] = random.IntN(editedPools)
	}
	return l
}

// changeTo removes the addresses from their old pools, and adds them to their new pools. In
// between, the addresses must stay announced.
func (l poolLayout) changeTo(ctx context.Context, c *cluster, next poolLayout) error {
	c.log.debugf("moving addresses from pools %v to %v", l, next)
	err := l.each(next, func(pool int, now, remaining, _ []int) error {
		switch {
		case len(remaining) == len(now):
			return nil
		case len(remaining) == 0:
			return c.kubectl(ctx, "delete", "ipaddresspool.metallb.io", "--namespace", herald.Namespace, poolName(pool), "--ignore-not-found")
		}
		return c.apply(ctx, poolManifest(pool, remaining))
	})
	if err := errors.Join(err, c.awaitSingleResponders(ctx)); err != nil {
		return err
	}
	return l.each(next, func(pool int, _, remaining, after []int) error {
		if len(after) == len(remaining) {
			return nil
		}
		return c.apply(ctx, poolManifest(pool, after))
	})
}

// each calls the function "edit" once per pool. It passes the pool's current addresses, the
// addresses that stay, and the pool's addresses in the next layout.
func (l poolLayout) each(next poolLayout, edit func(pool int, now, remaining, after []int) error) error {
	for pool := range editedPools {
		var now, remaining, after []int
		for i := range l {
			if l[i] == pool {
				now = append(now, i)
			}
			if next[i] == pool {
				after = append(after, i)
			}
			if l[i] == pool && next[i] == pool {
				remaining = append(remaining, i)
			}
		}
		if err := edit(pool, now, remaining, after); err != nil {
			return err
		}
	}
	return nil
}

func poolName(pool int) string { return fmt.Sprintf("edited-%d", pool) }

// poolManifest returns a pool with the given addresses, reserved for the static Services with the
// label pool=edited.
func poolManifest(pool int, numbers []int) string {
	var ranges []string
	for _, n := range numbers {
		ranges = append(ranges, fmt.Sprintf("192.168.13.%d/32", n+1), fmt.Sprintf("fd00:13::%d/128", n+1))
	}
	return fmt.Sprintf(`{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: %s, namespace: %s},
  spec: {addresses: ["%s"], serviceAllocation: {serviceSelectors: [{matchLabels: {pool: edited}}]}}}`,
		poolName(pool), herald.Namespace, strings.Join(ranges, `", "`))
}

// renumbering lists the two versions of the pool "renumbered". Each entry also has the addresses
// that the static Service requests.
var renumbering = []struct{ ranges, request string }{
	{`["192.168.14.0/28", "fd00:14::/124"]`, "192.168.14.1,fd00:14::1"},
	{`["192.168.14.0/28", "fd00:14:1::/124"]`, "192.168.14.1,fd00:14:1::1"},
}

const renumberedService = staticPrefix + "renumbered-0"

// renumber makes two changes in a random order: it replaces the IPv6 range of a pool, and the IPv6
// address that a Service requests. Then it reverts both changes. The Service must keep its IPv4
// address.
func renumber(ctx context.Context, c *cluster, f fault) error {
	random := f.rand()
	for _, n := range []int{1, 0} {
		next := renumbering[n]
		steps := []func(context.Context) error{
			func(ctx context.Context) error {
				patch := `{"spec": {"addresses": ` + next.ranges + `}}`
				_, err := c.objects("ipaddresspools").Patch(ctx, "renumbered", types.MergePatchType, []byte(patch), metav1.PatchOptions{})
				return err
			},
			func(ctx context.Context) error {
				patch := fmt.Sprintf(`{"metadata": {"annotations": {%q: %q}}}`, addressesAnnotation, next.request)
				_, err := c.client.CoreV1().Services("default").Patch(ctx, renumberedService, types.MergePatchType, []byte(patch), metav1.PatchOptions{})
				return err
			},
		}
		random.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
		for _, step := range steps {
			if err := errors.Join(herald.Await(ctx, "a step of renumbering", step), c.awaitSingleResponders(ctx)); err != nil {
				return err
			}
		}
		if err := c.awaitRequested(ctx, renumberedService); err != nil {
			return err
		}
	}
	return nil
}

// awaitRequested waits until a Service has the addresses that it requests.
func (c *cluster) awaitRequested(ctx context.Context, service string) error {
	return herald.Await(ctx, "the requested addresses of Service "+service, func(ctx context.Context) error {
		svc, err := c.client.CoreV1().Services("default").Get(ctx, service, metav1.GetOptions{})
		if err != nil {
			return err
		}
		if got := addresses(svc); !slices.Equal(got, requestedAddresses(svc)) {
			return fmt.Errorf("the Service has %v, but requests %v", got, requestedAddresses(svc))
		}
		return nil
	})
}

// requestedAddresses returns the addresses in the loadBalancerIPs annotation of a Service.
func requestedAddresses(svc *corev1.Service) (requested []netip.Addr) {
	for text := range strings.SplitSeq(svc.Annotations[addressesAnnotation], ",") {
		if a, err := netip.ParseAddr(strings.TrimSpace(text)); err == nil {
			requested = append(requested, a)
		}
	}
	return requested
}
