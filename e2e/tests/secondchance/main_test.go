//go:build e2e

package secondchance

import (
	"context"
	"errors"
	"flag"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// root is the root directory of the repository.
const root = "../../.."

var (
	proxyMode = flag.String("proxy-mode", "nftables", "mode of kube-proxy: nftables or iptables")
	cluster   *lab.Lab
)

func TestMain(m *testing.M) {
	flag.Parse()
	herald.Fixture{
		Lab:         lab.Options{Name: "secondchance", Light: true, ProxyMode: *proxyMode, Programs: herald.Programs(root)},
		SetUp:       setUp,
		BeforeTests: func(_ context.Context, l *lab.Lab) error { cluster = l; return nil },
	}.Run(m)
}

func setUp(ctx context.Context, l *lab.Lab) error {
	bfd := &router.BFD{Interval: 100 * time.Millisecond, Multiplier: 5}
	nodes := router.NodeNeighbours(l, router.Neighbour{ASN: 64512, DualStack: true, BFD: bfd})
	err := errors.Join(
		router.NewFRR(l, lab.Router).Start(ctx, router.Config{ASN: 64513, Neighbours: nodes}),
		herald.InstallLight(ctx, l, root))
	if err != nil {
		return err
	}
	return herald.Await(ctx, "the webhook", func(ctx context.Context) error {
		return herald.DeployWeb(ctx, l, manifests.BGP+"---"+layer2)
	})
}

// The ranges of the pool "lan".
const (
	lanV4 = "192.168.10.30-192.168.10.250"
	lanV6 = "fd00:10::30-fd00:10::250"
)

// layer2 has one setting that is not the default: no test can wait for ten minutes.
const layer2 = `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: lan, namespace: metallb-system}
spec: {addresses: [` + lanV4 + `, "` + lanV6 + `"]}
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {name: lan, namespace: metallb-system}
spec: {ipAddressPools: [lan], drainTime: 1s}
`
