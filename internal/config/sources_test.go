package config_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

func poolWith(t *testing.T, name, spec string) v1beta1.IPAddressPool {
	t.Helper()
	p := pool(name)
	if err := yaml.UnmarshalStrict([]byte("{"+spec+"}"), &p.Spec); err != nil {
		t.Fatal(err)
	}
	return p
}

// reporting returns the surroundings of nodes with these preferred networks. "?" is a speaker
// without a report.
func reporting(networks ...string) config.Surroundings {
	s := config.Surroundings{Hosts: map[lb.NodeName]lb.Host{}}
	for i, text := range networks {
		node := lb.NodeName(fmt.Sprint("node", i+1))
		var host lb.Host
		for item := range strings.SplitSeq(text, ", ") {
			var n lb.Network
			if err := n.UnmarshalText([]byte(item)); err == nil {
				host.Networks = append(host.Networks, n.Masked())
			}
		}
		if text != "?" {
			s.Hosts[node] = host
		}
		s.Voters = append(s.Voters, node)
	}
	return s
}

func TestWhichNetworkAPoolFollows(t *testing.T) {
	const a, b, c, private = "eth0 2001:db8:a::/64", "eth0 2001:db8:b::/64", "eth1 2001:db8:c::/64", "eth0 fd00::/64"
	const both = a + ", " + b
	for _, tc := range []struct {
		name, item, stored string
		nodes              []string
		want, message      string
	}{
		{"no report", "", "", nil, "", "no speaker has reported"},
		{"the first choice", "", "", []string{private + ", " + b, private + ", " + b}, b, "fd00::/64 on 2; to choose one"},
		{"the lowest of equals", "", "", []string{b + ", " + a}, a, "preferred on 1 of 1"},
		{"no majority", "", "", []string{a, b}, "", "on most of the 2 nodes"},
		{"an interface", "interface: eth1,", "", []string{a + ", " + c}, c, ""},
		{"a network that is too small", "", "", []string{"eth0 2001:db8::/120"}, "", "with room for the host parts"},
		{"a new prefix", "", a, []string{b, b, a}, b, ""},
		{"the old one is still preferred", "", b, []string{both, both, both}, b, "2001:db8:a::/64 on 3"},
		{"the old one is left on half of the nodes", "", a, []string{both, b}, a, ""},
		{"one node is wrong", "", b, []string{a, b, b}, b, ""},
		{"one node is wrong during an outage", "", b, []string{a, "", ""}, b, "until a successor"},
		{"an outage with a private network", "", a, []string{private, private}, a, "preferred on only 0 of 2"},
		{"no speaker has a report", "", a, []string{"?", "?", "?"}, a, ""},
		{"a missing report may decide", "", a, []string{"?", both, b}, a, "1 of the speakers have not reported"},
		{"a missing report cannot decide", "", a, []string{"?", b, b}, b, ""},
		{"all speakers are gone", "", a, nil, a, ""},
		{"within is edited, and still fits", "within: '2001::/16',", b, []string{both}, b, ""},
		{"within is edited", "within: '2001:db8:a::/48',", b, []string{both}, a, ""},
	} {
		prefix := func(network string) string { return network[strings.Index(network, " ")+1:] }
		p := poolWith(t, "home", "followNetwork: [{"+tc.item+" hosts: ['::200-::250']}]")
		p.Status.FollowedNetworks = []v1beta1.FollowedNetwork{{Within: "::/0", Network: prefix(tc.stored)}}
		o := config.Objects{Pools: []v1beta1.IPAddressPool{p}, Surroundings: reporting(tc.nodes...)}
		parsed, _ := config.Parse(o)
		found := o.Find(parsed.Pools[0])
		config.SetFound(&o.Pools[0].Status, parsed.Pools[0], found)

		want := ""
		if tc.want != "" {
			want = strings.ReplaceAll("N200-N250", "N", strings.TrimSuffix(prefix(tc.want), "/64"))
		}
		onSpeaker, _ := config.Parse(config.Objects{Pools: o.Pools})
		old, _ := netip.ParseAddr(strings.TrimSuffix(prefix(tc.stored), "/64") + "210")
		if _, moves := onSpeaker.Pools[0].Followed[0].Successor(old); moves != (tc.stored != "" && tc.stored != tc.want) {
			t.Errorf("%s: %s has a successor: %t", tc.name, old, moves)
		}
		if got := strings.Join(onSpeaker.Pools[0].Describe(), " "); got != want || !strings.Contains(found.Message, tc.message) || (found.Reason == lb.AddressesFound) != (want != "") {
			t.Errorf("%s: the pool has %q, with %s: %s; want %q with %q", tc.name, got, found.Reason, found.Message, want, tc.message)
		}
	}
}

