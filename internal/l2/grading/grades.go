// Package grading follows how fit the nodes are. It takes a [liveness.View], and gives package
// fitness what that needs to compare the nodes, for BGP and for layer 2. It has no goroutines,
// locks, clocks or sockets.
//
//	grades.go  What is known about each node?
//	signs.go   What does this speaker say about its own node?
//	text.go    How do signs travel?
//	routes.go  How do missing routes travel?
//	freeze.go  Does a node hang, or only its speaker?
//	cutoff.go  Is this node cut off from the others?
package grading

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/alive/liveness"
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// Grades is what is known about the fitness of the nodes.
type Grades struct {
	// Nodes has this node, and the other nodes that forward packets. Without gossip, it has all
	// Nodes, but only the signs of this one. It is replaced as a whole, so readers may keep it.
	Nodes fitness.Nodes
	// Gossips means that gossip is on, so the signs of the other nodes are known.
	Gossips bool
	// HasMetalLB means that a node with a speaker of MetalLB forwards packets. All speakers then elect
	// as that one does.
	HasMetalLB bool
	// CutOff means that this node has lost its way to all other nodes. Only BGP goes by that: over
	// layer 2, the other nodes take its addresses.
	CutOff bool
	// CutOffFromPods means that its check of the pod network has failed, too.
	CutOffFromPods bool
	// WithoutAPI lists the other nodes whose speakers say that they have lost the API server, sorted.
	WithoutAPI []lb.NodeName
}

// Result is the result of an update.
type Result struct {
	// Regraded means that the Grades have changed, apart from WithoutAPI.
	Regraded bool
	// Matters means that an election may now have another result.
	Matters bool
	// AskProxies are the nodes for which the Grader needs a call of ProxyAnswered.
	AskProxies []liveness.Contact
	// Next is the time of the next update, if nothing changes earlier.
	Next liveness.Time
}

// Grader holds the history of the nodes. It is not safe for concurrent use.
type Grader struct {
	// withoutProxies means that the nodes have no kube-proxy to ask. It never changes.
	withoutProxies bool
	// now is the time of the present update.
	now liveness.Time
	// out collects the result of the present update.
	out Result
	// grades is the result of the last update.
	grades Grades

	// own holds the signs of this node.
	own ownSigns
	// cutOffAt is the time from which the present isolation counts, or 0.
	cutOffAt liveness.Time
	// records holds the history of each node's signs. SetNodes forgets the nodes that are gone.
	records map[lb.NodeName]*fitness.Record
	// freezes has an entry for each node whose kube-proxy has been asked. It is deleted when a
	// speaker runs there again, or the node stops forwarding.
	freezes map[lb.NodeName]freeze
	// unavailable has an entry for each Node: its condition NetworkUnavailable.
	unavailable map[lb.NodeName]bool
	// addresses has the own addresses of each Node.
	addresses map[lb.NodeName]fitness.ByFamily[netip.Addr]
	// names has the name of each Node by its digest.
	names map[string]lb.NodeName
	// spare is the memory for the next value of Grades.Nodes.
	spare fitness.Nodes
}

// New returns a Grader. On nodes without kube-proxy, a speaker that hangs is enough for its node to
// count as frozen.
func New(withoutProxies bool) *Grader {
	return &Grader{
		withoutProxies: withoutProxies, spare: fitness.Nodes{},
		records: map[lb.NodeName]*fitness.Record{}, freezes: map[lb.NodeName]freeze{},
	}
}

// Grades returns the result of the last update. The caller must not change it.
func (g *Grader) Grades() Grades { return g.grades }

// SetNodes reads the conditions of the Nodes, and forgets the nodes that are gone.
func (g *Grader) SetNodes(nodes []lb.Node, v *liveness.View) {
	g.unavailable = make(map[lb.NodeName]bool, len(nodes))
	g.addresses = make(map[lb.NodeName]fitness.ByFamily[netip.Addr], len(nodes))
	g.names = make(map[string]lb.NodeName, len(nodes))
	for _, n := range nodes {
		g.unavailable[n.Name] = n.NetworkUnavailable
		g.addresses[n.Name] = fitness.AddressOf(n.Addresses)
		digest := digestOf(n.Name)
		g.names[digest] = max(g.names[digest], n.Name) // all speakers resolve a collision alike
	}
	maps.DeleteFunc(g.records, func(name lb.NodeName, _ *fitness.Record) bool {
		_, exists := g.unavailable[name]
		return !exists && v.Node(name) == nil
	})
}

