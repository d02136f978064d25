package config_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

func lasting(d time.Duration) *metav1.Duration { return &metav1.Duration{Duration: d} }

func TestPeers(t *testing.T) {
	for name, tc := range map[string]struct {
		spec func(*v1beta2.BGPPeerSpec)
		want func(*lb.Peer)
	}{
		"only the required fields": {
			func(*v1beta2.BGPPeerSpec) {},
			func(*lb.Peer) {},
		},
		"all fields of an external peer": {
			func(s *v1beta2.BGPPeerSpec) {
				s.LocalASN, s.SourceAddress, s.PeerPort, s.VRF, s.RouterID = 64999, "192.0.2.10", 1179, "red", "198.51.100.1"
				s.HoldTime, s.KeepaliveTime, s.ConnectTime = lasting(9*time.Second), lasting(2*time.Second), lasting(5*time.Second)
				s.Password, s.EBGPMultiHop, s.EnableGracefulRestart, s.DualStackAddressFamily = "hunter2", true, true, true
			},
			func(p *lb.Peer) {
				p.LocalASN, p.SourceAddress, p.Port, p.VRF, p.RouterID = 64999, netip.MustParseAddr("192.0.2.10"), 1179, "red", netip.MustParseAddr("198.51.100.1")
				p.HoldTime, p.KeepaliveTime, p.ConnectTime = 9*time.Second, 2*time.Second, 5*time.Second
				p.Password, p.MultiHop, p.GracefulRestart, p.DualStack = "hunter2", true, true, true
			},
		},
		"the fields that MetalLB lacks": {
			func(s *v1beta2.BGPPeerSpec) {
				s.BFDStrict, s.BFDMultiHop, s.GracefulRestartTime, s.Passive = true, new(true), lasting(5*time.Minute), true
			},
			func(p *lb.Peer) {
				p.BFDStrict, p.BFDMultiHop, p.RestartTime, p.Passive = true, new(true), 5*time.Minute, true
			},
		},
		"graceful restart after a NOTIFICATION": {
			func(s *v1beta2.BGPPeerSpec) { s.EnableGracefulRestart, s.GracefulRestartNotification = true, true },
			func(p *lb.Peer) { p.GracefulRestart, p.RestartNotification = true, true },
		},
		"localASN makes the peer external": {
			func(s *v1beta2.BGPPeerSpec) { s.PeerASN, s.LocalASN, s.EBGPMultiHop = 64512, 64999, true },
			func(p *lb.Peer) { p.ASN, p.LocalASN, p.MultiHop = 64512, 64999, true },
		},
		"the keepalive time is at least 1s": {
			func(s *v1beta2.BGPPeerSpec) {
				s.HoldTime, s.KeepaliveTime = lasting(9*time.Second), lasting(time.Millisecond)
			},
			func(p *lb.Peer) { p.HoldTime, p.KeepaliveTime = 9*time.Second, time.Second },
		},
		"an internal peer with ttlSecurity": {
			func(s *v1beta2.BGPPeerSpec) { s.PeerASN, s.TTLSecurity = 64512, true },
			func(p *lb.Peer) { p.ASN, p.TTLSecurity = 64512, true },
		},
		"dynamicASN external": {
			func(s *v1beta2.BGPPeerSpec) { s.PeerASN, s.DynamicASN = 0, v1beta2.DynamicASNExternal },
			func(p *lb.Peer) { p.ASN, p.DynamicASN = 0, lb.ExternalASN },
		},
		"unnumbered": {
			func(s *v1beta2.BGPPeerSpec) { s.PeerAddress, s.Interface = "", "eth1" },
			func(p *lb.Peer) { p.Address, p.Interface = netip.Addr{}, "eth1" },
		},
		"IPv6": {
			func(s *v1beta2.BGPPeerSpec) { s.PeerAddress, s.SourceAddress = "2001:db8::1", "2001:db8::2" },
			func(p *lb.Peer) {
				p.Address, p.SourceAddress = netip.MustParseAddr("2001:db8::1"), netip.MustParseAddr("2001:db8::2")
			},
		},
		"only a hold time": {
			func(s *v1beta2.BGPPeerSpec) { s.HoldTime = lasting(30 * time.Second) },
			func(p *lb.Peer) { p.HoldTime = 30 * time.Second },
		},
		"only a keepalive time below 1s": {
			func(s *v1beta2.BGPPeerSpec) { s.KeepaliveTime = lasting(300 * time.Millisecond) },
			func(p *lb.Peer) { p.HoldTime, p.KeepaliveTime = 3*time.Second, time.Second },
		},
		"only a keepalive time": {
			func(s *v1beta2.BGPPeerSpec) { s.KeepaliveTime = lasting(10 * time.Second) },
			func(p *lb.Peer) { p.HoldTime, p.KeepaliveTime = 30*time.Second, 10*time.Second },
		},
		"the hold time is truncated to seconds, and limits the keepalive time": {
			func(s *v1beta2.BGPPeerSpec) {
				s.HoldTime, s.KeepaliveTime = lasting(3900*time.Millisecond), lasting(3500*time.Millisecond)
			},
			func(p *lb.Peer) { p.HoldTime, p.KeepaliveTime = 3*time.Second, 3*time.Second },
		},
		"a hold time below 1s becomes 0": {
			func(s *v1beta2.BGPPeerSpec) { s.HoldTime = lasting(999 * time.Millisecond) },
			func(p *lb.Peer) { p.HoldTime = 0 },
		},
		"a keepalive time of 0 means the default": {
			func(s *v1beta2.BGPPeerSpec) { s.KeepaliveTime = lasting(0) },
			func(*lb.Peer) {},
		},
	} {
		t.Run(name, func(t *testing.T) {
			wantConfig(t,
				config.Objects{Peers: []v1beta2.BGPPeer{peer("tor", "192.0.2.1", spec(tc.spec))}},
				lb.Config{Peers: []lb.Peer{compiled("tor", "192.0.2.1", tc.want)}},
			)
		})
	}
}

