package nodecheck

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-kit/log"
	gocmp "github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/l2/driver"
	"github.com/herald-lb/herald/internal/l2/responder"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/speaker/reporter"
	"github.com/herald-lb/herald/internal/speaker/servicestore"
	"github.com/herald-lb/herald/internal/speaker/speakertest"
)

// newReporter returns the reporter of node-a. It is not started.
func newReporter(events kube.Recorder) *reporter.Reporter {
	settings := reporter.Settings{Namespace: "metallb-system", Node: "node-a"}
	return reporter.New(log.NewNopLogger(), settings, speakertest.NewCluster(interceptor.Funcs{}), events, prometheus.NewRegistry(), nil)
}

// healthy returns the settings and links of a node with the default route on eth0, another network
// on eth1, and kube-proxy's dummy link.
func healthy() (nodeSettings, []lb.Link) {
	good := linkSettings{arpIgnore: 1, arpAnnounce: 2, forwarding: true}
	settings := nodeSettings{links: map[string]linkSettings{"eth0": good, "eth1": good}, forwarding6: true, route: route}
	return settings, []lb.Link{
		{Name: "eth0", ARP: true, NDP: true, Addrs: prefixes("192.0.2.10/24", "2001:db8::10/64")},
		{Name: "eth1", ARP: true, Addrs: prefixes("198.51.100.10/24")},
		{Name: "kube-ipvs0", UnusableReason: "excluded", Addrs: prefixes("10.96.0.1/32")},
	}
}

// route has a tunnel to the pods in 10.244.0.0/16.
func route(to netip.Addr) []string {
	if netip.MustParsePrefix("10.244.0.0/16").Contains(to) {
		return []string{"flannel.1"}
	}
	return []string{"eth0"}
}

func withPod(h serviceAddress, pod string) serviceAddress {
	h.remotePods = []netip.Addr{netip.MustParseAddr(pod)}
	return h
}

func prefixes(texts ...string) []netip.Prefix {
	var out []netip.Prefix
	for _, t := range texts {
		out = append(out, netip.MustParsePrefix(t))
	}
	return out
}

// holds returns a Service address that this node announces on the given links.
func holds(name, addr string, links ...string) serviceAddress {
	return serviceAddress{service: speakertest.Key(name), addr: netip.MustParseAddr(addr), layer2: true, links: links}
}

// dropped returns an address that another node announces. This node drops packets for the address.
func dropped(name, addr string) serviceAddress {
	h := holds(name, addr)
	h.dropped = true
	return h
}

