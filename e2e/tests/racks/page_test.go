//go:build e2e

package racks

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/fabric"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

func TestThePageWorksAsPrinted(t *testing.T) {
	ctx, _ := followPage(t, lab.FabricLoopback)
	awaitText(ctx, t, plugin("bgp"), "12 of 12 BGP sessions established")
	awaitText(ctx, t, plugin("doctor"), "No check found a problem", "Open TCP connections survive a move ok")
	for _, hint := range strings.Split(plugin("doctor")(ctx), "Hint: ")[1:] {
		// That depends on the machine, and not on the page.
		if !strings.HasPrefix(hint, "BFD has no real-time priority") {
			t.Errorf("doctor has the hint: %s", hint)
		}
	}

	routes := must.Get(router.NewFRR(cluster, lab.Spine).Routes(ctx))(t)
	for _, address := range fabric.Services[0].Addresses {
		paths := router.RoutesTo(routes, netip.PrefixFrom(address, address.BitLen()))
		lacksCommunity := func(r router.Route) bool { return !slices.Contains(r.Communities, "64512:100") }
		if len(paths) != len(lab.Leaves()) || slices.ContainsFunc(paths, lacksCommunity) {
			t.Errorf("want a route with the community from each leaf, got %+v", paths)
		}
	}
}
