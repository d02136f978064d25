package nodecheck

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/kube/reporting"
	"github.com/herald-lb/herald/internal/lb"
)

// nodeProblem is a setting of this node that keeps addresses from working.
type nodeProblem struct {
	// setting identifies the problem: the name of the setting and, for a setting of a link, the
	// name of the link.
	setting string
	// service is the first affected Service.
	service lb.ServiceKey
	// message describes the problem, its effect, and what to do.
	message string
	// unforwarded is the affected address, if its clients are known to fail.
	unforwarded netip.Addr
}

// serviceAddress is one address of a Service, as this node sees it.
type serviceAddress struct {
	service lb.ServiceKey
	addr    netip.Addr
	// layer2 means that some node announces the address over layer 2.
	layer2 bool
	// links are the links on which this node announces the address.
	links []string
	// dropped means that another node announces the address, and kube-proxy on this node drops
	// packets for it.
	dropped bool
	// remotePods has some pods of other nodes to which this node forwards packets for the address.
	remotePods []netip.Addr
}

// nodeProblems returns the problems of a node, each with the first Service that it affects.
func nodeProblems(settings nodeSettings, links []lb.Link, addresses []serviceAddress) []nodeProblem {
	slices.SortFunc(addresses, func(a, b serviceAddress) int {
		return cmp.Or(a.service.Compare(b.service), a.addr.Compare(b.addr))
	})
	owners := linksByAddress(links)
	var found []nodeProblem
	for _, h := range addresses {
		for _, p := range slices.Concat(settings.answeredByKernel(h, links, owners),
			settings.notDelivered(h, links), settings.notBridged(h, links), answeredTwice(h, links)) {
			if !slices.ContainsFunc(found, func(o nodeProblem) bool { return o.setting == p.setting }) {
				p.service = h.service
				found = append(found, p)
			}
		}
	}
	return found
}

func linksByAddress(links []lb.Link) map[netip.Addr]lb.Link {
	out := map[netip.Addr]lb.Link{}
	for _, l := range links {
		for _, p := range l.Addrs {
			out[p.Addr()] = l
		}
	}
	return out
}

// answeredByKernel returns the problems of a Service address that is also assigned to a link. The
// kernel then answers requests for the address, even if another node announces it. For IPv4, the
// kernel answers on all links unless arp_ignore is set. For IPv6, only the link with the address
// answers. Without an owner in layer 2, as with BGP alone, these answers compete with none.
func (s nodeSettings) answeredByKernel(h serviceAddress, links []lb.Link, owners map[netip.Addr]lb.Link) []nodeProblem {
	owner, ok := owners[h.addr]
	if !ok || !h.layer2 {
		return nil
	}
	cause := s.nonStrictARP(h.addr, links)
	if owner.Name != lb.IPVSLink {
		if !owner.Usable(h.addr) && cause == "" {
			return nil
		}
		return []nodeProblem{{
			setting: "address on " + owner.Name,
			message: fmt.Sprintf("address %s is also an address of link %s: the kernel of this node answers for it, even if another node announces it. "+
				"Remove the address from the link or from the pool", h.addr, owner.Name),
		}}
	}
	if cause == "" {
		return nil
	}
	return []nodeProblem{{
		setting: reporting.NonStrictARP,
		message: fmt.Sprintf("the kernel of this node answers ARP for %s, even if another node announces it: kube-proxy in IPVS mode added it to %s, and %s. "+
			"Set ipvs.strictARP to true in the kube-proxy configuration of all nodes", h.addr, lb.IPVSLink, cause),
	}}
}

// nonStrictARP returns the setting that lets the kernel answer for an address of another link, or
// use that address as the source of ARP requests. The source matters because neighbors also learn
// MAC addresses from requests. The result is empty if there is no such setting.
func (s nodeSettings) nonStrictARP(addr netip.Addr, links []lb.Link) string {
	for _, l := range links {
		link, ok := s.links[l.Name]
		switch {
		case !ok || !l.ARP || !addr.Is4():
		case link.arpIgnore == 0:
			return fmt.Sprintf("net.ipv4.conf.%s.arp_ignore is 0", l.Name)
		case link.arpAnnounce < 2:
			return fmt.Sprintf("net.ipv4.conf.%s.arp_announce is %d", l.Name, link.arpAnnounce)
		}
	}
	return ""
}

