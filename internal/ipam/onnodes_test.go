package ipam_test

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

// nodes returns a pool with both addresses of some nodes. Node n has 192.0.2.n and 2001:db8::n.
func nodes(name lb.PoolName, numbers ...int) lb.Pool {
	p := lb.Pool{Name: name, AutoAssign: true, Nodes: &lb.NodePool{Reserved: []lb.PortRange{{Protocol: "TCP", First: 22, Last: 22, Use: "SSH"}}}}
	for _, n := range numbers {
		for _, a := range addrs(fmt.Sprint("192.0.2.", n), fmt.Sprint("2001:db8::", n)) {
			p.Nodes.Addresses = append(p.Nodes.Addresses, lb.NodeAddress{Node: nodeName(n), Address: a})
		}
	}
	return p
}

func nodeName(n int) lb.NodeName { return lb.NodeName(fmt.Sprintf("n%02d", n)) }

func on(texts ...string) serviceOption { return func(s *lb.Service) { s.Ports = ports(texts...) } }

// controller is like cluster, but also keeps the lists of nodes in the statuses.
type controller struct {
	*cluster
	grace bool
}

func newController(pools ...lb.Pool) *controller {
	c := &controller{cluster: newCluster()}
	c.load(pools...)
	return c
}

func (c *controller) store(svc lb.Service, d lb.Decision) {
	var listed []netip.Addr
	if d.OnNodes {
		listed = c.allocator.ListNodes(svc, ipam.ListInput{}).Addresses
	}
	if !d.KeepStatus {
		svc.OnNodes, svc.NodeAddresses, svc.Foreign = d.OnNodes, listed, false
		c.write(svc, d)
	}
	c.last[svc.Key] = d
}

// apply creates a Service or changes its spec.
func (c *controller) apply(svc lb.Service) {
	if old, exists := c.services[svc.Key]; exists {
		svc.Addresses, svc.Pool, svc.OnNodes, svc.NodeAddresses = old.Addresses, old.Pool, old.OnNodes, old.NodeAddresses
		svc.OtherPools = old.OtherPools
	}
	c.services[svc.Key] = svc
	c.store(svc, c.allocator.Assign(svc))
	c.settle()
}

func (c *controller) settle() {
	for keys := c.allocator.NewlyAssigned(); len(keys) > 0; keys = c.allocator.NewlyAssigned() {
		for _, key := range keys {
			if svc, exists := c.services[key]; exists {
				c.store(svc, c.allocator.Assign(svc))
			}
		}
	}
}

func (c *controller) load(pools ...lb.Pool) {
	c.pools = pools
	all := c.inOrder()
	c.allocator.SetGrace(c.grace)
	for i, d := range c.allocator.Load(pools, false, all) {
		c.store(all[i], d)
	}
	c.settle()
}

func (c *controller) crash() {
	c.allocator = ipam.NewAllocator()
	c.load(c.pools...)
}

func (c *controller) remove(name string) {
	c.release(key(name))
	c.settle()
}

// want checks the addresses and the pool of a Service, and a part of its last message.
func (c *controller) want(t *testing.T, name, status, message string) {
	t.Helper()
	svc, d := c.services[key(name)], c.last[key(name)]
	if got := strings.TrimSpace(lb.JoinAddresses(svc.PublishedAddresses()) + " " + string(svc.Pool)); got != status || !strings.Contains(d.Message+d.ClearMessage, message) {
		t.Errorf("%s has %q with the message %q, want %q with %q", name, got, d.Message+d.ClearMessage, status, message)
	}
}

const bothNodes = "192.0.2.1,192.0.2.2 nodes"

func TestAPortBelongsToOneService(t *testing.T) {
	c := newController(nodes("nodes", 1, 2))
	for i, name := range []string{"first", "second", "third"} {
		c.apply(service(name, created(i)))
	}
	c.apply(service("udp", on("UDP/80")))
	c.apply(service("six", ipv6()))
	c.apply(service("git", on("TCP/22")))
	c.want(t, "first", bothNodes, `Assigned the addresses of the nodes of pool "nodes"`)
	c.want(t, "third", "", "port TCP/80 is in use by default/first")
	c.want(t, "udp", bothNodes, "")
	c.want(t, "six", "2001:db8::1,2001:db8::2 nodes", "")
	c.want(t, "git", "", "port TCP/22 is reserved for SSH")

	c.remove("first")
	c.want(t, "second", bothNodes, "")
	c.want(t, "third", "", "in use by default/second")
	c.apply(service("udp", on("UDP/80", "TCP/80")))
	c.want(t, "udp", "", "port TCP/80 is in use by default/second")
	c.crash()
	c.want(t, "second", bothNodes, "") // although "udp" is older

	allowing := nodes("nodes", 1, 2)
	allowing.Nodes.Allowed = []lb.PortRange{{First: 22, Last: 22}}
	c.load(allowing)
	c.want(t, "git", bothNodes, "")
}

