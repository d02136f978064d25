package secondchance

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

func nameOf(node int) lb.NodeName { return lb.NodeName(fmt.Sprintf("node%02d", node)) }

func addressOf(node int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, byte(node)}) }

func addresses(nodes ...int) (out []netip.Addr) {
	for _, n := range nodes {
		out = append(out, addressOf(n))
	}
	return out
}

func networks(prefixes ...string) (out []lb.Network) {
	for _, p := range prefixes {
		out = append(out, lb.Network{Link: "eth0", Addr: netip.MustParsePrefix(p)})
	}
	return out
}

func pool(name string, ends ...string) lb.Pool {
	p := lb.Pool{Name: lb.PoolName(name)}
	for r := range slices.Chunk(ends, 2) {
		p.Ranges = append(p.Ranges, lb.Range{First: netip.MustParseAddr(r[0]), Last: netip.MustParseAddr(r[1])})
	}
	return p
}

// cluster runs the planner of node 2, and imitates its probes.
type cluster struct {
	t       *testing.T
	planner Planner
	config  lb.Config
	links   []lb.Link
	orphans map[lb.PoolName][]netip.Addr
	// probes counts the probes to each node, and nudges the decisions that ask for nudges.
	probes map[netip.Addr]int
	nudges int
	facts  Facts
	now    Time
	// silent holds the nodes that do not answer.
	silent map[netip.Addr]bool
	Decision
}

func newCluster(t *testing.T, nodes int) *cluster {
	c := &cluster{t: t, planner: Planner{Wait: DefaultWait}, now: time.Hour, silent: map[netip.Addr]bool{}}
	c.probes = map[netip.Addr]int{}
	c.facts = Facts{Self: nameOf(2), Nodes: map[lb.NodeName]Node{}}
	ad := lb.L2Advertisement{Pools: []lb.PoolName{"lan"}}
	for n := 1; n <= nodes; n++ {
		ad.Nodes = append(ad.Nodes, nameOf(n))
		c.facts.Nodes[nameOf(n)] = Node{Gossip: addressOf(n), Networks: networks(addressOf(n).String() + "/24")}
	}
	c.facts.Links = []Link{{Index: 7, Name: "eth0", Networks: networks("10.0.0.2/24", "::/0")}}
	c.config = lb.Config{Pools: []lb.Pool{pool("lan", "10.0.0.200", "10.0.0.250")}, L2Advertisements: []lb.L2Advertisement{ad}}
	return c
}

func settled(t *testing.T, nodes int) *cluster {
	c := newCluster(t, nodes)
	c.run(5 * time.Second)
	return c
}

func (c *cluster) step() {
	c.facts.Groups = Groups(Config{Config: c.config, Self: c.facts.Self, Links: c.links, Orphans: c.orphans})
	c.Decision = c.planner.Update(c.now, c.facts)
	c.facts.Answered = nil
	for _, r := range c.Rings {
		for _, a := range r.Others {
			if slices.Contains(c.Unprobed, a) {
				continue
			}
			c.probes[a]++
			if !c.silent[a] {
				c.facts.Answered = append(c.facts.Answered, a)
			}
		}
	}
	if c.Nudge {
		c.nudges++
	}
}

// run takes a step at once, as after news, and then those that are due within a time.
func (c *cluster) run(d time.Duration) {
	end := c.now + d
	for c.step(); c.now+c.Pause <= end; c.step() {
		c.now += c.Pause
	}
	c.now = end
}

func (c *cluster) edit(node int, change func(*Node)) {
	n := c.facts.Nodes[nameOf(node)]
	change(&n)
	c.facts.Nodes[nameOf(node)] = n
}

// cut silences a node, which the pings notice after 300 ms.
func (c *cluster) cut(node int) {
	c.silent[addressOf(node)] = true
	c.edit(node, func(n *Node) { n.FailedSince = c.now })
	c.now += 300 * time.Millisecond
}

func (c *cluster) expect(when string, hold bool, carriers ...int) {
	c.t.Helper()
	if got := c.Rings[0].Carriers; c.Hold != hold || !slices.Equal(got, addresses(carriers...)) {
		c.t.Errorf("%s: hold %t, carriers %v; want %t, %v", when, c.Hold, got, hold, carriers)
	}
}

