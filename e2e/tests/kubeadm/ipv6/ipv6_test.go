//go:build e2e

// This test follows the how-to for the address of the API server, on nodes without IPv4.
package ipv6

import (
	"context"
	"net/netip"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

var (
	cluster *lab.Lab
	address = netip.MustParseAddr("fd00:10::10")
)

func TestMain(m *testing.M) {
	herald.Fixture{
		Lab: lab.Options{Name: "kubeadm6", Kubeadm: true, Families: lab.IPv6Only},
		SetUp: func(ctx context.Context, l *lab.Lab) error {
			return herald.CreateCluster(ctx, l, "../../../..", address)
		},
		BeforeTests: func(_ context.Context, l *lab.Lab) error {
			cluster = l
			return nil
		},
	}.Run(m)
}

func TestTheOwnerAndThenAllNodesLosePower(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	must.Succeed(t, herald.AwaitAPIMembers(ctx, cluster, address, cluster.NodeNames()...))
	old := must.Get(herald.AwaitOwner(ctx, cluster, address, herald.AnyHost))(t)
	must.Succeed(t, cluster.Kill(ctx, old))
	must.Get(herald.AwaitOwner(ctx, cluster, address, herald.OtherThan(old)))(t)
	must.Succeed(t, herald.Await(ctx, "an API server to be ready", func(ctx context.Context) error { return herald.APIReady(ctx, cluster, lab.Client, address) }))

	must.Succeed(t, herald.CutAllPower(ctx, cluster))
	must.Succeed(t, herald.AwaitAPIMembers(ctx, cluster, address, cluster.NodeNames()...))
}