func TestProblemsOfPeers(t *testing.T) {
	for name, tc := range map[string]struct {
		spec           func(*v1beta2.BGPPeerSpec)
		field, message string
	}{
		"no myASN":               {func(s *v1beta2.BGPPeerSpec) { s.MyASN = 0 }, "spec.myASN", "missing local ASN: it must be 1 to 4294967295"},
		"no peerASN":             {func(s *v1beta2.BGPPeerSpec) { s.PeerASN = 0 }, "spec.peerASN", "exactly one of peerASN and dynamicASN must be set"},
		"peerASN and dynamicASN": {func(s *v1beta2.BGPPeerSpec) { s.DynamicASN = "internal" }, "spec.peerASN", "exactly one of peerASN and dynamicASN must be set"},
		"an unknown dynamicASN":  {func(s *v1beta2.BGPPeerSpec) { s.PeerASN, s.DynamicASN = 0, "any" }, "spec.dynamicASN", `invalid dynamicASN "any": it must be internal or external`},
		"no address":             {func(s *v1beta2.BGPPeerSpec) { s.PeerAddress = "" }, "spec.peerAddress", "exactly one of peerAddress and interface must be set, or else defaultGateway"},
		"address and interface":  {func(s *v1beta2.BGPPeerSpec) { s.Interface = "eth1" }, "spec.peerAddress", "exactly one of peerAddress and interface must be set, or else defaultGateway"},
		"a host name as address": {func(s *v1beta2.BGPPeerSpec) { s.PeerAddress = "tor" }, "spec.peerAddress", `invalid BGPPeer address "tor"`},
		"a multicast address":    {func(s *v1beta2.BGPPeerSpec) { s.PeerAddress = "224.0.0.5" }, "spec.peerAddress", `invalid BGPPeer address "224.0.0.5"`},
		"a link-local address": {
			func(s *v1beta2.BGPPeerSpec) { s.PeerAddress = "fe80::1" }, "spec.peerAddress",
			`invalid BGPPeer address "fe80::1": for a router with a link-local address, set interface instead of peerAddress`,
		},
		"a link-local address with a zone": {
			func(s *v1beta2.BGPPeerSpec) { s.PeerAddress = "fe80::1%eth1" }, "spec.peerAddress",
			`invalid BGPPeer address "fe80::1%eth1": for a router with a link-local address, set interface instead of peerAddress`,
		},
		"a restart time that is too long": {
			func(s *v1beta2.BGPPeerSpec) { s.GracefulRestartTime = lasting(4096 * time.Second) }, "spec.gracefulRestartTime",
			"invalid restart time 1h8m16s: it must be 1s to 4095s, in whole seconds",
		},
		"an unspecified address":               {func(s *v1beta2.BGPPeerSpec) { s.PeerAddress = "::" }, "spec.peerAddress", `invalid BGPPeer address "::"`},
		"a network as source address":          {func(s *v1beta2.BGPPeerSpec) { s.SourceAddress = "192.0.2.0/24" }, "spec.sourceAddress", `invalid source address "192.0.2.0/24": write 192.0.2.0 without the prefix length`},
		"a source address of the other family": {func(s *v1beta2.BGPPeerSpec) { s.SourceAddress = "2001:db8::2" }, "spec.sourceAddress", "source address 2001:db8::2 and the router's address are of different families"},
		"an IPv4 source address in an unnumbered session": {
			func(s *v1beta2.BGPPeerSpec) { s.PeerAddress, s.Interface, s.SourceAddress = "", "eth1", "192.0.2.2" },
			"spec.sourceAddress", "source address 192.0.2.2 and the router's address are of different families",
		},
		"an invalid router ID":     {func(s *v1beta2.BGPPeerSpec) { s.RouterID = "1" }, "spec.routerID", `invalid router ID "1"`},
		"a router ID of zeros":     {func(s *v1beta2.BGPPeerSpec) { s.RouterID = "0.0.0.0" }, "spec.routerID", `invalid router ID "0.0.0.0"`},
		"an IPv6 router ID":        {func(s *v1beta2.BGPPeerSpec) { s.RouterID = "2001:db8::1" }, "spec.routerID", `invalid router ID "2001:db8::1": it must be written as an IPv4 address`},
		"a hold time below 3s":     {func(s *v1beta2.BGPPeerSpec) { s.HoldTime = lasting(2999 * time.Millisecond) }, "spec.holdTime", "invalid hold time 2.999s: it must be 0 or 3s to 65535s"},
		"a hold time above 65535s": {func(s *v1beta2.BGPPeerSpec) { s.HoldTime = lasting(65536 * time.Second) }, "spec.holdTime", "invalid hold time 18h12m16s: it must be 0 or 3s to 65535s"},
		"a negative hold time":     {func(s *v1beta2.BGPPeerSpec) { s.HoldTime = lasting(-90 * time.Second) }, "spec.holdTime", "invalid hold time -1m30s: it must be 0 or 3s to 65535s"},
		"a keepalive time above the hold time": {func(s *v1beta2.BGPPeerSpec) {
			s.HoldTime, s.KeepaliveTime = lasting(9*time.Second), lasting(10*time.Second)
		}, "spec.keepaliveTime", "invalid keepalive time 10s: it must be between 0 and the hold time of 9s"},
		"a negative keepalive time":         {func(s *v1beta2.BGPPeerSpec) { s.KeepaliveTime = lasting(-time.Second) }, "spec.keepaliveTime", "invalid keepalive time -1s: it must be between 0 and the hold time of 1m30s"},
		"a connect time below 1s":           {func(s *v1beta2.BGPPeerSpec) { s.ConnectTime = lasting(time.Millisecond) }, "spec.connectTime", "invalid connect time 1ms: it must be 1s to 65535s, in whole seconds"},
		"a connect time above 65535s":       {func(s *v1beta2.BGPPeerSpec) { s.ConnectTime = lasting(24 * time.Hour) }, "spec.connectTime", "invalid connect time 24h0m0s: it must be 1s to 65535s, in whole seconds"},
		"a connect time with a fraction":    {func(s *v1beta2.BGPPeerSpec) { s.ConnectTime = lasting(1500 * time.Millisecond) }, "spec.connectTime", "invalid connect time 1.5s: it must be 1s to 65535s, in whole seconds"},
		"ebgpMultiHop for an internal peer": {func(s *v1beta2.BGPPeerSpec) { s.PeerASN, s.EBGPMultiHop = 64512, true }, "spec.ebgpMultiHop", "ebgpMultiHop is for external peers: peerASN must differ from myASN, or from localASN if that is set"},
		"ttlSecurity and ebgpMultiHop":      {func(s *v1beta2.BGPPeerSpec) { s.EBGPMultiHop, s.TTLSecurity = true, true }, "spec.ttlSecurity", "ttlSecurity and ebgpMultiHop are mutually exclusive: ttlSecurity is for a router that is one hop away"},
		"password and passwordSecret":       {func(s *v1beta2.BGPPeerSpec) { s.Password, s.PasswordSecret.Name = "hunter2", "tor" }, "spec.password", "password and passwordSecret are mutually exclusive"},
		"a password that is too long":       {func(s *v1beta2.BGPPeerSpec) { s.Password = strings.Repeat("x", 81) }, "spec.password", "the password has 81 bytes, but TCP MD5 allows at most 80"},
		"a node selector given twice":       {func(s *v1beta2.BGPPeerSpec) { s.NodeSelectors = selecting("a=b", "a=b") }, "spec.nodeSelectors[1]", `duplicate definition of selector "a=b"`},
	} {
		t.Run(name, func(t *testing.T) {
			wantConfig(t,
				config.Objects{Peers: []v1beta2.BGPPeer{peer("bad", "192.0.2.1", spec(tc.spec)), peer("good", "192.0.2.9")}},
				lb.Config{Peers: []lb.Peer{compiled("good", "192.0.2.9")}},
				problem("BGPPeer bad", tc.field, tc.message))
		})
	}
}

