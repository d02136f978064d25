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
	// Reason and Text say what counts against the node. A fit node has them if no other candidate
	// is better.
	Reason lb.Reason
	Text   string
	// Ends means that the node is unfit, and must not even be a last choice.
	Ends bool
}

// Nodes holds what an observer knows about the nodes. A node may be missing.
type Nodes map[lb.NodeName]Node

func (nodes Nodes) contain(matches func(Node) bool) bool {
	for _, n := range nodes {
		if matches(n) {
			return true
		}
	}
	return false
}

// OutdatedRules is the verdict of a node without the API server about itself, after another node
// has seen a change that breaks its rules.
func OutdatedRules() Verdict { return Verdict{Grade: Unfit, Reason: lb.APIServerLost, Text: apiLost} }

// CutOff is the verdict of a node about itself while it reaches no other node. It assumes that the
// others work. If they are cut off, too, all routes are the last choice, and so equal again.
func CutOff(name lb.NodeName, d Demand) Verdict {
	needsNoOtherNode := Comparison{demand: d}.pathsOf(name).remote == 0
	if needsNoOtherNode {
		return Verdict{}
	}
	return Verdict{Grade: Unfit, Reason: lb.PodNetworkFailed, Text: CutOffText}
}

// Demand is what one address of a Service needs from a node.
type Demand struct {
	Service lb.Service
	// Address is invalid for the addresses of nodes.
	Address netip.Addr
	// Endpoints has those in the IP family of the address.
	Endpoints []lb.Endpoint
	Changes   Changes
}

// isIPv6 returns the IP family whose signs count. The addresses of nodes have it from their endpoints.
func (d Demand) isIPv6() bool { return d.Address.Is6() || len(d.Endpoints) > 0 && d.Endpoints[0].IPv6 }

// Comparison grades nodes against the candidates for one address. The zero value finds every node fit.
type Comparison struct {
	nodes  Nodes
	demand Demand
	// witnessed says which checks work on at least one candidate.
	witnessed checks
	// anyUnrouted means that some node lacks the route to the pods of another.
	anyUnrouted bool
	// mayMissPods is the result of [Nodes.MayMissPods].
	mayMissPods bool
	// cutOff has the nodes of the endpoints that have lost the pod network.
	cutOff []lb.NodeName
	// fewestMissed is the number of pods that the best candidate cannot reach.
	fewestMissed int
	// availableUnrouted is the number of pods to which the best candidate without the condition
	// NetworkUnavailable lacks a route.
	availableUnrouted int
	best              Grade
}

// Compare prepares the grades for one address. The candidates are the nodes that could get its clients.
func Compare(nodes Nodes, candidates []lb.NodeName, d Demand) Comparison {
	c := Comparison{nodes: nodes, demand: d, fewestMissed: math.MaxInt, best: Unfit}
	for _, name := range candidates {
		_, working := nodes.checked(name, d.isIPv6())
		c.witnessed |= working
	}
	c.anyUnrouted = nodes.MissRoutes()
	c.mayMissPods = nodes.MayMissPods(d)
	for _, e := range d.Endpoints {
		if c.isCutOff(e.Node) {
			c.cutOff = append(c.cutOff, e.Node)
		}
	}
	if c.witnessed.has(podNetworkCheck) || c.anyUnrouted {
		c.findBestPaths(candidates)
	}
	for _, name := range candidates {
		c.best = min(c.best, c.worstSign(name).Grade)
		if c.best == Fit {
			break
		}
	}
	return c
}

func (c *Comparison) findBestPaths(candidates []lb.NodeName) {
	c.availableUnrouted = math.MaxInt
	for _, name := range candidates {
		p := c.pathsOf(name)
		c.fewestMissed = min(c.fewestMissed, p.missed)
		if !c.nodes[name].NetworkUnavailable {
			c.availableUnrouted = min(c.availableUnrouted, p.unrouted)
		}
		if c.fewestMissed == 0 && c.availableUnrouted == 0 {
			return
		}
	}
}

// Of returns the verdict about a node. It does not have to be a candidate: a former owner may still
// have clients.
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
	bad, _ := n.checked(c.demand.isIPv6())
	if bad == 0 && !c.mayMissPods {
		return Verdict{}
	}
	counting := bad & c.witnessed
	verdicts := [...]Verdict{
		c.byCondition(name, n, counting), c.byFreeze(n), byRules(n, counting),
		c.byProxy(name, n, counting), c.byAPI(name, n, counting), c.byPodNetwork(name, counting),
	}
	for _, v := range verdicts {
		if v.Grade > worst.Grade {
			worst = v
		}
	}
	return worst
}

