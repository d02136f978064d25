package diagnosis

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// ringTest has nodes in one subnet of each IP family. All hops are proven.
type ringTest struct {
	*Diagnosis
	nodes   []lb.NodeName
	service Service
}

func newRingTest(count int) *ringTest {
	c := Cluster{ReadAt: time.Unix(1e9, 0), Unreadable: []Unreadable{{Kind: "Pod"}}}
	c.Ready, c.States = map[lb.NodeName]bool{}, map[lb.NodeName]report.Node{}
	r := &ringTest{}
	for i := range count {
		node := lb.NodeName(fmt.Sprintf("n%03d", i))
		r.nodes = append(r.nodes, node)
		c.Objects.Nodes = append(c.Objects.Nodes, lb.Node{Name: node})
		c.Ready[node] = true
		c.States[node] = report.Node{
			Started: c.ReadAt.Add(-time.Hour), Links: &report.Links{},
			SecondChance: &lb.SecondChance{State: lb.FilterWorking},
		}
	}
	r.Diagnosis = New(c)
	r.Survey.Dead = map[lb.NodeName]bool{}
	r.Objects.NodeNetworks = map[lb.NodeName][]lb.Network{}
	r.connect("eth0", "10.0.0.0/16", r.nodes...)
	r.connect("eth0", "fd00::/64", r.nodes...)
	r.View.Config.L2Advertisements = []lb.L2Advertisement{{Pools: []lb.PoolName{"lan"}, Nodes: r.nodes}}
	r.service.Pool = "lan"
	r.service.Ports = []lb.Port{{Protocol: "TCP", Number: 80}}
	r.use("10.0.1.1")
	return r
}

func (r *ringTest) use(address string) {
	r.service.Addresses = []netip.Addr{netip.MustParseAddr(address)}
}

// connect puts nodes into a subnet, with proven hops between them.
func (r *ringTest) connect(link, subnet string, nodes ...lb.NodeName) {
	network := lb.Network{Link: link, Addr: netip.MustParsePrefix(subnet)}
	for i, node := range nodes {
		s := r.States[node]
		s.Links.Networks = append(s.Links.Networks, network)
		r.Objects.NodeNetworks[node] = s.Links.Networks
		others := slices.Delete(slices.Clone(nodes), i, i+1)
		s.SecondChance.Hops = append(s.SecondChance.Hops, lb.ProvenHops{Subnet: network.Addr, Nodes: others})
	}
}

func (r *ringTest) edit(node int, change func(*report.Node)) {
	s := r.States[r.nodes[node]]
	change(&s)
	r.States[r.nodes[node]] = s
}

// loseHop removes the IPv4 hop from the first node to the last of three.
func (r *ringTest) loseHop() { r.States["n000"].SecondChance.Hops[0].Nodes = []lb.NodeName{"n001"} }

func (r *ringTest) useBGP(routers ...string) {
	c := &r.View.Config
	c.L2Advertisements = nil
	c.BGPAdvertisements = []lb.BGPAdvertisement{{Pools: []lb.PoolName{"lan"}, Nodes: r.nodes}}
	for _, router := range routers {
		peer := lb.Peer{Nodes: r.nodes}
		peer.Address = netip.MustParseAddr(router)
		c.Peers = append(c.Peers, peer)
	}
}