func TestPoolsOfNodesFollowTheRulesOfOtherPools(t *testing.T) {
	shop := nodes("shop", 1)
	shop.ServiceAllocation = &lb.ServiceAllocation{Namespaces: []string{"shop"}}
	manual := nodes("manual", 3)
	manual.AutoAssign = false
	c := newController(shop, manual, pool("lan", "198.51.100.1"), nodes("nodes", 1, 2))
	c.apply(service("shop/web"))
	c.apply(service("shop/second"))
	c.apply(service("web"))
	c.apply(service("other", on("TCP/81")))
	c.apply(service("asks", requestsPool("manual")))
	c.apply(service("pinned", requests("192.0.2.2")))
	c.apply(service("both", on("TCP/82"), dual(lb.RequireDualStack)))
	c.want(t, "shop/web", "192.0.2.1 shop", "")
	c.want(t, "shop/second", "198.51.100.1 lan", "")
	c.want(t, "web", "", `pool "nodes": port TCP/80 is in use by shop/web; no available IPs in pool "lan"`)
	c.want(t, "other", bothNodes, "")
	c.want(t, "asks", "192.0.2.3 manual", "")
	c.want(t, "pinned", "192.0.2.2 nodes", "")
	c.want(t, "both", "192.0.2.1,192.0.2.2,2001:db8::1,2001:db8::2 nodes", "")

	c.apply(service("pinned", requests("192.0.2.99")))
	c.want(t, "pinned", "192.0.2.2 nodes", "it is in no pool")
	c.apply(service("other", on("TCP/81"), requestsPool("lan")))
	c.want(t, "other", bothNodes, "no available IPs")
	c.remove("web")
	c.apply(service("shop/second", on("TCP/83"), requestsPool("nodes")))
	c.want(t, "shop/second", bothNodes, "released 198.51.100.1")
	c.want(t, "other", "198.51.100.1 lan", `released the addresses of the nodes of pool "nodes"`)
}

func TestPoolsOfNodesChange(t *testing.T) {
	c := newController(nodes("a", 1), nodes("b", 2))
	c.apply(service("young", created(2)))
	c.apply(service("old", created(1)))
	c.load(nodes("a", 1), nodes("b", 1, 2))
	c.crash()
	c.want(t, "old", "192.0.2.2 b", "in use by default/young")
	c.want(t, "young", "192.0.2.1 a", "")
	c.remove("young")
	c.want(t, "old", "192.0.2.1,192.0.2.2 b", "")

	c.grace = true
	c.load(nodes("b"))
	c.want(t, "old", "192.0.2.1,192.0.2.2 b", "")
	if losers := ipam.Losers(c.pools, false, c.inOrder()); len(losers) != 1 {
		t.Errorf("without nodes, %s lose their addresses", losers)
	}
	c.load(pool("lan", "198.51.100.1"))
	c.want(t, "old", "192.0.2.1,192.0.2.2 b", "")
	c.load(pool("lan", "198.51.100.1"), nodes("nodes", 1, 2))
	c.want(t, "old", bothNodes, "")
	if losers := ipam.Losers([]lb.Pool{pool("lan", "198.51.100.1")}, false, c.inOrder()); len(losers) != 1 {
		t.Errorf("without the pool, %s lose their addresses", losers)
	}

	refused := nodes("nodes", 1, 2)
	refused.Nodes.Refusal = "IPVS"
	c.load(refused)
	c.want(t, "old", "nodes", "")

	c.load(nodes("nodes", 1, 2))
	c.load(pool("lan", "192.0.2.2-192.0.2.9"))
	c.want(t, "old", "192.0.2.1 nodes", "")
}

