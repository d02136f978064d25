package main

import (
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/members"
	"github.com/herald-lb/herald/internal/metrics"
	"github.com/herald-lb/herald/internal/neighbors"
	"github.com/herald-lb/herald/internal/plan"
)

// networks returns the networks in which this node can announce.
func (in *inputs) networks(connected []lb.Link) []lb.Network {
	in.neighbors.SetLinks(networksByLink(connected))
	links := withoutBlocked(connected, in.neighbors.Blocked)
	now := time.Now()
	all, begun := in.renewals.withLast(plan.Networks(links), now)
	if begun {
		time.AfterFunc(renewalTime, in.changes.addAll)
	}
	cutOff := map[string]bool{}
	for _, n := range all {
		cutOff[n.Link] = cutOff[n.Link] || in.neighbors.CutOff(n.Addr.Masked())
	}
	begun = in.gossipNetwork.update(gossipView{
		now: now, links: links, addr: in.gossip.addr(), cutOff: cutOff,
		alive: in.gossip.alive(), heard: in.gossip.lastHeard(), claims: in.links.announcer.Claimed,
	})
	if begun {
		time.AfterFunc(rejoinTime, in.changes.addAll)
	}
	in.watchNeighbors(connected)
	if in.gossipNetwork.state == withdrawn {
		return nil
	}
	return slices.DeleteFunc(all, func(n lb.Network) bool {
		if n.Link == in.gossipNetwork.link { // the other speakers notice a broken gossip link themselves
			return in.gossipNetwork.state == separated && in.gossipNetwork.noAddress
		}
		return cutOff[n.Link]
	})
}

// networksByLink returns the addresses and prefix lengths of each link that has carrier.
func networksByLink(links []lb.Link) map[string][]netip.Prefix {
	out := map[string][]netip.Prefix{}
	for _, l := range links {
		if !l.Disconnected() {
			out[l.Name] = nil
		}
	}
	for _, n := range plan.Networks(links) {
		if n.Addr.Bits() > 0 {
			out[n.Link] = append(out[n.Link], n.Addr)
		}
	}
	return out
}

// withoutBlocked marks a link as having no carrier if the switch does not forward its packets yet.
func withoutBlocked(links []lb.Link, blocked func(link string) bool) []lb.Link {
	out := slices.Clone(links)
	for i, l := range out {
		if !l.Disconnected() && blocked(l.Name) {
			out[i].ARP, out[i].NDP, out[i].UnusableReason = false, false, lb.NoCarrier
		}
	}
	return out
}

// kept reports whether this node has kept an address while gossip did not work.
func (in *inputs) kept(a netip.Addr) bool {
	return in.gossipNetwork.kept(a, in.links.Links(), time.Now())
}

// isTaken reports whether another node has claimed an address on the link of n after the gossip link failed. It is false unless the gossip state is
// "separated".
func (in *inputs) isTaken(n lb.Network) bool {
	return in.gossipNetwork.state == separated && in.gossipNetwork.isClaim(n.Link, in.links.announcer.Claimed(n.Link))
}

// withPoolsFirst moves the networks that contain pool addresses to the front. Gossip has room for only a few networks, and a node can have many, for
// example one for each Docker network.
func withPoolsFirst(networks []lb.Network, pools []lb.Pool) []lb.Network {
	hasPool := func(n lb.Network) bool {
		first := n.Addr.Masked().Addr()
		return slices.ContainsFunc(pools, func(p lb.Pool) bool {
			return slices.ContainsFunc(p.Ranges, func(r lb.Range) bool { return n.Addr.Contains(r.First) || r.Contains(first) })
		})
	}
	with := slices.DeleteFunc(slices.Clone(networks), func(n lb.Network) bool { return !hasPool(n) })
	return append(with, slices.DeleteFunc(networks, hasPool)...)
}

// renewalTime is the time for which a link that lost its address still counts as connected to its last network. Other nodes need longer than this
// to notice that the address does not answer pings.
const renewalTime = 50 * time.Millisecond

// renewals remembers the last address of each link that has lost its address. Some DHCP clients remove the address for a moment when they renew the
// lease, although the node stays connected to the network.
type renewals struct {
	// last is the previous result of withLast.
	last []lb.Network
	// since holds the time at which each link lost its address. Each key holds only the link and the IP family: its Addr is 0.0.0.0/0 or ::/0.
	since map[lb.Network]time.Time
}

