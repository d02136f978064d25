package diagnosis

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// Address is an address of a Service, together with the nodes that announce the address according to their reports.
type Address struct {
	Address netip.Addr `json:"address"`
	Service string     `json:"service"`
	// Pool is the pool that is recorded on the Service.
	Pool lb.PoolName `json:"pool,omitempty"`
	// Layer2 is the node that answers ARP or NDP for the address.
	Layer2 lb.NodeName `json:"layer2,omitempty"`
	// BGP lists the nodes that advertise the address. Peers lists the routers that get the routes.
	BGP   []lb.NodeName `json:"bgp,omitempty"`
	Peers []lb.PeerName `json:"peers,omitempty"`
	// OwnedBy is set if the address is a node's own, and needs no announcement. It lists several nodes if they are behind one router,
	// and is "a node" if the user cannot read the Nodes.
	OwnedBy lb.NodeName `json:"ownedBy,omitempty"`
	// Unannounced explains why no node announces this address. It is set only if a node has a report for the Service.
	Unannounced string `json:"unannounced,omitempty"`
	reason      lb.Reason
	// Unknown means that we cannot tell which nodes announce the address. Either the nodes' reports could not be read, or the last
	// announcing node is NotReady and its speaker might still work.
	Unknown bool `json:"unknown,omitempty"`
}

// Announced reports whether a node announces the address.
func (a Address) Announced() bool { return a.Layer2 != "" || len(a.BGP) > 0 || a.OwnedBy != "" }

// Failed reports whether no node announces the address, or the last announcing node is NotReady.
func (a Address) Failed() bool { return !a.Announced() && (!a.Unknown || a.Unannounced != "") }

// Announcers describes the nodes that announce the address, such as "node1 (layer 2)", or why there are none.
func (a Address) Announcers() string {
	var out []string
	if a.OwnedBy != "" {
		out = append(out, string(a.OwnedBy)+" (its own address)")
	}
	if a.Layer2 != "" {
		out = append(out, string(a.Layer2)+" (layer 2)")
	}
	if len(a.BGP) > 0 {
		out = append(out, fmt.Sprintf("%s (BGP to %s)", lb.JoinNames(a.BGP), lb.JoinNames(a.Peers)))
	}
	if len(out) > 0 {
		return strings.Join(out, ", ")
	}
	text := "nobody"
	if a.Unknown {
		text = "unknown"
	}
	if a.Unannounced != "" {
		text += ": " + a.Unannounced
	}
	return text
}

// addressesOf returns the addresses of a Service with the nodes that announce them. It ignores peers whose session is down. It also ignores the
// reports of NotReady nodes, because these reports are stale.
func (c Cluster) addressesOf(s Service, down downSessions) []Address {
	if s.OnNodes {
		return c.nodeAddressesOf(s)
	}
	out := make([]Address, len(s.Addresses))
	service := s.Key.String()
	layer2 := c.Layer2[s.Key]
	for i, addr := range s.Addresses {
		a := Address{Address: addr, Service: service, Pool: s.RecordedPool(addr)}
		for _, r := range layer2 {
			if !r.isAbout(addr, i, layer2) {
				continue
			}
			node := lb.NodeName(r.Node)
			if reason, message, skipped := c.whySkipped(s, addr, node, r.Unannounced); skipped {
				a.reason, a.Unannounced = reason, message
				continue
			}
			a.Layer2 = node
		}
		for _, r := range c.BGP[s.Key] {
			if reason, message, skipped := c.whySkipped(s, addr, lb.NodeName(r.Node), r.Unannounced); skipped {
				a.reason, a.Unannounced = reason, message
				continue
			}
			a.addBGP(r, down, c)
		}
		slices.Sort(a.BGP)
		a.Peers = lb.SortedSet(a.Peers)
		if a.Announced() {
			a.reason, a.Unannounced = "", ""
		}
		a.Unknown = !a.Announced() && (a.reason == lb.NodeNotReady || c.Lacks("ServiceL2Status", "ServiceBGPStatus"))
		out[i] = a
	}
	return out
}

// whySkipped returns why the report of a node does not count for an address: it lists the address as unannounced, the speaker does not
// see the address, or the node is NotReady.
func (c Cluster) whySkipped(s Service, addr netip.Addr, node lb.NodeName, unannounced []v1beta1.UnannouncedAddress) (_ lb.Reason, message string, skipped bool) {
	for _, r := range unannounced {
		if r.Address == addr.String() {
			return lb.Reason(r.Reason), cmp.Or(r.Message, r.Reason), true
		}
	}
	if state := c.States[node]; state.Links != nil && !state.Typed && !plan.ReleasedSpeakerSees(s.Service, addr) {
		why := plan.TooOld(node, addr)
		return why.Reason, why.Message, true
	}
	isReady, known := c.Ready[node]
	if known && !isReady {
		return lb.NodeNotReady, fmt.Sprintf("the last announcing node, %s, is NotReady", node), true
	}
	return "", "", false
}

