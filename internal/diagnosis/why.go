package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
	"github.com/herald-lb/herald/internal/plan"
)

// Explanation says why clients can reach a Service, or why they cannot.
type Explanation struct {
	Service string `json:"service"`
	Verdict string `json:"verdict"`
	// Problem is nil if nothing is wrong. Unknown is true if the readable objects do not show
	// whether a node announces the Service.
	Problem   *Problem  `json:"problem,omitempty"`
	Unknown   bool      `json:"unknown,omitempty"`
	Addresses []Address `json:"addresses,omitempty"`
	// Notes name faults of the pool, the nodes and the BGP sessions that are not known to fail any
	// client.
	Notes []Problem `json:"notes,omitempty"`
	// Warnings names unknown annotations, and addresses in an unusual spelling.
	Warnings []string `json:"warnings,omitempty"`
	// Pools is set if the Service has no address, or does not have the address that it requests.
	Pools []lb.PoolVerdict `json:"pools,omitempty"`
	// Quarantined lists the addresses that the Service does not get because other machines use them.
	Quarantined []Quarantined `json:"quarantined,omitempty"`
	Nodes       []NodeVerdict `json:"nodes,omitempty"`
	Endpoints   *Endpoints    `json:"endpoints,omitempty"`
	// Connections is nil if no node announces the Service, or the user cannot read enough.
	Connections *Survival `json:"openConnections,omitempty"`
	// Events holds the latest events about the Service, the newest first.
	Events     []Event      `json:"events,omitempty"`
	Unreadable []Unreadable `json:"unreadable,omitempty"`
}

// NodeVerdict describes what a node does for a Service, for each protocol that is configured for
// the Service's pool.
type NodeVerdict struct {
	Node   lb.NodeName `json:"node"`
	Layer2 string      `json:"layer2,omitempty"`
	BGP    string      `json:"bgp,omitempty"`
}

// Endpoints are the ready endpoints of a Service. A pod with an IPv4 and an IPv6 address counts once.
type Endpoints struct {
	Ready int           `json:"ready"`
	Nodes []lb.NodeName `json:"nodes,omitempty"`
	// Terminating counts those of the ready endpoints whose pods terminate.
	Terminating int `json:"terminating,omitempty"`
	// OnlyLocal means that a node forwards traffic only to its own endpoints.
	OnlyLocal bool `json:"onlyLocal"`
}

// Event is an event about a Service.
type Event struct {
	Time    metav1.Time `json:"time"`
	Type    string      `json:"type"`
	Reason  string      `json:"reason"`
	Message string      `json:"message"`
}

// Ignored explains why Herald does not handle a Service.
func Ignored(key lb.ServiceKey, why string) Explanation {
	p := NewProblem(string(lb.NotLoadBalancer), fmt.Sprintf("Herald does not handle %s: %s", key, why),
		fmt.Sprintf("kubectl -n %s get service %s -o yaml", key.Namespace, key.Name))
	return Explanation{Service: key.String(), Verdict: p.Message, Problem: &p}
}

