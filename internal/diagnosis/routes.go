package diagnosis

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
	"github.com/herald-lb/herald/internal/plan"
)

// Route is a route that nodes advertise to a router.
type Route struct {
	Peer   lb.PeerName `json:"peer"`
	Prefix string      `json:"prefix"`
	// Attributes lists the attributes that differ from the defaults, such as "localPref 200,
	// community 64512:1".
	Attributes string        `json:"attributes,omitempty"`
	Nodes      []lb.NodeName `json:"nodes"`
	// NotSentBy lists the nodes that should advertise the route, but whose session with the router
	// is down or does not carry the route's IP family.
	NotSentBy []lb.NodeName `json:"notSentBy,omitempty"`
}

// Routes lists the routes of all nodes.
type Routes struct {
	Verdict    string       `json:"verdict"`
	Routes     []Route      `json:"routes"`
	Unreadable []Unreadable `json:"unreadable,omitempty"`
}

// Routes returns the routes of the speakers, sorted by peer and prefix. They follow from the
// configuration, and from what each speaker reports about its last choices.
func (d *Diagnosis) Routes() Routes {
	out := Routes{Unreadable: d.Unreadable}
	out.Routes, _ = ComputeRoutes(d.reportedView(), d.WithEndpoints())
	sent, all := len(out.Routes), Count(len(out.Routes), "route", "routes")
	if !d.Lacks("BGPSessionState") {
		unknown := map[nodePeer]bool{}
		for _, s := range d.BGPSessions().Sessions {
			if s.State == "Unknown" && !d.RunsMetalLB() { // MetalLB's speakers do not report their sessions
				unknown[nodePeer{node: s.Node, peer: s.Peer}] = true
			}
		}
		sent = removeUnsent(out.Routes, d.known.Sessions, unknown)
	}
	switch {
	case !d.complete || d.Lacks("Service", "EndpointSlice"):
		out.Verdict = "It is unknown which routes the routers get."
	case d.Lacks("BGPSessionState"):
		out.Verdict = fmt.Sprintf("The nodes advertise %s, but it is unknown whether their sessions are established.", all)
	case sent < len(out.Routes):
		out.Verdict = fmt.Sprintf("The routers get %d of %s.", sent, all)
	default:
		out.Verdict = fmt.Sprintf("The routers get %s.", all)
	}
	return out
}

// reportedView returns the View with what the speakers say about their present routes. A node that
// reports that it is cut off runs, although it does not answer the others.
func (d *Diagnosis) reportedView() plan.View {
	v := d.View
	v.Sent = d.Survey.Sent
	if v.Speakers != nil {
		v.Speakers = lb.SortedSet(slices.AppendSeq(slices.Clone(v.Speakers), maps.Keys(d.Survey.CutOff)))
	}
	return v
}

// removeUnsent moves nodes whose session is down from Nodes to NotSentBy. It returns the number of
// routes that at least one node sends.
func removeUnsent(routes []Route, sessions outlook.Sessions, unknown map[nodePeer]bool) (sent int) {
	for i, r := range routes {
		family := "IPv4"
		if strings.Contains(r.Prefix, ":") {
			family = "IPv6"
		}
		routes[i].Nodes = []lb.NodeName{}
		for _, node := range r.Nodes {
			if !unknown[nodePeer{node: node, peer: r.Peer}] && sessions.WhyDown(node, r.Peer, family) == "" {
				routes[i].Nodes = append(routes[i].Nodes, node)
			} else {
				routes[i].NotSentBy = append(routes[i].NotSentBy, node)
			}
		}
		if len(routes[i].Nodes) > 0 {
			sent++
		}
	}
	return sent
}

// ComputeRoutes returns the routes of all nodes, and the nodes that advertise each address.
func ComputeRoutes(view plan.View, services []plan.ServiceEndpoints) ([]Route, map[ServiceAddress][]lb.NodeName) {
	type route struct {
		peer       lb.PeerName
		prefix     netip.Prefix
		attributes string
	}
	nodes := map[route][]lb.NodeName{}
	advertised := map[ServiceAddress][]lb.NodeName{}
	sharers := make([][]plan.ServiceEndpoints, len(services))
	for i, s := range services {
		sharers[i] = sharersOf(s.Service, services)
	}
	for _, n := range view.Nodes {
		if len(view.Config.Peers) == 0 || !view.HasSpeaker(n.Name) {
			continue
		}
		planner, merged := PlannerOf(n.Name, view), plan.NewRoutes()
		unfitFor := map[netip.Prefix]bool{}
		for i, s := range services {
			verdict, isUnfit := planner.ObservedBGP(s, sharers[i]...)
			for _, r := range verdict.Routes {
				unfitFor[r.Prefix] = unfitFor[r.Prefix] || isUnfit
			}
			merged.Set(s.Service.Key, verdict.Routes)
			for _, a := range s.Service.Addresses {
				if verdict.Advertises() && !slices.ContainsFunc(verdict.Skipped, func(skipped lb.SkippedAddress) bool { return skipped.Address == a }) {
					at := ServiceAddress{Service: s.Service.Key, Address: a}
					advertised[at] = append(advertised[at], n.Name)
				}
			}
		}
		for _, session := range merged.Sessions(planner.Peers()) {
			for _, r := range session.Routes {
				key := route{session.Peer.Name, r.Prefix, describeAttributes(r.Attributes, unfitFor[r.Prefix])}
				nodes[key] = append(nodes[key], n.Name)
			}
		}
	}
	out := []Route{}
	for r, nodes := range nodes {
		out = append(out, Route{Peer: r.peer, Prefix: r.prefix.String(), Attributes: r.attributes, Nodes: nodes})
	}
	slices.SortFunc(out, func(a, b Route) int {
		return cmp.Or(cmp.Compare(a.Peer, b.Peer), cmp.Compare(a.Prefix, b.Prefix), cmp.Compare(a.Nodes[0], b.Nodes[0]))
	})
	return out, advertised
}

// sharersOf returns the other Services that have an address of a Service.
func sharersOf(svc lb.Service, all []plan.ServiceEndpoints) (out []plan.ServiceEndpoints) {
	if !svc.Request.HasSharingKey {
		return nil
	}
	isShared := func(a netip.Addr) bool { return slices.Contains(svc.Addresses, a) }
	for _, other := range all {
		if other.Service.Key != svc.Key && slices.ContainsFunc(other.Service.Addresses, isShared) {
			out = append(out, other)
		}
	}
	return out
}

func describeAttributes(a lb.Attributes, isUnfit bool) string {
	var out []string
	switch {
	case a.Terminating && isUnfit:
		out = append(out, "last choice (node is unfit)")
	case a.Terminating:
		out = append(out, "last choice (pods terminate)")
	}
	if a.LocalPref != 0 {
		out = append(out, fmt.Sprintf("localPref %d", a.LocalPref))
	}
	if a.MED != nil {
		out = append(out, fmt.Sprintf("MED %d", *a.MED))
	}
	if a.Prepend != 0 {
		out = append(out, fmt.Sprintf("prepend %d", a.Prepend))
	}
	for _, c := range a.SentCommunities() {
		out = append(out, fmt.Sprintf("community %d:%d", c>>16, c&0xffff))
	}
	for _, c := range a.LargeCommunities {
		out = append(out, fmt.Sprintf("community large:%d:%d:%d", c.Global, c.Local1, c.Local2))
	}
	return strings.Join(out, ", ")
}

// ServiceAddress identifies one address of one Service. Several Services can share an address.
type ServiceAddress struct {
	Service lb.ServiceKey
	Address netip.Addr
}