func TestMissingBFDProfile(t *testing.T) {
	wantConfig(t,
		config.Objects{Peers: []v1beta2.BGPPeer{peer("tor", "192.0.2.1", withBFD("fast"))}},
		lb.Config{},
		verbatim("BGPPeer tor", "spec.bfdProfile", "peer tor referencing non existing bfd profile fast"))
}

func TestPasswordsInSecrets(t *testing.T) {
	basicAuth := func(password lb.Secret) []config.Secret {
		return []config.Secret{{Name: "other"}, {Name: "tor-password", Type: "kubernetes.io/basic-auth", Password: password}}
	}
	for name, tc := range map[string]struct {
		secrets []config.Secret
		want    lb.Secret
		message string
	}{
		"a valid Secret":               {secrets: basicAuth("hunter2"), want: "hunter2"},
		"an empty password":            {secrets: []config.Secret{{Name: "tor-password", Type: "kubernetes.io/basic-auth", Empty: true}}},
		"no such Secret":               {secrets: nil, message: "parsing peer tor secret ref not found for peer config \"metallb-system\"/\"tor\"\nfailed to parse peer tor password secret"},
		"a Secret that cannot be read": {secrets: []config.Secret{{Name: "tor-password", Error: "is forbidden"}}, message: "parsing peer tor secret \"metallb-system\"/\"tor-password\" cannot be read: is forbidden\nfailed to parse peer tor password secret"},
		"a Secret of another type":     {secrets: []config.Secret{{Name: "tor-password", Type: "Opaque", Password: "hunter2"}}, message: "parsing peer tor secret type mismatch on \"metallb-system\"/\"tor-password\", type \"kubernetes.io/basic-auth\" is expected \nfailed to parse peer tor password secret"},
		"a Secret without a password":  {secrets: basicAuth(""), message: "parsing peer tor secret \"metallb-system\"/\"tor-password\" has no key \"password\"\nfailed to parse peer tor password secret"},
	} {
		t.Run(name, func(t *testing.T) {
			c, problems := config.Parse(config.Objects{Peers: []v1beta2.BGPPeer{peer("tor", "192.0.2.1", passwordIn("tor-password"))}, Secrets: tc.secrets})
			if tc.message == "" {
				want := []lb.Peer{compiled("tor", "192.0.2.1", func(p *lb.Peer) { p.Password = tc.want })}
				if diff := cmp.Diff(want, c.Peers, byValue); diff != "" || len(problems) > 0 {
					t.Errorf("peers (-want +got):\n%sproblems: %v", diff, problems)
				}
				return
			}
			want := []lb.Problem{verbatim("BGPPeer tor", "spec.passwordSecret", tc.message)}
			if diff := cmp.Diff(want, problems); diff != "" || len(c.Peers) > 0 {
				t.Errorf("problems (-want +got):\n%speers: %v", diff, c.Peers)
			}
		})
	}
}

