package plan_test

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

func named(name string) lb.ServiceKey { return lb.ServiceKey{Namespace: "default", Name: name} }

func advertised(prefix string, a lb.Attributes, peers ...lb.PeerName) lb.AdvertisedRoute {
	return lb.AdvertisedRoute{Peers: peers, Route: lb.Route{Prefix: netip.MustParsePrefix(prefix), Attributes: a}}
}

// routesByPeer describes the routes of each peer.
func routesByPeer(sessions []lb.Session) map[lb.PeerName][]string {
	out := map[lb.PeerName][]string{}
	for _, s := range sessions {
		out[s.Peer.Name] = []string{}
		for _, r := range s.Routes {
			out[s.Peer.Name] = append(out[s.Peer.Name], describeRoute(r))
		}
	}
	return out
}

func TestRoutesOfServicesAreMerged(t *testing.T) {
	const net, one, other = "10.0.0.0/24", "10.0.0.1/32", "10.0.1.0/24"
	community := func(c ...lb.Community) lb.Attributes { return lb.Attributes{Communities: c} }
	peers := []lb.Peer{{Name: "spine"}, {Name: "tor"}}
	r := plan.NewRoutes()
	for _, step := range []struct {
		name string
		do   func()
		want map[lb.PeerName][]string
	}{
		{"no Service", func() {}, map[lb.PeerName][]string{"spine": {}, "tor": {}}},
		{"one Service", func() {
			r.Set(named("a"), []lb.AdvertisedRoute{advertised(net, community(1), "spine", "tor"), advertised(one, community(), "tor")})
		}, map[lb.PeerName][]string{"spine": {"10.0.0.0/24 0:1"}, "tor": {"10.0.0.0/24 0:1", "10.0.0.1/32"}}},
		{"another Service with the same prefix, for one peer", func() {
			r.Set(named("b"), []lb.AdvertisedRoute{advertised(net, community(1, 2), "tor")})
		}, map[lb.PeerName][]string{"spine": {"10.0.0.0/24 0:1"}, "tor": {"10.0.0.0/24 0:1 0:2", "10.0.0.1/32"}}},
		{"the first Service changes", func() {
			r.Set(named("a"), []lb.AdvertisedRoute{advertised(net, community(3), "spine", "tor"), advertised(other, community(), "spine")})
		}, map[lb.PeerName][]string{"spine": {"10.0.0.0/24 0:3", "10.0.1.0/24"}, "tor": {"10.0.0.0/24 0:1 0:2 0:3"}}},
		{"the first Service is deleted", func() { r.Set(named("a"), nil) }, map[lb.PeerName][]string{"spine": {}, "tor": {"10.0.0.0/24 0:1 0:2"}}},
		{"the second Service is deleted", func() { r.Set(named("b"), nil) }, map[lb.PeerName][]string{"spine": {}, "tor": {}}},
		{"one Service has two routes for one prefix", func() {
			r.Set(named("a"), []lb.AdvertisedRoute{advertised(net, community(1), "tor"), advertised(net, community(2), "tor")})
		}, map[lb.PeerName][]string{"spine": {}, "tor": {"10.0.0.0/24 0:1 0:2"}}},
		{"the Service with two routes is deleted", func() { r.Set(named("a"), nil) }, map[lb.PeerName][]string{"spine": {}, "tor": {}}},
	} {
		step.do()
		if diff := cmp.Diff(step.want, routesByPeer(r.Sessions(peers))); diff != "" {
			t.Errorf("%s (-want +got):\n%s", step.name, diff)
		}
	}
}

func TestMergedRouteHasThePreferredAttributes(t *testing.T) {
	low, high := uint32(5), uint32(9)
	large := func(n uint32) []lb.LargeCommunity { return []lb.LargeCommunity{{Global: n}} }
	for name, tc := range map[string]struct {
		a, b lb.Attributes
		want string
	}{
		"the highest localPref":         {lb.Attributes{LocalPref: 100}, lb.Attributes{LocalPref: 200}, "pref 200"},
		"a localPref wins over none":    {lb.Attributes{LocalPref: 50}, lb.Attributes{}, "pref 50"},
		"the lowest MED":                {lb.Attributes{MED: &low}, lb.Attributes{MED: &high}, "med 5"},
		"a missing MED wins":            {lb.Attributes{MED: &low}, lb.Attributes{}, ""},
		"the fewest prepended ASNs":     {lb.Attributes{Prepend: 3}, lb.Attributes{Prepend: 2}, "prepend 2"},
		"the highest weight":            {lb.Attributes{Weight: 2}, lb.Attributes{Weight: 3}, "weight 3"},
		"the large communities of both": {lb.Attributes{LargeCommunities: large(2)}, lb.Attributes{LargeCommunities: large(1)}, "large:1:0:0 large:2:0:0"},
	} {
		t.Run(name, func(t *testing.T) {
			for _, order := range [][]lb.Attributes{{tc.a, tc.b}, {tc.b, tc.a}} {
				r := plan.NewRoutes()
				r.Set(named("a"), []lb.AdvertisedRoute{advertised("10.0.0.0/24", order[0], "tor")})
				r.Set(named("b"), []lb.AdvertisedRoute{advertised("10.0.0.0/24", order[1], "tor")})
				got := routesByPeer(r.Sessions([]lb.Peer{{Name: "tor"}}))["tor"]
				want := "10.0.0.0/24"
				if tc.want != "" {
					want += " " + tc.want
				}
				if !slices.Equal(got, []string{want}) {
					t.Errorf("routes %q, want %q", got, want)
				}
			}
		})
	}
}

