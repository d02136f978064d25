//go:build e2e

package bgp

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// TestAdvertisementFields checks the routes of a BGPAdvertisement over an external session (FRR)
// and an internal one (BIRD).
func TestAdvertisementFields(t *testing.T) {
	type row struct {
		name     string
		spec     []string
		route    func(external bool) func(router.Route) error
		prefixes []netip.Prefix // default: host routes
	}
	rows := []row{
		{name: "no attributes", route: func(external bool) func(router.Route) error {
			return func(r router.Route) error {
				return errors.Join(checkCommunities(r.Communities, nil), checkCommunities(r.LargeCommunities, nil), checkPrepended(r, external, 1), checkMED(r, nil))
			}
		}},
		{
			name: "communities by number, alias and well-known name",
			spec: []string{"communities: ['64512:100', 'large:64512:1:2', vpn, big, NO_EXPORT, GRACEFUL_SHUTDOWN]"},
			route: forBoth(func(r router.Route) error {
				return errors.Join(checkCommunities(r.Communities, []string{"64512:100", "64512:7", "65535:0", "65535:65281"}), checkCommunities(r.LargeCommunities, []string{"64512:1:2", "64512:8:9"}))
			}),
		},
		{
			name: "localPref, only for internal routers", spec: []string{"localPref: 321"},
			route: func(external bool) func(router.Route) error {
				return func(r router.Route) error {
					received := r.LocalPref != nil && *r.LocalPref == 321
					return checkEqual("whether the router received the localPref", received, !external)
				}
			},
		},
		{
			name: "med", spec: []string{"med: 50"},
			route: forBoth(func(r router.Route) error { fifty := uint32(50); return checkMED(r, &fifty) }),
		},
		{
			name: "asPathPrepend, only for external routers", spec: []string{"asPathPrepend: 3"},
			route: func(external bool) func(router.Route) error {
				return func(r router.Route) error { return checkPrepended(r, external, 4) }
			},
		},
		{
			name: "weighted", spec: []string{"weighted: endpoints"},
			route: forBoth(func(r router.Route) error {
				return checkEqual("link bandwidth for one endpoint", r.LinkBandwidth, 125_000)
			}),
		},
		{
			name: "aggregationLength and aggregationLengthV6", spec: []string{"aggregationLength: 26", "aggregationLengthV6: 122"}, route: forBoth(anyRoute),
			prefixes: []netip.Prefix{netip.MustParsePrefix("198.51.100.0/26"), netip.MustParsePrefix("2001:db8:51::/122")},
		},
	}
	ctx := testContext(t)
	addresses := service(ctx, t, "fields")
	create(ctx, t, `
apiVersion: metallb.io/v1beta1
kind: Community
metadata: {name: aliases}
spec:
  communities:
  - {name: vpn, value: "64512:7"}
  - {name: big, value: "large:64512:8:9"}
`)
	configure(ctx, t, frr, router.Neighbour{Address: node1.V4, ASN: nodesASN, DualStack: true})
	configure(ctx, t, bird, router.Neighbour{Address: node1.V4, ASN: routerASN, DualStack: true})
	create(ctx, t, externalPeer("external", lab.AddressesOf(lab.Router).V4, "dualStackAddressFamily: true", onNode("node1")))
	create(ctx, t, bgpPeer("internal", lab.AddressesOf(lab.Router2).V4, "myASN: 64513", "peerASN: 64513", "dualStackAddressFamily: true", onNode("node1")))
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			ctx := testContext(t)
			create(ctx, t, bgpAdvertisement("fields", row.spec...))
			if row.prefixes == nil {
				row.prefixes = []netip.Prefix{hostPrefix(addresses[0]), hostPrefix(addresses[1])}
			}
			for _, prefix := range row.prefixes {
				awaitRoutes(ctx, t, frr, prefix, []netip.Addr{node1.V4}, row.route(true))
				awaitRoutes(ctx, t, bird, prefix, []netip.Addr{node1.V4}, row.route(false))
			}
		})
	}
}

func forBoth(check func(router.Route) error) func(bool) func(router.Route) error {
	return func(bool) func(router.Route) error { return check }
}

func checkCommunities(got, wanted []string) error {
	if !slices.Equal(got, wanted) {
		return fmt.Errorf("communities are %v, want %v", got, wanted)
	}
	return nil
}

