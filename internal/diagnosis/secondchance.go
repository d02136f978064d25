package diagnosis

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// provingTime is how long a new speaker and the others may need to prove and report their hops.
const provingTime = 30 * time.Second

// judgeRing says whether each of some nodes can pass segments for an address to all the others. It
// blames the network only if nothing else explains a missing hop.
func (d *Diagnosis) judgeRing(pool lb.PoolName, a netip.Addr, in entries) Survival {
	nodes := slices.Sorted(maps.Keys(in))
	if len(nodes) < 2 {
		return staysPut
	}
	if answer := d.judgeSpeakers(pool, nodes); !answer.Survive {
		return answer
	}
	inTunnel := slices.DeleteFunc(slices.Clone(nodes), func(n lb.NodeName) bool { return !d.States[n].SecondChance.Tunnel })
	switch len(inTunnel) {
	case 0:
		return d.withLimitsOfEBPF(d.judgeLinks(pool, a, in), nodes)
	case len(nodes):
		return d.withLimitsOfEBPF(d.judgeTunnel(pool, a, nodes), nodes)
	}
	return CanBreak(tunnelPartlyOn, "the tunnel is on only on "+lb.JoinNames(inTunnel),
		"Wait for the end of the rollout, or give all speakers the same --second-chance-tunnel.")
}

// The remedies keep all racks and uplinks in use. A few resets are better than an outage.
var (
	useTunnel = fmt.Sprintf("Turn on the tunnel with the chart value speaker.secondChance.tunnel=true, "+
		"or with --second-chance-tunnel. It needs UDP port %d between the nodes.", lb.TunnelPort)
	selectFewer = fmt.Sprintf("Select at most %d nodes with nodeSelectors, and keep some in every rack.", lb.MaxRingNodes)
)

func (d *Diagnosis) judgeTunnel(pool lb.PoolName, a netip.Addr, nodes []lb.NodeName) Survival {
	if count := d.countMembers(pool); count > lb.MaxRingNodes {
		return CanBreak(tooManyNodes, fmt.Sprintf("the advertisements select %d nodes for the tunnel", count), selectFewer)
	}
	out := survives
	for _, node := range nodes {
		out = out.worse(d.judgeHops(pool, node, []netip.Prefix{lb.TunnelSubnet(a)}, nodes))
	}
	return out
}

// countMembers returns how many nodes the pool's ring would have in the tunnel.
func (d *Diagnosis) countMembers(pool lb.PoolName) int {
	lacksSpeaker := func(n lb.NodeName) bool { return !d.View.HasSpeaker(n) }
	return len(slices.DeleteFunc(d.advertisements[pool].Nodes(), lacksSpeaker))
}

// adviseTunnel also says what else it takes for the tunnel to help.
func (d *Diagnosis) adviseTunnel(pool lb.PoolName) string {
	if d.countMembers(pool) > lb.MaxRingNodes {
		return useTunnel + " " + selectFewer
	}
	return useTunnel
}

// judgeLinks requires a ring with all nodes on each link on which clients arrive.
func (d *Diagnosis) judgeLinks(pool lb.PoolName, a netip.Addr, in entries) Survival {
	nodes := slices.Sorted(maps.Keys(in))
	serving, members := d.countBySubnet(nodes), d.countBySubnet(d.advertisements[pool].Nodes())
	out := survives
	for _, node := range nodes {
		links := d.entrySubnets(node, in[node], a)
		for _, subnets := range links {
			subnets = slices.DeleteFunc(subnets, func(p netip.Prefix) bool { return serving[p] < len(nodes) })
			if len(subnets) == 0 {
				const format = "%s have no common %s subnet on a link of their clients, and segments cross no router"
				return CanBreak(severalSubnets, fmt.Sprintf(format, lb.JoinNames(nodes), lb.FamilyOf(a)), d.adviseTunnel(pool))
			}
			if count := members[subnets[0]]; count > lb.MaxRingNodes {
				return CanBreak(tooManyNodes, fmt.Sprintf("the advertisements select %d nodes in %s", count, subnets[0]), selectFewer)
			}
			out = out.worse(d.judgeHops(pool, node, subnets, nodes))
		}
		if len(links) > 1 { // a ring passes segments only on the link on which they arrive
			out = out.worse(Survival{
				Survive: true, Caveat: needsAllUplinks, Remedy: d.adviseTunnel(pool),
				Message: survives.Message + ", but some break if that node loses one of its uplinks",
			})
		}
	}
	return out
}