func randomRoutes(r *rand.Rand) []lb.AdvertisedRoute {
	var out []lb.AdvertisedRoute
	for range r.IntN(4) {
		a := lb.Attributes{LocalPref: uint32(r.IntN(3)), Prepend: r.IntN(3), Communities: pick(r, nil, []lb.Community{1}, []lb.Community{1, 2}, []lb.Community{2})}
		peers := pick(r, []lb.PeerName{"spine"}, []lb.PeerName{"tor"}, []lb.PeerName{"spine", "tor"})
		out = append(out, advertised(fmt.Sprintf("10.0.%d.0/24", r.IntN(6)), a, peers...))
	}
	return out
}

// The sessions depend only on the current routes of all Services. Later calls do not change the
// sessions that an earlier call returned.
func TestSessionsDoNotDependOnHistory(t *testing.T) {
	peers := []lb.Peer{{Name: "spine"}, {Name: "tor"}, {Name: "new"}}
	for seed := range uint64(rounds) {
		r := rand.New(rand.NewPCG(seed, 2))
		kept, now := plan.NewRoutes(), map[lb.ServiceKey][]lb.AdvertisedRoute{}
		var returned [][]lb.Session
		var before []map[lb.PeerName][]string
		for range 20 {
			key := named(fmt.Sprintf("service-%d", r.IntN(5)))
			now[key] = randomRoutes(r)
			kept.Set(key, now[key])
			got := kept.Sessions(peers[:2+r.IntN(2)])
			returned, before = append(returned, got), append(before, routesByPeer(got))

			fresh := plan.NewRoutes()
			for key, routes := range now { // in any order
				fresh.Set(key, routes)
			}
			if diff := cmp.Diff(routesByPeer(fresh.Sessions(peers)), routesByPeer(kept.Sessions(peers))); diff != "" {
				t.Fatalf("seed %d (-fresh +kept):\n%s", seed, diff)
			}
		}
		for i, sessions := range returned {
			if diff := cmp.Diff(before[i], routesByPeer(sessions)); diff != "" {
				t.Fatalf("seed %d: a returned session changed (-before +after):\n%s", seed, diff)
			}
		}
	}
}

func TestPeerThatReturnsGetsItsRoutes(t *testing.T) {
	r := plan.NewRoutes()
	r.Set(named("a"), []lb.AdvertisedRoute{advertised("10.0.0.0/24", lb.Attributes{}, "tor")})
	r.Sessions(nil)
	want := map[lb.PeerName][]string{"tor": {"10.0.0.0/24"}}
	if diff := cmp.Diff(want, routesByPeer(r.Sessions([]lb.Peer{{Name: "tor"}}))); diff != "" {
		t.Errorf("routes (-want +got):\n%s", diff)
	}
}

// largeRoutes returns the routes of 10,000 Services, each advertised to two peers.
func largeRoutes() (*plan.Routes, []lb.Peer, func(i int) lb.ServiceKey, func(i int) []lb.AdvertisedRoute) {
	key := func(i int) lb.ServiceKey { return named(fmt.Sprintf("service-%d", i)) }
	routes := func(i int) []lb.AdvertisedRoute {
		prefix := netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)}), 32)
		return []lb.AdvertisedRoute{{Peers: []lb.PeerName{"spine", "tor"}, Route: lb.Route{Prefix: prefix}}}
	}
	r := plan.NewRoutes()
	for i := range 10_000 {
		r.Set(key(i), routes(i))
	}
	return r, []lb.Peer{{Name: "spine"}, {Name: "tor"}}, key, routes
}

func BenchmarkSessionsWhenOneOf10000ServicesChanged(b *testing.B) {
	r, peers, key, routes := largeRoutes()
	r.Sessions(peers)
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		if i%2 == 0 {
			r.Set(key(i%10_000), nil)
		} else {
			r.Set(key((i-1)%10_000), routes((i-1)%10_000))
		}
		r.Sessions(peers)
	}
}

func BenchmarkSessionsOf10000Services(b *testing.B) {
	b.ReportAllocs()
	for b.Loop() {
		r, peers, _, _ := largeRoutes()
		r.Sessions(peers)
	}
}