func TestProblemsDoNotContainPasswords(t *testing.T) {
	long := "hunter2" + strings.Repeat("x", 80)
	_, problems := config.Parse(config.Objects{
		Peers: []v1beta2.BGPPeer{
			peer("a", "nonsense", spec(func(s *v1beta2.BGPPeerSpec) { s.Password = long })),
			peer("b", "192.0.2.2", passwordIn("wrong")),
			peer("c", "192.0.2.3", passwordIn("long")),
			peer("d", "192.0.2.4", passwordIn("long"), spec(func(s *v1beta2.BGPPeerSpec) { s.Password = "hunter2" })),
		},
		Secrets: []config.Secret{{Name: "wrong", Type: "Opaque", Password: "hunter2"}, {Name: "long", Type: "kubernetes.io/basic-auth", Password: lb.Secret(long)}},
	})
	if text := fmt.Sprintf("%v %+v %#v", problems, problems, problems); len(problems) != 5 || strings.Contains(text, "hunter2") {
		t.Errorf("%d problems, want 5, none of them containing the password: %s", len(problems), text)
	}
}

// twice is the problem of a peer whose router is also that of another peer.
func twice(object, router, other string) lb.Problem {
	p := verbatim(object, "spec.peerAddress", "peer "+router+" already exists, FRR mode doesn't support duplicate BGPPeers selecting the same node")
	p.Explanation = "a router keeps only one session with each node, and BGPPeer " + other + " has it"
	return p
}