// judgeSpeakers looks only at the states that the speakers report.
func (d *Diagnosis) judgeSpeakers(pool lb.PoolName, nodes []lb.NodeName) Survival {
	stateOf := func(node lb.NodeName) lb.FilterState {
		r := d.States[node]
		isMetalLB := r.Started.IsZero() && r.Links == nil
		switch {
		case r.SecondChance == nil && (r.PredatesSecondChance || isMetalLB):
			return olderSpeaker
		case r.SecondChance == nil || r.Links == nil:
			return notReportedYet
		case slices.Contains(r.SecondChance.OmittedPools, pool):
			return poolOmitted
		}
		return r.SecondChance.State
	}
	out := survives
	for _, group := range groupBy(nodes, stateOf) {
		names := lb.JoinNames(group)
		switch state := stateOf(group[0]); state {
		case lb.FilterWorking:
		case notReportedYet:
			out = out.worse(NotKnownYet("there is no report yet from "+names,
				"Ask again in a minute. If this stays, apply the CRDs of the installed version."))
		default:
			cause, remedy := explainSecondChance(state)
			if state == olderSpeaker && d.RunsMetalLB() {
				cause, remedy = "the speaker has no second chance", "Finish the migration from MetalLB."
			}
			r := d.States[group[0]].SecondChance
			if state == lb.FilterRefused && r.Tunnel {
				cause = "the kernel refuses the tunnel or the rules"
				remedy = fmt.Sprintf("Load the kernel module vxlan, and keep UDP port %d free. %s", lb.TunnelPort, remedy)
			}
			if r != nil && r.Message != "" {
				cause += " (" + r.Message + ")"
			}
			out = out.worse(CanBreak(string(state), "on "+names+", "+cause, remedy))
		}
	}
	return out
}

func explainSecondChance(state lb.FilterState) (cause, remedy string) {
	switch state {
	case olderSpeaker:
		return "the speaker is too old for the second chance", "Update the speakers and the CRDs."
	case poolOmitted:
		return "the filter has no room for the pool", "Use fewer pools or ranges."
	case lb.SecondChanceOff:
		return "the second chance is turned off",
			"Set the chart value speaker.secondChance.enabled=true, or remove --second-chance=false."
	case lb.SecondChanceNoGossip:
		return "gossip is off", "Set the chart value speaker.memberlist.enabled=true."
	case lb.FilterLeftOut:
		_, remedy = explainFilter(state)
		return "the filter is not installed", remedy
	case lb.FilterNotRunning:
		_, remedy = explainFilter(state)
		return "the filter does not answer", remedy
	case lb.FilterRefused:
		return "the kernel refuses the rules",
			"Load the kernel modules nft_dup_ipv4, nft_dup_ipv6, nft_fib_ipv4 and nft_fib_ipv6. " +
				"In an unprivileged container, such as LXC, new kernels refuse the rules in any case."
	case lb.FilterNoEffect:
		return "the proxy is not supported", "Use kube-proxy in nftables or iptables mode."
	}
	return explainFilter(state)
}

// judgeHops says whether a node has proven its hops to all other nodes on one link.
func (d *Diagnosis) judgeHops(pool lb.PoolName, from lb.NodeName, subnets []netip.Prefix, nodes []lb.NodeName) Survival {
	proven := []lb.NodeName{from}
	for _, hops := range d.States[from].SecondChance.Hops {
		if slices.Contains(subnets, hops.Subnet) {
			proven = append(proven, hops.Nodes...)
		}
	}
	out := survives
	var silent []lb.NodeName
	for _, to := range nodes {
		switch {
		case slices.Contains(proven, to):
		case d.isUnsettled(from, nodes) || d.isUnsettled(to, nodes):
			cause := fmt.Sprintf("%s or %s has just started, or was silent", min(from, to), max(from, to))
			out = out.worse(NotKnownYet(cause, "Ask again in a minute."))
		default:
			silent = append(silent, to)
		}
	}
	if silent == nil {
		return out
	}
	return d.explainSilentHops(pool, from, silent, subnets[0])
}