func TestAHopCarriesSegmentsOnlyAfterAnAnswer(t *testing.T) {
	c := newCluster(t, 4)
	c.silent[addressOf(3)] = true
	c.run(0)
	c.expect("before the first probe", true)
	if c.Settled || !slices.Equal(c.Rings[0].Others, addresses(3, 4, 1)) {
		t.Errorf("first decision: %+v", c.Decision)
	}
	c.run(firstWait + 2*busyPause)
	c.expect("after the first wait", false, 4, 1)
	want := []lb.ProvenHops{{Subnet: netip.MustParsePrefix("10.0.0.0/24"), Nodes: []lb.NodeName{nameOf(1), nameOf(4)}}}
	if !c.Settled || c.Pause != RestPause || c.Proven != 2 || c.Skipped != 1 || !reflect.DeepEqual(c.Hops, want) {
		t.Errorf("at rest: %+v", c.Decision)
	}
	clear(c.silent)
	c.run(2 * RestPause)
	c.expect("after the node has got its rules", false, 3, 4, 1)
}

func TestANodeThatIsBackWithinTheWaitIsNeverSkipped(t *testing.T) {
	c := settled(t, 3)
	c.cut(3)
	c.run(0)
	c.expect("at the failure, although the last probe had an answer", true, 1)
	c.run(DefaultWait - 301*time.Millisecond)
	clear(c.silent)
	for range 20 {
		c.run(50 * time.Millisecond)
		if c.Skipped > 0 {
			t.Fatalf("around the end of the wait: %+v", c.Decision)
		}
	}
	c.expect("after the return", false, 3, 1)
}

func TestADeadNodeIsSkippedBeforeLinuxRepeatsAfterSixSeconds(t *testing.T) {
	c := settled(t, 3)
	c.cut(3)
	c.run(5300 * time.Millisecond)
	c.expect("after 5.6 s", false, 1)
}

func TestAHopThatFailsOnlyForProbesIsSkipped(t *testing.T) {
	c := settled(t, 3)
	c.silent[addressOf(3)] = true
	c.run(RestPause)
	c.expect("after a lost probe", false, 3, 1)
	c.run(2 * busyPause)
	c.expect("after three", true, 1)
	c.run(4 * time.Second)
	c.expect("after the wait", false, 1)
}

func TestALossyLinkRarelyHolds(t *testing.T) {
	c := settled(t, lb.MaxRingNodes)
	random := rand.New(rand.NewPCG(1, 1))
	const steps = 2000
	holds := 0
	for range steps {
		for n := 1; n <= lb.MaxRingNodes; n++ {
			c.silent[addressOf(n)] = random.IntN(100) < 19 // 10 % in each direction
		}
		c.now += c.Pause
		c.step()
		if c.Hold {
			holds++
		}
		if c.Skipped > 0 {
			t.Fatalf("a node is skipped: %+v", c.Decision)
		}
	}
	if holds > steps/5 {
		t.Errorf("%d of %d steps hold", holds, steps)
	}
}

func TestNobodyWaitsAfterAShutdown(t *testing.T) {
	c := settled(t, 3)
	c.edit(3, func(n *Node) { n.ShutDown = true })
	c.run(3 * time.Second)
	c.expect("while the node still runs", false, 3, 1)
	c.silent[addressOf(3)] = true
	c.run(2 * busyPause)
	c.expect("when it is off", false, 1)
}

func TestANodeWithoutThePodNetworkIsSkippedUnlessAllLackIt(t *testing.T) {
	c := settled(t, 3)
	with := func(ipv4 fitness.Evidence) fitness.Node {
		return fitness.Node{Signs: fitness.Signs{PodNetwork: fitness.ByFamily[fitness.Evidence]{IPv4: ipv4, IPv6: fitness.Works}}}
	}
	stoppedProxy := with(fitness.Works)
	stoppedProxy.Proxy = fitness.Failed
	c.facts.Fitness = fitness.Nodes{nameOf(1): stoppedProxy, nameOf(2): with(fitness.Works), nameOf(3): with(fitness.Failed)}
	c.run(time.Second)
	c.expect("with one failure", false, 1)
	c.facts.Fitness = fitness.Nodes{nameOf(1): with(fitness.Failed), nameOf(2): with(fitness.Failed), nameOf(3): with(fitness.Failed)}
	c.run(time.Second)
	c.expect("if the check fails everywhere", false, 3, 1)
}

