//go:build e2e

package bgp

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"k8s.io/client-go/dynamic"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// root is the repository's root.
const root = "../../.."

// All tests share a lab with three light nodes, Herald, a web server with three pods, a pool of
// addresses outside the lab's networks, FRR on the host "router" and BIRD on the host "router2".
// Each test creates its own peers, advertisements and Services.
var (
	cluster *lab.Lab
	frr     *router.FRR
	bird    *router.BIRD
)

func TestMain(m *testing.M) {
	programs := herald.Programs(root)
	programs["lab.herald/shell"] = "/bin/sh" // for containers that run programs installed on the test machine
	herald.Fixture{Lab: lab.Options{Name: "bgp", Light: true, Programs: programs}, SetUp: setUp, BeforeTests: beforeTests}.Run(m)
}

// setUp installs Herald and the web server. A longer --pool-grace-period gives the tests more time
// between two changes of a pool.
func setUp(ctx context.Context, l *lab.Lab) error {
	manifest, err := os.ReadFile(herald.Manifest(root))
	if err != nil {
		return err
	}
	const first = "- --log-level=info\n" // the first occurrence is the controller's
	if err := l.Apply(ctx, strings.Replace(string(manifest), first, first+"        - --pool-grace-period=10m\n", 1)); err != nil {
		return err
	}
	if err := herald.AwaitReady(ctx, l); err != nil {
		return err
	}
	return herald.DeployWeb(ctx, l, pool)
}

func beforeTests(ctx context.Context, l *lab.Lab) (err error) {
	cluster = l
	if dynamicClient, err = dynamic.NewForConfig(l.RESTConfig()); err != nil {
		return err
	}
	frr, bird = router.NewFRR(l, lab.Router), router.NewBIRD(l, lab.Router2)
	return errors.Join(startRouters(ctx), addScriptedAddresses(ctx))
}

func startRouters(ctx context.Context) error {
	idle := router.Config{ASN: routerASN}
	return errors.Join(frr.Kill(), bird.Kill(), frr.Start(ctx, idle), bird.Start(ctx, idle))
}

// pool has addresses that clients can reach only through BGP routes.
const pool = `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: routed, namespace: metallb-system, labels: {kind: routed}}
spec:
  addresses: [198.51.100.0/24, "2001:db8:51::/120"]
`