func (d *Diagnosis) explainSilentHops(pool lb.PoolName, from lb.NodeName, silent []lb.NodeName, subnet netip.Prefix) Survival {
	const noticed = " The speakers notice a repair within 2 minutes."
	report := d.States[from].SecondChance
	where := subnet.String()
	if report.Tunnel {
		where = "the tunnel"
	}
	cause := fmt.Sprintf("%s gets no answer to its probes from %s in %s", from, lb.JoinNames(silent), where)
	rule := fmt.Sprintf("In the firewall of each node, permit outgoing TCP from any source to all addresses of pool %s. "+
		"To let silent clients get a reset after a reboot, also permit it from these addresses.", pool)
	const loose = " net.netfilter.nf_conntrack_tcp_loose must be 1."
	switch {
	case report.Message != "": // a working speaker has one only if its own node drops the probes
		return CanBreak(HopsNotProven, cause+": "+report.Message, rule+noticed)
	case report.Tunnel:
		return CanBreak(HopsNotProven, cause, fmt.Sprintf("Open UDP port %d between the nodes. "+
			"A firewall's check of the reverse path must be loose for the link %s.", lb.TunnelPort, lb.TunnelLink)+loose+noticed)
	}
	return CanBreak(HopsNotProven, cause,
		"The nodes pass segments with the client's source address, and probes from 192.0.2.112 or 2001:db8::112 "+
			"to port 9. If a switch or hypervisor filters these, turn on the tunnel with --second-chance-tunnel. "+rule+loose)
}

// isUnsettled reports whether a node has just started its speaker, or some witness has missed it.
func (d *Diagnosis) isUnsettled(node lb.NodeName, witnesses []lb.NodeName) bool {
	started := d.States[node].Started
	if !started.IsZero() && d.ReadAt.Sub(started).Abs() < provingTime {
		return true
	}
	return slices.ContainsFunc(witnesses, func(witness lb.NodeName) bool {
		return slices.ContainsFunc(d.States[witness].Silences, func(s lb.Silence) bool { return s.Node == node })
	})
}

// entrySubnets returns, for each link, its subnets in the IP family of an address. If the links are
// unknown, it assumes those of the default route. Without one, any subnet of the node will do.
func (d *Diagnosis) entrySubnets(node lb.NodeName, links []string, a netip.Addr) [][]netip.Prefix {
	if len(links) == 0 {
		links = d.defaultLinks(node, a)
	}
	links = lb.SortedSet(links)
	out := make([][]netip.Prefix, max(1, len(links)))
	for _, n := range d.subnetsOf(node) {
		i, isEntry := slices.BinarySearch(links, n.Link)
		if n.HasFamily(a) && (isEntry || len(links) == 0) {
			out[i] = append(out[i], n.Addr)
		}
	}
	return out
}

// countBySubnet returns how many of these nodes each subnet has.
func (d *Diagnosis) countBySubnet(nodes []lb.NodeName) map[netip.Prefix]int {
	counts := map[netip.Prefix]int{}
	for _, node := range nodes {
		counted := map[netip.Prefix]bool{}
		for _, n := range d.subnetsOf(node) {
			if !counted[n.Addr] {
				counts[n.Addr]++
			}
			counted[n.Addr] = true
		}
	}
	return counts
}

// subnetsOf returns the networks in which a node has an address, without the host bits.
func (d *Diagnosis) subnetsOf(node lb.NodeName) (out []lb.Network) {
	if links := d.States[node].Links; links != nil {
		for _, n := range links.Networks {
			if n.Addr.Bits() > 0 {
				out = append(out, n.Masked())
			}
		}
	}
	return out
}