func TestAPauseOfThisSpeakerSkipsNobody(t *testing.T) {
	c := settled(t, 3)
	c.now += time.Minute
	c.facts.Answered = nil // they have expired
	c.run(0)
	c.expect("after the pause", false, 3, 1)
	c.run(time.Second)
	c.expect("a moment later", false, 3, 1)
}

func TestAnOldFailureDoesNotShortenTheWait(t *testing.T) {
	c := settled(t, 3)
	c.silent[addressOf(3)] = true
	c.edit(3, func(n *Node) { n.FailedSince = c.now - time.Minute })
	c.run(2 * time.Second)
	c.expect("after two seconds", true, 1)
}

func TestANodeWhoseLinkWasDownWaitsForLatePorts(t *testing.T) {
	c := settled(t, 4)
	c.cut(4)
	c.run(time.Minute)
	c.facts.Links[0].Down = true
	c.cut(1)
	c.cut(3)
	c.run(10 * time.Minute)
	c.expect("while the link is down, which may be for good", false, 3, 1)
	c.facts.Links[0].Down = false
	delete(c.silent, addressOf(1))
	c.run(50 * time.Second)
	c.expect("with a late port, and a node that died before", true, 1)
	c.run(11 * time.Second)
	c.expect("after a minute", false, 1)
}

func TestASpareLinkThatIsDownChangesNoWait(t *testing.T) {
	c := newCluster(t, 3)
	c.facts.Links = slices.Insert(c.facts.Links, 0, Link{Index: 3, Networks: networks("10.0.0.99/24"), Down: true})
	c.run(5 * time.Second)
	c.cut(3)
	c.run(4 * time.Second)
	c.expect("within the wait", true, 1)
	c.run(2 * time.Second)
	c.expect("after it", false, 1)
}

func TestASilentLinkProlongsTheWaitOnlyForSeveralNodes(t *testing.T) {
	c := settled(t, 3)
	c.facts.Links[0].Silent = true
	c.cut(1)
	c.cut(3)
	c.run(9 * time.Second)
	c.expect("with two silent nodes", true)
	c.run(2 * time.Second)
	c.expect("in time for a reset within 15 s", false)
	if !c.Nudge {
		t.Error("the clients must wait until TCP repeats a segment")
	}

	c = settled(t, 2)
	c.facts.Links[0].Silent = true
	c.cut(1)
	c.run(6 * time.Second)
	c.expect("with one other node", false)
}

func TestANodeWithoutNetworksKeepsItsPlaceUntilItIsDeleted(t *testing.T) {
	c := settled(t, 3)
	c.edit(3, func(n *Node) { *n = Node{} })
	c.run(time.Minute)
	c.expect("without networks", false, 3, 1)
	delete(c.facts.Nodes, nameOf(3))
	c.run(0)
	c.expect("after its deletion", false, 1)
}

func TestOnlyTheSelectedNodesOfTheSubnetCount(t *testing.T) {
	if c := settled(t, lb.MaxRingNodes); len(c.Rings[0].Carriers) != lb.MaxRingNodes-1 {
		t.Errorf("the largest ring: %+v", c.Rings)
	}
	for _, nodes := range []int{2, lb.MaxRingNodes + 1} {
		c := newCluster(t, nodes)
		if nodes == 2 {
			delete(c.facts.Nodes, nameOf(1))
		}
		if c.run(0); c.Rings != nil {
			t.Errorf("%d nodes have a ring", len(c.facts.Nodes))
		}
	}
	c := newCluster(t, 30)
	c.config.L2Advertisements[0].Nodes = []lb.NodeName{nameOf(2), nameOf(5), nameOf(6)}
	c.config.BGPAdvertisements = []lb.BGPAdvertisement{{Pools: []lb.PoolName{"lan"}, Nodes: []lb.NodeName{nameOf(1)}}}
	c.edit(6, func(n *Node) { *n = Node{Networks: networks("10.0.1.6/24")} })
	c.run(time.Second)
	c.expect("with selectors", false, 5, 1)
}