func TestProblemsOfANode(t *testing.T) {
	set := func(f nodeSettings, link string, change func(*linkSettings)) {
		l := f.links[link]
		change(&l)
		f.links[link] = l
	}
	onDummy := func(links []lb.Link) { links[2].Addrs = prefixes("10.96.0.1/32", "192.0.2.200/32") }
	for name, c := range map[string]struct {
		change    func(*nodeSettings, []lb.Link)
		addresses []serviceAddress
		want      []string // each entry is "setting: service: substring of the message"
	}{
		"no problem": {
			func(*nodeSettings, []lb.Link) {},
			[]serviceAddress{holds("web", "192.0.2.200", "eth0", "eth1"), holds("six", "2001:db8::200", "eth0"), holds("away", "192.0.2.201")},
			nil,
		},
		"kube-proxy without strictARP": {
			func(f *nodeSettings, links []lb.Link) {
				onDummy(links)
				set(*f, "eth1", func(l *linkSettings) { l.arpIgnore = 0 })
			},
			[]serviceAddress{holds("zoo", "192.0.2.200"), holds("web", "192.0.2.200"), holds("api", "192.0.2.201", "eth0")},
			[]string{"strictARP: default/web: kube-proxy in IPVS mode added it to kube-ipvs0, and net.ipv4.conf.eth1.arp_ignore is 0. Set ipvs.strictARP to true"},
		},
		"only BGP, without strictARP": {
			func(f *nodeSettings, links []lb.Link) {
				onDummy(links)
				set(*f, "eth1", func(l *linkSettings) { l.arpIgnore = 0 })
			},
			[]serviceAddress{{service: speakertest.Key("web"), addr: netip.MustParseAddr("192.0.2.200")}},
			nil,
		},
		"strictARP with arp_ignore only": {
			func(f *nodeSettings, links []lb.Link) {
				onDummy(links)
				set(*f, "eth0", func(l *linkSettings) { l.arpAnnounce = 1 })
			},
			[]serviceAddress{holds("web", "192.0.2.200", "eth0")},
			[]string{"strictARP: default/web: net.ipv4.conf.eth0.arp_announce is 1"},
		},
		"kube-proxy with strictARP": {
			func(_ *nodeSettings, links []lb.Link) { onDummy(links) },
			[]serviceAddress{holds("web", "192.0.2.200", "eth0")},
			nil,
		},
		"IPv6 without strictARP": {
			func(f *nodeSettings, links []lb.Link) {
				links[2].Addrs = prefixes("2001:db8::200/128")
				set(*f, "eth0", func(l *linkSettings) { l.arpIgnore = 0 })
			},
			[]serviceAddress{holds("web", "2001:db8::200", "eth0")},
			nil,
		},
		"an address of the node itself": {
			func(*nodeSettings, []lb.Link) {},
			[]serviceAddress{holds("web", "192.0.2.10"), holds("six", "2001:db8::10", "eth0")},
			[]string{"address on eth0: default/six: address 2001:db8::10 is also an address of link eth0"},
		},
		"an address of another link, with strict ARP": {
			func(_ *nodeSettings, links []lb.Link) {
				links[2] = lb.Link{Name: "dummy0", Addrs: prefixes("192.0.2.200/32")}
			},
			[]serviceAddress{holds("web", "192.0.2.200", "eth0")},
			nil,
		},
		"an address of another link, without strict ARP": {
			func(f *nodeSettings, links []lb.Link) {
				links[2] = lb.Link{Name: "dummy0", Addrs: prefixes("192.0.2.200/32")}
				set(*f, "eth0", func(l *linkSettings) { l.arpIgnore = 0 })
			},
			[]serviceAddress{holds("web", "192.0.2.200", "eth0")},
			[]string{"address on dummy0: default/web: Remove the address from the link or from the pool"},
		},
		"two links in the network of the address": {
			func(_ *nodeSettings, links []lb.Link) { links[1].Addrs = prefixes("192.0.2.11/24") },
			[]serviceAddress{holds("one", "192.0.2.201", "eth0"), holds("web", "192.0.2.200", "eth0", "eth1")},
			[]string{"same network eth0 and eth1: default/web: Name one of these links in spec.interfaces"},
		},
		"a wireless link": {
			func(f *nodeSettings, _ []lb.Link) { set(*f, "eth1", func(l *linkSettings) { l.wireless = true }) },
			[]serviceAddress{holds("api", "192.0.2.201"), holds("web", "192.0.2.200", "eth0", "eth1")},
			[]string{"wireless eth1: default/web: ip link set eth1 promisc on"},
		},
		"a wireless link in promiscuous mode": {
			func(f *nodeSettings, _ []lb.Link) {
				set(*f, "eth0", func(l *linkSettings) { l.wireless, l.promiscuous = true, true })
			},
			[]serviceAddress{holds("web", "192.0.2.200", "eth0")},
			nil,
		},
		"a bridge that filters packets for an address of another node": {
			func(f *nodeSettings, _ []lb.Link) {
				set(*f, "eth0", func(l *linkSettings) { l.bridge = bridgeSettings{filters4: true, ports: 2} })
			},
			[]serviceAddress{
				holds("served", "192.0.2.200"), holds("here", "192.0.2.201", "eth0"), dropped("six", "2001:db8::200"),
				dropped("routed", "203.0.113.1"), dropped("web", "192.0.2.202"),
			},
			[]string{"bridge eth0: default/web: hosts behind this bridge cannot reach 192.0.2.202"},
		},
		"a bridge that filters IPv6": {
			func(f *nodeSettings, _ []lb.Link) {
				set(*f, "eth0", func(l *linkSettings) { l.bridge = bridgeSettings{filters6: true, ports: 2} })
			},
			[]serviceAddress{dropped("six", "2001:db8::200"), dropped("web", "192.0.2.202")},
			[]string{"bridge eth0: default/six: net.bridge.bridge-nf-call-ip6tables is 1"},
		},
		"no forwarding": {
			func(f *nodeSettings, _ []lb.Link) {
				f.forwarding6 = false
				set(*f, "eth0", func(l *linkSettings) { l.forwarding = false })
			},
			[]serviceAddress{holds("six", "2001:db8::200", "eth0"), holds("web", "192.0.2.200", "eth0")},
			[]string{ // package diagnosis looks for these texts
				"forwarding IPv6: default/six: net.ipv6.conf.all.forwarding is 0: packets for 2001:db8::200 are not forwarded",
				"forwarding eth0: default/web: net.ipv4.conf.eth0.forwarding is 0: packets for 192.0.2.200 are not forwarded",
			},
		},
		"strict rp_filter alone": {
			func(f *nodeSettings, _ []lb.Link) { set(*f, "eth1", func(l *linkSettings) { l.rpFilter = 1 }) },
			[]serviceAddress{holds("web", "198.51.100.200", "eth0", "eth1")},
			nil,
		},
		"a filtering bridge that also leads to pods": {
			func(f *nodeSettings, _ []lb.Link) {
				set(*f, "eth0", func(l *linkSettings) { l.bridge = bridgeSettings{filters4: true, ports: 1} })
			},
			[]serviceAddress{
				holds("local", "192.0.2.200", "eth0"), withPod(holds("tunneled", "192.0.2.201", "eth0"), "10.244.2.9"),
				withPod(holds("six", "2001:db8::200", "eth0"), "fd00::9"), withPod(holds("other", "198.51.100.200", "eth1"), "10.1.2.9"),
				dropped("away", "192.0.2.203"), withPod(holds("web", "192.0.2.202", "eth0"), "10.1.2.9"),
			},
			[]string{"routed bridge eth0: default/web: net.bridge.bridge-nf-call-iptables is 1"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			settings, links := healthy()
			c.change(&settings, links)
			got := nodeProblems(settings, links, c.addresses)
			if len(got) != len(c.want) {
				t.Fatalf("problems %+v, want %q", got, c.want)
			}
			for i, p := range got {
				setting, message, _ := strings.Cut(c.want[i], ": default/")
				service, message, _ := strings.Cut(message, ": ")
				if p.setting != setting || p.service != speakertest.Key(service) || !strings.Contains(p.message, message) {
					t.Errorf("problem %+v, want %q", p, c.want[i])
				}
			}
		})
	}
}

