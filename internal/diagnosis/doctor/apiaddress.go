package doctor

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

// checkAPIAddresses returns no check if Herald provides no address for the API server.
func checkAPIAddresses(c diagnosis.Cluster) Check {
	addresses, problems := c.APIAddresses()
	if len(addresses) == 0 {
		return Check{}
	}
	check := Check{Name: "The address of the API server can fail over", Problems: problems}
	for _, s := range c.Services {
		check.Problems = append(check.Problems, takenMemberPorts(c, s)...)
		for _, a := range addresses {
			if slices.Contains(s.Addresses, a.Address) {
				check.Problems = append(check.Problems, diagnosis.Problem{
					Message: fmt.Sprintf("Service %s also has the API server address %s", s.Key, a.Address), Remedy: "Give the Service another address.",
				})
			}
		}
	}
	if len(check.Problems) == 0 && slices.ContainsFunc(addresses, func(a diagnosis.APIAddress) bool { return a.Unknown }) {
		check.Skipped = "could not read pods/proxy"
	}
	return check
}

// takenMemberPorts reports the ports of members that a Service has on their nodes. A pool reserves
// these ports, unless it allows them by name.
func takenMemberPorts(c diagnosis.Cluster, s diagnosis.Service) (out []diagnosis.Problem) {
	onMember := slices.ContainsFunc(c.Objects.Nodes, func(n lb.Node) bool {
		listed := slices.ContainsFunc(n.Addresses, func(a netip.Addr) bool { return slices.Contains(s.NodeAddresses, a) })
		return listed && slices.Contains(c.Objects.APIMemberNodes, n.Name)
	})
	for _, port := range s.Ports {
		if onMember && slices.Contains(c.Objects.APIMemberPorts, port) {
			out = append(out, diagnosis.Problem{
				Message: fmt.Sprintf("Service %s has port %s on the control-plane nodes, and can lock out the clients of the API server", s.Key, port),
				Remedy:  "Give the Service another port, or remove the port from spec.nodeAddresses.allowedPorts of its pool.",
			})
		}
	}
	return out
}