// Why explains the state of a Service.
func (d *Diagnosis) Why(s Service) Explanation {
	if p := d.NotInstalled(); p != nil {
		p.Message = "Herald is not installed: " + p.Message
		return Explanation{Service: s.Key.String(), Verdict: p.Message, Problem: p}
	}
	e := Explanation{Service: s.Key.String(), Addresses: d.AddressesOf(s), Events: newestEvents(d.Events, s.UID), Unreadable: d.Unreadable}
	e.Warnings = s.Request.Warnings
	e.Quarantined = d.quarantineFor(s)
	if !d.Lacks("EndpointSlice") {
		joined := plan.WithEndpoints(s.Service, d.Endpoints[s.Key])
		e.Endpoints = readyEndpoints(joined.Endpoints, joined.Service.LocalTraffic)
	}
	f := d.faultOf(s)
	if f == nil {
		e.Verdict, e.Unknown = d.describeAnnounced(s, e.Addresses)
		e.Notes = slices.Concat(assignmentNotes(s), d.oldConditionNotes(), settingNotes(s), d.notesFor(e.Addresses), d.rivalNotes(e.Addresses))
		if !s.LocalTraffic {
			e.Notes = append(e.Notes, d.silentPodNetworkNotes()...)
		}
	} else {
		e.Problem = new(f.problem())
		e.Problem.Command = ""
	}
	if stale := d.whyStaleRoute(s); stale != nil && f != nil && f.effect != perhapsFailing {
		e.Notes = append(e.Notes, Problem{Message: stale.message, Reason: stale.reason, Remedy: stale.remedy})
	}
	e.Notes = append(e.Notes, d.lostSessionsOf(s)...)
	poolProblems, poolNotes := splitWarnings(d.poolWarningsFor(s))
	if e.Problem == nil && len(poolProblems) > 0 {
		e.Problem = &poolProblems[0]
		poolProblems = poolProblems[1:]
	}
	e.Notes = slices.Concat(poolProblems, poolNotes, e.Notes, d.replyHintsFor(s))
	if f != nil && lb.Explain(f.reason).Reason == lb.NoMatchingAdvertisement {
		e.Notes = append(e.Notes, d.danglingNotes("IPAddressPool")...) // one of these names may be meant for the pool of the Service
	}
	if e.Problem != nil {
		e.Verdict = e.Problem.Message
	}
	needsAddress := f != nil && (f.effect == withoutAddress && !s.OnNodes || f.effect == otherAddress)
	if d.complete && needsAddress {
		e.Pools = d.allocator.ExplainPools(s.Service)
	}
	if d.complete && len(s.Addresses) > 0 && e.Endpoints != nil && e.Endpoints.Ready > 0 {
		e.Nodes = d.nodeVerdicts(s, e.Addresses)
	}
	if survivals := d.Survivals(); survivals != nil && slices.ContainsFunc(e.Addresses, Address.Announced) {
		e.Connections = new(survivals.OfService(s, s.Addresses))
	}
	return e
}

// lostSessionsOf returns why BGP sessions that should carry the routes of a Service are down.
func (d *Diagnosis) lostSessionsOf(s Service) []Problem {
	needed := map[nodePeer]bool{}
	for _, r := range d.Announcers[s.Key] {
		for _, peer := range r.Peers {
			needed[nodePeer{node: r.Node, peer: peer}] = true
		}
	}
	lost := lb.Filter(d.BGPSessions().Sessions, func(session Session) bool {
		key := nodePeer{node: session.Node, peer: session.Peer}
		return needed[key] && d.IsSessionDown(key.node, key.peer) && d.describeStaleRoutes(key.node, key.peer) == ""
	})
	return SessionProblems(lost)
}

// describeAnnounced describes a Service without a fault. The result "unknown" is true if nothing
// shows whether a node announces the Service.
func (d *Diagnosis) describeAnnounced(s Service, addresses []Address) (text string, unknown bool) {
	if s.OnNodes {
		return describeOnNodes(s), false
	}
	var by []string
	for _, a := range addresses {
		if a.Announced() {
			by = append(by, fmt.Sprintf("%s by %s", a.Address, a.Announcers()))
		}
	}
	switch {
	case len(by) == 0 && slices.ContainsFunc(addresses, func(a Address) bool { return a.External }):
		const format = "%s has the address %s; its pool leaves the announcement to another program, which Herald does not check"
		return fmt.Sprintf(format, s.Key, lb.JoinAddresses(s.Addresses)), true
	case len(by) > 0:
		return fmt.Sprintf("%s is announced: %s", s.Key, strings.Join(by, "; ")), false
	case s.Announced != nil && !d.oldConditions:
		return fmt.Sprintf("%s is announced: %s (%s)", s.Key, lb.JoinAddresses(s.Addresses), s.Announced.Message), false
	}
	return fmt.Sprintf("%s has the address %s; it is unknown whether a node announces it", s.Key, lb.JoinAddresses(s.Addresses)), true
}

