package plan_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

func gatewayPeer(name lb.PeerName, created int64, within ...string) lb.Peer {
	rule := &lb.GatewayRule{Created: time.Unix(created, 0)}
	for _, network := range within {
		rule.Within = append(rule.Within, netip.MustParsePrefix(network))
	}
	return lb.Peer{Name: name, Gateways: rule}
}

// gatewaysAt parses texts such as "10.0.0.1", or "10.0.0.1 red" for a gateway in a VRF.
func gatewaysAt(texts ...string) (out []lb.Gateway) {
	for _, text := range texts {
		address, vrf, _ := strings.Cut(text, " ")
		out = append(out, lb.Gateway{Address: netip.MustParseAddr(address), VRF: vrf})
	}
	return out
}

func TestFindRouters(t *testing.T) {
	tor := gatewayPeer("tor", 1, "10.0.0.0/8")
	linkLocal := gatewayPeer("tor", 1, "fe80::/64")
	static := lb.Peer{Name: "static", Remote: lb.Remote{Address: netip.MustParseAddr("10.0.0.1")}}
	inVRF := tor
	inVRF.VRF = "red"
	for name, tc := range map[string]struct {
		peers    []lb.Peer
		gateways []lb.Gateway
		want     []string
	}{
		"two uplinks and a rogue": {[]lb.Peer{tor}, gatewaysAt("10.0.0.1", "192.168.0.1", "10.0.1.1"), []string{"tor 10.0.0.1", "tor 10.0.1.1"}},
		"no gateway":              {[]lb.Peer{tor}, nil, []string{"tor: noGateway: the node has no default gateway"}},
		"only a rogue": {
			[]lb.Peer{tor},
			gatewaysAt("192.168.0.1"),
			[]string{"tor: noGateway: no default gateway is inside spec.defaultGateway.within: the node has 192.168.0.1"},
		},
		"the widest networks admit no link-local gateway": {
			[]lb.Peer{gatewayPeer("tor", 1, "0.0.0.0/0", "::/0")}, gatewaysAt("fe80::1%eth0", "fd00::1", "192.168.0.1"), []string{"tor fd00::1", "tor 192.168.0.1"},
		},
		"one link-local address on two links": {[]lb.Peer{linkLocal}, gatewaysAt("fe80::1%eth0", "fe80::1%eth1"), []string{"tor fe80::1%eth0", "tor fe80::1%eth1"}},
		"a static peer wins": {
			[]lb.Peer{tor, static},
			gatewaysAt("10.0.0.1", "10.0.1.1"),
			[]string{"static", "tor 10.0.1.1", "tor 10.0.0.1: servedByOtherPeer: BGPPeer static has the session with the gateway 10.0.0.1"},
		},
		"an unnumbered peer wins on its link": {
			[]lb.Peer{linkLocal, {Name: "static", Remote: lb.Remote{Interface: "eth1"}}},
			gatewaysAt("fe80::1%eth0", "fe80::1%eth1"),
			[]string{"static", "tor fe80::1%eth0", "tor fe80::1%eth1: servedByOtherPeer: BGPPeer static has the session with the gateway fe80::1%eth1"},
		},
		"the older rule wins": {
			[]lb.Peer{gatewayPeer("new", 2, "10.0.0.0/24"), tor},
			gatewaysAt("10.0.0.1"),
			[]string{"tor 10.0.0.1", "new 10.0.0.1: servedByOtherPeer: BGPPeer tor has the session with the gateway 10.0.0.1"},
		},
		"a VRF has its own routers": {[]lb.Peer{inVRF, static}, gatewaysAt("10.0.0.1 red", "10.0.1.1", "10.0.2.1 blue"), []string{"static", "tor 10.0.0.1"}},
	} {
		t.Run(name, func(t *testing.T) {
			routers := plan.FindRouters("a", tc.peers, tc.gateways)
			var got []string
			for _, p := range routers.Peers {
				got = append(got, string(p.SessionName()))
			}
			for _, s := range routers.Unopened {
				got = append(got, fmt.Sprintf("%s: %s: %s", s.SessionName(), s.DownReason, s.LastError))
			}
			if !slices.Equal(got, tc.want) {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestGatewaysAreLimited(t *testing.T) {
	var gateways []lb.Gateway
	for i := range 20 {
		gateways = append(gateways, gatewaysAt(fmt.Sprintf("192.168.%d.1", i), fmt.Sprintf("10.0.%d.1", i))...)
	}
	routers := plan.FindRouters("a", []lb.Peer{gatewayPeer("tor", 1, "10.0.0.0/8")}, gateways)
	if len(routers.Peers) != 8 || routers.Peers[7].Address.String() != "10.0.7.1" {
		t.Errorf("got sessions with %v, want the first 8 gateways inside the network", routers.Peers)
	}
	if got := routers.Notices["tor"]; got != "node a has 20 default gateways inside spec.defaultGateway.within, and uses only 8" {
		t.Errorf("got the notice %q", got)
	}
}