func TestARefusalOnlySuspendsAService(t *testing.T) {
	refused, spare := nodes("nodes", 1, 2), pool("spare", "198.51.100.1-198.51.100.9")
	refused.Nodes.Refusal = "IPVS"
	c := newController(nodes("nodes", 1, 2), spare)
	c.apply(service("web"))
	c.apply(service("pinned", on("TCP/81"), requests("192.0.2.2")))
	c.load(refused, spare)
	c.crash()
	c.want(t, "web", "nodes", "")
	list := c.allocator.ListNodes(c.services[key("web")], ipam.ListInput{})
	want(t, "the cause", fmt.Sprint(list.Reason, ": ", list.Message), "proxyUsesIPVS: IPVS")
	c.apply(service("new", on("TCP/82")))
	c.want(t, "new", "198.51.100.1 spare", "")
	c.load(nodes("nodes", 1, 2), spare)
	c.want(t, "web", bothNodes, "")
	c.want(t, "pinned", "192.0.2.2 nodes", "")
}

// edit changes the spec of a Service, but the controller does not look at it yet.
func (c *controller) edit(name string, change serviceOption) {
	svc := c.services[key(name)]
	change(&svc)
	c.services[svc.Key] = svc
}

func TestAnEditDuringAReloadTakesNoPort(t *testing.T) {
	for _, tc := range []struct {
		running       lb.Service
		edit          serviceOption
		status, older string
	}{
		{service("running", created(2), on("TCP/81")), on("TCP/80", "TCP/81"), bothNodes, ""},
		{service("running", created(2), ipv6()), dual(lb.RequireDualStack), "2001:db8::1,2001:db8::2 nodes", bothNodes},
	} {
		c := newController(nodes("nodes", 1, 2))
		c.apply(service("older", created(1)))
		c.apply(tc.running)
		c.edit("older", tc.edit)
		c.load(c.pools...)
		c.want(t, "running", tc.status, "")
		c.want(t, "older", tc.older, "in use by default/running")
	}
}

func TestAnUpgradeThatReservesAPortTakesItFromNobody(t *testing.T) {
	c := newController(nodes("nodes", 1, 2))
	c.apply(service("running", on("TCP/9443")))
	c.apply(service("edited"))
	c.apply(service("reloaded", on("TCP/81")))
	c.pools[0].Nodes.Reserved = lb.CommonPorts()
	c.crash()
	c.apply(service("running", on("TCP/9443", "TCP/8000")))
	c.load(c.pools...)
	c.want(t, "running", bothNodes, "the Service keeps the port, but a new Service would not get it")

	c.apply(service("new", on("TCP/5473")))
	c.want(t, "new", "", "port TCP/5473 is reserved")
	c.edit("edited", on("TCP/80", "TCP/4240"))
	c.allocator.Assign(c.services[key("edited")]) // the write of this decision fails
	c.edit("reloaded", on("TCP/81", "TCP/8132"))
	c.load(c.pools...)
	c.want(t, "edited", "", "port TCP/4240 is reserved")
	c.want(t, "reloaded", "", "port TCP/8132 is reserved")

	c.pools[0].Nodes.Reserved = append(lb.CommonPorts(), lb.PortRange{First: 9443, Last: 9443, Use: "the user"})
	c.load(c.pools...)
	c.want(t, "running", "", "reserved for")
}

func TestAServiceDoesNotMoveToNodesThatNoSpeakerHasChecked(t *testing.T) {
	lan, unchecked := pool("lan", "198.51.100.1"), nodes("nodes", 1, 2)
	unchecked.Nodes.Unchecked = true
	c := newController(lan, unchecked)
	c.apply(service("web"))
	c.apply(service("web", requestsPool("nodes")))
	c.want(t, "web", "198.51.100.1 lan", "no speaker has reported")
	c.load(lan, nodes("nodes", 1, 2))
	c.want(t, "web", bothNodes, "")
}

func TestTheOnlyPoolIsDeleted(t *testing.T) {
	allowing := nodes("nodes", 1, 2)
	allowing.Nodes.Allowed = []lb.PortRange{{First: 179, Last: 179}}
	c := newController(allowing)
	c.apply(service("web"))
	c.apply(service("edited", on("TCP/81")))
	c.apply(service("reloaded", on("TCP/82")))
	c.apply(service("allowed", on("TCP/179")))
	c.grace = true
	c.edit("reloaded", on("TCP/82", "TCP/2222"))
	c.load()
	c.want(t, "reloaded", "", "the ports have changed")
	c.want(t, "allowed", bothNodes, "")
	c.edit("edited", on("TCP/81", "TCP/22"))
	c.crash()
	c.want(t, "edited", "", "port TCP/22 is reserved for SSH")
	c.want(t, "web", bothNodes, "")
	c.grace = false
	c.load()
	c.want(t, "web", "", "the pool is gone")
}

