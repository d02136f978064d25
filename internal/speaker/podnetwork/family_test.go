package podnetwork

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// world is a cluster as node 1 sees it. Node N has the address 192.0.2.N, the range 10.244.N.0/24,
// and a pod.
type world struct {
	nodes  []Node
	routes []route
	// answers has the addresses that answer pings.
	answers map[netip.Addr]bool
	// refuses has the addresses that answer TCP.
	refuses []netip.Addr
	ends    map[netip.Addr]netip.Addr
	cilium  bool
	pinged  []netip.Addr
	family  *family
	now     fitness.Time
	seen    []fitness.Evidence
}

func address(format string, n int) netip.Addr { return netip.MustParseAddr(fmt.Sprintf(format, n)) }
func ordinary(n int) netip.Addr               { return address("192.0.2.%d", n) }
func tunnel(n int) netip.Addr                 { return address("10.244.%d.0", n) }
func bridge(n int) netip.Addr                 { return address("10.244.%d.1", n) }
func rangeOf(n int) netip.Prefix              { return netip.PrefixFrom(tunnel(n), 24) }
func own(a netip.Addr) route                  { return route{to: netip.PrefixFrom(a, 32), local: true} }

// plugin sets up the way to node n.
type plugin func(w *world, n int)

func vxlan(w *world, n int) {
	w.routes = append(w.routes, own(tunnel(1)), route{to: rangeOf(n), gateway: tunnel(n)})
	w.answers[tunnel(n)] = true
}

func wireguard(w *world, n int) {
	w.routes = append(w.routes, own(tunnel(1)), route{to: netip.MustParsePrefix("10.244.0.0/16")})
	w.answers[tunnel(n)] = true
}

func hostGateway(w *world, n int) {
	w.routes = append(w.routes, own(bridge(1)), route{to: rangeOf(n), gateway: ordinary(n)})
	w.answers[bridge(n)] = true
}

func defaultRoute(w *world, n int) {
	w.routes = append(w.routes, own(bridge(1)))
	w.answers[bridge(n)] = true
}

// ownBlocks ignores the ranges of the Nodes.
func ownBlocks(w *world, n int) {
	end := address("172.16.%d.64", n)
	w.nodes[n-1].Pods = []netip.Addr{end.Next()}
	w.routes = append(w.routes, route{to: netip.PrefixFrom(end, 26), gateway: end})
	w.answers[end] = true
}

// hostRoutes also has a route to each far end of the tunnel.
func hostRoutes(w *world, n int) {
	ownBlocks(w, n)
	w.routes = append(w.routes, route{to: netip.PrefixFrom(address("172.16.%d.64", n), 32)})
}

// unknownPods has nodes whose pods belong to no Service of Herald.
func unknownPods(w *world, n int) {
	hostRoutes(w, n)
	w.ends[ordinary(n)] = address("172.16.%d.64", n)
	w.nodes[n-1].Pods = nil
	w.nodes[n-1].PodRanges = nil
}

// secondBlocks has its pods in another block than the end of the tunnel.
func secondBlocks(w *world, n int) {
	unknownPods(w, n)
	block := address("172.17.%d.0", n)
	w.nodes[n-1].Pods = []netip.Addr{block.Next()}
	w.routes = append(w.routes, route{to: netip.PrefixFrom(block, 26), gateway: w.ends[ordinary(n)]})
}

// onlyRoutes gives the nodes no address in the pod network.
func onlyRoutes(w *world, n int) {
	w.routes = append(w.routes, route{to: rangeOf(n), gateway: ordinary(n)})
}

func unknown(w *world, n int) {
	gateway := address("10.0.%d.77", 1)
	w.nodes[n-1].Pods = []netip.Addr{address("10.0.%d.9", n)}
	w.routes = append(w.routes, own(gateway), route{to: netip.MustParsePrefix("10.0.0.0/16"), gateway: gateway})
}

func notStarted(*world, int) {}

func newWorld(size int, p plugin) *world {
	w := &world{answers: map[netip.Addr]bool{}, ends: map[netip.Addr]netip.Addr{}}
	for n := 1; n <= size; n++ {
		node := lb.Node{Name: lb.NodeName(fmt.Sprint("node", n)), Addresses: []netip.Addr{ordinary(n)}, PodRanges: []netip.Prefix{rangeOf(n)}}
		w.nodes = append(w.nodes, Node{Node: node, Ready: true, Pods: []netip.Addr{address("10.244.%d.9", n)}})
		w.answers[ordinary(n)] = true
	}
	w.start(p)
	s := surveyor{self: "node1", lookUp: w.lookUp, runsCilium: func() bool { return w.cilium }}
	s.tunnelEnds = func(bool) map[netip.Addr]netip.Addr { return w.ends }
	w.family = newFamily(s, func() []Node { return w.nodes }, w.ping, w.knock)
	return w
}

