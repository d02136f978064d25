package fitness

import (
	"math"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// Grade says what happens to the clients of a node. A higher grade is worse.
type Grade int

// The package comment describes the grades.
const (
	Fit Grade = iota
	Doubtful
	Unfit
)

// String returns the word for people.
func (g Grade) String() string { return [...]string{"fit", "doubtful", "unfit"}[g] }

// Verdict is the grade of a node for one Service.
type Verdict struct {
	Grade Grade
	// Reason and Text say what counts against the node. A fit node has them if no other candidate is better.
	Reason lb.Reason
	Text   string
	// Ends means that the node is unfit, and must not even be a last choice.
	Ends bool
}

// Nodes holds what an observer knows about the nodes. A node may be missing.
type Nodes map[lb.NodeName]Node

// HaveSuspect reports whether any node may be other than fit. If not, callers need no comparison.
func (nodes Nodes) HaveSuspect() bool {
	for _, n := range nodes {
		if n.IsSuspect() {
			return true
		}
	}
	return false
}

// MayDiffer reports whether any comparison can find a node other than fit. Unlike HaveSuspect, it ignores a check that works on no node.
func (nodes Nodes) MayDiffer() bool {
	var bad, works struct{ proxy, api, podNetwork bool }
	for _, n := range nodes {
		if n.NetworkUnavailable || n.Frozen {
			return true
		}
		bad.proxy = bad.proxy || n.Proxy.IsBad()
		bad.api = bad.api || n.API.IsBad()
		bad.podNetwork = bad.podNetwork || n.PodNetwork.IsBad()
		works.proxy = works.proxy || n.Proxy == Works
		works.api = works.api || n.API == Works
		works.podNetwork = works.podNetwork || n.PodNetwork == Works
	}
	rulesDiffer := bad.proxy && works.proxy || bad.api && works.api
	return rulesDiffer || bad.podNetwork && works.podNetwork
}

// OutdatedRules is the verdict of a node without the API server about itself, after another node has seen a change that breaks its rules.
func OutdatedRules() Verdict { return Verdict{Grade: Unfit, Reason: lb.APIServerLost, Text: apiLost} }

// Demand is what one address of a Service needs from a node.
type Demand struct {
	Service lb.Service
	// Address is invalid for the addresses of nodes.
	Address netip.Addr
	// Endpoints has those in the IP family of the address.
	Endpoints []lb.Endpoint
	Changes   Changes
}

// Comparison grades nodes against the candidates for one address. The zero value finds every node fit.
type Comparison struct {
	nodes  Nodes
	demand Demand
	// witnessed says which checks work on at least one candidate.
	witnessed struct{ proxy, api, podNetwork, network bool }
	// fewestMissed is the number of pods that the best candidate cannot reach.
	fewestMissed int
	best         Grade
}

// Compare prepares the grades for one address. The candidates are the nodes that could get its clients.
func Compare(nodes Nodes, candidates []lb.NodeName, d Demand) Comparison {
	c := Comparison{nodes: nodes, demand: d, fewestMissed: math.MaxInt, best: Unfit}
	for _, name := range candidates {
		n := nodes[name]
		c.witnessed.proxy = c.witnessed.proxy || n.Proxy == Works
		c.witnessed.api = c.witnessed.api || n.API == Works
		c.witnessed.podNetwork = c.witnessed.podNetwork || n.PodNetwork == Works
		c.witnessed.network = c.witnessed.network || !n.NetworkUnavailable
	}
	if c.witnessed.podNetwork {
		for _, name := range candidates {
			c.fewestMissed = min(c.fewestMissed, c.pathsOf(name).missed)
		}
	}
	for _, name := range candidates {
		c.best = min(c.best, c.worstSign(name).Grade)
	}
	return c
}

// Of returns the verdict about a node. It does not have to be a candidate: a former owner may still have clients.
func (c Comparison) Of(name lb.NodeName) Verdict {
	v := c.worstSign(name)
	if v.Grade <= c.best {
		v.Grade = Fit
		v.Ends = false
	}
	return v
}

func (c Comparison) worstSign(name lb.NodeName) (worst Verdict) {
	n := c.nodes[name]
	for _, v := range [...]Verdict{c.byCondition(n), c.byFreeze(n), c.byProxy(name, n), c.byAPI(name, n), c.byPodNetwork(name, n)} {
		if v.Grade > worst.Grade {
			worst = v
		}
	}
	return worst
}

func (c Comparison) byCondition(n Node) Verdict {
	switch {
	case !n.NetworkUnavailable || !c.witnessed.network:
		return Verdict{}
	case n.NetworkLost:
		return Verdict{Grade: Unfit, Reason: lb.NodeNetworkUnavailable, Text: networkUnavailable, Ends: true}
	}
	return Verdict{Grade: Doubtful, Reason: lb.NodeNetworkUnavailable, Text: networkUnavailable}
}

func (c Comparison) byFreeze(n Node) Verdict {
	if n.Frozen && c.demand.Service.LocalTraffic {
		return Verdict{Grade: Unfit, Reason: lb.NodeFrozen, Text: frozen}
	}
	return Verdict{}
}

func (c Comparison) byProxy(name lb.NodeName, n Node) Verdict {
	if !n.Proxy.IsBad() || !c.witnessed.proxy {
		return Verdict{}
	}
	return Verdict{Grade: c.gradeOfRules(name, n.ProxyKnownUntil), Reason: lb.ProxyFailed, Text: proxyText(n.Proxy)}
}

func (c Comparison) byAPI(name lb.NodeName, n Node) Verdict {
	if !n.API.IsBad() || !c.witnessed.api {
		return Verdict{}
	}
	return Verdict{Grade: c.gradeOfRules(name, n.APIKnownUntil), Reason: lb.APIServerLost, Text: apiLost}
}

// gradeOfRules returns the grade of a node whose rules may be stale.
func (c Comparison) gradeOfRules(name lb.NodeName, knownUntil Time) Grade {
	if c.demand.outdates(name, knownUntil) {
		return Unfit
	}
	return Doubtful
}

// byPodNetwork lets a node lose its clients only if they are better off on another one. The pods of a node that is cut off are out of reach for
// all other nodes, so that node may well be the best.
func (c Comparison) byPodNetwork(name lb.NodeName, n Node) Verdict {
	if !c.witnessed.podNetwork {
		return Verdict{}
	}
	paths := c.pathsOf(name)
	v := Verdict{Grade: Doubtful, Reason: lb.PodNetworkFailed, Text: podsCutOff}
	if n.PodNetwork.IsBad() {
		v.Text = podNetworkText(n.PodNetwork)
	}
	worseThanOthers := paths.missed > c.fewestMissed
	switch {
	case worseThanOthers && (n.PodNetwork == Failed || paths.missed == paths.all):
		v.Grade = Unfit
	case worseThanOthers, n.PodNetwork.IsBad() && paths.remote > 0:
	default:
		return Verdict{}
	}
	return v
}

// paths counts the pods that a node forwards to: all, those on other nodes, and those that it cannot reach.
type paths struct{ all, remote, missed int }

func (c Comparison) pathsOf(name lb.NodeName) (p paths) {
	if c.staysOn(name) {
		return paths{}
	}
	cutOff := c.nodes[name].PodNetwork == Failed
	for _, e := range c.demand.Endpoints {
		if !e.Serving {
			continue
		}
		p.all++
		if e.Node == name || e.Node == "" { // an endpoint without a node is outside the cluster
			continue
		}
		p.remote++
		if cutOff || c.nodes[e.Node].PodNetwork == Failed {
			p.missed++
		}
	}
	return p
}

// staysOn reports whether a node forwards only to its own pods.
func (c Comparison) staysOn(name lb.NodeName) bool {
	readyHere := func(e lb.Endpoint) bool { return e.Node == name && e.Serving && !e.Terminating }
	svc := c.demand.Service
	return svc.LocalTraffic || svc.PrefersSameNode && slices.ContainsFunc(c.demand.Endpoints, readyHere)
}