// addBGP adds the node and the peers of the report r to the Address. A peer counts only if its session is established and carries the IP family of the address.
func (a *Address) addBGP(r v1beta1.ServiceBGPStatusStatus, down downSessions, c Cluster) {
	peers := slices.DeleteFunc(slices.Clone(r.Peers), func(name string) bool {
		session := nodePeer{node: lb.NodeName(r.Node), peer: lb.PeerName(name)}
		omitted := nodePeer{session.node, session.peer, lb.FamilyOf(a.Address)}
		return down[session] != "" || down[omitted] != "" || !carries(c.Objects.Peers, name, a.Address)
	})
	if len(peers) == 0 {
		a.reason, a.Unannounced = lb.SessionsDown, "no established BGP session carries the route for this address"
		return
	}
	a.BGP = append(a.BGP, lb.NodeName(r.Node))
	for _, peer := range peers {
		a.Peers = append(a.Peers, lb.PeerName(peer))
	}
}

// carries reports whether the session with a peer carries routes of the address's family. It returns true if the peer is unknown.
func carries(peers []v1beta2.BGPPeer, peer string, a netip.Addr) bool {
	i := slices.IndexFunc(peers, func(p v1beta2.BGPPeer) bool { return p.Name == peer })
	if i < 0 {
		return true
	}
	spec := peers[i].Spec
	router, err := netip.ParseAddr(spec.PeerAddress)
	return err != nil || lb.Peer{Remote: lb.Remote{Address: router, Interface: spec.Interface}, DualStack: spec.DualStackAddressFamily}.CarriesFamily(a)
}

// downSessions holds the BGP sessions that speakers report as not established, each with the reason.
type downSessions map[nodePeer]string

// nodePeer identifies a session. If family is set, the session is established, but the router gets no routes of that IP family.
type nodePeer struct {
	node   lb.NodeName
	peer   lb.PeerName
	family string
}

// downSessions treats the sessions of a node with the gateways of one peer as one session, which works if any of them does.
// A dead node cannot report that its sessions have ended.
func (c Cluster) downSessions(dead map[lb.NodeName]bool) downSessions {
	out := downSessions{}
	works := map[nodePeer]bool{}
	for i := range c.Sessions {
		s := &c.Sessions[i].Status
		session := nodePeer{node: lb.NodeName(s.Node), peer: lb.PeerName(s.BGPPeer)}
		if dead[session.node] {
			out[session] = string(lb.NodeDead)
			continue
		}
		if s.BGPStatus != string(lb.Established) {
			out[session] = cmp.Or(s.Reason, string(lb.Connecting))
			continue
		}
		works[session] = true
		for _, family := range []string{"IPv4", "IPv6"} {
			session.family = family
			if s.OmittedFamily == family || cmp.Or(s.GatewayFamily, family) != family {
				out[session] = "the router gets no " + family + " routes"
			} else {
				works[session] = true
			}
		}
	}
	for session := range works {
		delete(out, session)
	}
	return out
}

// isAbout reports whether r says anything about the Service's address with index i. A report without an address applies to all addresses, unless
// the second address has its own.
func (r Layer2Report) isAbout(addr netip.Addr, i int, all []Layer2Report) bool {
	switch {
	case r.Address != "":
		text := addr.String()
		return r.Address == text || slices.ContainsFunc(r.Unannounced, func(u v1beta1.UnannouncedAddress) bool { return u.Address == text })
	case r.Second:
		return i == 1
	}
	return i != 1 || !slices.ContainsFunc(all, func(o Layer2Report) bool { return o.Second })
}

// Addresses returns each address of a Service once, with the nodes that announce it.
func (c Cluster) Addresses() []Address { return mergeShared(c.addressesByService()) }

// AddressesOf returns the addresses of one Service, with the nodes that announce them.
func (d *Diagnosis) AddressesOf(s Service) []Address { return d.addressesOf(s, d.down) }

// IsSessionDown reports whether the BGP session between a node and a peer is known to be down.
func (d *Diagnosis) IsSessionDown(node lb.NodeName, peer lb.PeerName) bool {
	return d.down[nodePeer{node: node, peer: peer}] != ""
}

// addressesByService returns the addresses of all Services. An address appears once for each Service that has it.
func (c Cluster) addressesByService() []Address {
	out := make([]Address, 0, len(c.Services))
	down := c.downSessions(c.survey().Dead)
	for _, s := range c.Services {
		out = append(out, c.addressesOf(s, down)...)
	}
	return out
}

// mergeShared returns each address once, with the nodes that announce it for any of its Services.
func mergeShared(all []Address) []Address {
	out, index := make([]Address, 0, len(all)), make(map[netip.Addr]int, len(all))
	for _, a := range all {
		if i, shared := index[a.Address]; shared {
			out[i] = out[i].merge(a)
			continue
		}
		index[a.Address] = len(out)
		out = append(out, a)
	}
	return out
}