// A node gets the labels of two racks. The other nodes of both racks keep their sessions and routes.
func TestAConflictOnOneNodeSparesTheOthers(t *testing.T) {
	o := config.Objects{
		Pools: []v1beta1.IPAddressPool{pool("blue", "198.51.100.0/24")},
		Nodes: []lb.Node{node("a", "left=1"), node("b", "left=1"), node("c", "right=1")},
		Peers: []v1beta2.BGPPeer{peer("left", "192.0.2.1", from("left=1")), peer("right", "192.0.2.1", from("right=1"))},
		BGPAdvertisements: []v1beta1.BGPAdvertisement{
			bgp("left", v1beta1.BGPAdvertisementSpec{NodeSelectors: selecting("left=1"), LocalPref: 100}),
			bgp("right", v1beta1.BGPAdvertisementSpec{NodeSelectors: selecting("right=1"), LocalPref: 200}),
		},
	}
	var keeper config.Keeper
	keeper.Parse(o)
	o.Nodes[1] = node("b", "left=1,right=1")
	c, problems := keeper.Parse(o)
	var got []string
	for _, p := range c.Peers {
		got = append(got, fmt.Sprint("peer ", p.Name, " ", p.Nodes))
	}
	for _, ad := range c.BGPAdvertisements {
		for _, pool := range ad.Pools {
			got = append(got, fmt.Sprint(ad.Name, " ", pool, " ", ad.Nodes))
		}
	}
	want := []string{"peer left [a b]", "peer right [c]", "left blue [a b]", "right blue [c]"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("in use (-want +got):\n%s", diff)
	}
	if !bad(problems, "BGPPeer", "right") || !bad(problems, "BGPAdvertisement", "right") {
		t.Errorf("problems %v, want one for each object of the right rack", problems)
	}
}

