package diagnosis

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/lb"
)

// Address is an address of a Service, together with the nodes that announce the address according
// to their reports.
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
	// OwnedBy is set if the address is a node's own, and needs no announcement. It lists several
	// nodes if they are behind one router, and is "a node" if the user cannot read the Nodes.
	OwnedBy lb.NodeName `json:"ownedBy,omitempty"`
	// External means that the pool leaves the announcement to another program.
	External bool `json:"announcedExternally,omitempty"`
	// Unannounced explains why no node announces this address. It is set only if a node has a
	// report for the Service.
	Unannounced string `json:"unannounced,omitempty"`
	// Unknown means that we cannot tell which nodes announce the address. Either the nodes' reports
	// could not be read, or the last announcing node is NotReady and its speaker might still work.
	Unknown bool `json:"unknown,omitempty"`
}

// Announced reports whether a node announces the address.
func (a Address) Announced() bool { return a.Layer2 != "" || len(a.BGP) > 0 || a.OwnedBy != "" }

// Failed reports whether no node announces the address, or the last announcing node is NotReady.
func (a Address) Failed() bool {
	return !a.Announced() && !a.External && (!a.Unknown || a.Unannounced != "")
}

// Announcers describes the nodes that announce the address, such as "node1 (layer 2)", or why there
// are none.
func (a Address) Announcers() string {
	if a.External {
		return "another program (not checked)"
	}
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

// Addresses returns each address of a Service once, with the nodes that announce it.
func (d *Diagnosis) Addresses() []Address { return mergeShared(d.addressesByService()) }

// AddressesOf returns the addresses of one Service, with the nodes that announce them.
func (d *Diagnosis) AddressesOf(s Service) (out []Address) {
	if s.OnNodes {
		return d.nodeAddressesOf(s)
	}
	for _, judged := range d.judge(s).Addresses {
		a := Address{
			Address: judged.Address, Service: s.Key.String(), Pool: s.RecordedPool(judged.Address),
			BGP: judged.BGP, Peers: judged.Peers, Unannounced: judged.WhyNot.Message, External: judged.External,
		}
		if len(judged.Layer2) > 0 {
			a.Layer2 = judged.Layer2[0]
		}
		mayBeAnnounced := judged.WhyNot.Reason == lb.NodeNotReady || !d.hasReports()
		a.Unknown = !a.Announced() && !a.External && mayBeAnnounced
		out = append(out, a)
	}
	return out
}

// addressesByService returns the addresses of all Services. An address appears once for each
// Service that has it.
func (d *Diagnosis) addressesByService() []Address {
	out := make([]Address, 0, len(d.Services))
	for _, s := range d.Services {
		out = append(out, d.AddressesOf(s)...)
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

// merge combines the entries of two Services that share an address. If only one entry is announced,
// merge returns that entry.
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
func (d *Diagnosis) announcements(selects func(Address) bool) Announcements {
	all := slices.DeleteFunc(d.addressesByService(), func(a Address) bool { return !selects(a) })
	slices.SortFunc(all, func(a, b Address) int { return cmp.Or(a.Address.Compare(b.Address), cmp.Compare(a.Service, b.Service)) })
	return Announcements{Addresses: all, Unreadable: d.Unreadable}
}

// Failed reports whether Address.Failed is true for every address.
func (a Announcements) Failed() bool {
	return !slices.ContainsFunc(a.Addresses, func(a Address) bool { return !a.Failed() })
}

// Who returns all addresses with the nodes that announce them. It also counts the addresses that
// each node announces.
func (d *Diagnosis) Who() Announcements {
	out := d.announcements(func(Address) bool { return true })
	addresses := mergeShared(out.Addresses)
	out.Nodes = nodeLoads(d.Objects.Nodes, addresses)
	announced, external, unknown := 0, 0, 0
	for _, a := range addresses {
		switch {
		case a.Announced():
			announced++
		case a.External:
			external++
		case a.Unknown:
			unknown++
		}
	}
	out.Verdict = fmt.Sprintf("%d of %s announced", announced, Count(len(addresses), "address", "addresses"))
	if external > 0 {
		out.Verdict += fmt.Sprintf(", %d left to another program", external)
	}
	if unknown > 0 {
		out.Verdict += fmt.Sprintf(", %d unknown", unknown)
	}
	out.Verdict += "."
	if d.Lacks("ServiceL2Status", "ServiceBGPStatus") {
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
func (d *Diagnosis) WhoHas(addr netip.Addr) Announcements {
	out := d.announcements(func(a Address) bool { return a.Address == addr })
	found := mergeShared(out.Addresses)
	shownBy := slices.IndexFunc(d.Unhandled, func(s Unhandled) bool { return slices.Contains(s.Unassigned, addr) })
	switch {
	case len(found) == 0 && shownBy >= 0:
		out.Verdict = fmt.Sprintf("%s has the address %s, but Herald does not handle that Service.", d.Unhandled[shownBy].Key, addr)
	case len(found) == 0 && d.Lacks("Service"):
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
func (d *Diagnosis) AnnouncedBy(node lb.NodeName) (_ Announcements, exists bool) {
	out := d.announcements(func(a Address) bool { return a.Layer2 == node || slices.Contains(a.BGP, node) })
	_, exists = d.Ready[node]
	out.Verdict = fmt.Sprintf("%s announces %s.", node, Count(len(mergeShared(out.Addresses)), "address", "addresses"))
	if d.Lacks("Service", "ServiceL2Status", "ServiceBGPStatus") {
		out.Verdict = fmt.Sprintf("It is unknown which addresses %s announces.", node)
	}
	return out, exists || d.Lacks("Node")
}
