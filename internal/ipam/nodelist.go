package ipam

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// MaxListedNodes limits the nodes whose addresses a Service lists. kube-proxy writes rules for each
// address, and DNS answers grow with them.
const MaxListedNodes = 32

// Trouble says why a node should not get the clients of a Service. The zero value means that
// nothing is wrong.
type Trouble struct {
	Text string
	// Slight means that the node is better than none.
	Slight bool
	// Unconfirmed means that the trouble may be none. The node stays in a list that has it.
	Unconfirmed bool
	// Silent means that the node does not answer. It stays in a list that would otherwise be empty:
	// clients gain nothing from an empty list, and after a short gap, the node would refuse them.
	Silent bool
}

// NodeState is what Kubernetes and the speakers show about a node.
type NodeState struct {
	Ready bool
	// SettingsUnknown means that the speakers might ignore the exclude label, although the roster
	// does not say so.
	SettingsUnknown bool
	// SpeakerMayReturn means that the roster may be too young to know a speaker that is restarting.
	SpeakerMayReturn bool
}

// TroubleOf says whether a node takes part at all. How well it delivers traffic is a matter of
// [fitness].
func TroubleOf(n lb.Node, roster lb.Roster, state NodeState) Trouble {
	obstacle := roster.Obstacle(n)
	switch {
	case !state.Ready:
		return Trouble{Text: "not ready"}
	case obstacle == lb.NodeLabeledExcludeBalancers:
		const text = "excluded by the label node.kubernetes.io/exclude-from-external-load-balancers"
		return Trouble{Text: text, Slight: state.SettingsUnknown, Unconfirmed: state.SettingsUnknown}
	case obstacle == lb.NoSpeaker:
		return Trouble{Text: "no speaker runs there", Slight: true, Unconfirmed: state.SpeakerMayReturn}
	}
	return Trouble{}
}

// NodeList holds the addresses of nodes that a Service lists.
type NodeList struct {
	// Addresses has IPv4 first, and is otherwise sorted by node. The inner addresses of nodes
	// behind NAT come last.
	Addresses []netip.Addr
	// Serving holds those of them whose nodes get clients.
	Serving []lb.NodeAddress
	// Reason is [lb.OnNodes] if clients can reach the Service. Message names the nodes, and those
	// that are left out.
	Reason  lb.Reason
	Message string
}

// ListInput is what the list of a Service depends on, besides the Service and its pool.
type ListInput struct {
	Troubles  map[lb.NodeName]Trouble
	Fitness   fitness.Nodes
	Endpoints []lb.Endpoint
	Changes   fitness.Changes
}

// ListNodes returns the addresses for a Service whose last decision has OnNodes.
func (a *Allocator) ListNodes(svc lb.Service, now ListInput) NodeList {
	troubles, endpoints := now.Troubles, now.Endpoints
	c := a.ledger.ports.claims[svc.Key]
	listed := svc.PublishedAddresses()
	p := a.pools.poolNamed(c.pool)
	switch {
	case !p.hasNodes():
		listed = slices.DeleteFunc(slices.Clone(listed), func(addr netip.Addr) bool { return a.pools.rangeOf(addr) != nil }) // older speakers would announce them
		return NodeList{Addresses: listed, Reason: lb.OnNodes, Message: "on its last addresses, because its pool is gone, is invalid, or has no nodes"}
	case p.Nodes.Refusal != "":
		return NodeList{Reason: lb.ProxyUsesIPVS, Message: p.Nodes.Refusal}
	case p.Nodes.Unchecked && !slices.ContainsFunc(listed, p.Nodes.Has):
		return NodeList{Reason: lb.NoSpeaker, Message: "no speaker has reported yet whether kube-proxy can use the addresses of nodes"}
	}
	var chosen, kept []lb.NodeAddress // the chosen ones serve; the list keeps these and some silent ones
	leftOut := map[string][]lb.NodeName{}
	for _, v4 := range []bool{true, false} {
		offered := slices.DeleteFunc(slices.Clone(p.Nodes.Addresses), func(n lb.NodeAddress) bool { return n.Address.Is4() != v4 || !c.covers(n.Address) })
		fit, passedOver := fittest(serving(offered, svc, troubles, endpoints), svc, now)
		picked := atMost(fit, listed)
		if len(picked) == 0 {
			picked = silentAmong(offered, listed, troubles)
		} else {
			chosen = append(chosen, picked...)
		}
		kept = append(kept, picked...)
		for _, n := range offered { // a full list names no others: in a large cluster, the trouble of any node would change each Service
			if text := cmp.Or(troubles[n.Node].Text, passedOver[n.Node]); text != "" && len(picked) < MaxListedNodes && !slices.Contains(chosen, n) {
				leftOut[text] = append(leftOut[text], n.Node)
			}
		}
	}
	out := NodeList{Addresses: addressesOf(kept, listed), Serving: chosen}
	out.Reason, out.Message = describeList(chosen, svc, endpoints, len(leftOut) > 0)
	var causes []string
	for _, text := range slices.Sorted(maps.Keys(leftOut)) {
		causes = append(causes, fmt.Sprintf("%s (%s)", lb.JoinNames(lb.SortedSet(leftOut[text])), text))
	}
	if len(causes) > 0 {
		out.Message += "; left out: " + strings.Join(causes, ", ")
	}
	return out
}