// nodeVerdicts returns a verdict for each node. The text for a protocol is empty if no
// advertisement of that protocol selects the Service's pool.
func (d *Diagnosis) nodeVerdicts(s Service, addresses []Address) []NodeVerdict {
	var layer2, bgp []string
	for _, a := range addresses {
		overLayer2, overBGP := d.AdvertisementsOf(d.View.PoolOf(s.Service, a.Address))
		layer2, bgp = append(layer2, overLayer2...), append(bgp, overBGP...)
	}
	if len(layer2)+len(bgp) == 0 {
		return nil
	}
	service := plan.WithEndpoints(s.Service, d.Endpoints[s.Key])
	sharers := sharersOf(s.Service, d.WithEndpoints())
	view := d.reportedView()
	out := make([]NodeVerdict, len(d.View.Nodes))
	for i, n := range d.View.Nodes {
		out[i].Node = n.Name
		if d.mayBeOff(n.Name) {
			out[i] = deadNodeVerdict(n.Name, len(layer2) > 0, len(bgp) > 0)
			continue
		}
		if len(layer2) > 0 {
			out[i].Layer2 = describeLayer2(n.Name, addresses, d.Planner.ExplainNode(n.Name, service))
		}
		if len(bgp) > 0 {
			verdict, isUnfit := PlannerOf(n.Name, view).ExplainNodeOverBGP(service, sharers...)
			out[i].BGP = describeBGP(n.Name, d.known.Sessions, verdict, isUnfit)
			out[i].BGP += d.describeFindings(n.Name)
			if d.mayStillAdvertise(n.Name, s) {
				out[i].BGP = "unknown, because the node is NotReady; if it runs, it may still advertise the Service"
			}
		}
	}
	return out
}

// mayStillAdvertise reports whether the last report of a NotReady node has the routes of a Service.
// A speaker without the API server keeps its sessions, and cannot report what it sends.
func (d *Diagnosis) mayStillAdvertise(node lb.NodeName, s Service) bool {
	isItsReport := func(a outlook.Announcer) bool { return a.Node == node && !a.OverLayer2() }
	return !d.Ready[node] && slices.ContainsFunc(d.Announcers[s.Key], isItsReport)
}

func deadNodeVerdict(node lb.NodeName, layer2, bgp bool) NodeVerdict {
	const text = "does not answer the other nodes"
	v := NodeVerdict{Node: node}
	if layer2 {
		v.Layer2 = text
	}
	if bgp {
		v.BGP = text
	}
	return v
}

// describeLayer2 describes the layer 2 role of a node for a Service: the node announces it, could
// take over, or cannot announce it (with the reason).
func describeLayer2(node lb.NodeName, addresses []Address, why plan.Unannounced) string {
	var announced []string
	for _, a := range addresses {
		if a.Layer2 == node {
			announced = append(announced, a.Address.String())
		}
	}
	switch {
	case len(announced) > 0:
		return "announces " + strings.Join(announced, ", ")
	case why.Reason != "":
		return why.Message
	case slices.ContainsFunc(addresses, func(a Address) bool { return a.Unknown }):
		return "can announce the Service; current state unknown"
	case slices.ContainsFunc(addresses, func(a Address) bool { return a.Layer2 != "" }):
		return "can take over"
	}
	return "does not announce; reason unknown, check the speaker's log"
}

