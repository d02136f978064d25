package podnetwork

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
)

// calicoBlocks has routes of BIRD, and pods outside the ranges of the Nodes.
func calicoBlocks(w *world, n int) {
	block := address("172.16.%d.64", n)
	w.nodes[n-1].Pods = []netip.Addr{block.Next()}
	w.routes = append(w.routes, route{to: netip.PrefixFrom(block, 26), gateway: ordinary(n), link: birdLink})
}

// birdLink marks the routes of BIRD in a world.
const birdLink = 12

func ipip(w *world, n int) {
	calicoBlocks(w, n)
	w.routes[len(w.routes)-1].onLink = true
}

// routeFamily returns the reader of node 1, which shares a network with nodes 2 and 3.
func (w *world) routeFamily() *routeFamily {
	w.routes = append(w.routes, route{to: netip.MustParsePrefix("192.0.2.0/30")})
	birdRoutes := func(bool) map[netip.Addr]route {
		found := map[netip.Addr]route{}
		for _, r := range w.routes {
			if r.link == birdLink {
				found[r.gateway] = r
			}
		}
		return found
	}
	return &routeFamily{surveyor: w.family.surveyor, birdRoutes: birdRoutes}
}

// withdraw deletes the routes to the pods of node n.
func (w *world) withdraw(n int) {
	w.routes = slices.DeleteFunc(w.routes, func(r route) bool {
		return r.gateway == ordinary(n) || r.gateway == tunnel(n)
	})
}

func TestWhichRoutesAreMissing(t *testing.T) {
	for _, c := range []struct {
		name      string
		size      int
		plugin    plugin
		withdrawn []int
		edit      func(*world)
		want      string
	}{
		{"all are there", 3, hostGateway, nil, nil, "direct"},
		{"one is gone", 3, hostGateway, []int{2}, nil, "direct; missing for node2"},
		{"VXLAN", 3, vxlan, []int{2}, nil, "tunneled; missing for node2"},
		{"IPIP", 3, ipip, []int{2}, nil, "tunneled; missing for node2"},
		{"Calico's blocks", 3, calicoBlocks, []int{2}, nil, "direct; missing for node2"},
		{"only that node has pods", 3, calicoBlocks, []int{2}, func(w *world) { w.nodes[2].Pods = nil }, "direct; missing for node2"},
		{"an endpoint outside the blocks", 3, calicoBlocks, nil, func(w *world) { w.nodes[1].Pods[0] = bridge(9) }, "direct"},
		{"two nodes", 2, hostGateway, []int{2}, nil, "none; missing for node2"},
		{"a node without serving pods", 3, hostGateway, []int{2}, func(w *world) { w.nodes[1].Pods = nil }, "direct"},
		{"pods with hostNetwork", 3, hostGateway, []int{2}, func(w *world) { w.nodes[1].Pods[0] = ordinary(2) }, "direct"},
		{"a node that is not Ready", 3, hostGateway, []int{2}, func(w *world) { w.nodes[1].Ready = false }, "direct"},
		{"the router serves another subnet", 5, hostGateway, []int{4, 5}, nil, "direct"},
		{"another subnet has routes", 5, hostGateway, []int{4}, nil, "direct; missing for node4"},
		{"only the default route", 3, defaultRoute, nil, nil, "none"},
		{"one route for all pods", 3, wireguard, nil, nil, "none"},
		{"one route with a gateway", 3, unknown, nil, nil, "direct"},
		{"Cilium", 3, hostGateway, []int{2}, func(w *world) { w.cilium = true }, "none"},
	} {
		w := newWorld(c.size, c.plugin)
		for _, n := range c.withdrawn {
			w.withdraw(n)
		}
		if c.edit != nil {
			c.edit(w)
		}
		if got, _ := w.routeFamily().read(w.nodes, 0); got.String() != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// The route to a node that has just joined may come later than its first pod.
func TestAMissingRouteCountsLateAndEndsAtOnce(t *testing.T) {
	w := newWorld(3, hostGateway)
	f := w.routeFamily()
	expect := func(now fitness.Time, want string, wantWaits bool) {
		t.Helper()
		if got, waits := f.read(w.nodes, now); got.String() != want || waits != wantWaits {
			t.Errorf("after %s: got %q and %t, want %q and %t", now, got, waits, want, wantWaits)
		}
	}
	expect(0, "direct", false)
	w.withdraw(2)
	expect(time.Minute, "direct", true)
	expect(time.Minute+routePatience-1, "direct", true)
	expect(time.Minute+routePatience, "direct; missing for node2", false)
	hostGateway(w, 2)
	expect(2*time.Minute, "direct", false)
	w.withdraw(2)
	expect(3*time.Minute, "direct", true)
}
