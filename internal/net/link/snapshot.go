package link

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
)

// snapshot converts the kernel's lists of links and addresses. It leaves out the loopback link, and
// Herald's own tunnel.
func snapshot(links []netlink.Link, addrs []netlink.Addr, exclude []*regexp.Regexp) []lb.Link {
	byIndex := map[int]netlink.Link{}
	for _, l := range links {
		byIndex[l.Attrs().Index] = l
	}
	prefixes, bonded := usableAddrs(addrs), bondedLinks(links)
	preferred := preferredAddrs(addrs)
	out := []lb.Link{}
	for _, l := range links {
		a := l.Attrs()
		if a.RawFlags&unix.IFF_LOOPBACK != 0 || a.Name == lb.TunnelLink {
			continue
		}
		value := lb.Link{Name: a.Name, Index: a.Index, MAC: a.HardwareAddr, Addrs: prefixes[a.Index], Preferred: preferred[a.Index], Bonded: bonded[a.Index]}
		if master := byIndex[a.MasterIndex]; master != nil {
			value.BondPort = master.Type() == "bond" || master.Type() == "team"
		}
		value.Bridge = l.Type() == "bridge"
		value.VRF = cmp.Or(vrfName(l), vrfName(byIndex[a.MasterIndex]))
		u := usabilityOf(facts{
			LinkAttrs: *a,
			portOf:    portOf(a.MasterIndex, byIndex),
			linkLocal: value.LinkLocal().IsValid(),
		}, exclude)
		value.ARP = u.arp
		value.NDP = u.ndp
		value.UnusableReason = u.problem
		out = append(out, value)
	}
	slices.SortFunc(out, func(a, b lb.Link) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// vrfName returns the name of a VRF device. It returns "" for other links, and for nil.
func vrfName(l netlink.Link) string {
	if l == nil || l.Type() != "vrf" {
		return ""
	}
	return l.Attrs().Name
}

// bondedLinks returns the indexes of bonds and teams, and of all VLAN interfaces and bridges on top
// of them. A link of Open vSwitch counts as bonded, because netlink does not show the ports of its
// bridge.
func bondedLinks(links []netlink.Link) map[int]bool {
	bonded := map[int]bool{}
	for found := -1; found < len(bonded); {
		found = len(bonded)
		for _, l := range links {
			a := l.Attrs()
			kind := l.Type()
			isBond := kind == "bond" || kind == "team" || kind == "openvswitch"
			isVLANOnBond := kind == "vlan" && bonded[a.ParentIndex]
			if isBond || isVLANOnBond {
				bonded[a.Index] = true
			}
			if bonded[a.Index] && a.MasterIndex != 0 {
				bonded[a.MasterIndex] = true
			}
		}
	}
	return bonded
}

// usableAddrs returns the sorted addresses of each link. Temporary and deprecated IPv6 addresses
// come last, because the kernel removes them soon. So do secondary IPv4 addresses, which programs
// such as keepalived move between nodes. The result has no tentative addresses, and no addresses
// that failed duplicate address detection (RFC 4862 sections 5.4 and 5.5.4, RFC 8981).
func usableAddrs(addrs []netlink.Addr) map[int][]netip.Prefix {
	out, ends := map[int][]netip.Prefix{}, map[netip.Addr]int{}
	for _, a := range addrs {
		tentative := a.Flags&unix.IFA_F_TENTATIVE != 0 && a.Flags&unix.IFA_F_OPTIMISTIC == 0
		addr, ok := netip.AddrFromSlice(a.IP)
		if tentative || a.Flags&unix.IFA_F_DADFAILED != 0 || !ok {
			continue
		}
		if a.Flags&(unix.IFA_F_TEMPORARY|unix.IFA_F_DEPRECATED) != 0 { // IFA_F_SECONDARY is the same bit as IFA_F_TEMPORARY
			ends[addr.Unmap()] = 1
		}
		bits, _ := a.Mask.Size()
		out[a.LinkIndex] = append(out[a.LinkIndex], netip.PrefixFrom(addr.Unmap(), bits))
	}
	for _, prefixes := range out {
		slices.SortFunc(prefixes, func(x, y netip.Prefix) int { return cmp.Or(ends[x.Addr()]-ends[y.Addr()], x.Compare(y)) })
	}
	return out
}

// preferredAddrs returns the addresses of each link that are not deprecated, even if they are
// tentative.
func preferredAddrs(addrs []netlink.Addr) map[int][]netip.Prefix {
	var preferred []netlink.Addr
	for _, a := range addrs {
		if a.Flags&unix.IFA_F_DEPRECATED == 0 && a.IP.IsGlobalUnicast() {
			a.Flags &= unix.IFA_F_DADFAILED
			preferred = append(preferred, a)
		}
	}
	return usableAddrs(preferred)
}

// hasNoNetwork reports whether an IPv6 address has the prefix length 128. DHCPv6 assigns such
// addresses (RFC 8415 section 21.6).
func hasNoNetwork(a netlink.Addr) bool {
	ones, bits := a.Mask.Size()
	return ones == 128 && bits == 128 && a.IP.IsGlobalUnicast()
}

// withNetworks replaces the prefix length of each /128 address with the prefix length of its
// network. A /128 address stays unchanged if the link has another address in that network, because
// the /128 address may then be a virtual address that moves between nodes.
func withNetworks(addrs []netlink.Addr, routes []netlink.Route) []netlink.Addr {
	routes = slices.DeleteFunc(slices.Clone(routes), leadsToNoNetwork) // each /128 has a route
	out := slices.Clone(addrs)
	for i, a := range addrs {
		network := networkOf(a, routes)
		contains := func(o netlink.Addr) bool {
			return o.LinkIndex == a.LinkIndex && !hasNoNetwork(o) && network.Contains(o.IP)
		}
		if hasNoNetwork(a) && network != nil && !slices.ContainsFunc(addrs, contains) {
			out[i].IPNet = &net.IPNet{IP: a.IP, Mask: network.Mask}
		}
	}
	return out
}

// leadsToNoNetwork reports whether a route is anything but the on-link route of a network. The
// kernel learns such routes from router advertisements.
func leadsToNoNetwork(r netlink.Route) bool {
	if len(r.Gw) > 0 || len(r.MultiPath) > 0 || r.Dst == nil {
		return true
	}
	ones, bits := r.Dst.Mask.Size()
	return ones == 0 || ones == bits
}

// networkOf looks up the network of an address in the on-link routes of networks.
func networkOf(a netlink.Addr, routes []netlink.Route) *net.IPNet {
	for _, r := range routes {
		if r.LinkIndex == a.LinkIndex && r.Dst.Contains(a.IP) {
			return r.Dst
		}
	}
	return nil
}

// portOf describes the master of a port, for example "bridge br0". It returns "" if the link is not
// a port. A link in a VRF does not count as a port: it has its own MAC address and receives its own
// packets.
func portOf(masterIndex int, links map[int]netlink.Link) string {
	if masterIndex == 0 {
		return ""
	}
	master, ok := links[masterIndex]
	if !ok {
		return "another link"
	}
	if master.Type() == "vrf" {
		return ""
	}
	return master.Type() + " " + master.Attrs().Name
}

// facts are the properties of a link that decide whether addresses can be announced on it.
type facts struct {
	netlink.LinkAttrs
	portOf    string
	linkLocal bool // there is a usable IPv6 link-local address
}

// usability says which protocols can announce addresses on a link. problem is set if neither
// protocol works.
type usability struct {
	arp, ndp bool
	problem  string
}

// usabilityOf returns the usability of a link. It checks the exclude patterns first, so that an
// excluded link always reports the exclusion.
func usabilityOf(f facts, exclude []*regexp.Regexp) usability {
	broadcast := f.RawFlags&unix.IFF_BROADCAST != 0
	switch pattern := excludedBy(f.Name, exclude); {
	case pattern != "":
		return usability{problem: "excluded by " + pattern}
	case f.RawFlags&unix.IFF_UP == 0:
		return usability{problem: lb.LinkDown}
	case f.portOf != "":
		return usability{problem: "port of " + f.portOf}
	case f.EncapType != "ether" || len(f.HardwareAddr) != 6:
		return usability{problem: "not Ethernet"}
	case f.RawFlags&unix.IFF_NOARP != 0:
		return usability{problem: "ARP is disabled (NOARP)"}
	case !carrier(f):
		return usability{problem: lb.NoCarrier}
	case !broadcast && !f.linkLocal:
		return usability{problem: "no broadcast and no IPv6 link-local address"}
	}
	return usability{arp: broadcast, ndp: f.linkLocal}
}

// carrier reports whether the link can transmit frames: the lower layer and the operational state
// are up (RFC 2863 section 3.1.12). If the driver does not report the operational state, the state
// counts as up.
func carrier(f facts) bool {
	return f.RawFlags&unix.IFF_LOWER_UP != 0 && (f.OperState == netlink.OperUp || f.OperState == netlink.OperUnknown)
}

func excludedBy(name string, exclude []*regexp.Regexp) string {
	for _, pattern := range exclude {
		if pattern.MatchString(name) {
			return fmt.Sprint(pattern)
		}
	}
	return ""
}