func checkMED(r router.Route, wanted *uint32) error {
	// If a route has no MED, FRR and BIRD do not show a default value.
	if (r.MED == nil) != (wanted == nil) || (wanted != nil && *r.MED != *wanted) {
		return fmt.Errorf("the MED is %v, want %v", r.MED, wanted)
	}
	return nil
}

// checkPrepended checks the AS path. Over an external session, the path must contain the nodes' ASN
// the given number of times. Over an internal session, the path must be empty.
func checkPrepended(r router.Route, external bool, times int) error {
	var wanted []uint32
	if external {
		wanted = slices.Repeat([]uint32{nodesASN}, times)
	}
	return checkPath(r, wanted)
}

func TestAggregateRemainsUntilTheLastServiceIsDeleted(t *testing.T) {
	ctx := testContext(t)
	peerWithAllNodes(ctx, t, frr, "frr")
	create(ctx, t, bgpAdvertisement("aggregate", "aggregationLength: 24"))
	service(ctx, t, "first")
	service(ctx, t, "second")
	aggregate := netip.MustParsePrefix("198.51.100.0/24")
	awaitRoutes(ctx, t, frr, aggregate, nodeAddresses(), anyRoute)
	deleteService(t, "first")
	checkRouteRemains(ctx, t, frr, aggregate)
	deleteService(t, "second")
	awaitRoutes(ctx, t, frr, aggregate, nil, anyRoute)
}

// checkRouteRemains checks that an earlier change does not remove the route. It adds and removes a
// marker route. The speakers process changes in order, so when the marker route appears, they have
// also processed the earlier change.
func checkRouteRemains(ctx context.Context, t *testing.T, r bgpRouter, prefix netip.Prefix) {
	t.Helper()
	marker := service(ctx, t, "marker")
	create(ctx, t, bgpAdvertisement("marker"))
	awaitRoutes(ctx, t, r, hostPrefix(marker[0]), nodeAddresses(), anyRoute)
	awaitRoutes(ctx, t, r, prefix, nodeAddresses(), anyRoute)
	deleteService(t, "marker")
	awaitRoutes(ctx, t, r, hostPrefix(marker[0]), nil, anyRoute)
}

// TestAdvertisementSelectors checks which nodes advertise the Service "selected" to each router.
func TestAdvertisementSelectors(t *testing.T) {
	rows := []struct {
		name      string
		spec      []string
		frr, bird []netip.Addr
	}{
		{"all peers and nodes", nil, nodeAddresses(), nodeAddresses()},
		{"some peers", []string{"peers: [bird]"}, nil, nodeAddresses()},
		{"some nodes", []string{onNode("node2")}, []netip.Addr{node2.V4}, []netip.Addr{node2.V4}},
		{"pools by label", []string{"ipAddressPoolSelectors: [{matchLabels: {kind: routed}}]"}, nodeAddresses(), nodeAddresses()},
		{"a label that matches no pool", []string{"ipAddressPoolSelectors: [{matchLabels: {kind: other}}]"}, nil, nil},
		{"another pool", []string{"ipAddressPools: [other]"}, nil, nil},
		{"Services by label", []string{"serviceSelectors: [{matchLabels: {tier: gold}}]"}, nodeAddresses(), nodeAddresses()},
		{"other Services by label", []string{"serviceSelectors: [{matchLabels: {tier: tin}}]"}, nil, nil},
	}
	ctx := testContext(t)
	peerWithAllNodes(ctx, t, frr, "frr")
	peerWithAllNodes(ctx, t, bird, "bird")
	selected := service(ctx, t, "selected", withLabel("tier", "gold"))
	marker := service(ctx, t, "marker", withLabel("tier", "marker"))
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			ctx := testContext(t)
			create(ctx, t, bgpAdvertisement("selected", row.spec...))
			// When the marker route appears, the speakers have also processed the advertisement
			// "selected", so the test can check its routes.
			create(ctx, t, bgpAdvertisement("marker", "serviceSelectors: [{matchLabels: {tier: marker}}]"))
			for r, from := range map[bgpRouter][]netip.Addr{frr: row.frr, bird: row.bird} {
				awaitRoutes(ctx, t, r, hostPrefix(marker[0]), nodeAddresses(), anyRoute)
				awaitRoutes(ctx, t, r, hostPrefix(selected[0]), from, anyRoute)
			}
		})
	}
}