func TestWhetherConnectionsSurviveAMove(t *testing.T) {
	const fine = ""
	for _, c := range []struct {
		name  string
		nodes int
		edit  func(r *ringTest)
		want  string
	}{
		{"one node", 1, func(r *ringTest) { r.States["n000"].SecondChance.State = lb.SecondChanceOff }, NoOtherNode},
		{"16 nodes", 16, func(*ringTest) {}, fine},
		{"17 nodes", 17, func(*ringTest) {}, tooManyNodes},
		{"17 nodes, and one is excluded", 17, func(r *ringTest) { r.View.Nodes[0].Excluded = true }, tooManyNodes},
		{"no gossip", 3, func(r *ringTest) { r.States["n001"].SecondChance.State = lb.SecondChanceNoGossip }, "noGossip"},
		{"no dup", 3, func(r *ringTest) {
			r.loseHop()
			r.States["n002"].SecondChance.State = lb.FilterRefused
		}, "refused"},
		{"the pool is omitted", 3, func(r *ringTest) {
			r.States["n001"].SecondChance.OmittedPools = []lb.PoolName{"lan"}
		}, poolOmitted},
		{"an older speaker", 3, func(r *ringTest) {
			r.edit(2, func(n *report.Node) { n.SecondChance, n.PredatesSecondChance = nil, true })
		}, olderSpeaker},
		{"a missing hop", 3, (*ringTest).loseHop, HopsNotProven},
		{"a missing hop in the other family", 3, func(r *ringTest) {
			r.loseHop()
			r.use("fd00::1")
		}, fine},
		{"a dead node", 3, func(r *ringTest) {
			r.loseHop()
			r.Survey.Dead["n002"] = true
		}, fine},
		{"a NotReady node", 3, func(r *ringTest) {
			r.loseHop()
			r.Ready["n002"] = false
		}, fine},
		{"a node that one witness misses", 3, func(r *ringTest) {
			r.loseHop()
			r.edit(1, func(n *report.Node) { n.Silences = []lb.Silence{{Node: "n002"}} })
		}, notReportedYet},
		{"a speaker that starts", 3, func(r *ringTest) {
			r.loseHop()
			r.edit(2, func(n *report.Node) { n.SecondChance, n.Links = nil, nil })
		}, notReportedYet},
		{"a speaker that has just started", 3, func(r *ringTest) {
			r.loseHop()
			r.edit(2, func(n *report.Node) { n.Started = r.ReadAt.Add(-3 * time.Second) })
		}, notReportedYet},
		{"a faulty node outside the network of the address", 3, func(r *ringTest) {
			r.connect("eth1", "10.1.0.0/24", "n000", "n001")
			r.use("10.1.0.9")
			r.States["n002"].SecondChance.State = lb.FilterLeftOut
		}, fine},
		{"a routed pool", 3, func(r *ringTest) { r.use("192.0.2.1") }, fine},
		{"a routed pool on a link without addresses", 3, func(r *ringTest) {
			r.connect("eth1", "0.0.0.0/0", r.nodes...)
			r.use("192.0.2.1")
		}, severalSubnets},
		{"one router", 3, func(r *ringTest) { r.useBGP("10.0.0.1") }, fine},
		{"a node without its link to the router", 3, func(r *ringTest) {
			r.useBGP("10.0.0.1")
			r.loseHop()
			r.edit(2, func(n *report.Node) { n.Links = &report.Links{Lost: n.Links.Networks} })
		}, fine},
		{"two racks with a common network for management", 3, func(r *ringTest) {
			r.connect("eth1", "10.1.0.0/24", "n000", "n001")
			r.connect("eth1", "10.2.0.0/24", "n002")
			r.useBGP("10.1.0.1", "10.2.0.1")
		}, severalSubnets},
		{"only UDP", 3, func(r *ringTest) { r.service.Ports[0].Protocol = "UDP" }, noTCPPort},
		{"addresses of nodes", 3, func(r *ringTest) { r.service.OnNodes = true }, nodeAddresses},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRingTest(c.nodes)
			c.edit(r)
			r.advertisements = r.View.Config.AdvertisementsByPool()
			got := r.Survivals().OfService(r.service, r.service.Addresses)
			if got.Reason != c.want || got.Survive != (c.want == fine) || got.Unknown != (c.want == notReportedYet) {
				t.Errorf("got %+v, want the reason %q", got, c.want)
			}
		})
	}
}