// describeBGP says to which peers a node advertises a Service, or why it does not.
func describeBGP(node lb.NodeName, sessions outlook.Sessions, verdict lb.BGPVerdict, isUnfit bool) string {
	if !verdict.Advertises() {
		return verdict.Message
	}
	var peers, unserved []string
	for _, peer := range verdict.Peers() {
		whyDown := sessions.WhyDown(node, peer, outlook.AnyFamily)
		carried, omitted := splitFamilies(node, peer, sessions, verdict.Routes)
		switch {
		case whyDown != "":
			peers = append(peers, fmt.Sprintf("%s (down: %s)", peer, whyDown))
		case len(omitted) == 0:
			peers = append(peers, string(peer))
		case len(carried) > 0:
			peers = append(peers, fmt.Sprintf("%s (no %s routes)", peer, omitted[0]))
		default:
			unserved = append(unserved, fmt.Sprintf("no established session with %s carries %s", peer, strings.Join(omitted, " or ")))
		}
	}
	var parts []string
	if len(peers) > 0 {
		parts = append(parts, "advertises to "+strings.Join(peers, ", ")+describeLastChoice(verdict.Routes, isUnfit))
	}
	return strings.Join(append(parts, unserved...), "; ")
}

// splitFamilies returns the IP families of the routes for a peer: those that the node's sessions
// with it carry, and the others.
func splitFamilies(node lb.NodeName, peer lb.PeerName, sessions outlook.Sessions, routes []lb.AdvertisedRoute) (carried, omitted []string) {
	for _, r := range routes {
		if !slices.Contains(r.Peers, peer) {
			continue
		}
		family := lb.FamilyOf(r.Prefix.Addr())
		if sessions.WhyDown(node, peer, family) == "" {
			carried = append(carried, family)
		} else {
			omitted = append(omitted, family)
		}
	}
	return lb.SortedSet(carried), lb.SortedSet(omitted)
}

// describeLastChoice names the routes that routers avoid. It returns "" if there are none.
func describeLastChoice(routes []lb.AdvertisedRoute, isUnfit bool) string {
	var prefixes []string
	for _, r := range routes {
		usable := func(o lb.AdvertisedRoute) bool {
			return o.Prefix == r.Prefix && slices.Equal(o.Peers, r.Peers) && !o.Terminating
		}
		if !slices.ContainsFunc(routes, usable) {
			prefixes = append(prefixes, r.Prefix.String())
		}
	}
	if len(prefixes) == 0 {
		return ""
	}
	cause := "its pods terminate"
	if isUnfit {
		cause = "it is unfit"
	}
	return "; the last choice for " + strings.Join(slices.Compact(prefixes), ", ") + ", because " + cause
}

func readyEndpoints(all []lb.Endpoint, onlyLocal bool) *Endpoints {
	ready, terminating := map[bool]int{}, map[bool]int{}
	for _, e := range all {
		if e.Serving {
			ready[e.IPv6]++
		}
		if e.Terminating {
			terminating[e.IPv6]++
		}
	}
	return &Endpoints{
		Ready: max(ready[true], ready[false]), Terminating: max(terminating[true], terminating[false]),
		Nodes: plan.ServingNodes(all), OnlyLocal: onlyLocal,
	}
}

// maxEvents limits the number of events in an Explanation.
const maxEvents = 5

// newestEvents returns the newest events about the Service with the given UID. It filters by UID,
// because an earlier Service may have had the same name.
func newestEvents(all []corev1.Event, uid string) []Event {
	var out []Event
	for i := range all {
		if e := &all[i]; string(e.InvolvedObject.UID) == uid {
			out = append(out, Event{Time: lastSeen(e), Type: e.Type, Reason: e.Reason, Message: e.Message})
		}
	}
	// Timestamps have only whole seconds. The API server sorts events by name, and an event's name
	// contains its exact creation time. Reversing the list therefore puts the newest event of each
	// second first.
	slices.Reverse(out)
	slices.SortStableFunc(out, func(a, b Event) int { return b.Time.Compare(a.Time.Time) })
	return out[:min(maxEvents, len(out))]
}

// lastSeen returns the time of an event. Different libraries record the time in different fields.
func lastSeen(e *corev1.Event) metav1.Time {
	switch {
	case e.Series != nil:
		return metav1.Time(e.Series.LastObservedTime)
	case !e.LastTimestamp.IsZero():
		return e.LastTimestamp
	case !e.EventTime.IsZero():
		return metav1.Time(e.EventTime)
	}
	return e.CreationTimestamp
}