func TestAServiceOnOneNodeKeepsItsPort(t *testing.T) {
	c := newController(nodes("nodes", 1, 2))
	c.apply(service("a", created(1), requests("192.0.2.1")))
	c.apply(service("b", created(2), requests("192.0.2.2")))
	c.apply(service("a", created(1)))
	c.crash()
	c.want(t, "a", "192.0.2.1 nodes", "in use by default/b")
	c.remove("a")
	c.apply(service("waiting"))
	c.grace = true
	c.load(nodes("nodes", 1))
	c.load(nodes("nodes", 1, 2))
	c.want(t, "b", "192.0.2.2 nodes", "")
}

func TestAServiceOnNodesLacksAFamily(t *testing.T) {
	p := nodes("nodes", 1)
	p.Nodes.Addresses = p.Nodes.Addresses[:1]
	c := newController(p)
	c.apply(service("web"))
	c.apply(service("web", dual(lb.RequireDualStack)))
	c.want(t, "web", "192.0.2.1 nodes", "no node with an IPv6 address")
}

func TestAServiceOfServiceLBKeepsItsPort(t *testing.T) {
	c := newController()
	c.apply(service("pending", created(1)))
	c.apply(service("traefik", created(2), has("192.0.2.2"), foreign))
	c.grace = true
	c.load(nodes("nodes", 1, 2))
	c.want(t, "traefik", bothNodes, "")
	c.want(t, "pending", "", "in use by default/traefik")
}

// After each step, no two Services list an address with the same port, and a restart changes nothing.
func TestRandomChangesWithPoolsOfNodes(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		some := func() []int { return slices.DeleteFunc([]int{1, 2, 3}, func(int) bool { return random.IntN(2) == 0 }) }
		pools := func() []lb.Pool {
			return []lb.Pool{nodes("a", some()...), nodes("b", some()...), pool("lan", "198.51.100.1")}
		}
		options := []serviceOption{
			ipv6(), dual(lb.PreferDualStack), dual(lb.RequireDualStack), requestsPool("a"), requestsPool("b"), requestsPool("lan"), requests("192.0.2.1"),
			on("TCP/81"), on("TCP/80", "TCP/81"), on("TCP/22"), invalidRequest(),
		}
		c := newController(pools()...)
		for step := range 40 {
			switch n := random.IntN(6); random.IntN(6) {
			case 0:
				c.load(pools()...)
			case 1:
				c.remove(fmt.Sprint(n))
			default:
				c.apply(service(fmt.Sprint(n), created(n), options[random.IntN(len(options))], options[random.IntN(len(options))]))
			}
			before, used := fmt.Sprint(c.inOrder()), map[string]bool{}
			for _, svc := range c.services {
				for _, a := range svc.NodeAddresses {
					for _, p := range svc.Ports {
						if socket := fmt.Sprint(a, p); used[socket] || p.Number == 22 {
							t.Fatalf("seed %d, step %d: %s is not free: %s", seed, step, socket, before)
						} else {
							used[socket] = true
						}
					}
				}
			}
			if step%3 == 0 {
				if c.crash(); fmt.Sprint(c.inOrder()) != before {
					t.Fatalf("seed %d, step %d: a restart has changed\n%s to\n%v", seed, step, before, c.inOrder())
				}
			}
		}
	}
}