func TestANodeProblemIsReportedOnceWhileItLasts(t *testing.T) {
	root := t.TempDir()
	write := func(name, content string) {
		t.Helper()
		if err := os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(root, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	_, links := healthy()
	var events speakertest.NodeEvents
	l := log.NewNopLogger()
	c := New("node-a", Dependencies{
		Services: servicestore.New(nil, "", nil, nil),
		Layer2:   driver.New(l, driver.Config{Announcer: responder.New(l, responder.Config{})}),
		Reporter: newReporter(&events),
	})
	c.root = root
	for _, step := range []struct {
		forwarding string
		events     int
	}{{"1\n", 0}, {"0\n", 1}, {"0\n", 0}, {"1\n", 0}, {"0\n", 1}} {
		write("proc/sys/net/ipv4/conf/eth0/forwarding", step.forwarding)
		events = nil
		c.report(links, []serviceAddress{holds("web", "192.0.2.200", "eth0")})
		if len(events) != step.events {
			t.Errorf("forwarding is %q: events %q, want %d", step.forwarding, events, step.events)
		}
	}
}

func TestNodeSettingsAreReadFromProcAndSys(t *testing.T) {
	root := t.TempDir()
	for name, content := range map[string]string{
		"proc/sys/net/ipv6/conf/all/forwarding":        "0\n",
		"proc/sys/net/ipv4/conf/all/arp_ignore":        "0\n",
		"proc/sys/net/ipv4/conf/eth0/arp_ignore":       "0\n",
		"proc/sys/net/ipv4/conf/all/arp_announce":      "2\n",
		"proc/sys/net/ipv4/conf/eth0/arp_announce":     "0\n",
		"proc/sys/net/ipv4/conf/all/rp_filter":         "0\n",
		"proc/sys/net/ipv4/conf/eth0/rp_filter":        "1\n",
		"proc/sys/net/ipv4/conf/all/forwarding":        "1\n",
		"proc/sys/net/ipv4/conf/eth0/forwarding":       "0\n",
		"proc/sys/net/bridge/bridge-nf-call-iptables":  "1\n",
		"proc/sys/net/bridge/bridge-nf-call-ip6tables": "0\n",
		"sys/class/net/eth0/brif/eth2/port_no":         "0x1\n",
		"sys/class/net/eth0/brif/tap0/port_no":         "0x2\n",
		"sys/class/net/eth0/flags":                     "0x1103\n",
		"sys/class/net/eth0/phy80211/name":             "phy0\n",
		"proc/net/netstat":                             "TcpExt: SyncookiesSent IPReversePathFilter\nTcpExt: 3 7\nIpExt: InNoRoutes\nIpExt: 9\n",
	} {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want := nodeSettings{
		links: map[string]linkSettings{
			"eth0": {arpAnnounce: 2, rpFilter: 1, wireless: true, promiscuous: true, bridge: bridgeSettings{filters4: true, ports: 2}},
			// eth1 has no files in this test.
			"eth1": {arpIgnore: 1, arpAnnounce: 2, forwarding: true},
		},
		reversePathDrops: 7,
	}
	_, links := healthy()
	got := readNodeSettings(root, links)
	got.route = nil
	if diff := gocmp.Diff(want, got, gocmp.AllowUnexported(nodeSettings{}, linkSettings{}, bridgeSettings{})); diff != "" {
		t.Errorf("settings (-want +got):\n%s", diff)
	}
}
