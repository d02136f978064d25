//go:build e2e

package migration

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/arping"
	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/standin"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

const root = "../../.."

// configuration has the BGP objects that a user of MetalLB creates.
//
//go:embed configuration.yaml
var configuration string

// cluster is the lab, and frr is its router. The BGP sessions have a password.
var (
	cluster *lab.Lab
	frr     *router.FRR
)

func TestMain(m *testing.M) {
	arping.RunJob()
	programs, err := standin.Programs(context.Background(), root)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	herald.Fixture{Lab: lab.Options{Name: "migration", Light: true, Programs: programs}, SetUp: setUp, BeforeTests: enter}.Run(m)
}

func enter(_ context.Context, l *lab.Lab) error {
	cluster, frr = l, router.NewFRR(l, lab.Router)
	return nil
}

// firstLANAddress is the last byte of the first Service address on the LAN. The Services have four
// consecutive addresses, and each node owns at least one of them.
const firstLANAddress = 207

// setUp starts the router, and creates Services with the addresses that MetalLB's controller has
// assigned.
func setUp(ctx context.Context, l *lab.Lab) error {
	nodes := router.Neighbour{ASN: 64512, DualStack: true, Password: "open-sesame", BFD: &router.BFD{Interval: 100 * time.Millisecond, Multiplier: 30}}
	if err := router.NewFRR(l, lab.Router).Start(ctx, router.Config{ASN: 64513, Neighbours: router.NodeNeighbours(l, nodes)}); err != nil {
		return err
	}
	if err := herald.DeployWeb(ctx, l, lanServices()); err != nil {
		return err
	}
	for n := range 4 {
		address := fmt.Sprintf("192.168.10.%d", firstLANAddress+n)
		if err := standin.Assign(ctx, l, lanService(n), address); err != nil {
			return err
		}
	}
	return nil
}

// installMetalLB applies MetalLB's manifest, and creates the configuration objects that a user
// would create.
func installMetalLB(ctx context.Context, l *lab.Lab) error {
	crds, err := standin.CRDs(ctx, l, root)
	if err != nil {
		return err
	}
	// Apply the configuration before the installation: the stand-in's webhook does not answer, and
	// its failurePolicy is "Fail".
	namespace, _, _ := strings.Cut(standin.Manifest, "---\n")
	for _, objects := range []string{crds, strings.Join([]string{namespace, manifests.Pool, configuration}, "---\n"), standin.Manifest} {
		if err := l.Apply(ctx, objects); err != nil {
			return err
		}
	}
	if err := standin.WriteCABundles(ctx, l); err != nil {
		return err
	}
	return herald.AwaitReady(ctx, l)
}

// lanServices returns Services for clients on the LAN. Their addresses are spread over all nodes.
func lanServices() string {
	var all []string
	for n := range 4 {
		all = append(all, fmt.Sprintf(`apiVersion: v1
kind: Service
metadata: {name: %s, annotations: {metallb.io/ip-allocated-from-pool: lan}}
spec: {type: LoadBalancer, selector: {app: web}, ports: [{port: 80, targetPort: http}]}
`, lanService(n)))
	}
	return strings.Join(all, "---\n")
}

func lanService(n int) string { return fmt.Sprintf("lan-%d", n) }
