package secondchance

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// inRacks gives each node a subnet of its own, and this one a second uplink.
func inRacks(t *testing.T, nodes int) *cluster {
	c := newCluster(t, nodes)
	for n := 1; n <= nodes; n++ {
		c.edit(n, func(node *Node) { node.Networks = networks(fmt.Sprintf("10.%d.0.2/24", n)) })
	}
	c.facts.Links = []Link{{Index: 7, Name: "eth0"}, {Index: 8, Name: "eth1"}}
	c.config.Pools[0] = pool("lan", "10.9.0.1", "10.9.0.9", "fd09::1", "fd09::9")
	c.facts.Tunnel = &Underlay{}
	return c
}

// innerOf returns the addresses of a node in the tunnel.
func (c *cluster) innerOf(node int) []netip.Addr {
	return c.Tunnel[slices.IndexFunc(c.Tunnel, func(e TunnelEnd) bool { return e.Outer == addressOf(node) })].Inner
}

func TestTheTunnelJoinsNodesWithoutACommonSubnet(t *testing.T) {
	c := inRacks(t, 3)
	c.run(5 * time.Second)
	const want = "[{10.0.0.2 [169.254.72.1 fe80::72:1]} {10.0.0.1 [169.254.72.4 fe80::72:4]} {10.0.0.3 [169.254.72.3 fe80::72:3]}]"
	if got := fmt.Sprint(c.Tunnel); got != want {
		t.Errorf("the tunnel is %s", got)
	}
	if len(c.Rings) != 2 || len(c.Rings[0].Entries) != 2 || c.Proven != 4 || c.Hops[0].Subnet != lb.TunnelSubnet(addressOf(1)) {
		t.Errorf("the decision is %+v", c.Decision)
	}

	c.silent[c.innerOf(3)[1]] = true
	c.run(10 * time.Second)
	if ipv4, ipv6 := c.Rings[0].Carriers, c.Rings[1].Carriers; len(ipv4) != 2 || len(ipv6) != 1 {
		t.Errorf("with a fault of IPv6, the carriers are %v and %v", ipv4, ipv6)
	}
}

func TestTheTunnelHasTheLimitOfARing(t *testing.T) {
	for nodes, want := range map[int]int{lb.MaxRingNodes: lb.MaxRingNodes, lb.MaxRingNodes + 1: 0} {
		c := inRacks(t, nodes)
		if c.run(0); len(c.Tunnel) != want {
			t.Errorf("of %d nodes, %d are in the tunnel", nodes, len(c.Tunnel))
		}
	}
}

func TestANewNodeInheritsNoProof(t *testing.T) {
	c := inRacks(t, 4)
	newcomer := c.facts.Nodes[nameOf(4)]
	delete(c.facts.Nodes, nameOf(4))
	c.run(5 * time.Second)
	staying := c.innerOf(1)[0]
	delete(c.facts.Nodes, nameOf(3))
	c.facts.Nodes[nameOf(4)] = newcomer
	c.run(0)
	if got := c.Rings[0].Carriers; !slices.Equal(got, []netip.Addr{staying}) {
		t.Errorf("the carriers are %v, want only %s", got, staying)
	}
}

func TestADeadTunnelGivesResetsOnlyWhileClientsCanArrive(t *testing.T) {
	for _, otherUplinkWorks := range []bool{true, false} {
		c := inRacks(t, 3)
		c.run(5 * time.Second)
		c.facts.Tunnel = &Underlay{Down: true, Silent: true}
		c.facts.Links[0].Down = true
		c.facts.Links[1].Down = !otherUplinkWorks
		for _, a := range slices.Concat(c.innerOf(1), c.innerOf(3)) {
			c.silent[a] = true
		}
		c.run(14 * time.Second)
		if givesUp := c.Skipped == 4; givesUp != otherUplinkWorks {
			t.Errorf("the other uplink works: %t; the decision is %+v", otherUplinkWorks, c.Decision)
		}
	}
}