// Update follows the signs of all nodes.
func (g *Grader) Update(now liveness.Time, v *liveness.View) Result {
	g.now = now
	g.out = Result{Next: liveness.Never}
	if g.own.inheritedAt != 0 {
		g.recheckAt(g.own.inheritedAt + firstResultTime)
	}
	before := g.grades
	g.grades = Grades{Nodes: before.Nodes, Gossips: v.Gossips}
	g.grades.CutOff = g.updateCutOff(v)
	g.grades.CutOffFromPods = g.grades.CutOff && g.own.checked.PodNetwork.Has(fitness.Failed)
	g.out.Regraded = g.grades.CutOff != before.CutOff
	for _, n := range v.Others {
		g.grades.HasMetalLB = g.grades.HasMetalLB || n.IsMetalLB && n.Forwards
		if n.Alive && !n.Failed && API(n).IsBad() {
			g.grades.WithoutAPI = append(g.grades.WithoutAPI, n.Name)
		}
	}
	g.observeAll(v)
	switch {
	case before.HasMetalLB != g.grades.HasMetalLB:
		g.out.Matters = true
	case maps.Equal(g.spare, before.Nodes):
		return g.out
	case g.grades.HasMetalLB: // the election then takes a node that has no signs for working
		g.out.Matters = before.Nodes.HaveSuspect() || g.spare.HaveSuspect()
	default:
		g.out.Matters = before.Nodes.MayDiffer() || g.spare.MayDiffer()
	}
	g.out.Regraded = true
	g.grades.Nodes = g.spare
	g.spare = fitness.Nodes{}
	return g.out
}

// observeAll writes what is known about the nodes now into Grader.spare.
func (g *Grader) observeAll(v *liveness.View) {
	clear(g.spare)
	for name := range g.unavailable {
		if !v.Gossips && name != v.Self.Name {
			g.spare[name] = g.observe(name, fitness.Signs{})
		}
	}
	withoutRoutes := !allRankBy(v, hasRoutes)
	// Without gossip, the others would not know why this node leaves an address to them.
	allKnowRoutes := v.Gossips && allRankBy(v, hasMissingRoutes)
	withoutRules := !allRankBy(v, hasRules)
	named := func(digest string) lb.NodeName { return g.names[digest] }
	for n := range v.All {
		frozen := n != v.Self && g.updateFreeze(n)
		if n != v.Self && v.Started {
			g.recordOf(n.Name).ObserveSilence(!n.SpeakerUp || v.GossipDown, g.now)
		}
		if !n.Forwards {
			continue
		}
		signs := SignsOf(n.Signs)
		if withoutRoutes {
			signs = signs.WithoutRoutes()
		}
		if withoutRules {
			signs.Rules = fitness.Both(fitness.Unchecked)
		}
		if allKnowRoutes {
			signs.Routes = routesOf(n.Signs, named)
		}
		known := g.observe(n.Name, signs)
		known.Frozen = frozen
		g.spare[n.Name] = known
	}
}

// allRankBy reports whether all other speakers send a sign. An older one that does not send it also
// ignores it, and all speakers have to elect as that one does.
func allRankBy(v *liveness.View, hasSign func(text string) bool) bool {
	return !slices.ContainsFunc(v.Others, func(n *liveness.Node) bool {
		return n.Alive && n.Forwards && !n.FormerSigns && !hasSign(n.Signs)
	})
}

func (g *Grader) recordOf(name lb.NodeName) *fitness.Record {
	record := g.records[name]
	if record == nil {
		record = &fitness.Record{}
		g.records[name] = record
	}
	return record
}

func (g *Grader) observe(name lb.NodeName, signs fitness.Signs) fitness.Node {
	record := g.recordOf(name)
	known := record.Observe(signs, g.unavailable[name], g.now)
	known.Address = g.addresses[name]
	if deadline, exists := record.Deadline(g.now); exists {
		g.recheckAt(deadline)
	}
	return known
}

// recheckAt asks for an update at a time, if that is still to come.
func (g *Grader) recheckAt(t liveness.Time) {
	if g.now < t {
		g.out.Next = min(g.out.Next, t)
	}
}
