package doctor

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/herald-lb/herald/internal/apiaddress"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

func TestProblemsThatCanLockOutTheClientsOfTheAPIServer(t *testing.T) {
	node, ports := []netip.Addr{netip.MustParseAddr("192.0.2.11")}, []lb.Port{{Protocol: "TCP", Number: 8443}}
	c := diagnosis.Cluster{
		Services: []diagnosis.Service{
			{Service: lb.Service{Key: lb.ServiceKey{Namespace: "default", Name: "here"}, Ports: ports, NodeAddresses: node}},
			{Service: lb.Service{Key: lb.ServiceKey{Namespace: "default", Name: "elsewhere"}, Ports: ports}},
		},
		APIMembers: []diagnosis.APIMember{{
			Address: netip.MustParseAddr("192.0.2.1"), Node: "a",
			Status: &apiaddress.Status{Link: "eth0", APIServer: "ready", Members: []lb.NodeName{"a"}, Outsiders: []string{"02:00:00:00:00:01"}},
		}},
	}
	c.Objects.Nodes, c.Objects.APIMemberNodes, c.Objects.APIMemberPorts = []lb.Node{{Name: "a", Addresses: node}}, []lb.NodeName{"a"}, ports
	got := checkAPIAddresses(c).Problems
	want := []string{"node a leaves this address to the machine 02:00:00:00:00:01", "default/here has port TCP/8443"}
	if len(got) != len(want) || !strings.Contains(got[0].Message, want[0]) || !strings.Contains(got[1].Message, want[1]) {
		t.Errorf("got %+v, want problems with %q", got, want)
	}
}