// withLast returns the given networks, with one exception: if a link lost its address less than renewalTime ago, the link keeps its last known network.
// begun means that a link has just lost its address.
func (r *renewals) withLast(networks []lb.Network, now time.Time) (out []lb.Network, begun bool) {
	since := map[lb.Network]time.Time{}
	for i, n := range networks {
		known := slices.IndexFunc(r.last, func(l lb.Network) bool { return l.Link == n.Link && l.HasFamily(n.Addr.Addr()) && l.Addr.Bits() > 0 })
		if n.Addr.Bits() > 0 || known < 0 {
			continue
		}
		lost, renews := r.since[n]
		if !renews {
			lost, begun = now, true
		}
		if now.Sub(lost) < renewalTime {
			networks[i], since[n] = r.last[known], lost
		}
	}
	r.last, r.since = slices.Clone(networks), since
	return networks, begun
}

// withoutRecovering marks a link as unusable if this node has reconnected to the link's networks but does not announce in them yet.
// During that time, other nodes still announce the Service addresses there.
// The link is usable for an IP family as soon as the node announces in one of the link's networks of that family.
func withoutRecovering(links []lb.Link, announces, recovering []lb.Network) []lb.Link {
	if len(recovering) == 0 {
		return links
	}
	out := slices.Clone(links)
	for i := range out {
		waits := func(family netip.Addr) bool {
			on := func(n lb.Network) bool { return n.Link == out[i].Name && n.HasFamily(family) }
			return slices.ContainsFunc(recovering, on) && !slices.ContainsFunc(announces, on)
		}
		out[i].ARP = out[i].ARP && !waits(netip.IPv4Unspecified())
		out[i].NDP = out[i].NDP && !waits(netip.IPv6Unspecified())
		if links[i].UnusableReason == "" && !out[i].ARP && !out[i].NDP {
			out[i].UnusableReason = "recovering after it was disconnected"
		}
	}
	return out
}

// watchNeighbors sets which nodes and hosts this speaker pings.
func (in *inputs) watchNeighbors(links []lb.Link) {
	nodes := in.gossip.neighbors(links, in.gossipNetwork.missing)
	in.neighbors.Set(append(nodes, hostsNear(nodes, in.table.otherHosts())...))
}

// neighborMetrics returns what this speaker has found out about the other nodes and their speakers.
func (in *inputs) neighborMetrics() metrics.Neighbors {
	nodes, speakers := in.neighbors.Stats(), members.Crashes{}
	if in.gossip.members != nil {
		speakers = in.gossip.members.Crashes()
	}
	return metrics.Neighbors{
		Suspicions: nodes.Suspicions, FalseFailures: nodes.FalseFailures, Late: nodes.Late,
		Detections: map[string]metrics.Detection{
			"node":  {Failures: nodes.Failures, Time: nodes.Detection},
			"hang":  {Failures: speakers.Hung, Time: speakers.Silent},
			"crash": {Failures: speakers.Crashed},
		},
	}
}

// maxHosts is the maximum number of hosts that a speaker pings in a network.
const maxHosts = 5

// hostsNear returns some hosts of each network that has only one other node. If this node and the other node lose contact, pings to the hosts show
// which node is cut off. With more nodes, no hosts are needed. A host is weaker evidence than a node: a host may answer although this node is cut off from
// all clients.
func hostsNear(nodes []neighbors.Node, hosts []netip.Addr) []neighbors.Node {
	var out []neighbors.Node
	size := map[netip.Prefix]int{}
	for _, n := range nodes {
		size[n.Network]++
	}
	for _, n := range nodes {
		near := slices.DeleteFunc(slices.Clone(hosts), func(a netip.Addr) bool { return size[n.Network] > 1 || a == n.Addr || !n.Network.Contains(a) })
		for _, a := range near[:min(len(near), maxHosts)] {
			out = append(out, neighbors.Node{Network: n.Network, Addr: a, Host: true})
		}
	}
	return out
}

// nodeAddresses returns the addresses of each other node in all networks, including nodes whose speakers are gone for a moment.
func (g gossip) nodeAddresses() map[lb.NodeName][]netip.Addr {
	if g.members == nil {
		return nil
	}
	out := map[lb.NodeName][]netip.Addr{}
	for _, m := range slices.Concat(g.members.Alive(), g.members.Absent()) {
		if m.Addr.Addr() == g.addr() {
			continue
		}
		addresses := []netip.Addr{m.Addr.Addr()}
		for _, n := range m.Networks {
			if n.Addr.Bits() > 0 {
				addresses = append(addresses, n.Addr.Addr())
			}
		}
		out[lb.NodeName(m.Name)] = addresses
	}
	return out
}