func TestDuplicatePeers(t *testing.T) {
	nodes := []lb.Node{node("a", "zone=z1"), node("b", "zone=z2")}
	byInterface := spec(func(s *v1beta2.BGPPeerSpec) { s.PeerAddress, s.Interface = "", "eth1" })
	old := peerCreated(-time.Hour)
	for name, tc := range map[string]struct {
		peers    []v1beta2.BGPPeer
		nodes    []lb.Node
		inUse    []lb.PeerName
		problems []lb.Problem
	}{
		"the older peer is used": {
			[]v1beta2.BGPPeer{peer("x", "192.0.2.1"), peer("y", "192.0.2.1", old)},
			nodes,
			[]lb.PeerName{"y"},
			[]lb.Problem{twice("BGPPeer x", "192.0.2.1", "y")},
		},
		"the same address in another spelling": {
			[]v1beta2.BGPPeer{peer("x", "2001:db8::1"), peer("y", "2001:DB8:0::1")},
			nodes,
			[]lb.PeerName{"x"},
			[]lb.Problem{twice("BGPPeer y", "2001:db8::1", "x")},
		},
		"the same interface": {
			[]v1beta2.BGPPeer{peer("x", "", byInterface), peer("y", "", byInterface)},
			nodes,
			[]lb.PeerName{"x"},
			[]lb.Problem{twice("BGPPeer y", "eth1", "x")},
		},
		"the same address on one common node": {
			[]v1beta2.BGPPeer{peer("x", "192.0.2.1"), peer("y", "192.0.2.1", from("zone=z2"))},
			nodes,
			[]lb.PeerName{"x"},
			[]lb.Problem{twice("BGPPeer y", "192.0.2.1", "x")},
		},
		"different nodes are allowed": {
			[]v1beta2.BGPPeer{peer("x", "192.0.2.1", from("zone=z1")), peer("y", "192.0.2.1", from("zone=z2"))},
			nodes,
			[]lb.PeerName{"x", "y"},
			nil,
		},
		"if no nodes are known, the peers are assumed to share a node": {
			[]v1beta2.BGPPeer{peer("x", "192.0.2.1", from("zone=z1")), peer("y", "192.0.2.1", from("zone=z2"))},
			nil,
			[]lb.PeerName{"x"},
			[]lb.Problem{twice("BGPPeer y", "192.0.2.1", "x")},
		},
		"different VRFs are allowed": {
			[]v1beta2.BGPPeer{peer("x", "192.0.2.1"), peer("y", "192.0.2.1", spec(func(s *v1beta2.BGPPeerSpec) { s.VRF = "red" }))},
			nodes,
			[]lb.PeerName{"x", "y"},
			nil,
		},
		"different values of myASN and routerID are allowed": {
			[]v1beta2.BGPPeer{
				peer("x", "192.0.2.1", spec(func(s *v1beta2.BGPPeerSpec) { s.RouterID = "192.0.2.10" })),
				peer("y", "192.0.2.2", spec(func(s *v1beta2.BGPPeerSpec) { s.MyASN, s.RouterID = 64599, "192.0.2.11" })),
			},
			nodes,
			[]lb.PeerName{"x", "y"},
			nil,
		},
		"an invalid peer does not conflict with others": {
			[]v1beta2.BGPPeer{peer("x", "192.0.2.1", withBFD("gone"), old), peer("y", "192.0.2.1")},
			nodes,
			[]lb.PeerName{"y"},
			[]lb.Problem{verbatim("BGPPeer x", "spec.bfdProfile", "peer x referencing non existing bfd profile gone")},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c, problems := config.Parse(config.Objects{Peers: tc.peers, Nodes: tc.nodes})
			if diff := cmp.Diff(tc.inUse, peerNames(c)); diff != "" {
				t.Errorf("peers in use (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(tc.problems, problems, byValue); diff != "" {
				t.Errorf("problems (-want +got):\n%s", diff)
			}
		})
	}
}