func TestEachFamilyUsesTheSubnetWithTheMostNodes(t *testing.T) {
	c := newCluster(t, 3)
	c.config.Pools[0] = pool("lan", "10.0.0.200", "10.0.0.250", "fd00::200", "fd00::250")
	own := networks("10.0.0.2/24", "2001:db8::2/64", "fd01::2/64", "fd00::2/64")
	docker := networks("172.17.0.1/16")
	c.facts.Links = []Link{{Index: 7, Networks: own}, {Index: 8, Networks: docker}}
	c.edit(1, func(n *Node) {
		n.Networks = slices.Concat(docker, networks("2001:db8::1/64", "fd00::1/64", "fd01::1/64"))
	})
	c.edit(2, func(n *Node) { n.Networks = slices.Concat(docker, own) })
	c.edit(3, func(n *Node) { n.Networks = networks("fd00::3/64", "fd01::3/64") })
	c.run(0)
	if len(c.Rings) != 2 || c.Rings[0].Self != addressOf(2) || c.Rings[1].Self != netip.MustParseAddr("fd00::2") {
		t.Errorf("rings: %+v", c.Rings)
	}
}

func TestPoolsWithTheSameNodesShareARing(t *testing.T) {
	c := newCluster(t, 3)
	c.config.Pools = []lb.Pool{
		pool("a", "10.1.0.10", "10.1.0.19", "10.1.0.30", "10.1.0.39"),
		pool("b", "10.1.0.0", "10.1.0.9", "10.1.0.32", "10.1.0.33"),
		pool("unadvertised", "10.2.0.0", "10.2.0.9"),
		{Name: "nodes", Nodes: &lb.NodePool{}},
	}
	c.config.L2Advertisements[0].Pools = []lb.PoolName{"a", "b", "nodes"}
	c.run(0)
	if len(c.Rings) != 1 || fmt.Sprint(c.Rings[0].Ranges) != "[[10.1.0.0 10.1.0.19] [10.1.0.30 10.1.0.39]]" {
		t.Errorf("rings: %+v", c.Rings)
	}
}

func TestAPoolWithTooManyRangesTakesNoRoomFromOthers(t *testing.T) {
	c := newCluster(t, 3)
	wide := lb.Pool{Name: "a-wide"}
	for a := netip.MustParseAddr("10.9.0.0"); len(wide.Ranges) < MaxRanges; a = a.Next().Next() {
		wide.Ranges = append(wide.Ranges, lb.Range{First: a, Last: a})
	}
	c.config.Pools = []lb.Pool{wide, c.config.Pools[0]}
	c.config.L2Advertisements[0].Pools = []lb.PoolName{"a-wide", "lan"}
	c.run(0)
	if len(c.Rings) != 1 || len(c.Rings[0].Ranges) != 1 || !slices.Equal(c.OmittedPools, []lb.PoolName{"a-wide"}) {
		t.Errorf("%d rings; omitted: %v", len(c.Rings), c.OmittedPools)
	}
}