func (w *world) ping(to netip.Addr) {
	w.pinged = append(w.pinged, to)
	if w.answers[to] {
		w.family.addAnswer(to)
	}
}

func (w *world) knock(to netip.Addr) {
	if slices.Contains(w.refuses, to) {
		w.family.addAnswer(to)
	}
}

func (w *world) start(p plugin) {
	for n := 2; n <= len(w.nodes); n++ {
		p(w, n)
	}
}

func (w *world) lookUp(a netip.Addr) (best route) {
	for _, r := range w.routes {
		if r.to.Contains(a) && r.to.Bits() > best.to.Bits() {
			best = r
		}
	}
	return best
}

func (w *world) silence(addresses ...netip.Addr) {
	for _, a := range addresses {
		delete(w.answers, a)
	}
}

func (w *world) blockPodNetwork() {
	for a := range w.answers {
		w.answers[a] = netip.MustParsePrefix("192.0.2.0/24").Contains(a)
	}
}

// after lets time pass, and compares the changes of the evidence in that time.
func (w *world) after(t *testing.T, d time.Duration, want ...fitness.Evidence) {
	t.Helper()
	w.now += d
	w.seen = nil
	for w.family.due <= w.now {
		before := w.family.sensor.Evidence()
		w.family.step(w.family.due)
		if e := w.family.sensor.Evidence(); e != before {
			w.seen = append(w.seen, e)
		}
	}
	if !slices.Equal(w.seen, want) {
		t.Fatalf("until %s, the evidence became %q, want %q", w.now, w.seen, want)
	}
}

var checkable = map[string]plugin{
	"vxlan": vxlan, "wireguard": wireguard, "host-gw": hostGateway, "default route": defaultRoute, "own blocks": ownBlocks,
	"host routes": hostRoutes, "unknown pods": unknownPods, "second blocks": secondBlocks,
}

func TestABlockedNodeFailsInTimeAndRecovers(t *testing.T) {
	for name, p := range checkable {
		for _, size := range []int{2, 3, 20} {
			t.Run(fmt.Sprint(name, size), func(t *testing.T) {
				w := newWorld(size, p)
				w.after(t, firstAnswerTime, fitness.Works)
				w.pinged = nil
				w.after(t, time.Minute) // just after a ping, which is the worst moment
				if len(w.pinged) != 30 {
					t.Errorf("%d pings in a minute at rest", len(w.pinged))
				}
				w.blockPodNetwork()
				w.after(t, 7500*time.Millisecond, fitness.Faltering, fitness.Failed)
				w.after(t, time.Hour)
				w.start(p)
				w.after(t, 30*time.Second, fitness.Recovered, fitness.Works)
				for _, n := range w.nodes {
					if len(n.Pods) > 0 && slices.Contains(w.pinged, n.Pods[0]) {
						t.Errorf("the pod %s was pinged", n.Pods[0])
					}
				}
			})
		}
	}
}

func TestLostRoutesAreAFault(t *testing.T) {
	for _, p := range []plugin{vxlan, ownBlocks} {
		w := newWorld(3, p)
		w.after(t, time.Minute, fitness.Works)
		w.routes = nil
		w.blockPodNetwork()
		w.after(t, 8*time.Second, fitness.Faltering, fitness.Failed)
	}
}

func TestANodeIsSilentUntilItsPluginStarts(t *testing.T) {
	for _, size := range []int{2, 3} {
		w := newWorld(size, notStarted)
		w.after(t, firstAnswerTime, fitness.Silent)
		w.after(t, 25*time.Second)
		w.start(vxlan)
		w.after(t, 2*time.Second, fitness.Works)
	}
}

func TestTheFaultsOfOtherNodesDoNotCount(t *testing.T) {
	for name, silent := range map[string][]netip.Addr{
		"one is blocked":             {tunnel(2)},
		"the other is blocked":       {tunnel(3)},
		"one is dead":                {tunnel(2), ordinary(2)},
		"all are dead, or drop ICMP": {tunnel(2), ordinary(2), tunnel(3), ordinary(3)},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(3, vxlan)
			w.after(t, time.Minute, fitness.Works)
			w.silence(silent...)
			w.after(t, time.Hour)
		})
	}
}