// notDelivered returns the problems that keep packets for an announced address from reaching a pod.
func (s nodeSettings) notDelivered(h serviceAddress, links []lb.Link) []nodeProblem {
	var out []nodeProblem
	problem := func(setting, format string, args ...any) {
		out = append(out, nodeProblem{setting: setting, message: fmt.Sprintf(format, args...)})
	}
	unforwarded := func(setting, format string, args ...any) {
		out = append(out, nodeProblem{setting: setting, message: fmt.Sprintf(format, args...), unforwarded: h.addr})
	}
	for _, l := range links {
		link := s.links[l.Name]
		if !slices.Contains(h.links, l.Name) {
			continue
		}
		if link.wireless && !link.promiscuous {
			problem("wireless "+l.Name, "link %s is wireless: its card may drop requests for %s, which is not an address of the link. "+
				"Enable promiscuous mode (ip link set %s promisc on), or announce from nodes with a wired link", l.Name, h.addr, l.Name)
		}
		if h.addr.Is4() && !link.forwarding {
			unforwarded("forwarding "+l.Name, "net.ipv4.conf.%s.forwarding is 0: packets for %s are not forwarded to pods. Set net.ipv4.ip_forward to 1", l.Name, h.addr)
		}
		if h.addr.Is6() && !s.forwarding6 {
			unforwarded("forwarding IPv6", "net.ipv6.conf.all.forwarding is 0: packets for %s are not forwarded to pods. Set this sysctl to 1", h.addr)
		}
		if pod, found := s.podBehindSameBridge(h, l.Name); found {
			unforwarded("routed bridge "+l.Name, "net.bridge.bridge-nf-call-%[1]s is 1, and link %[2]s is a bridge that also leads to the pods of other nodes: "+
				"packets for %[3]s do not reach these pods, such as %[4]s. Set this sysctl to 0; if the pods have their own bridge, set nf_call_%[1]s to 1 "+
				"on that bridge only", filterProgram(h.addr), l.Name, h.addr, pod)
		}
	}
	return out
}

// podBehindSameBridge returns a pod that the clients on a link cannot reach. br_netfilter
// translates the address while the packet is still in the bridge. If the route to the pod leads to
// the same bridge, it bridges the packet, and a bridge sends nothing back through the port that it
// came from (br_nf_pre_routing_finish in Linux, net/bridge/br_netfilter_hooks.c).
func (s nodeSettings) podBehindSameBridge(h serviceAddress, link string) (pod netip.Addr, found bool) {
	if !s.links[link].bridge.filters(h.addr) {
		return netip.Addr{}, false
	}
	for _, pod := range h.remotePods {
		if slices.Contains(s.route(pod), link) {
			return pod, true
		}
	}
	return netip.Addr{}, false
}

func filterProgram(addr netip.Addr) string {
	if addr.Is6() {
		return "ip6tables"
	}
	return "iptables"
}

// notBridged returns a problem if kube-proxy drops packets that only pass through a bridge of this
// node. An example is traffic from virtual machines on this node to the owner of the address.
func (s nodeSettings) notBridged(h serviceAddress, links []lb.Link) []nodeProblem {
	program := filterProgram(h.addr)
	for _, l := range links {
		bridge := s.links[l.Name].bridge
		filters := bridge.ports > 1 && bridge.filters(h.addr)
		if h.dropped && filters && inNetworkOf(l, h.addr) {
			return []nodeProblem{{
				setting: "bridge " + l.Name,
				message: fmt.Sprintf("net.bridge.bridge-nf-call-%s is 1, and link %s is a bridge: hosts behind this bridge cannot reach %s, which another node announces. "+
					"kube-proxy drops their packets here, because externalTrafficPolicy is Local and no pod runs on this node. Set this sysctl to 0; "+
					"if the pods have their own bridge, set nf_call_%s to 1 on that bridge only", program, l.Name, h.addr, program),
			}}
		}
	}
	return nil
}

func inNetworkOf(l lb.Link, addr netip.Addr) bool {
	return slices.ContainsFunc(l.Addrs, func(p netip.Prefix) bool { return !p.IsSingleIP() && p.Masked().Contains(addr) })
}

// answeredTwice returns a problem if this node announces an address on several links that are all
// in the network of the address.
func answeredTwice(h serviceAddress, links []lb.Link) []nodeProblem {
	var names []string
	for _, l := range links {
		if slices.Contains(h.links, l.Name) && inNetworkOf(l, h.addr) {
			names = append(names, l.Name)
		}
	}
	if len(names) < 2 {
		return nil
	}
	both := strings.Join(names, " and ")
	return []nodeProblem{{
		setting: "same network " + both,
		message: fmt.Sprintf("links %s are in the same network: this node answers for %s on each of them, with different MAC addresses. "+
			"Name one of these links in spec.interfaces of the L2Advertisement", both, h.addr),
	}}
}

// notAnswering returns the problems of links on which the speaker cannot answer requests.
func notAnswering(socketErrors, joinErrors []string) []nodeProblem {
	var out []nodeProblem
	for _, err := range joinErrors {
		out = append(out, nodeProblem{
			setting: err,
			message: err + ": some IPv6 addresses get no answer on that link. Check the memory of the node",
		})
	}
	for _, err := range socketErrors {
		out = append(out, nodeProblem{
			setting: err,
			message: err + ": this node announces no address on that link. If a permission is missing, give the speaker the capability NET_RAW",
		})
	}
	return out
}

// notForwarding returns the sysctls that keep packets for an announced address from being
// forwarded, sorted.
func (s nodeSettings) notForwarding(addresses []serviceAddress) (settings []string) {
	for _, h := range addresses {
		for _, name := range h.links {
			l, known := s.links[name]
			isOff := h.addr.Is4() && !l.forwarding || h.addr.Is6() && !s.forwarding6
			if known && isOff {
				settings = append(settings, lb.ForwardingSetting(name, h.addr))
			}
		}
	}
	return lb.SortedSet(settings)
}
