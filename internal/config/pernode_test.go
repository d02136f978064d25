package config_test

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// rackPeer returns a peer whose nodes find their router and their AS number.
func rackPeer(name string, change func(*v1beta2.BGPPeerSpec)) v1beta2.BGPPeer {
	p := peer(name, "")
	p.Spec.MyASN = 0
	p.Spec.MyASNFrom = &v1beta1.ASNSource{NodeLabel: "example.org/asn"}
	p.Spec.DefaultGateway = &v1beta1.DefaultGateway{Within: []string{"10.0.0.0/8"}}
	change(&p.Spec)
	return p
}

func gatewaysWithin(networks ...string) func(*v1beta2.BGPPeerSpec) {
	return func(s *v1beta2.BGPPeerSpec) { s.DefaultGateway.Within = networks }
}

func TestProblemsOfFieldsThatNodesFillIn(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*v1beta2.BGPPeerSpec)
		field  string
	}{
		"no network":             {gatewaysWithin(), "spec.defaultGateway.within"},
		"too many networks":      {gatewaysWithin(slices.Repeat([]string{"10.0.0.0/8"}, 17)...), "spec.defaultGateway.within"},
		"an address":             {gatewaysWithin("10.0.0.0/8", "10.0.0.1"), "spec.defaultGateway.within[1]"},
		"host bits":              {gatewaysWithin("10.0.0.1/8"), "spec.defaultGateway.within[0]"},
		"a zone":                 {gatewaysWithin("fe80::%eth0/64"), "spec.defaultGateway.within[0]"},
		"also an address":        {func(s *v1beta2.BGPPeerSpec) { s.PeerAddress = "10.0.0.1" }, "spec.defaultGateway"},
		"also an interface":      {func(s *v1beta2.BGPPeerSpec) { s.Interface = "eth0" }, "spec.defaultGateway"},
		"a source in IPv6":       {func(s *v1beta2.BGPPeerSpec) { s.SourceAddress = "fd00::2" }, "spec.sourceAddress"},
		"also myASN":             {func(s *v1beta2.BGPPeerSpec) { s.MyASN = 1 }, "spec.myASNFrom"},
		"label and annotation":   {func(s *v1beta2.BGPPeerSpec) { s.MyASNFrom.NodeAnnotation = "asn" }, "spec.myASNFrom"},
		"no source":              {func(s *v1beta2.BGPPeerSpec) { s.MyASNFrom.NodeLabel = "" }, "spec.myASNFrom"},
		"a label with its value": {func(s *v1beta2.BGPPeerSpec) { s.MyASNFrom.NodeLabel = "asn=1" }, "spec.myASNFrom.nodeLabel"},
		"an invalid annotation":  {func(s *v1beta2.BGPPeerSpec) { s.MyASNFrom = &v1beta1.ASNSource{NodeAnnotation: "a b"} }, "spec.myASNFrom.nodeAnnotation"},
	} {
		t.Run(name, func(t *testing.T) {
			c, problems := config.Parse(config.Objects{Peers: []v1beta2.BGPPeer{rackPeer("tor", tc.change)}})
			if len(c.Peers) > 0 || len(problems) != 1 || problems[0].Field != tc.field || problems[0].Object.Name != "tor" {
				t.Errorf("got the peers %v and the problems %v, want one in %s", c.Peers, problems, tc.field)
			}
		})
	}
}

// Only a node can tell whether two peers lead to the same router, and a Node without the label
// spoils nothing for the others.
func TestPeersThatNodesFillInDoNotConflict(t *testing.T) {
	multiHop := func(s *v1beta2.BGPPeerSpec) {
		s.PeerASN = 0
		s.DynamicASN = v1beta2.DynamicASNExternal
		s.EBGPMultiHop = true
	}
	peers := []v1beta2.BGPPeer{rackPeer("a", multiHop), rackPeer("b", gatewaysWithin("10.0.0.0/8")), peer("c", "10.0.0.1")}
	c, problems := config.Parse(config.Objects{Peers: peers, Nodes: []lb.Node{{Name: "unlabeled"}}})
	if len(c.Peers) != 3 || len(problems) > 0 {
		t.Errorf("got the peers %v and the problems %v", c.Peers, problems)
	}
}

func TestLastValidKeepsTheFieldsThatNodesFillIn(t *testing.T) {
	o := config.Objects{Peers: []v1beta2.BGPPeer{rackPeer("tor", gatewaysWithin("10.0.0.0/8"))}}
	var controller, restarted config.Keeper
	controller.Parse(o)
	spoiled := rackPeer("tor", gatewaysWithin("10.0.0.1"))
	for _, text := range controller.LastValid(o) {
		config.SetLastValid(&spoiled, text)
	}
	c, problems := restarted.Parse(config.Objects{Peers: []v1beta2.BGPPeer{spoiled}})
	if len(problems) != 1 || len(c.Peers) != 1 {
		t.Fatalf("got the peers %v and the problems %v", c.Peers, problems)
	}
	if p := c.Peers[0]; !p.Gateways.Admits(netip.MustParseAddr("10.1.2.3")) || p.MyASNFrom.Label != "example.org/asn" {
		t.Errorf("got %+v", p)
	}
}
