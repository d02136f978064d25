package plan_test

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// sharing returns a Service that has a sharing key, and endpoints on the given nodes. A lower
// creation time makes the Service older.
func sharing(name string, created int, addresses []netip.Addr, nodes ...lb.NodeName) plan.ServiceEndpoints {
	s := plan.ServiceEndpoints{Service: lb.Service{
		Key:       lb.ServiceKey{Namespace: "default", Name: name},
		Addresses: addresses, Pool: "blue",
		Created: time.Unix(int64(created), 0),
		Request: lb.Request{SharingKey: "key", HasSharingKey: true},
	}}
	for _, n := range nodes {
		s.Endpoints = append(s.Endpoints, lb.Endpoint{Node: n, Serving: true}, lb.Endpoint{Node: n, Serving: true, IPv6: true})
	}
	return s
}

func local(s plan.ServiceEndpoints) plan.ServiceEndpoints {
	s.Service.LocalTraffic = true
	return s
}

// announced returns, for each address, which nodes announce it for which Services.
func announced(view plan.View, group []plan.ServiceEndpoints) map[string][]string {
	out := map[string][]string{}
	for _, n := range view.Nodes {
		view.Node = n.Name
		for i, v := range plan.New(view).Layer2(group) {
			for _, a := range v.Announcements {
				at := a.Address.String()
				out[at] = append(out[at], fmt.Sprintf("%s for %s", n.Name, group[i].Service.Key.Name))
			}
		}
	}
	return out
}

// The election prefers node-b for 10.0.0.1 and 10.0.0.2, and node-a for 2001:db8::5.
func TestSharedAddressesHaveOneOwner(t *testing.T) {
	four, six, both := addrs("10.0.0.1"), addrs("2001:db8::5"), addrs("10.0.0.1", "2001:db8::5")
	for _, c := range []struct {
		name  string
		group []plan.ServiceEndpoints
		want  map[string][]string
	}{
		{
			"one Service: its first address decides",
			[]plan.ServiceEndpoints{sharing("six", 1, six, "node-a")},
			map[string][]string{"2001:db8::5": {"node-a for six"}},
		},
		{
			"two Services: the first address of the older Service decides",
			[]plan.ServiceEndpoints{sharing("both", 1, both, "node-a"), sharing("six", 2, six, "node-a")},
			map[string][]string{"10.0.0.1": {"node-b for both"}, "2001:db8::5": {"node-b for both", "node-b for six"}},
		},
		{
			"the order of creation matters",
			[]plan.ServiceEndpoints{sharing("both", 2, both, "node-a"), sharing("six", 1, six, "node-a")},
			map[string][]string{"10.0.0.1": {"node-b for both"}, "2001:db8::5": {"node-a for both", "node-a for six"}},
		},
		{
			"the order of the addresses may differ",
			[]plan.ServiceEndpoints{sharing("both", 1, both, "node-a"), sharing("htob", 1, addrs("2001:db8::5", "10.0.0.1"), "node-a")},
			map[string][]string{"10.0.0.1": {"node-b for both", "node-b for htob"}, "2001:db8::5": {"node-b for both", "node-b for htob"}},
		},
		{
			"Services that are linked through a third Service have one owner",
			[]plan.ServiceEndpoints{sharing("x", 1, addrs("10.0.0.2", "2001:db8::5"), "node-a"), sharing("y", 2, both, "node-a"), sharing("z", 3, four, "node-a")},
			map[string][]string{"10.0.0.2": {"node-b for x"}, "2001:db8::5": {"node-b for x", "node-b for y"}, "10.0.0.1": {"node-b for y", "node-b for z"}},
		},
		{
			"a Service without endpoints still counts as the oldest",
			[]plan.ServiceEndpoints{sharing("both", 1, both), sharing("six", 2, six, "node-a")},
			map[string][]string{"2001:db8::5": {"node-b for six"}},
		},
		{
			"with externalTrafficPolicy Local, a node with endpoints of all Services wins",
			[]plan.ServiceEndpoints{local(sharing("tcp", 1, four, "node-b", "node-c")), local(sharing("udp", 2, four, "node-a", "node-c"))},
			map[string][]string{"10.0.0.1": {"node-c for tcp", "node-c for udp"}},
		},
		{
			"with externalTrafficPolicy Local, the node with endpoints of the most Services wins",
			[]plan.ServiceEndpoints{local(sharing("tcp", 1, four, "node-a")), local(sharing("udp", 2, four, "node-a")), local(sharing("web", 3, four, "node-b"))},
			map[string][]string{"10.0.0.1": {"node-a for tcp", "node-a for udp"}},
		},
		{
			"with externalTrafficPolicy Local, the lowest hash wins if the nodes serve equally many Services",
			[]plan.ServiceEndpoints{local(sharing("tcp", 1, four, "node-a")), local(sharing("udp", 2, four, "node-b"))},
			map[string][]string{"10.0.0.1": {"node-b for udp"}},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			if diff := cmp.Diff(c.want, announced(newCluster().view, c.group)); diff != "" {
				t.Errorf("announced (-want +got):\n%s", diff)
			}
		})
	}
}

