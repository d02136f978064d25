package bgp

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
)

// interfaceAddresses are the addresses of a network interface, with the prefix lengths of their
// networks.
type interfaceAddresses struct {
	name     string
	index    int
	vrf      string // the VRF device that the interface is in, or that it is; empty for the default VRF
	running  bool   // the interface is up and has carrier
	prefixes []netip.Prefix
	// unstable lists the addresses that do not work yet, or may be removed soon. They must not be
	// next hops.
	unstable []netip.Addr
}

// has reports whether the interface has the address. If the address has a zone, the zone must be
// the name of the interface.
func (i interfaceAddresses) has(a netip.Addr) bool {
	return (a.Zone() == "" || a.Zone() == i.name) && slices.ContainsFunc(i.prefixes, func(p netip.Prefix) bool { return p.Addr() == a.WithZone("") })
}

func (i interfaceAddresses) isOnLink(a netip.Addr) bool {
	return slices.ContainsFunc(i.prefixes, func(p netip.Prefix) bool { return p.Contains(a) })
}

func (i interfaceAddresses) equal(other interfaceAddresses) bool {
	return i.index == other.index && i.running == other.running && slices.Equal(i.prefixes, other.prefixes) && slices.Equal(i.unstable, other.unstable)
}

// inVRFOf returns the interfaces in the VRF of a peer's session, because other VRFs may have the
// same addresses and networks. The local address of the connection may be invalid.
func inVRFOf(p lb.Peer, local netip.Addr, all []interfaceAddresses) []interfaceAddresses {
	vrf := device(p) // a missing device matches no interface
	if i := slices.IndexFunc(all, func(i interfaceAddresses) bool { return vrf != "" && i.name == vrf }); i >= 0 {
		vrf = all[i].vrf
	}
	own := slices.DeleteFunc(slices.Clone(all), func(i interfaceAddresses) bool { return i.vrf != vrf })
	if vrf == "" && local.IsValid() && !slices.ContainsFunc(own, func(i interfaceAddresses) bool { return i.has(local) }) {
		return all // a route may lead from the default VRF into another VRF
	}
	return own
}

// kernelAddresses lists interfaces and addresses with two requests to the kernel; package net needs
// a request per interface. If an interface changes during a request, the kernel's list may be
// incomplete. kernelAddresses then repeats both requests.
func kernelAddresses() (interfaces []interfaceAddresses, err error) {
	for range 5 {
		links, linkErr := netlink.LinkList()
		addresses, addressErr := netlink.AddrList(nil, netlink.FAMILY_ALL)
		if err = errors.Join(linkErr, addressErr); err == nil {
			return groupByInterface(links, addresses), nil
		}
		if !errors.Is(err, netlink.ErrDumpInterrupted) {
			break
		}
	}
	return nil, fmt.Errorf("list interfaces and their addresses: %w", err)
}

func groupByInterface(links []netlink.Link, addresses []netlink.Addr) []interfaceAddresses {
	vrfs := map[int]string{}
	for _, l := range links {
		if l.Type() == "vrf" {
			vrfs[l.Attrs().Index] = l.Attrs().Name
		}
	}
	var out []interfaceAddresses
	for _, l := range links {
		i := l.Attrs()
		const running = unix.IFF_UP | unix.IFF_RUNNING
		group := interfaceAddresses{name: i.Name, index: i.Index, vrf: cmp.Or(vrfs[i.Index], vrfs[i.MasterIndex]), running: i.RawFlags&running == running}
		for _, a := range addresses {
			addr, ok := netip.AddrFromSlice(a.IP)
			if !ok || a.LinkIndex != i.Index {
				continue
			}
			length, _ := a.Mask.Size()
			group.prefixes = append(group.prefixes, netip.PrefixFrom(addr.Unmap(), length))
			if isUnstable(a) {
				group.unstable = append(group.unstable, addr.Unmap())
			}
		}
		out = append(out, group)
	}
	return out
}

// isUnstable reports whether an address is tentative, temporary or deprecated (RFC 4862, RFC 8981).
func isUnstable(a netlink.Addr) bool {
	flags := unix.IFA_F_TENTATIVE | unix.IFA_F_DADFAILED | unix.IFA_F_DEPRECATED
	if a.IP.To4() == nil {
		flags |= unix.IFA_F_TEMPORARY // for IPv4, this bit is IFA_F_SECONDARY
	}
	return a.Flags&flags != 0
}
