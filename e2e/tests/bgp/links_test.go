//go:build e2e

package bgp

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// TestLinksAreDeletedAndCreated checks that sessions of all kinds recover when their links are
// recreated with new interface indexes. For an unnumbered peer, BGP and BFD depend on each other:
// BGP waits for BFD, but BFD cannot start until BGP has discovered the router's address. The test
// uses an ordinary link instead of a VRF device.
func TestLinksAreDeletedAndCreated(t *testing.T) {
	ctx := testContext(t)
	create(ctx, t, bfdProfile("fast", ""))
	peers := map[string]struct {
		address   string // of the router
		options   []string
		neighbour router.Neighbour
	}{
		"link-ipv4":       {"10.99.1.2", nil, router.Neighbour{Address: netip.MustParseAddr("10.99.1.1")}},
		"link-ipv6":       {"fd99:1::2", nil, router.Neighbour{Address: netip.MustParseAddr("fd99:1::1")}},
		"link-unnumbered": {"", []string{"interface: rack"}, router.Neighbour{Interface: "rack", ExtendedNextHop: true}},
		"link-vrf":        {"10.99.2.2", []string{"vrf: red"}, router.Neighbour{Address: netip.MustParseAddr("10.99.2.1")}},
	}
	t.Cleanup(func() { _ = deleteLinks(context.Background()) })
	createLinks(ctx, t)
	var neighbours []router.Neighbour
	for name, p := range peers {
		p.neighbour.ASN, p.neighbour.BFD = nodesASN, &fastBFD
		neighbours = append(neighbours, p.neighbour)
		address, _ := netip.ParseAddr(p.address)
		create(ctx, t, externalPeer(name, address, append(p.options, "bfdProfile: fast", onNode("node1"))...))
	}
	configure(ctx, t, frr, neighbours...)
	awaitAll := func(check func(sessionState) error) {
		t.Helper()
		for name := range peers {
			awaitState(ctx, t, "node1", name, check)
		}
	}
	awaitAll(isEstablishedWithBFD)
	must.Succeed(t, deleteLinks(ctx))
	awaitAll(func(s sessionState) error {
		if s.BGPStatus == "Established" {
			return errors.New("it is still established")
		}
		return nil
	})
	createLinks(ctx, t)
	awaitAll(isEstablishedWithBFD)
}

// createLinks creates two more links between node1 and FRR.
func createLinks(ctx context.Context, t *testing.T) {
	t.Helper()
	for n, link := range []string{"rack", "red"} {
		must.Succeed(t, cluster.AddLink(ctx, "node1", lab.Router, link))
		for end, host := range []lab.Host{"node1", lab.Router} {
			execIn(ctx, t, host, "ip", "address", "add", fmt.Sprintf("10.99.%d.%d/24", n+1, end+1), "dev", link)
			execIn(ctx, t, host, "ip", "address", "add", fmt.Sprintf("fd99:%d::%d/64", n+1, end+1), "dev", link, "nodad")
		}
	}
}

func deleteLinks(ctx context.Context) error {
	_, rackErr := cluster.Exec(ctx, "node1", "ip", "link", "delete", "rack")
	_, redErr := cluster.Exec(ctx, "node1", "ip", "link", "delete", "red")
	return errors.Join(rackErr, redErr)
}
