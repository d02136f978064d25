package bgp

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// interfaceAddresses are the addresses of a network interface, with the prefix lengths of their networks.
type interfaceAddresses struct {
	name     string
	index    int
	running  bool // the interface is up and has carrier
	prefixes []netip.Prefix
	// unstable lists the addresses that do not work yet, or may be removed soon. They must not be next hops.
	unstable []netip.Addr
}

// has reports whether the interface has the address. If the address has a zone, the zone must be the name of the interface.
func (i interfaceAddresses) has(a netip.Addr) bool {
	return (a.Zone() == "" || a.Zone() == i.name) && slices.ContainsFunc(i.prefixes, func(p netip.Prefix) bool { return p.Addr() == a.WithZone("") })
}

func (i interfaceAddresses) isOnLink(a netip.Addr) bool {
	return slices.ContainsFunc(i.prefixes, func(p netip.Prefix) bool { return p.Contains(a) })
}

func (i interfaceAddresses) equal(other interfaceAddresses) bool {
	return i.index == other.index && i.running == other.running && slices.Equal(i.prefixes, other.prefixes) && slices.Equal(i.unstable, other.unstable)
}

// kernelAddresses lists interfaces and addresses with two requests to the kernel; package net needs a request per interface. If an
// interface changes during a request, the kernel's list may be incomplete. kernelAddresses then repeats both requests.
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
	var out []interfaceAddresses
	for _, l := range links {
		i := l.Attrs()
		const running = unix.IFF_UP | unix.IFF_RUNNING
		group := interfaceAddresses{name: i.Name, index: i.Index, running: i.RawFlags&running == running}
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
