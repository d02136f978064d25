package fitness

import "github.com/herald-lb/herald/internal/lb"

// Each text can follow the name of a node and a colon.
const (
	networkUnavailable = "the condition NetworkUnavailable is True"
	frozen             = "neither its speaker nor kube-proxy answers"
	apiLost            = "it has lost the API server, so its rules may be stale"
	podsCutOff         = "the pods of the Service are on a node that has lost the pod network"
	podsUnrouted       = "a route between it and pods of the Service is missing"
	noPodNetworkWorks  = "its check of the pod network fails, and works on no node: the pod network is down, or a firewall drops the check"
)

// CutOffText describes a node that reaches no other node, like the text of a Finding.
const CutOffText = "it is cut off from the other nodes"

func proxyText(s Signs) string {
	switch {
	case s.ProxyStalled.Has(true):
		return "kube-proxy cannot write its rules" + onlyIn(s.ProxyStalled)
	case s.Proxy == Silent:
		return "kube-proxy has never answered its health check"
	}
	return "kube-proxy or its replacement has failed"
}

// rulesText names the IP family if the other one works.
func rulesText(s Signs) string {
	const text = "it has lost the rules of kube-proxy"
	if s.Rules.IPv4.IsGood() || s.Rules.IPv6.IsGood() {
		return text + onlyIn(s.lostRules())
	}
	return text
}

func podNetworkText(e Evidence) string {
	switch e {
	case LacksPodRoutes:
		return "it has no route to the pods of other nodes"
	case Silent:
		return "no other node has ever answered it through the pod network; the cause may be here, or a firewall on all of them"
	default:
		return "it does not reach the pods of other nodes"
	}
}

// onlyIn names the IP family of a fault that only one of them has, as the end of a sentence.
func onlyIn(fault ByFamily[bool]) string {
	switch {
	case fault.IPv4 == fault.IPv6:
		return ""
	case fault.IPv4:
		return " (IPv4)"
	}
	return " (IPv6)"
}

// Finding is something that is wrong with a node, whether or not other nodes are better.
type Finding struct {
	Reason lb.Reason
	Text   string
}

// Findings returns what people have to know about a node. A silent check is a finding only if it
// works on another node. If it is silent everywhere, Herald cannot check that in this cluster.
func (nodes Nodes) Findings(name lb.NodeName) (out []Finding) {
	n := nodes[name]
	if n.NetworkUnavailable {
		out = append(out, Finding{lb.NodeNetworkUnavailable, networkUnavailable})
	}
	if n.Frozen {
		out = append(out, Finding{lb.NodeFrozen, frozen})
	}
	switch {
	case n.Rules.Has(Failed):
		out = append(out, Finding{lb.ProxyFailed, rulesText(n.Signs)})
	case nodes.shows(name, proxyOf), n.Proxy.IsBad() && n.ProxyStalled.Has(true):
		out = append(out, Finding{lb.ProxyFailed, proxyText(n.Signs)})
	}
	if n.API.IsBad() {
		out = append(out, Finding{lb.APIServerLost, apiLost})
	}
	shown := ByFamily[bool]{
		IPv4: nodes.shows(name, podsOf(false)) && !nodes.routesExplain(name, false),
		IPv6: nodes.shows(name, podsOf(true)) && !nodes.routesExplain(name, true),
	}
	unrouted := nodes.Unrouted(name)
	switch {
	case unrouted != "":
		out = append(out, Finding{lb.PodNetworkFailed, unrouted})
	case shown.Has(true):
		out = append(out, Finding{lb.PodNetworkFailed, nodes.podNetworkFinding(n, shown)})
	}
	return out
}

// podNetworkFinding names the IP family if the other one works.
func (nodes Nodes) podNetworkFinding(n Node, shown ByFamily[bool]) string {
	isCutOff := func(ipv6 bool) bool {
		return n.PodNetwork.of(ipv6) == Failed && nodes.workAnywhere(podsOf(ipv6))
	}
	var text string
	switch {
	case isCutOff(false), isCutOff(true):
		text = podNetworkText(Failed)
	case n.PodNetwork.Has(Failed):
		text = noPodNetworkWorks
	default:
		text = podNetworkText(n.PodNetwork.of(!shown.IPv4))
	}
	if n.PodNetwork.IPv4.IsGood() || n.PodNetwork.IPv6.IsGood() {
		text += onlyIn(shown)
	}
	return text
}

func proxyOf(s Signs) Evidence { return s.Proxy }

func podsOf(ipv6 bool) func(Signs) Evidence {
	return func(s Signs) Evidence { return s.PodNetwork.of(ipv6) }
}

// shows reports whether one check shows a fault of a node.
func (nodes Nodes) shows(name lb.NodeName, check func(Signs) Evidence) bool {
	here := check(nodes[name].Signs)
	hasRoutes := func(n Node) bool { return check(n.Signs) == HasPodRoutes }
	lacksRoutes := here == LacksPodRoutes && nodes.contain(hasRoutes)
	return here == Failed || lacksRoutes || here.IsBad() && nodes.workAnywhere(check)
}

func (nodes Nodes) workAnywhere(check func(Signs) Evidence) bool {
	return nodes.contain(func(n Node) bool { return check(n.Signs).IsGood() })
}
