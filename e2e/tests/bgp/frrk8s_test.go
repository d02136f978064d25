//go:build e2e

package bgp

import (
	"context"
	_ "embed"
	"fmt"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// frrK8s is a DaemonSet that runs FRR on all nodes. Each FRR advertises a prefix to the router.
//
//go:embed testdata/frr-k8s.yaml
var frrK8s string

// TestRetireFRRK8s runs the commands from the website's migration page, and checks that no route
// and no connection is lost.
func TestRetireFRRK8s(t *testing.T) {
	ctx := testContext(t)
	configure(ctx, t, frr, router.NodeNeighbours(cluster, router.Neighbour{ASN: nodesASN, DualStack: true})...)
	address := service(ctx, t, "retired")[0]
	prefix := hostPrefix(address)
	must.Succeed(t, cluster.Apply(ctx, strings.ReplaceAll(frrK8s, "{{.Prefix}}", prefix.String())))
	t.Cleanup(func() { must.Succeed(t, cluster.Delete(context.Background(), frrK8s)) })
	awaitRoutes(ctx, t, frr, prefix, nodeAddresses(), anyRoute)
	awaitKernel(ctx, t, lab.Router, address, cluster.NodeNames())
	create(ctx, t, bgpAdvertisement("retired"))
	create(ctx, t, bgpPeer("tor", lab.AddressesOf(lab.Router).V4, external...))
	for _, node := range cluster.NodeNames() {
		awaitState(ctx, t, node, "tor", isDown("conflictingSession", "frr-k8s"))
	}

	watch, err := router.WatchKernelRoutes(cluster, lab.Router)
	must.Succeed(t, err)
	defer watch.Stop()
	clients, err := herald.StartSlowClients(ctx, cluster, lab.Far, []netip.Addr{address})
	must.Succeed(t, err)
	output, err := cluster.Exec(ctx, lab.Control, "bash", "-euo", "pipefail", "-c", commandsFromWebsite(t))
	failures := clients.Failures()
	must.Succeed(t, err)

	t.Logf("%s", output)
	for _, node := range cluster.NodeNames() {
		awaitState(ctx, t, node, "tor", isEstablished)
	}
	awaitRoutes(ctx, t, frr, prefix, nodeAddresses(), notStale)
	if gone := slices.ContainsFunc(watch.Events(), func(e router.KernelRouteEvent) bool { return e.Prefix == prefix && e.Deleted }); gone {
		t.Errorf("the router had no route for a while: %+v", watch.Events())
	}
	for _, f := range failures {
		t.Errorf("a connection failed: %v", f.Err)
	}
	await(ctx, t, "the deletion of frr-k8s", func(ctx context.Context) error {
		left, err := cluster.Kubectl(ctx, "get", "daemonsets,pods,configmaps", "--namespace", herald.Namespace, "--selector", "app=frr-k8s", "--output", "name").Output()
		if err == nil && len(left) > 0 {
			err = fmt.Errorf("these objects still exist:\n%s", left)
		}
		return err
	})
}

// commandsFromWebsite returns the commands of the page "Retire frr-k8s".
func commandsFromWebsite(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(root + "/website/content/docs/migrate/frr-k8s.md")
	must.Succeed(t, err)
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(string(text), -1)
	if len(blocks) != 2 {
		t.Fatalf("the page \"Retire frr-k8s\" has %d blocks of commands: want one for the DaemonSet, and one for the rest", len(blocks))
	}
	return blocks[0][1] + blocks[1][1]
}
