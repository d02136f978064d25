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
	// Holders get no new clients, but keep those that know their MAC address.
	Holders []lb.NodeName
}

// Extent says how many connections fail. A higher value is worse.
type Extent int

// The extents, from best to worst.
const (
	NoneFail Extent = iota
	SomeFail
	AllFail
)

// String returns the word for people.
func (e Extent) String() string { return [...]string{"no", "some", "all"}[e] }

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
	return Failure{
		lb.NodeDead, fmt.Sprintf("all connections fail: %s: %s, and no other node has a ready pod of the Service",
			lb.JoinNames(nodes), fitness.DeadText),
	}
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
	f, _ := s.harm(svc, entrances)
	return f
}

// Foresee returns what the clients of an address would suffer if some nodes announced it over one
// protocol.
func (s Survey) Foresee(svc plan.ServiceEndpoints, a netip.Addr, by []lb.NodeName) (Failure, Extent) {
	if s.IsCalm() {
		return Failure{}, NoneFail
	}
	unfit := s.unfit(svc, Entrance{Address: a, Nodes: by})
	isUnfit := func(node lb.NodeName) bool { return unfit[node] != "" }
	return s.harm(svc, []Entrance{{Address: a, Nodes: slices.DeleteFunc(slices.Clone(by), isUnfit)}})
}

// harm names the first cause for which a node fails the clients that it gets or keeps.
func (s Survey) harm(svc plan.ServiceEndpoints, entrances []Entrance) (Failure, Extent) {
	var first fitness.Harm
	extent := AllFail
	isDead := func(e lb.Endpoint) bool { return s.Dead[e.Node] }
	for _, e := range entrances {
		d := demandOf(svc, e.Address)
		concernsAll := s.Known.MayMissPods(d) || slices.ContainsFunc(d.Endpoints, isDead)
		for _, node := range slices.Concat(e.Nodes, e.Holders) {
			harm := cmp.Or(s.death(node), s.notForwarded(node, e.Address))
			if concernsAll || s.Known[node].IsSuspect() { // over BGP, hundreds of nodes announce
				harm = cmp.Or(harm, s.Known.Harm(node, d, s.Dead))
			}
			if harm.Reason != "" && !slices.Contains(e.Nodes, node) {
				harm.Text += fmt.Sprintf("; %s keeps its earlier clients until the drain time ends", node)
			}
			first = cmp.Or(first, harm)
			if !harm.Total {
				extent = SomeFail
			}
		}
	}
	if first.Reason == "" {
		return Failure{}, NoneFail
	}
	message := fmt.Sprintf("%s connections fail: %s: %s", extent, first.Node, first.Text)
	return Failure{first.Reason, message}, extent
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

// lastChoice is like unfit, for nodes that advertise an address over BGP. What a speaker says about
// its routes comes before the comparison.
func (s Survey) lastChoice(svc plan.ServiceEndpoints, e Entrance) map[lb.NodeName]string {
	out := s.unfit(svc, e)
	for _, node := range e.Nodes {
		lastChoice, isKnown := s.Sent[node].IsLastChoice(e.Address)
		switch {
		case lastChoice && s.CutOff[node]:
			out[node] = fitness.CutOffText
		case lastChoice:
			out[node] = cmp.Or(out[node], "it is not fit")
		case isKnown:
			delete(out, node)
		}
	}
	if len(out) == len(e.Nodes) { // the routers then use them all
		return nil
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