func (c Comparison) byCondition(name lb.NodeName, n Node, counting checks) Verdict {
	confirmed := counting.has(cutOffCheck|anyRouteCheck) || n.conditionSuffices
	switch {
	case !counting.has(conditionCheck):
		return Verdict{}
	case !confirmed && c.pathsOf(name).missed < c.availableUnrouted:
		return Verdict{} // the others have dropped their routes to its pods, so it reaches the most
	case n.NetworkLost && confirmed:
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

func byRules(n Node, counting checks) Verdict {
	if counting.has(rulesCheck) {
		return Verdict{Grade: Unfit, Reason: lb.ProxyFailed, Text: rulesText(n.Signs)}
	}
	return Verdict{}
}

func (c Comparison) byProxy(name lb.NodeName, n Node, counting checks) Verdict {
	if !counting.has(proxyCheck) {
		return Verdict{}
	}
	v := Verdict{Grade: Doubtful, Reason: lb.ProxyFailed, Text: proxyText(n.Signs)}
	// A proxy that has never answered may only lack the health port.
	if n.Proxy == Failed || n.ProxyStalled.Has(true) {
		v.Grade = c.gradeOfRules(name, n.ProxyKnownUntil)
	}
	return v
}

func (c Comparison) byAPI(name lb.NodeName, n Node, counting checks) Verdict {
	if !counting.has(apiCheck) {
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

// byPodNetwork lets a node lose its clients only if they are better off on another one. The pods of
// a node that is cut off are out of reach for all other nodes, so that node may well be the best.
//
// A missing route alone makes a node only doubtful, because the default route may lead to the pods.
func (c Comparison) byPodNetwork(name lb.NodeName, counting checks) Verdict {
	checkCounts := c.witnessed.has(podNetworkCheck) || counting.has(anyRouteCheck)
	if !checkCounts && !c.anyUnrouted {
		return Verdict{}
	}
	ipv6 := c.demand.isIPv6()
	own := c.nodes[name].PodNetwork.of(ipv6)
	paths := c.pathsOf(name)
	checkIsBad := counting.has(podNetworkCheck|anyRouteCheck) && !c.nodes.routesExplain(name, ipv6)
	v := Verdict{Grade: Doubtful, Reason: lb.PodNetworkFailed, Text: podsCutOff}
	switch {
	case checkIsBad:
		v.Text = podNetworkText(own)
	case paths.unrouted > 0:
		v.Text = podsUnrouted
	}
	worseThanOthers := paths.missed > c.fewestMissed
	switch {
	case worseThanOthers && (own == Failed || paths.confirmed == paths.all):
		v.Grade = Unfit
	case worseThanOthers, checkIsBad && paths.remote > 0:
	default:
		return Verdict{}
	}
	return v
}

// paths counts the pods that a node forwards to.
type paths struct {
	all int
	// remote pods are on other nodes.
	remote int
	// missed pods are out of reach.
	missed int
	// unrouted pods are missed because a route is missing.
	unrouted int
	// confirmed pods are missed by more evidence than a missing route.
	confirmed int
}

func (c Comparison) pathsOf(name lb.NodeName) (p paths) {
	if c.staysOn(name) {
		return paths{}
	}
	cutOff := c.isCutOff(name)
	mayLackRoute := c.anyUnrouted && (c.mayMissPods || c.nodes[name].namesMissingRoutes())
	for _, e := range c.demand.Endpoints {
		if !e.Serving {
			continue
		}
		p.all++
		if e.Node == name || e.Node == "" { // an endpoint without a node is outside the cluster
			continue
		}
		p.remote++
		switch {
		case cutOff, slices.Contains(c.cutOff, e.Node):
			p.missed++
			p.confirmed++
		case mayLackRoute && c.unroutedEnd(name, e) != "":
			p.missed++
			p.unrouted++
			if c.nodes[e.Node].NetworkUnavailable {
				p.confirmed++
			}
		}
	}
	return p
}

// HasLostPodNetwork reports whether the open connections of a node to other nodes' pods hang. Each
// of its two causes also makes the node unfit for such pods.
func (c Comparison) HasLostPodNetwork(name lb.NodeName) bool {
	bad, _ := c.nodes.checked(name, c.demand.isIPv6())
	return c.isCutOff(name) || c.byCondition(name, c.nodes[name], bad&c.witnessed).Grade == Unfit
}

// isCutOff reports whether a node has lost the pod network, in both directions.
func (c Comparison) isCutOff(name lb.NodeName) bool {
	ipv6 := c.demand.isIPv6()
	hasFailed := c.witnessed.has(cutOffCheck) && c.nodes[name].PodNetwork.of(ipv6) == Failed
	return hasFailed && !c.nodes.routesExplain(name, ipv6)
}

// unroutedEnd returns the node whose route is missing between a node and a pod on another, or "".
func (c Comparison) unroutedEnd(name lb.NodeName, e lb.Endpoint) lb.NodeName {
	ipv6 := c.demand.isIPv6()
	needsRouteBack := c.nodes[name].Routes.of(ipv6).Kind == Tunneled
	switch {
	case c.nodes[e.Node].Address.of(ipv6) == e.Target.Address:
		return ""
	case c.nodes.lacksRoute(name, e.Node, ipv6):
		return e.Node
	case needsRouteBack && c.nodes.lacksRoute(e.Node, name, ipv6):
		return name
	}
	return ""
}

// staysOn reports whether a node forwards only to its own pods.
func (c Comparison) staysOn(name lb.NodeName) bool {
	readyHere := func(e lb.Endpoint) bool { return e.Node == name && e.Serving && !e.Terminating }
	svc := c.demand.Service
	return svc.LocalTraffic || svc.PrefersSameNode && slices.ContainsFunc(c.demand.Endpoints, readyHere)
}