func TestFixedRangesTakePrecedence(t *testing.T) {
	o := config.Objects{
		Pools: []v1beta1.IPAddressPool{
			poolWith(t, "a-home", "followNetwork: [{hosts: [0.0.0.200–0.0.0.250]}]"), poolWith(t, "b-nodes", "nodeAddresses: {}"),
			pool("fixed", "192.0.2.100-192.0.2.200", "192.0.2.210", "192.0.2.245-192.0.2.255"),
		},
		Surroundings: reporting("eth0 192.0.2.0/24"),
	}
	for _, n := range []int{1, 150, 220} {
		o.Nodes = append(o.Nodes, lb.Node{Name: lb.NodeName(fmt.Sprint("node", n)), Addresses: []netip.Addr{netip.AddrFrom4([4]byte{192, 0, 2, byte(n)})}})
	}
	c, problems := config.Parse(o)
	if got := fmt.Sprint(c.Pools[0].Describe(), c.Pools[1].Describe(), problems); got != "[192.0.2.201-192.0.2.209 192.0.2.211-192.0.2.244] [192.0.2.1] []" {
		t.Errorf("got %s", got)
	}
	if got := o.Find(c.Pools[1]).Message; !strings.Contains(got, `192.0.2.150 of node node150 is in pool "fixed"`) {
		t.Errorf("the message is %q", got)
	}
}

