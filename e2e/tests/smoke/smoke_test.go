//go:build e2e

package smoke

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// root is the root directory of the repository.
const root = "../../.."

var cluster *lab.Lab

func TestMain(m *testing.M) {
	herald.Fixture{
		Lab:         lab.Options{Name: "smoke", BasicPackages: true},
		SetUp:       setUp,
		BeforeTests: func(_ context.Context, l *lab.Lab) error { cluster = l; return nil },
	}.Run(m)
}

// setUp applies the manifests of the demo.
func setUp(ctx context.Context, l *lab.Lab) error {
	nodes := router.Neighbour{ASN: 64512, DualStack: true, BFD: &router.BFD{Interval: 100 * time.Millisecond, Multiplier: 5}}
	frr := router.NewFRR(l, lab.Router)
	err := errors.Join(frr.Start(ctx, router.Config{ASN: 64513, Neighbours: router.NodeNeighbours(l, nodes)}), herald.Install(ctx, l, root))
	if err != nil {
		return err
	}
	return herald.DeployWeb(ctx, l, strings.Join([]string{manifests.PoolWithPing, manifests.BGP, manifests.Service, manifests.ServiceBGP}, "---\n"))
}

func TestClientsAreServedBeforeAndAfterAPowerCut(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	onLAN := must.Get(herald.AwaitAddresses(ctx, cluster, "default", "web", 2))(t)
	routed := must.Get(herald.AwaitAddresses(ctx, cluster, "default", "routed", 2))(t)
	must.Succeed(t, awaitNextHops(ctx, routed, len(cluster.NodeNames())))
	owner := must.Get(herald.AwaitOwner(ctx, cluster, onLAN[0], herald.AnyHost))(t)
	var clients herald.Clients
	defer func() { clients.Stop() }()
	clients = append(clients, must.Get(herald.StartClients(ctx, cluster, lab.Client, onLAN))(t)...)
	clients = append(clients, must.Get(herald.StartClients(ctx, cluster, lab.Far, routed))(t)...)
	must.Succeed(t, clients.AwaitSteady(ctx, time.Now()))

	cut := time.Now()
	must.Succeed(t, cluster.Kill(ctx, owner))

	must.Succeed(t, clients.AwaitSteady(ctx, time.Now()))
	must.Get(herald.AwaitOwners(ctx, cluster, onLAN, herald.OtherThan(owner)))(t)
	must.Succeed(t, awaitNextHops(ctx, routed, len(cluster.NodeNames())-1))
	t.Logf("the last connection failed %v after %s lost power", clients.LastFailure(cut).Round(time.Millisecond), owner)
}

func awaitNextHops(ctx context.Context, addresses []netip.Addr, count int) error {
	return herald.Await(ctx, "the routes of the router", func(ctx context.Context) error {
		routes, err := router.KernelRoutes(ctx, cluster, lab.Router)
		hops := map[netip.Addr][]lab.Host{}
		for _, route := range routes {
			hops[route.Prefix.Addr()] = route.Hosts(cluster)
		}
		for _, a := range addresses {
			if err == nil && len(hops[a]) != count {
				return fmt.Errorf("%s has the next hops %v, want %d", a, hops[a], count)
			}
		}
		return err
	})
}