func TestOwnerWithoutLocalEndpoints(t *testing.T) {
	c := newCluster()
	group := []plan.ServiceEndpoints{local(sharing("tcp", 1, addrs("10.0.0.1"), "node-a")), local(sharing("udp", 2, addrs("10.0.0.1"), "node-b"))}
	want := "notOwner: node node-b announces the shared address, but cannot serve this Service"
	for _, n := range abc {
		v := c.view
		v.Node = n
		if got := describe(plan.New(v).Layer2(group)[0]); got != want {
			t.Errorf("%s: %q, want %q", n, got, want)
		}
	}
}

// randomGroup returns Services that share a few addresses.
func randomGroup(r *rand.Rand, c randomized) []plan.ServiceEndpoints {
	pool := addrs("10.0.0.1", "10.0.0.2", "2001:db8::1", "2001:db8::2")
	var group []plan.ServiceEndpoints
	for i := range 1 + r.IntN(4) {
		svc := randomService(r, i)
		svc.Addresses, svc.Created = nil, time.Unix(int64(r.IntN(3)), 0)
		for _, p := range r.Perm(len(pool))[:1+r.IntN(2)] {
			svc.Addresses = append(svc.Addresses, pool[p])
		}
		s := plan.ServiceEndpoints{Service: svc}
		for range r.IntN(4) {
			s.Endpoints = append(s.Endpoints, lb.Endpoint{Node: pick(r, c.view.Nodes...).Name, Serving: r.IntN(3) > 0, IPv6: r.IntN(2) > 0})
		}
		group = append(group, s)
	}
	return group
}

func TestEachAddressHasOneNode(t *testing.T) {
	for seed := range uint64(rounds) {
		r := rand.New(rand.NewPCG(seed, 4))
		c := randomCluster(r)
		c.view.Config.Pools[0].Ranges = append(c.view.Config.Pools[0].Ranges, ranged("2001:db8::", "2001:db8::ff"))
		group := randomGroup(r, c)
		owner := map[netip.Addr]lb.NodeName{}
		for _, n := range c.view.Nodes {
			for _, v := range c.on(n.Name).Layer2(group) {
				for _, a := range v.Announcements {
					if other, taken := owner[a.Address]; taken && other != n.Name {
						t.Errorf("seed %d: %s is announced by %s and %s", seed, a.Address, other, n.Name)
					}
					owner[a.Address] = n.Name
				}
			}
		}
		shuffled := shuffle(r, group)
		for i, v := range c.on(c.view.Nodes[0].Name).Layer2(shuffled) {
			before := slices.IndexFunc(group, func(s plan.ServiceEndpoints) bool { return s.Service.Key == shuffled[i].Service.Key })
			if want := c.on(c.view.Nodes[0].Name).Layer2(group)[before]; !v.Equal(want) {
				t.Errorf("seed %d: %s: %+v, in another order %+v", seed, shuffled[i].Service.Key, want, v)
			}
		}
	}
}

func TestGroups(t *testing.T) {
	x := plan.NewAddressIndex()
	name := func(n string) lb.ServiceKey { return lb.ServiceKey{Namespace: "default", Name: n} }
	check := func(of string, want ...string) {
		t.Helper()
		var got []string
		for _, k := range x.Group(name(of)) {
			got = append(got, k.Name)
		}
		if !slices.Equal(got, want) {
			t.Errorf("group of %s: %v, want %v", of, got, want)
		}
	}
	check("unknown", "unknown")
	x.Set(name("x"), addrs("10.0.0.1", "2001:db8::1"))
	x.Set(name("y"), addrs("2001:db8::1", "10.0.0.2"))
	x.Set(name("z"), addrs("10.0.0.2"))
	x.Set(name("alone"), addrs("10.0.0.3"))
	check("z", "x", "y", "z")
	check("alone", "alone")
	x.Set(name("y"), addrs("10.0.0.2"))
	check("x", "x")
	check("y", "y", "z")
	x.Set(name("z"), nil)
	check("y", "y")
	check("z", "z")
}

// TestGroupsAgainstSearch compares the index with a search through all Services.
func TestGroupsAgainstSearch(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	x, addresses := plan.NewAddressIndex(), map[lb.ServiceKey][]netip.Addr{}
	for range 2000 {
		key := lb.ServiceKey{Name: fmt.Sprint(r.IntN(12))}
		addresses[key] = nil
		for range r.IntN(3) {
			addresses[key] = append(addresses[key], netip.AddrFrom4([4]byte{10, 0, 0, byte(r.IntN(12))}))
		}
		x.Set(key, addresses[key])
		of := lb.ServiceKey{Name: fmt.Sprint(r.IntN(12))}
		if diff := cmp.Diff(search(addresses, of), x.Group(of)); diff != "" {
			t.Fatalf("group of %s (-want +got):\n%s", of, diff)
		}
	}
}

func search(addresses map[lb.ServiceKey][]netip.Addr, of lb.ServiceKey) []lb.ServiceKey {
	group := map[lb.ServiceKey]bool{of: true}
	for grown := true; grown; {
		grown = false
		for k, addrs := range addresses {
			for m := range group {
				meets := slices.ContainsFunc(addrs, func(a netip.Addr) bool { return slices.Contains(addresses[m], a) })
				if meets && !group[k] {
					group[k], grown = true, true
				}
			}
		}
	}
	var out []lb.ServiceKey
	for k := range group {
		out = append(out, k)
	}
	slices.SortFunc(out, lb.ServiceKey.Compare)
	return out
}
