package config_test

import (
	"net/netip"
	"testing"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

func TestPoolsOfNodesReserveThePortsOfMembers(t *testing.T) {
	port, server := lb.Port{Protocol: "TCP", Number: 8443}, []netip.Addr{netip.MustParseAddr("10.0.0.2")}
	o := config.Objects{Nodes: []lb.Node{
		{Name: "member", Labels: labels("role=member")},
		{Name: "server", Labels: labels("role=server"), Addresses: server},
		{Name: "worker", Labels: labels("role=worker")},
	}}
	o.APIServers, o.APIMemberNodes, o.APIMemberPorts = server, []lb.NodeName{"member"}, []lb.Port{port}
	for role, want := range map[string]string{"member": lb.APIAddressPortUse, "server": lb.APIAddressPortUse, "worker": ""} {
		o.Pools = []v1beta1.IPAddressPool{poolWith(t, "nodes", "nodeAddresses: {nodeSelectors: [{matchLabels: {role: "+role+"}}]}")}
		c, _ := config.Parse(o)
		if got := c.Pools[0].Nodes.UseOf(port); got != want {
			t.Errorf("a pool with the node %s: got the use %q, want %q", role, got, want)
		}
	}
}
