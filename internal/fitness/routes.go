package fitness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/lb"
)

// Routes is what the routing table of a node shows about the pods of other nodes, in one IP family.
type Routes struct {
	// Kind says how the routes that the node has lead there.
	Kind RouteKind
	// Missing has the nodes with serving pods to which only the default route leads, if any.
	Missing NodeSet
}

// String returns a text for people.
func (r Routes) String() string {
	text := cmp.Or(string(r.Kind), "none")
	if !r.Missing.IsEmpty() {
		text += "; missing for " + lb.JoinNames(r.Missing.Names())
	}
	return text
}

// RouteKind is the kind of a node's routes to the pods of other nodes.
type RouteKind string

const (
	// NoRoutes means that no such route is known. Some network plugins need none.
	NoRoutes RouteKind = ""
	// Direct routes leave the packets the node's ordinary address, which answers always reach.
	Direct RouteKind = "direct"
	// Tunneled routes give the packets an address among the node's pods. Answers need a route there.
	Tunneled RouteKind = "tunneled"
)

// MaxMissing limits a NodeSet, because gossip has little room.
const MaxMissing = 4

// NodeSet holds the names of a few nodes. Unlike a slice, it can be compared with ==.
type NodeSet struct {
	// names is sorted. The unused elements are at the end, and empty.
	names [MaxMissing]lb.NodeName
}

// NodeSetOf returns a set with the first MaxMissing names in sorted order.
func NodeSetOf(names ...lb.NodeName) (s NodeSet) {
	copy(s.names[:], lb.SortedSet(slices.Clone(names)))
	return s
}

// Names returns the names in sorted order.
func (s NodeSet) Names() []lb.NodeName {
	return lb.Filter(s.names[:], func(name lb.NodeName) bool { return name != "" })
}

// IsEmpty reports whether the set has no node.
func (s NodeSet) IsEmpty() bool { return s.names[0] == "" }

func (s NodeSet) has(name lb.NodeName) bool { return slices.Contains(s.names[:], name) }

// MissRoutes reports whether any node lacks the route to the pods of another.
func (nodes Nodes) MissRoutes() bool {
	for name, n := range nodes {
		if n.namesMissingRoutes() && nodes.countMissing(name) > 0 {
			return true
		}
	}
	return false
}

func (nodes Nodes) countMissing(from lb.NodeName) int {
	return len(nodes.missingOn(from, false)) + len(nodes.missingOn(from, true))
}

// missingOn returns the nodes to whose pods a node lacks the route.
func (nodes Nodes) missingOn(from lb.NodeName, ipv6 bool) []lb.NodeName {
	named := nodes[from].Routes.of(ipv6).Missing.Names()
	return slices.DeleteFunc(named, func(to lb.NodeName) bool { return !nodes.lacksRoute(from, to, ipv6) })
}

// lacksRoute reports whether a node lacks the route to the pods of another. One of the two must
// show that the plugin sets routes. A dead node does not count: its routes are meant to go.
func (nodes Nodes) lacksRoute(from, to lb.NodeName, ipv6 bool) bool {
	own := nodes[from].Routes.of(ipv6)
	if !own.Missing.has(to) {
		return false
	}
	other, isUp := nodes[to]
	return isUp && (own.Kind != NoRoutes || other.Routes.of(ipv6).Kind != NoRoutes)
}

// routesExplain reports whether missing routes explain why a node's check of the pod network gets
// no answer. The check then says nothing about its other paths, or about the way to its own pods.
func (nodes Nodes) routesExplain(name lb.NodeName, ipv6 bool) bool {
	isDirect := func(to lb.NodeName) bool { return nodes[to].Routes.of(ipv6).Kind != Tunneled }
	return isDirect(name) && slices.ContainsFunc(nodes.missingOn(name, ipv6), isDirect)
}

// Unrouted returns a text about the nodes that lack the route to the pods of a node, or "".
// It can follow the name of that node and a colon.
func (nodes Nodes) Unrouted(name lb.NodeName) string {
	var lacking []lb.NodeName
	var families ByFamily[bool]
	for from := range nodes {
		ipv4 := nodes.lacksRoute(from, name, false)
		ipv6 := nodes.lacksRoute(from, name, true)
		if ipv4 || ipv6 {
			lacking = append(lacking, from)
		}
		families.IPv4 = families.IPv4 || ipv4
		families.IPv6 = families.IPv6 || ipv6
	}
	if len(lacking) == 0 {
		return ""
	}
	slices.Sort(lacking)
	var text strings.Builder
	fmt.Fprintf(&text, "the route to its pods%s is missing on %s", onlyIn(families), lb.JoinNames(lacking))
	fmt.Fprintf(&text, "; check the network plugin on %s", name)
	if len(lacking) == 1 { // the fault may be at either end
		fmt.Fprintf(&text, " and on %s", lacking[0])
	}
	return text.String()
}