// merge combines the entries of two Services that share an address. If only one entry is announced, merge returns that entry.
func (a Address) merge(b Address) Address {
	if !a.Announced() && (b.Announced() || b.Unknown) {
		return b
	}
	if b.Announced() {
		a.Layer2 = cmp.Or(a.Layer2, b.Layer2)
		a.BGP = union(a.BGP, b.BGP)
		a.Peers = union(a.Peers, b.Peers)
	}
	return a
}

func union[T cmp.Ordered](a, b []T) []T { return lb.SortedSet(slices.Concat(a, b)) }

// Announcements are the addresses of Services with the nodes that announce them.
type Announcements struct {
	Verdict    string       `json:"verdict"`
	Addresses  []Address    `json:"addresses"`
	Nodes      []NodeLoad   `json:"nodes,omitempty"`
	Unreadable []Unreadable `json:"unreadable,omitempty"`
}

// NodeLoad counts the addresses that a node announces.
type NodeLoad struct {
	Node   lb.NodeName `json:"node"`
	Layer2 int         `json:"layer2"`
	BGP    int         `json:"bgp"`
}

// announcements returns the addresses for which the function "selects" returns true, sorted.
func (c Cluster) announcements(selects func(Address) bool) Announcements {
	all := slices.DeleteFunc(c.addressesByService(), func(a Address) bool { return !selects(a) })
	slices.SortFunc(all, func(a, b Address) int { return cmp.Or(a.Address.Compare(b.Address), cmp.Compare(a.Service, b.Service)) })
	return Announcements{Addresses: all, Unreadable: c.Unreadable}
}

// Failed reports whether Address.Failed is true for every address.
func (a Announcements) Failed() bool {
	return !slices.ContainsFunc(a.Addresses, func(a Address) bool { return !a.Failed() })
}

// Who returns all addresses with the nodes that announce them. It also counts the addresses that each node announces.
func (c Cluster) Who() Announcements {
	out := c.announcements(func(Address) bool { return true })
	addresses := mergeShared(out.Addresses)
	out.Nodes = nodeLoads(c.Objects.Nodes, addresses)
	announced, unknown := 0, 0
	for _, a := range addresses {
		if a.Announced() {
			announced++
		} else if a.Unknown {
			unknown++
		}
	}
	out.Verdict = fmt.Sprintf("%d of %s announced", announced, Count(len(addresses), "address", "addresses"))
	if unknown > 0 {
		out.Verdict += fmt.Sprintf(", %d unknown", unknown)
	}
	out.Verdict += "."
	if c.Lacks("ServiceL2Status", "ServiceBGPStatus") {
		out.Verdict = "It is unknown which nodes announce the addresses."
	}
	return out
}

// nodeLoads counts the addresses that each node announces, even if the user cannot read the Node.
func nodeLoads(nodes []lb.Node, addresses []Address) []NodeLoad {
	loads := map[lb.NodeName]NodeLoad{}
	add := func(node lb.NodeName, layer2, bgp int) {
		loads[node] = NodeLoad{Node: node, Layer2: loads[node].Layer2 + layer2, BGP: loads[node].BGP + bgp}
	}
	for _, n := range nodes {
		add(n.Name, 0, 0)
	}
	for _, a := range addresses {
		if a.Layer2 != "" {
			add(a.Layer2, 1, 0)
		}
		for _, node := range a.BGP {
			add(node, 0, 1)
		}
	}
	return slices.SortedFunc(maps.Values(loads), func(a, b NodeLoad) int { return cmp.Compare(a.Node, b.Node) })
}

// WhoHas returns the Services that have the given address, and the nodes that announce that address.
func (c Cluster) WhoHas(addr netip.Addr) Announcements {
	out := c.announcements(func(a Address) bool { return a.Address == addr })
	found := mergeShared(out.Addresses)
	switch {
	case len(found) == 0 && c.Lacks("Service"):
		out.Verdict = fmt.Sprintf("It is unknown whether a Service has the address %s.", addr)
	case len(found) == 0:
		out.Verdict = fmt.Sprintf("No Service has the address %s.", addr)
	case found[0].Unknown:
		out.Verdict = fmt.Sprintf("It is unknown which node announces %s.", addr)
	case found[0].OwnedBy != "":
		out.Verdict = fmt.Sprintf("%s is the own address of %s.", addr, found[0].OwnedBy)
	default:
		out.Verdict = fmt.Sprintf("%s is announced by %s.", addr, found[0].Announcers())
	}
	return out
}

// AnnouncedBy returns the addresses that a node announces. It returns false if there is no such node.
func (c Cluster) AnnouncedBy(node lb.NodeName) (_ Announcements, exists bool) {
	out := c.announcements(func(a Address) bool { return a.Layer2 == node || slices.Contains(a.BGP, node) })
	_, exists = c.Ready[node]
	out.Verdict = fmt.Sprintf("%s announces %s.", node, Count(len(mergeShared(out.Addresses)), "address", "addresses"))
	if c.Lacks("Service", "ServiceL2Status", "ServiceBGPStatus") {
		out.Verdict = fmt.Sprintf("It is unknown which addresses %s announces.", node)
	}
	return out, exists || c.Lacks("Node")
}