func TestTheAddressesAndPortsOfNodes(t *testing.T) {
	list := func(texts ...string) (out []netip.Addr) {
		for _, text := range texts {
			out = append(out, netip.MustParseAddr(text))
		}
		return out
	}
	o := config.Objects{Nodes: []lb.Node{
		{Name: "translated", Addresses: list("10.0.0.3"), ExternalAddresses: list("203.0.113.3")},
		{Name: "public", Addresses: list("10.0.0.2", "fd00::2"), ExternalAddresses: list("203.0.113.2"), Labels: labels("edge=yes")},
		{Name: "private", Addresses: list("10.0.0.1", "10.0.0.9", "fe80::1"), KubeletPort: 12345},
	}}
	o.Hosts = map[lb.NodeName]lb.Host{"public": {Ports: []lb.Port{{Protocol: "TCP", Number: 7000}}}, "translated": {Translated: list("203.0.113.3")}}
	o.APIServers, o.APIServerPorts = list("10.0.0.1"), []uint16{443}
	for spec, want := range map[string]string{
		"":                 "10.0.0.1 203.0.113.2 fd00::2 203.0.113.3>10.0.0.3 | 22 443 7000 12345 30001",
		"type: InternalIP": "10.0.0.1 10.0.0.2 fd00::2 10.0.0.3 | 22 443 7000 12345 30001",
		"type: ExternalIP, allowedPorts: [22, '30000 - 30001'], reservedPorts: ['2222']": "203.0.113.2 203.0.113.3>10.0.0.3 | 443 2222 7000 12345",
		"nodeSelectors: [{matchLabels: {edge: 'yes'}}]":                                  "203.0.113.2 fd00::2 | 22 7000 30001",
	} {
		o.Pools = []v1beta1.IPAddressPool{poolWith(t, "nodes", "nodeAddresses: {"+spec+"}")}
		c, _ := config.Parse(o)
		var got []string
		for _, a := range c.Pools[0].Nodes.Addresses {
			got = append(got, strings.TrimSuffix(fmt.Sprint(a.Address, ">", a.Inner), ">invalid IP"))
		}
		got = append(got, "|")
		for _, port := range []uint16{22, 80, 443, 2222, 7000, 12345, 30001} {
			if c.Pools[0].Nodes.UseOf(lb.Port{Protocol: "TCP", Number: port}) != "" {
				got = append(got, fmt.Sprint(port))
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %s, want %s", spec, got, want)
		}
	}
}

func TestMistakesInTheSourcesOfAPool(t *testing.T) {
	for spec, want := range map[string]string{
		"nodeAddresses: {}, addresses: [10.0.0.0/24]":                    "spec.nodeAddresses: a pool with nodeAddresses cannot also have addresses",
		"nodeAddresses: {type: Hostname}":                                `spec.nodeAddresses.type: "Hostname" is neither`,
		"nodeAddresses: {allowedPorts: [22, 70000]}":                     `spec.nodeAddresses.allowedPorts[1]: "70000" is neither a port`,
		"nodeAddresses: {reservedPorts: [ssh]}":                          `spec.nodeAddresses.reservedPorts[0]: "ssh" is neither a port`,
		"followNetwork: [{}]":                                            "spec.followNetwork[0].hosts: there is no host part",
		"followNetwork: [{hosts: ['200-250']}]":                          "spec.followNetwork[0].hosts[0]: invalid IP range",
		"followNetwork: [{hosts: ['2001:db8::200']}]":                    `spec.followNetwork[0].hosts[0]: "2001:db8::200" is not a host part`,
		"followNetwork: [{hosts: ['::2', 0.0.0.2]}]":                     "spec.followNetwork[0].hosts[1]: \"0.0.0.2\" is of another IP family",
		"followNetwork: [{hosts: ['::2-::9', '::5']}]":                   "overlaps with an earlier host part",
		"followNetwork: [{within: eth0, hosts: ['::2']}]":                "spec.followNetwork[0].within: \"eth0\" is not a CIDR",
		"followNetwork: [{within: 10.0.0.0/8, hosts: ['::2']}]":          "is not of the IP family of the hosts",
		"followNetwork: [{within: 10.0.0.0/25, hosts: [0.0.0.200]}]":     "do not fit into a network within 10.0.0.0/25",
		"followNetwork: [{within: '2001:db8::/32', hosts: ['::1000']}]":  `overlap with those of pool "home"`,
		"followNetwork: [{hosts: ['::2']}, {hosts: ['::3', '::1-::2']}]": `spec.followNetwork[1].hosts: the host parts overlap with those of pool "new"`,
	} {
		_, problems := config.Parse(config.Objects{Pools: []v1beta1.IPAddressPool{poolWith(t, "home", "followNetwork: [{hosts: ['::1000/120']}]"), poolWith(t, "new", spec)}})
		if len(problems) != 1 || problems[0].Object.Name != "new" || !strings.Contains(problems[0].Detail(), want) {
			t.Errorf("%s: got %v, want %q", spec, problems, want)
		}
	}
}

// following is a pool with followNetwork whose status the leader keeps up to date.
type following struct{ config.Objects }

// report sets the networks of the nodes, and returns the network that the pool follows then.
func (f *following) report(networks ...string) (network, message string) {
	gateways := f.Gateways
	f.Surroundings = reporting(networks...)
	f.Gateways = gateways
	parsed, _ := config.Parse(f.Objects)
	found := f.Find(parsed.Pools[0])
	config.SetFound(&f.Pools[0].Status, parsed.Pools[0], found)
	return found.Networks[0].Network, found.Message
}

func TestAPoolStaysOnItsLink(t *testing.T) {
	const home, next, other = "2001:db8:a::/64", "2001:db8:f::/64", "2001:db8:c::/64"
	// The third node has its links the other way round.
	nodes := func(lan ...string) (out []string) {
		for _, links := range [][2]string{{"eth0", "eth1"}, {"eth0", "eth1"}, {"eth1", "eth0"}} {
			out = append(out, links[1]+" "+other)
			for _, network := range lan {
				out[len(out)-1] += ", " + links[0] + " " + network
			}
		}
		return out
	}
	for name, status := range map[string]string{
		"a new pool":             "",
		"a status without links": "followedNetworks: [{within: '2000::/3', network: '" + home + "', earlier: ['2001:db8:9::/64']}]",
	} {
		f := following{config.Objects{Pools: []v1beta1.IPAddressPool{poolWith(t, "home", "followNetwork: [{within: '2000::/3', hosts: ['::200']}]")}}}
		if err := yaml.UnmarshalStrict([]byte(status), &f.Pools[0].Status); err != nil {
			t.Fatal(err)
		}
		for i, step := range []struct {
			nodes         []string
			want, message string
		}{
			{nodes(home), home, ""},
			{nodes(), home, "successor on the same link is preferred on most nodes; other matching networks, with their numbers of nodes: " + other + " on 3"},
			{nil, home, ""},
			{[]string{"", "", nodes()[2]}, home, ""},
			{nodes(), home, ""},
			{nodes(home), home, ""},
			{[]string{nodes(next)[0], "", nodes(next)[2]}, next, ""},
			{nodes(), next, ""},
			{[]string{"br0 " + next, "br0 " + next, "br0 " + next}, next, ""},
			{[]string{"br0 " + home, "br0 " + home, "br0 " + home}, home, ""},
		} {
			got, message := f.report(step.nodes...)
			if got != step.want || !strings.Contains(message, step.message) {
				t.Errorf("%s, step %d: the pool follows %s, want %s; the message is %q", name, i, got, step.want, message)
			}
		}
		f.Pools[0].Spec.FollowNetwork[0].Interface = "eth1"
		if got, _ := f.report(nodes()...); got != other {
			t.Errorf("%s: with another interface, the pool follows %s", name, got)
		}
	}
}

func TestAPoolPrefersTheMainLinkOfTheNodes(t *testing.T) {
	const lan, networks = "192.168.10.0/24", "eth0 192.168.10.0/24, ovn9 100.64.0.0/16, bridge 172.18.0.0/16"
	address := []netip.Addr{netip.MustParseAddr("192.168.10.1")}
	for name, tc := range map[string]struct {
		known                 config.Objects
		hosts, networks, want string
	}{
		"the address of the node":    {config.Objects{Nodes: []lb.Node{{Name: "node1", Addresses: address}}}, "0.0.0.100", networks, lan},
		"its gateway":                {config.Objects{Surroundings: config.Surroundings{Gateways: address}}, "0.0.0.100", networks, lan},
		"the other family":           {config.Objects{Nodes: []lb.Node{{Name: "node1", Addresses: address}}}, "::100", networks + ", bridge fd00:1::/64, eth0 fd00:2::/64", "fd00:2::/64"},
		"shared space is not public": {config.Objects{}, "0.0.0.100", "eth0 10.0.0.0/24, ovn9 100.64.0.0/16", "10.0.0.0/24"},
	} {
		f := following{tc.known}
		f.Pools = []v1beta1.IPAddressPool{poolWith(t, "home", "followNetwork: [{hosts: ['"+tc.hosts+"']}]")}
		if got, _ := f.report(tc.networks); got != tc.want {
			t.Errorf("%s: the pool follows %s, want %s", name, got, tc.want)
		}
	}
}

func TestProxiesThatCannotUseTheAddressesOfNodes(t *testing.T) {
	for host, want := range map[*lb.Host]string{
		{IPVS: true}:                   "proxyUsesIPVS: kube-proxy is in IPVS mode on a",
		{IPVS: true, KubeRouter: true}: "proxyUsesIPVS: the service proxy of kube-router runs on a",
		{Cilium: true}:                 "addressesFound: the addresses of a; warning: Cilium runs on a: in place of kube-proxy, its versions 1.19.0 to 1.19.4",
	} {
		o := config.Objects{
			Pools: []v1beta1.IPAddressPool{poolWith(t, "nodes", "nodeAddresses: {}")},
			Nodes: []lb.Node{{Name: "a", Addresses: []netip.Addr{netip.MustParseAddr("10.0.0.1")}}},
		}
		o.Hosts = map[lb.NodeName]lb.Host{"a": *host}
		c, _ := config.Parse(o)
		found := o.Find(c.Pools[0])
		if got := fmt.Sprint(found.Reason, ": ", found.Message); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAPoolInTheRangeOfPods(t *testing.T) {
	for _, tc := range []struct{ name, pod, pool, want string }{
		{"the podCIDR, and no pod", "", "10.244.1.0/28", "of pods: 10.244.1.0/24"},
		{"the podCIDR, in use", "10.244.1.200", "10.244.1.0/28", "of pods: 10.244.1.0/24"},
		{"the podCIDR, and a pod on the host", "192.0.2.1", "10.244.1.0/28", "of pods: 10.244.1.0/24"},
		{"an unused podCIDR", "10.0.3.7", "10.244.1.0/28", ""},
		{"the real range", "10.0.3.7", "10.0.3.128/28", "of pods: 10.0.3.0/24"},
		{"beside a pod on the host", "192.0.2.1", "192.0.2.128/28", ""},
	} {
		o := config.Objects{
			Pools: []v1beta1.IPAddressPool{pool("p", tc.pool)},
			Nodes: []lb.Node{{Name: "a", Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}, PodRanges: []netip.Prefix{netip.MustParsePrefix("10.244.1.0/24")}}},
		}
		if tc.pod != "" {
			o.PodAddresses = []netip.Addr{netip.MustParseAddr(tc.pod)}
		}
		c, _ := config.Parse(o)
		got := strings.Join(o.OverlapWarnings(c.Pools[0]), "\n")
		if !strings.Contains(got, tc.want) || tc.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
	}
}
