//go:build e2e

package plugin

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// root is the root directory of the repository.
const root = "../../.."

// All tests share a lab with three light nodes, Herald, a web server on each node, the Service
// default/web, and two routers.
var (
	cluster *lab.Lab
	frr     *router.FRR
	bird    *router.BIRD
)

func TestMain(m *testing.M) {
	herald.Fixture{Lab: lab.Options{Name: "plugin", Light: true, Programs: herald.Programs(root)}, SetUp: setUp, BeforeTests: enter}.Run(m)
}

// setUp sets the pool grace period and the address reuse delay to zero. Otherwise, each state under
// test would depend on earlier states.
func setUp(ctx context.Context, l *lab.Lab) error {
	manifest, err := os.ReadFile(herald.Manifest(root))
	if err != nil {
		return err
	}
	const first = "- --log-level=info\n" // the first match is an argument of the controller
	times := "        - --pool-grace-period=0s\n        - --address-reuse-delay=0s\n"
	if err := l.Apply(ctx, strings.Replace(string(manifest), first, first+times, 1)); err != nil {
		return err
	}
	if err := herald.AwaitReady(ctx, l); err != nil {
		return err
	}
	return herald.DeployWeb(ctx, l, manifests.PoolWithPing+"---\n"+manifests.Service)
}

func enter(ctx context.Context, l *lab.Lab) error {
	cluster, frr, bird = l, router.NewFRR(l, lab.Router), router.NewBIRD(l, lab.Router2)
	programs, err := filepath.Abs(filepath.Join(root, "build", "bin"))
	if err != nil {
		return err
	}
	return errors.Join(
		l.AddCommand(lab.Client, "kubectl-herald", filepath.Join(programs, "kubectl-herald")),
		l.AddCommand(lab.Client, "lab", filepath.Join(programs, "lab"), "--name", l.Name),
		startRouters(ctx),
	)
}

// startRouters starts a router that all nodes can use, and a second router that has wrong neighbor
// settings for two of the nodes.
func startRouters(ctx context.Context) error {
	healthy := router.NodeNeighbours(cluster, router.Neighbour{ASN: 64512})
	for _, node := range cluster.NodeNames() {
		healthy = append(healthy, router.Neighbour{ASN: 64512, Address: lab.AddressesOf(node).V6})
	}
	faulty := router.NodeNeighbours(cluster, router.Neighbour{ASN: 64512})
	faulty[1].Password, faulty[2].ASN = "open-sesame", 64999
	return errors.Join(frr.Kill(), bird.Kill(), frr.Start(ctx, router.Config{ASN: 64513, Neighbours: faulty}), bird.Start(ctx, router.Config{ASN: 64513, Neighbours: healthy}))
}
