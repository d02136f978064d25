package outlook

import (
	"fmt"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// Port is a port of a Service, with the endpoints to which a proxy can send its clients.
type Port struct {
	Number   int32
	Protocol string
	// Target is the name that the port needs to have at an endpoint.
	Target    string
	Endpoints []lb.Endpoint
}

// missingPort returns a Failure if a Service has ready endpoints, but none of them has one of its
// ports. It does not matter who announces it.
func missingPort(svc plan.ServiceEndpoints, ports []Port) Failure {
	serves := func(e lb.Endpoint) bool { return e.Serving }
	for _, p := range ports {
		if slices.ContainsFunc(svc.Endpoints, serves) && !slices.ContainsFunc(p.Endpoints, serves) {
			const format = "all connections to port %d fail: no ready endpoint has the %s port named %q"
			return Failure{lb.NoEndpoints, fmt.Sprintf(format, p.Number, p.Protocol, p.Target)}
		}
	}
	return Failure{}
}

// closedPort returns a Failure for the first port that has no endpoint behind some entrance.
// With local traffic, a node without pods announces only as a stand-in for one that has some.
func closedPort(svc plan.ServiceEndpoints, ports []Port, entrances []Entrance) Failure {
	var serving []lb.NodeName
	if svc.Service.LocalTraffic {
		serving = plan.ServingNodes(svc.Endpoints)
	}
	standsIn := func(n lb.NodeName) bool { return len(serving) > 0 && !slices.Contains(serving, n) }
	for _, e := range entrances {
		e.Nodes = slices.DeleteFunc(slices.Clone(e.Nodes), standsIn)
		for _, p := range ports {
			if reason, why := p.whyClosed(e, svc.Service.LocalTraffic); reason != "" {
				return Failure{reason, fmt.Sprintf("connections to port %d of %s fail: %s", p.Number, e.Address, why)}
			}
		}
	}
	return Failure{}
}

func (p Port) whyClosed(e Entrance, onlyLocal bool) (lb.Reason, string) {
	for _, node := range e.Nodes {
		isReached := func(ep lb.Endpoint) bool {
			return ep.Serving && ep.IPv6 == e.Address.Is6() && (!onlyLocal || ep.Node == node)
		}
		if slices.ContainsFunc(p.Endpoints, isReached) {
			continue
		}
		why := "it has no ready " + lb.FamilyOf(e.Address) + " endpoint"
		if onlyLocal {
			return lb.NoLocalEndpoints, fmt.Sprintf("%s on %s, and externalTrafficPolicy is Local", why, node)
		}
		return lb.NoEndpoints, why
	}
	return "", ""
}