// This node has to stay the witness against the other one.
func TestTheOnlyPeerBootsWithoutItsPlugin(t *testing.T) {
	w := newWorld(2, vxlan)
	w.after(t, time.Minute, fitness.Works)
	w.silence(tunnel(2), ordinary(2))
	w.after(t, 10*time.Second)
	w.answers[ordinary(2)] = true
	w.after(t, time.Hour)
}

func TestWhatCannotBeCheckedIsUnchecked(t *testing.T) {
	noICMP := newWorld(3, vxlan)
	clear(noICMP.answers)
	firewall := newWorld(2, vxlan)
	firewall.silence(tunnel(2))
	noPods := newWorld(3, hostGateway)
	noPods.nodes[1].Pods, noPods.nodes[2].Pods = nil, nil
	noPods.blockPodNetwork()
	hostNetwork := newWorld(2, notStarted)
	hostNetwork.nodes[1].Pods = []netip.Addr{ordinary(2)}
	for name, w := range map[string]*world{
		"one node": newWorld(1, vxlan), "an unknown plugin": newWorld(3, unknown), "this node drops ICMP": noICMP,
		"the only peer drops ICMP in its tunnel": firewall, "the peers have no bridge yet": noPods, "pods in the node's network": hostNetwork,
	} {
		t.Run(name, func(t *testing.T) { w.after(t, time.Hour) })
	}
}

func TestARouteEndsTheSilenceOfANodeThatCannotPing(t *testing.T) {
	w := newWorld(3, notStarted)
	clear(w.answers)
	w.after(t, time.Second, fitness.Silent)
	w.start(vxlan)
	clear(w.answers)
	w.after(t, time.Minute, fitness.Unchecked)
}

func TestAFilterForPingsIsNoFault(t *testing.T) {
	for name, answering := range map[string]string{"a NetworkPolicy closes the pods": "10.244.%d.0", "a firewall closes the nodes": "10.244.%d.9"} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(3, vxlan)
			w.after(t, time.Minute, fitness.Works)
			w.blockPodNetwork()
			w.refuses = []netip.Addr{address(answering, 2), address(answering, 3)}
			w.after(t, time.Hour)
			w.refuses = nil
			w.after(t, 8*time.Second, fitness.Faltering, fitness.Failed)
		})
	}
}

func TestTheBlameEndsWithTheLastPeer(t *testing.T) {
	w := newWorld(2, vxlan)
	w.after(t, time.Minute, fitness.Works)
	w.blockPodNetwork()
	w.after(t, time.Minute, fitness.Faltering, fitness.Failed)
	w.silence(ordinary(2))
	w.nodes[1].Ready = false
	w.after(t, time.Minute, fitness.Unchecked)
}

func TestAPodIsNotTakenForItsNode(t *testing.T) {
	for name, c := range map[string]struct {
		plugin plugin
		cilium bool
		want   []fitness.Evidence
	}{
		"Cilium, and this node has the second address by chance": {plugin: defaultRoute, cilium: true},
		"any plugin that is reached by the default route":        {plugin: func(w *world, n int) { w.answers[bridge(n)] = true }, want: []fitness.Evidence{fitness.Silent}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(3, c.plugin)
			w.cilium = c.cilium
			w.after(t, time.Minute, c.want...)
			w.silence(bridge(2), bridge(3))
			w.after(t, time.Hour)
		})
	}
}

func TestARouterOnThisNodeIsNoTunnel(t *testing.T) {
	w := newWorld(2, func(w *world, _ int) {
		w.routes = []route{{to: rangeOf(1)}, {to: netip.MustParsePrefix("10.244.0.0/14"), gateway: bridge(1)}}
		w.answers[bridge(1)] = true
	})
	w.after(t, time.Hour)
}

func TestAGatewayOnAnotherLinkIsNoTunnel(t *testing.T) {
	w := newWorld(2, hostRoutes)
	w.routes[1].link = 7
	w.after(t, time.Hour)
}

func TestRoutesShowWhetherAPluginWithoutATunnelHasStarted(t *testing.T) {
	w := newWorld(3, notStarted)
	expect := func(when string, want fitness.Evidence) {
		t.Helper()
		if got := w.family.evidence(); got != want {
			t.Errorf("%s, the evidence is %q, want %q", when, got, want)
		}
	}
	w.after(t, time.Second, fitness.Silent)
	expect("before the start", fitness.LacksPodRoutes)
	w.start(onlyRoutes)
	w.after(t, time.Second, fitness.Unchecked)
	expect("after the start", fitness.HasPodRoutes)
	w.routes = []route{{to: netip.MustParsePrefix("10.244.0.0/16")}}
	w.after(t, time.Second)
	expect("with pods in an attached network", fitness.Unchecked)
}