func TestListNodes(t *testing.T) {
	down, slow := ipam.Trouble{Text: "down"}, ipam.Trouble{Text: "slow", Slight: true}
	pod := func(n int) lb.Endpoint { return lb.Endpoint{Node: nodeName(n), Serving: true} }
	leaving := lb.Endpoint{Node: "n01", Serving: true, Terminating: true}
	for name, tc := range map[string]struct {
		local     bool
		troubles  map[lb.NodeName]ipam.Trouble
		endpoints []lb.Endpoint
		want      string
	}{
		"all":                   {false, nil, []lb.Endpoint{pod(1)}, "192.0.2.1,192.0.2.2 nodeAddresses on the addresses of n01, n02"},
		"no pod":                {false, nil, nil, "192.0.2.1,192.0.2.2 noEndpoints"},
		"trouble":               {false, map[lb.NodeName]ipam.Trouble{"n01": slow}, []lb.Endpoint{pod(1)}, "192.0.2.2 nodeAddresses on the addresses of n02; left out: n01 (slow)"},
		"better than none":      {false, map[lb.NodeName]ipam.Trouble{"n01": slow, "n02": down}, []lb.Endpoint{pod(1)}, "192.0.2.1 nodeAddresses"},
		"none":                  {false, map[lb.NodeName]ipam.Trouble{"n01": down, "n02": down}, nil, " noServingNode no node of the pool can serve the Service; left out: n01, n02 (down)"},
		"local":                 {true, nil, []lb.Endpoint{leaving, pod(2)}, "192.0.2.2 nodeAddresses"},
		"local, terminating":    {true, nil, []lb.Endpoint{leaving}, "192.0.2.1 nodeAddresses"},
		"local, replaced":       {true, nil, []lb.Endpoint{pod(1), leaving, pod(2)}, "192.0.2.1,192.0.2.2 nodeAddresses"},
		"local, on other nodes": {true, nil, []lb.Endpoint{pod(3), {Node: "n01", Serving: true, IPv6: true}}, " noLocalEndpoints"},
	} {
		c, svc := newController(nodes("nodes", 1, 2)), service("web")
		svc.LocalTraffic = tc.local
		c.apply(svc)
		list := c.allocator.ListNodes(svc, ipam.ListInput{Troubles: tc.troubles, Endpoints: tc.endpoints})
		if got := fmt.Sprintf("%s %s %s", lb.JoinAddresses(list.Addresses), list.Reason, list.Message); !strings.HasPrefix(got, tc.want) {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestANewNodeDisplacesNoListedNode(t *testing.T) {
	var numbers []int
	for n := 2; n < 50; n++ {
		numbers = append(numbers, n)
	}
	c := newController(nodes("nodes", numbers...))
	c.apply(service("web"))
	before := c.services[key("web")].NodeAddresses
	c.load(nodes("nodes", append([]int{1}, numbers...)...))
	if now := c.services[key("web")].NodeAddresses; len(now) != ipam.MaxListedNodes || !slices.Equal(now, before) {
		t.Errorf("the list has changed from %s to %s", before, now)
	}
	c.load(nodes("nodes", append([]int{1}, numbers[1:]...)...))
	if now := c.services[key("web")].NodeAddresses; !slices.Equal(now, append(addrs("192.0.2.1"), before[1:]...)) {
		t.Errorf("after a node has left, the list is %s", now)
	}
}

func TestAListWaitsForSpeakersButDoesNotChangeWithoutThem(t *testing.T) {
	behindNAT := func(reported bool) lb.Pool {
		p := nodes("nodes", 1)
		p.Nodes.Addresses[0].Inner, p.Nodes.Addresses[0].Unsure, p.Nodes.Unchecked = netip.MustParseAddr("10.0.0.1"), !reported, !reported
		return p
	}
	c := newController(behindNAT(false))
	c.apply(service("web"))
	c.want(t, "web", "nodes", "")
	for _, reported := range []bool{true, false} {
		c.load(behindNAT(reported))
		c.crash()
		c.want(t, "web", "192.0.2.1,10.0.0.1 nodes", "")
	}
}

func TestAPoolOfNodesHasAPriorityLikeAnyOther(t *testing.T) {
	onNodes, onRange := nodes("nodes", 1, 2), pool("range", "198.51.100.1")

	c := newController(with(onNodes, reservedForAll, priority(1)), with(onRange, reservedForAll, priority(2)))
	c.apply(service("first", created(0)))
	c.apply(service("second", created(1)))
	c.want(t, "first", bothNodes, "")
	c.want(t, "second", "198.51.100.1 range", "")

	c = newController(with(onRange, reservedForAll, priority(1)), with(onNodes, reservedForAll, priority(2)))
	c.apply(service("first", created(0)))
	c.apply(service("second", created(1)))
	c.want(t, "first", "198.51.100.1 range", "")
	c.want(t, "second", bothNodes, "")
}