func peerNames(c lb.Config) []lb.PeerName {
	var out []lb.PeerName
	for _, p := range c.Peers {
		out = append(out, p.Name)
	}
	return out
}

// A speaker knows the objects of other nodes, but does not report their problems.
func TestConfigurationOfOneNode(t *testing.T) {
	o := config.Objects{
		Nodes: []lb.Node{node("a", "zone=z1"), node("b", "zone=z2")},
		Peers: []v1beta2.BGPPeer{
			peer("on-all", "192.0.2.1"),
			peer("in-z1", "192.0.2.2", from("zone=z1")),
			peer("in-z2", "192.0.2.3", from("zone=z2"), passwordIn("unread")),
			peer("bad-in-z2", "nonsense", from("zone=z2"), passwordIn("gone")),
			peer("bad-on-all", "nonsense"),
			peer("unknown-nodes", "192.0.2.4", spec(func(s *v1beta2.BGPPeerSpec) { s.NodeSelectors = invalidSelector() })),
		},
		BGPAdvertisements: []v1beta1.BGPAdvertisement{
			bgp("bad-in-z2", v1beta1.BGPAdvertisementSpec{NodeSelectors: selecting("zone=z2"), Communities: []string{"gone"}}),
			bgp("in-z1", v1beta1.BGPAdvertisementSpec{NodeSelectors: selecting("zone=z1")}),
			bgp("in-z2", v1beta1.BGPAdvertisementSpec{NodeSelectors: selecting("zone=z2")}),
		},
		Node: "a",
	}
	var keeper config.Keeper
	c, problems := keeper.Parse(o)
	problems = keeper.OwnProblems(o, problems)
	if diff := cmp.Diff([]lb.PeerName{"in-z1", "in-z2", "on-all"}, peerNames(c)); diff != "" {
		t.Errorf("peers (-want +got):\n%s", diff)
	}
	if len(c.BGPAdvertisements) != 2 {
		t.Errorf("advertisements %v, want in-z1 and in-z2", c.BGPAdvertisements)
	}
	for object, want := range map[string][]lb.NodeName{
		"BGPPeer on-all":             {"a", "b"},
		"BGPPeer in-z1":              {"a"},
		"BGPPeer unknown-nodes":      {"a", "b"},
		"BGPAdvertisement bad-in-z2": {"b"},
		"BFDProfile fast":            {"a", "b"},
	} {
		if diff := cmp.Diff(want, o.SelectedNodes(problem(object, "", "").Object)); diff != "" {
			t.Errorf("nodes of %s (-want +got):\n%s", object, diff)
		}
	}
	want := []lb.Problem{
		problem("BGPPeer bad-on-all", "spec.peerAddress", `invalid BGPPeer address "nonsense"`),
		problem("BGPPeer unknown-nodes", "spec.nodeSelectors[0]", `invalid label selector: "Resembles" is not a valid label selector operator`),
	}
	if diff := cmp.Diff(want, problems); diff != "" {
		t.Errorf("problems (-want +got):\n%s", diff)
	}
}

func TestPeersOfSeveralRacksShareASecret(t *testing.T) {
	inZone := func(zone, address string) v1beta2.BGPPeer {
		return peer(zone, address, spec(func(s *v1beta2.BGPPeerSpec) {
			s.NodeSelectors = selecting("zone=" + zone)
			s.PasswordSecret.Name = "shared"
		}))
	}
	c, _ := config.Parse(config.Objects{
		Node: "b", Nodes: []lb.Node{node("a", "zone=z1"), node("b", "zone=z2")},
		Peers:   []v1beta2.BGPPeer{inZone("z1", "192.0.2.1"), inZone("z2", "192.0.2.2")},
		Secrets: []config.Secret{{Name: "shared", Type: "kubernetes.io/basic-auth", Password: "hunter2"}},
	})
	if len(c.Peers) != 2 || c.Peers[1].Password != "hunter2" {
		t.Errorf("the peer of the node lacks the password of the Secret: %+v", c.Peers)
	}
}