// serving returns the addresses of one family whose nodes can serve a Service. Nodes with slight
// trouble, or with only terminating endpoints, count if there are no others.
func serving(offered []lb.NodeAddress, svc lb.Service, troubles map[lb.NodeName]Trouble, endpoints []lb.Endpoint) []lb.NodeAddress {
	terminates := map[lb.NodeName]bool{}
	for _, e := range endpoints {
		if only, seen := terminates[e.Node]; e.Serving && len(offered) > 0 && e.IPv6 == offered[0].Address.Is6() {
			terminates[e.Node] = e.Terminating && (only || !seen)
		}
	}
	listed := svc.PublishedAddresses()
	var best, rest []lb.NodeAddress
	for _, n := range offered {
		trouble := troubles[n.Node]
		if trouble.Unconfirmed && slices.Contains(listed, n.Address) {
			trouble = Trouble{}
		}
		switch terminating, hasPod := terminates[n.Node]; {
		case trouble.Text != "" && !trouble.Slight, svc.LocalTraffic && !hasPod:
		case trouble.Slight, svc.LocalTraffic && terminating:
			rest = append(rest, n)
		default:
			best = append(best, n)
		}
	}
	if len(best) > 0 {
		return best
	}
	return rest
}

// fittest returns the candidates of one family that belong into the list, and why the others do
// not. A node stays until it is unfit. It enters when it is fit and steady, or if the list would
// otherwise be empty.
func fittest(candidates []lb.NodeAddress, svc lb.Service, now ListInput) (out []lb.NodeAddress, passedOver map[lb.NodeName]string) {
	if len(candidates) == 0 {
		return nil, nil
	}
	names := make([]lb.NodeName, len(candidates))
	for i, n := range candidates {
		names[i] = n.Node
	}
	otherFamily := func(e lb.Endpoint) bool { return e.IPv6 != candidates[0].Address.Is6() }
	endpoints := slices.DeleteFunc(slices.Clone(now.Endpoints), otherFamily)
	comparison := fitness.Compare(now.Fitness, names, fitness.Demand{Service: svc, Endpoints: endpoints, Changes: now.Changes})
	listed := svc.PublishedAddresses()
	passedOver = map[lb.NodeName]string{}
	var unsteady []lb.NodeAddress
	for _, n := range candidates {
		verdict := comparison.Of(n.Node)
		stays := slices.Contains(listed, n.Address) && verdict.Grade != fitness.Unfit
		switch {
		case stays, verdict.Grade == fitness.Fit && now.Fitness[n.Node].IsSteady():
			out = append(out, n)
		case verdict.Grade == fitness.Fit:
			unsteady = append(unsteady, n)
			passedOver[n.Node] = "its checks are not steady yet"
		default:
			passedOver[n.Node] = verdict.Text
		}
	}
	if len(out) == 0 {
		return unsteady, passedOver
	}
	return out, passedOver
}

// silentAmong returns the listed addresses whose nodes are silent.
func silentAmong(offered []lb.NodeAddress, listed []netip.Addr, troubles map[lb.NodeName]Trouble) []lb.NodeAddress {
	return lb.Filter(offered, func(n lb.NodeAddress) bool {
		return troubles[n.Node].Silent && slices.Contains(listed, n.Address)
	})
}

// atMost applies MaxListedNodes. A listed node stays, so that a node that joins or returns does not
// displace one that clients use.
func atMost(all []lb.NodeAddress, listed []netip.Addr) []lb.NodeAddress {
	if len(all) <= MaxListedNodes {
		return all
	}
	picked := map[lb.NodeName]bool{}
	for _, onlyListed := range []bool{true, false} {
		for _, n := range all {
			if len(picked) < MaxListedNodes && (!onlyListed || slices.Contains(listed, n.Address)) {
				picked[n.Node] = true
			}
		}
	}
	return slices.DeleteFunc(all, func(n lb.NodeAddress) bool { return !picked[n.Node] })
}

// addressesOf returns each address once: several nodes can be behind one router. While a speaker
// restarts, its inner address stays as it is.
func addressesOf(chosen []lb.NodeAddress, listed []netip.Addr) (out []netip.Addr) {
	for _, n := range chosen {
		if !slices.Contains(out, n.Address) {
			out = append(out, n.Address)
		}
	}
	for _, n := range chosen {
		if n.Inner.IsValid() && (!n.Unsure || slices.Contains(listed, n.Inner)) && !slices.Contains(out, n.Inner) {
			out = append(out, n.Inner)
		}
	}
	return out
}

func describeList(chosen []lb.NodeAddress, svc lb.Service, endpoints []lb.Endpoint, troubled bool) (lb.Reason, string) {
	var nodes []lb.NodeName
	for _, n := range chosen {
		nodes = append(nodes, n.Node)
	}
	switch {
	case len(nodes) == 0 && troubled && !svc.LocalTraffic:
	case !slices.ContainsFunc(endpoints, func(e lb.Endpoint) bool { return e.Serving }):
		return lb.NoEndpoints, "the Service has no ready endpoint"
	case len(nodes) > 0:
		return lb.OnNodes, "on the addresses of " + lb.JoinNames(lb.SortedSet(nodes))
	case svc.LocalTraffic:
		return lb.NoLocalEndpoints, "externalTrafficPolicy is Local, and no usable node of the pool has a ready endpoint"
	}
	return lb.NoServingNode, "no node of the pool can serve the Service"
}
