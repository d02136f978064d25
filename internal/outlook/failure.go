package outlook

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// Entrance is an address of a Service, with the nodes that get its clients.
type Entrance struct {
	Address netip.Addr
	Nodes   []lb.NodeName
}

// Failure says why clients of a Service fail. The zero value means that nothing shows that.
type Failure struct {
	Reason  lb.Reason
	Message string
}

// IsFailure reports whether a reason is that of a [Failure] which a node causes.
func IsFailure(r lb.Reason) bool {
	return slices.Contains([]lb.Reason{lb.NodeDead, lb.ProxyFailed, lb.APIServerLost, lb.PodNetworkFailed, lb.NodeMisconfigured}, r)
}

// AllPodsDead returns a Failure if only dead nodes have pods of a Service. It does not matter who
// announces it.
func (s Survey) AllPodsDead(endpoints []lb.Endpoint) Failure {
	lives := func(e lb.Endpoint) bool { return e.Serving && !s.Dead[e.Node] }
	if len(s.Dead) == 0 || slices.ContainsFunc(endpoints, lives) {
		return Failure{}
	}
	nodes := plan.ServingNodes(endpoints)
	if len(nodes) == 0 {
		return Failure{}
	}
	return Failure{lb.NodeDead, fmt.Sprintf("all connections fail: %s: %s, and no other node has a ready pod of the Service", lb.JoinNames(nodes), fitness.DeadText)}
}

// Failure returns why clients fail that reach a Service through some entrances. It names the first
// cause.
func (s Survey) Failure(svc plan.ServiceEndpoints, ports []Port, entrances []Entrance) Failure {
	return cmp.Or(s.nodeFailure(svc, entrances), missingPort(svc, ports), closedPort(svc, ports, entrances))
}

func (s Survey) nodeFailure(svc plan.ServiceEndpoints, entrances []Entrance) Failure {
	if s.IsCalm() {
		return Failure{}
	}
	if f := s.AllPodsDead(svc.Endpoints); f.Reason != "" {
		return f
	}
	var first fitness.Harm
	extent := "all"
	for _, e := range entrances {
		d := demandOf(svc, e.Address)
		for _, node := range e.Nodes {
			harm := cmp.Or(s.death(node), s.notForwarded(node, e.Address), s.Known.Harm(node, d, s.Dead))
			first = cmp.Or(first, harm)
			if !harm.Total {
				extent = "some"
			}
		}
	}
	if first.Reason == "" {
		return Failure{}
	}
	return Failure{first.Reason, fmt.Sprintf("%s connections fail: %s: %s", extent, first.Node, first.Text)}
}

func (s Survey) death(node lb.NodeName) fitness.Harm {
	if !s.Dead[node] {
		return fitness.Harm{}
	}
	return fitness.Harm{Finding: fitness.Finding{Reason: lb.NodeDead, Text: fitness.DeadText}, Node: node, Total: true}
}

// notForwarded does not call the harm total, because some settings spare some clients or pods.
func (s Survey) notForwarded(node lb.NodeName, a netip.Addr) fitness.Harm {
	for _, u := range s.unforwarded[node] {
		if u.includes(a) {
			return fitness.Harm{Finding: fitness.Finding{Reason: lb.NodeMisconfigured, Text: u.message}, Node: node}
		}
	}
	return fitness.Harm{}
}

// unfit returns the nodes among those of an entrance that lose their clients to the others, each
// with the cause.
func (s Survey) unfit(svc plan.ServiceEndpoints, e Entrance) map[lb.NodeName]string {
	if !s.troubled {
		return nil
	}
	out := map[lb.NodeName]string{}
	comparison := fitness.Compare(s.Known, e.Nodes, demandOf(svc, e.Address))
	for _, node := range e.Nodes {
		if v := comparison.Of(node); v.Grade == fitness.Unfit {
			out[node] = v.Text
		}
	}
	return out
}

// demandOf leaves out the endpoints that proxies do not use for an address.
func demandOf(svc plan.ServiceEndpoints, a netip.Addr) fitness.Demand {
	endpoints := slices.DeleteFunc(slices.Clone(svc.Endpoints), func(e lb.Endpoint) bool { return e.IPv6 != a.Is6() })
	hasReady := slices.ContainsFunc(endpoints, func(e lb.Endpoint) bool { return e.Serving && !e.Terminating })
	if hasReady && !svc.Service.LocalTraffic {
		endpoints = slices.DeleteFunc(endpoints, func(e lb.Endpoint) bool { return e.Terminating })
	}
	return fitness.Demand{Service: svc.Service, Address: a, Endpoints: endpoints, Changes: svc.Changes}
}