func TestTheAnswerNamesTheLimitsOfEBPF(t *testing.T) {
	calico := func(n *report.Node) { n.Filter = &lb.FilterStatus{State: lb.FilterNoEffect} }
	cilium := func(n *report.Node) { n.Host = &lb.Host{Cilium: true} }
	for name, c := range map[string]struct {
		plugin       func(*report.Node)
		losesHop     bool
		caveat, text string
	}{
		"Calico":                   {calico, false, LostCanHang, "can hang without a reset"},
		"Calico's host endpoints":  {calico, true, "", "a host endpoint"},
		"Cilium beside kube-proxy": {cilium, false, UnlessCiliumIsProxy, "unless Cilium's kubeProxyReplacement is on"},
	} {
		r := newRingTest(3)
		r.edit(1, c.plugin)
		if c.losesHop {
			r.loseHop()
		}
		r.advertisements = r.View.Config.AdvertisementsByPool()
		got := r.Survivals().OfService(r.service, r.service.Addresses)
		if got.Survive == c.losesHop || got.Caveat != c.caveat || !strings.Contains(got.Message+got.Remedy, c.text) {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestTheServicesOfOneNetworkAreJudgedOnce(t *testing.T) {
	r := newRingTest(500)
	r.advertisements = r.View.Config.AdvertisementsByPool()
	survivals := r.Survivals()
	a := r.service.Addresses[0]
	for range 10_000 {
		a = a.Next()
		if got := survivals.OfService(r.service, []netip.Addr{a}); got.Reason != tooManyNodes {
			t.Fatalf("%s: got %+v", a, got)
		}
	}
	if len(survivals.judged) != 1 {
		t.Errorf("got %d results, want one", len(survivals.judged))
	}
}

func TestOnlyNewSpeakersWithNetfilterResetSilentClients(t *testing.T) {
	for name, change := range map[string]func(*report.Node){
		"":                 func(*report.Node) {},
		"an older speaker": func(n *report.Node) { n.PredatesNudges = true },
		"eBPF":             func(n *report.Node) { n.Filter = &lb.FilterStatus{State: lb.FilterNoEffect} },
	} {
		drained := report.Node{SecondChance: &lb.SecondChance{State: lb.FilterWorking}}
		change(&drained)
		var d Diagnosis
		d.States = map[lb.NodeName]report.Node{"n001": drained}
		if got := d.ResetsSilentClients("n001"); got != (name == "") {
			t.Errorf("%q: got %t", name, got)
		}
	}
}

func (r *ringTest) useTunnel(nodes ...lb.NodeName) {
	for i, node := range nodes {
		others := slices.Delete(slices.Clone(nodes), i, i+1)
		r.States[node].SecondChance.Tunnel = true
		r.States[node].SecondChance.Hops = []lb.ProvenHops{{Subnet: lb.TunnelSubnet(r.service.Addresses[0]), Nodes: others}}
	}
}

func TestWhereTheTunnelHelps(t *testing.T) {
	racks := func(r *ringTest) {
		r.connect("eth1", "10.1.0.0/24", r.nodes[:2]...)
		r.connect("eth1", "10.2.0.0/24", r.nodes[2:]...)
		r.useBGP("10.1.0.1", "10.2.0.1")
	}
	uplinks := func(r *ringTest) {
		r.connect("eth1", "10.1.0.0/24", r.nodes...)
		r.useBGP("10.0.0.1", "10.1.0.1")
	}
	const all = 99
	for name, c := range map[string]struct {
		nodes, inTunnel int
		network, fault  func(*ringTest)
		reason, remedy  string
	}{
		"racks":               {4, 0, racks, nil, severalSubnets, "--second-chance-tunnel"},
		"many nodes in racks": {18, 0, racks, nil, severalSubnets, "in every rack"},
		"two uplinks":         {3, 0, uplinks, nil, "", "--second-chance-tunnel"},
		"racks with it":       {4, all, racks, nil, "", ""},
		"two uplinks with it": {3, all, uplinks, nil, "", ""},
		"many nodes with it":  {17, all, racks, nil, tooManyNodes, "in every rack"},
		"a rollout":           {4, 2, racks, nil, tunnelPartlyOn, "rollout"},
		"a closed port":       {3, all, racks, (*ringTest).loseHop, HopsNotProven, "UDP port 7948"},
		"a kernel without VXLAN": {3, all, racks, func(r *ringTest) {
			r.States["n001"].SecondChance.State = lb.FilterRefused
		}, "refused", "module vxlan"},
	} {
		r := newRingTest(c.nodes)
		c.network(r)
		r.useTunnel(r.nodes[:min(c.inTunnel, c.nodes)]...)
		if c.fault != nil {
			c.fault(r)
		}
		r.advertisements = r.View.Config.AdvertisementsByPool()
		got := r.Survivals().OfService(r.service, r.service.Addresses)
		hasRemedy := strings.Contains(got.Remedy, c.remedy) && (got.Remedy == "") == (c.remedy == "")
		if got.Reason != c.reason || got.Survive != (c.reason == "") || !hasRemedy {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