func TestClientsAreNudgedAfterEachKindOfLoss(t *testing.T) {
	for name, lose := range map[string]func(*cluster){
		"power cut": func(c *cluster) { c.cut(3) },
		"quick reboot": func(c *cluster) {
			c.cut(3)
			c.run(3 * time.Second)
			clear(c.silent)
		},
		"shutdown": func(c *cluster) {
			c.edit(3, func(n *Node) { n.ShutDown = true })
			c.silent[addressOf(3)] = true
		},
		"deletion": func(c *cluster) { delete(c.facts.Nodes, nameOf(3)) },
		"new speaker beside a dead node": func(c *cluster) {
			c.cut(3)
			c.planner = Planner{Wait: DefaultWait}
		},
		"late port": func(c *cluster) {
			c.facts.Links[0].Down = true
			c.cut(3)
			c.run(time.Second)
			c.facts.Links[0].Down = false
		},
	} {
		c := settled(t, 3)
		if c.nudges > 0 {
			t.Fatal("a start causes nudges")
		}
		lose(c)
		for end := c.now + 2*time.Minute; c.now < end; c.now += c.Pause {
			if c.step(); c.Hold && c.Nudge {
				t.Errorf("%s: nudges during a hold", name)
			}
		}
		if c.nudges < 3 || c.Nudge {
			t.Errorf("%s: %d steps with nudges; the last one: %t", name, c.nudges, c.Nudge)
		}
	}
}

func TestProbesBecomeRareWhereNoneWasEverAnswered(t *testing.T) {
	c := newCluster(t, 4)
	c.silent[addressOf(3)] = true
	c.run(5 * time.Second)
	c.cut(4)
	c.run(time.Hour)
	clear(c.probes)
	c.run(time.Hour)
	if never, dead := c.probes[addressOf(3)], c.probes[addressOf(4)]; never > 31 || dead < 1800 {
		t.Errorf("in an hour, %d probes over the hop without any answer, and %d to a dead node", never, dead)
	}
	delete(c.silent, addressOf(3))
	c.run(MaxProbePause + 2*RestPause)
	c.expect("after the filter of the switch is gone", false, 3, 1)
}

func TestANewSpeakerGetsAProbeAtOnce(t *testing.T) {
	c := newCluster(t, 3)
	c.silent[addressOf(3)] = true
	c.run(time.Hour + 30*time.Second)
	clear(c.silent)
	c.edit(3, func(n *Node) { n.Incarnation++ })
	c.run(RestPause)
	c.expect("after the news", false, 3, 1)
}

func TestRingsFormOnlyWhereClientsCanArrive(t *testing.T) {
	const both = "[eth0 eth1]"
	for name, test := range map[string]struct {
		change func(*lb.Config)
		want   string
	}{
		"pool in a network": {func(*lb.Config) {}, "[eth0]"},
		"routed pool":       {func(c *lb.Config) { c.Pools[0] = pool("lan", "10.9.0.1", "10.9.0.9") }, both},
		"named link":        {func(c *lb.Config) { c.L2Advertisements[0].Links = []string{"eth1"} }, "[eth1]"},
		"BGP": {func(c *lb.Config) {
			c.BGPAdvertisements = []lb.BGPAdvertisement{{Pools: []lb.PoolName{"lan"}}}
		}, both},
	} {
		c := newCluster(t, 2)
		c.edit(1, func(n *Node) { n.Networks = networks("10.0.0.1/24", "10.0.1.1/24") })
		c.edit(2, func(n *Node) { n.Networks = networks("10.0.0.2/24", "10.0.1.2/24") })
		c.facts.Links = append(c.facts.Links, Link{Index: 8, Name: "eth1", Networks: networks("10.0.1.2/24")})
		for _, l := range c.facts.Links {
			c.links = append(c.links, lb.Link{Name: l.Name, Addrs: []netip.Prefix{l.Networks[0].Addr}})
		}
		test.change(&c.config)
		c.run(0)
		var got []string
		for _, r := range c.Rings {
			got = append(got, r.Link.Name)
		}
		if fmt.Sprint(got) != test.want {
			t.Errorf("%s: rings on %v, want %s", name, got, test.want)
		}
	}
}

func TestAnAddressKeepsItsRingWhileItsPoolIsGone(t *testing.T) {
	c := settled(t, 3)
	c.config.Pools = nil
	c.orphans = map[lb.PoolName][]netip.Addr{"lan": addresses(201, 200, 210)}
	c.run(0)
	c.expect("without the pool", false, 3, 1)
	if got := fmt.Sprint(c.Rings[0].Ranges); got != "[[10.0.0.200 10.0.0.201] [10.0.0.210 10.0.0.210]]" {
		t.Errorf("ranges: %s", got)
	}
}
