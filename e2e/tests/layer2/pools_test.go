//go:build e2e

package layer2

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
)

// The test renames a pool: it deletes the old pool, and creates a new pool with the same address.
// The announcement must not be interrupted.
func TestARenamedPoolStaysAnnounced(t *testing.T) {
	t.Parallel()
	ctx := herald.Begin(t, cluster)
	const address = "fd00:10::250"
	pool := func(name string) string {
		return fmt.Sprintf("{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: %s, namespace: %s}, spec: {autoAssign: false, addresses: [%q]}}",
			name, herald.Namespace, address+"/128")
	}
	must.Succeed(t, cluster.Apply(ctx, pool("old")))
	t.Cleanup(func() {
		kubectl(context.Background(), t, "delete", "ipaddresspools", "old", "new", "--ignore-not-found", "--namespace", herald.Namespace)
	})
	advertiseAs(ctx, t, "renamed", "ipAddressPools: [old, new]")
	addresses := service(ctx, t, "renamed", families["IPv6"], annotated("metallb.io/loadBalancerIPs", address))
	owner := first(addresses[0], all()...)
	awaitOwner(ctx, t, addresses, owner)
	waitFor(ctx, t, "renamed", announced)
	before := l2StatusOf(ctx, t, "renamed")

	kubectl(ctx, t, "delete", "ipaddresspool", "old", "--namespace", herald.Namespace)
	awaitCondition(ctx, t, "renamed", assigned, fmt.Sprintf(
		`True IPAllocated %s from pool "old"; %s is in no pool; the Service loses the address when the grace period for pool changes ends`, address, address))
	awaitOwner(ctx, t, addresses, owner)
	must.Succeed(t, cluster.Apply(ctx, pool("new")))
	awaitCondition(ctx, t, "renamed", assigned, fmt.Sprintf(`True IPAllocated %s from pool "new"`, address))
	awaitOwner(ctx, t, addresses, owner)
	if after := l2StatusOf(ctx, t, "renamed"); after != before || before == "" {
		t.Errorf("the owner withdrew the address: it had the ServiceL2Status %q, now it has %q", before, after)
	}
}

// When a pool is split, its Services keep both addresses. Each address then follows the
// advertisements of its own pool.
func TestASplitPoolIsAnnouncedInPart(t *testing.T) {
	t.Parallel()
	ctx := herald.Begin(t, cluster)
	const v4, v6 = "192.168.10.252", "fd00:10::252"
	pool := func(name string, addresses ...string) string {
		return fmt.Sprintf("{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: %s, namespace: %s}, spec: {autoAssign: false, addresses: [%s]}}\n---\n",
			name, herald.Namespace, `"`+strings.Join(addresses, `","`)+`"`)
	}
	must.Succeed(t, cluster.Apply(ctx, pool("first", v4+"/32", v6+"/128")))
	t.Cleanup(func() {
		kubectl(context.Background(), t, "delete", "ipaddresspools", "first", "second", "--ignore-not-found", "--namespace", herald.Namespace)
	})
	advertiseAs(ctx, t, "first", "ipAddressPools: [first]")
	addresses := service(ctx, t, "split", dualStack, annotated("metallb.io/address-pool", "first"))
	owner := first(addresses[0], all()...)
	awaitOwner(ctx, t, addresses, owner)

	must.Succeed(t, cluster.Apply(ctx, pool("first", v4+"/32")+pool("second", v6+"/128")))
	why := fmt.Sprintf(`%s is not announced: no L2Advertisement selects the Service and pool "second"`, v6)
	awaitCondition(ctx, t, "split", announced, fmt.Sprintf("True PartlyAnnounced layer 2: %s; %s", owner, why))
	awaitEvent(ctx, t, "split", "partlyAnnounced", why)
	awaitOwner(ctx, t, addresses[:1], owner)
	awaitNoOwner(ctx, t, addresses[1:])

	advertiseAs(ctx, t, "second", "ipAddressPools: [second]")
	awaitCondition(ctx, t, "split", announced, fmt.Sprintf("True Announced layer 2: %s", owner))
	awaitOwner(ctx, t, addresses, owner)
}

// l2StatusOf returns the UID of the ServiceL2Status of a Service.
func l2StatusOf(ctx context.Context, t *testing.T, service string) string {
	t.Helper()
	output, err := cluster.Kubectl(ctx, "get", "servicel2statuses", "--namespace", herald.Namespace,
		"--selector", "metallb.io/service-name="+service, "--output", "jsonpath={.items[*].metadata.uid}").Output()
	must.Succeed(t, err)
	return strings.TrimSpace(string(output))
}
