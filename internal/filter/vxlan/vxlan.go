// Package vxlan keeps the link of the second chance's tunnel.
//
// Nobody should take the link for a network of the node. So it has only link-local addresses, and
// does not use ARP. Each peer has static entries instead: its inner addresses lead to a MAC address,
// and that leads to its outer address.
package vxlan

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"reflect"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

const (
	// Name is the name of the link.
	Name = "herald-tunnel"
	// Port is its UDP port.
	Port = 7948
	// SafeMTU is the smallest MTU of IPv6. With the tunnel's headers, it still fits most VPNs.
	SafeMTU = 1280

	vni = 72
	// linkMTU takes each segment. See [MaxPacket].
	linkMTU = 65000
	// innerBits is the number of host bits in the subnet of the inner addresses.
	innerBits = 10
	// repairPause spaces the checks of addresses and entries, which cost more than one of the link.
	repairPause = 10 * time.Second
)

// Config describes the link.
type Config struct {
	Self  End
	Peers []End
}

// End is a node in the tunnel.
type End struct {
	// Outer is the node's address in the network.
	Outer netip.Addr
	// Inner has its addresses on the link.
	Inner []netip.Addr
}

// mac is the same on all nodes, because it follows from the outer address.
func (e End) mac() net.HardwareAddr {
	const locallyAdministered = 0x02
	hash := sha256.Sum256(e.Outer.AsSlice())
	return append(net.HardwareAddr{locallyAdministered}, hash[:5]...)
}

// DeadEnd returns the neighbor of an own inner address that has the SafeMTU, and leads nowhere.
func DeadEnd(self netip.Addr) netip.Addr { return self.Next() }

// MaxPacket returns the size of the largest packet that the tunnel can carry, or 0 for any. Linux
// fragments an outer packet only with IPv4.
func MaxPacket(c Config) int {
	if c.Self.Outer.Is4() || len(c.Peers) == 0 {
		return 0
	}
	const ethernetMTU, headers = 1500, 70
	mtu := ethernetMTU
	if routes, _ := netlink.RouteGet(c.Peers[0].Outer.AsSlice()); len(routes) > 0 {
		if link, err := netlink.LinkByIndex(routes[0].LinkIndex); err == nil {
			mtu = cmp.Or(routes[0].MTU, link.Attrs().MTU)
		}
	}
	return min(mtu, linkMTU) - headers
}

// Link remembers what it has applied. Its zero value takes over the link of an earlier process.
type Link struct {
	applied   Config
	index     int
	appliedAt time.Time
}

// Apply creates, changes or repairs the link, and returns its index.
func (l *Link) Apply(c Config) (index int, err error) {
	link, err := ensureLink(c.Self)
	if err != nil {
		return 0, err
	}
	index = link.Attrs().Index
	isUp := link.Attrs().Flags&net.FlagUp != 0
	isCurrent := isUp && index == l.index && reflect.DeepEqual(c, l.applied)
	if err := loosenReversePath(index); err != nil {
		return 0, fmt.Errorf("set rp_filter: %w", err)
	}
	if isCurrent && time.Since(l.appliedAt) < repairPause {
		return index, nil
	}
	if !isUp {
		if err := netlink.LinkSetUp(link); err != nil {
			return 0, fmt.Errorf("set the link up: %w", err)
		}
	}
	if err := errors.Join(addAddresses(link, c.Self), setPeers(index, c.Peers)); err != nil {
		return 0, err
	}
	*l = Link{applied: c, index: index, appliedAt: time.Now()}
	return index, nil
}

// ensureLink keeps an existing link if it can, so that an update loses no segment.
func ensureLink(self End) (netlink.Link, error) {
	existing, _ := netlink.LinkByName(Name)
	if v, isVXLAN := existing.(*netlink.Vxlan); isVXLAN {
		if v.SrcAddr.Equal(self.Outer.AsSlice()) && bytes.Equal(v.HardwareAddr, self.mac()) {
			return existing, nil
		}
	}
	if err := Delete(); err != nil {
		return nil, err
	}
	attributes := netlink.NewLinkAttrs()
	attributes.Name = Name
	attributes.MTU = linkMTU
	attributes.HardwareAddr = self.mac()
	link := &netlink.Vxlan{LinkAttrs: attributes, VxlanId: vni, Port: Port, SrcAddr: self.Outer.AsSlice(), UDPCSum: true}
	if err := netlink.LinkAdd(link); err != nil {
		return nil, fmt.Errorf("add the link: %w", err)
	}
	if err := netlink.LinkSetARPOff(link); err != nil {
		return nil, fmt.Errorf("turn ARP off: %w", err)
	}
	return link, nil
}

// Delete deletes the link if it exists.
func Delete() error {
	link, err := netlink.LinkByName(Name)
	if errors.As(err, &netlink.LinkNotFoundError{}) {
		return nil
	}
	if err == nil {
		err = netlink.LinkDel(link)
	}
	if err != nil {
		return fmt.Errorf("delete the link %s: %w", Name, err)
	}
	return nil
}

// loosenReversePath lets the link take packets from clients, to which it has no route. Loose mode
// wins over the setting "all". udev may change it, and a container cannot write to /proc/sys.
func loosenReversePath(index int) error {
	const loose, rpFilter = 2, 8 // IPV4_DEVCONF_RP_FILTER
	const inetConf = 1           // IFLA_INET_CONF
	present, _ := os.ReadFile("/proc/sys/net/ipv4/conf/" + Name + "/rp_filter")
	if string(present) == fmt.Sprintln(loose) { // each change wakes all programs that watch links
		return nil
	}
	request := nl.NewNetlinkRequest(unix.RTM_SETLINK, unix.NLM_F_ACK)
	message := nl.NewIfInfomsg(unix.AF_UNSPEC)
	message.Index = int32(index)
	request.AddData(message)
	settings := nl.NewRtAttr(unix.IFLA_AF_SPEC, nil)
	settings.AddRtAttr(unix.AF_INET, nil).AddRtAttr(inetConf, nil).AddRtAttr(rpFilter, nl.Uint32Attr(loose))
	request.AddData(settings)
	_, err := request.Execute(unix.NETLINK_ROUTE, 0)
	return err
}

// addAddresses adds the own inner addresses, and the routes to the dead ends.
func addAddresses(link netlink.Link, self End) error {
	present, _ := netlink.AddrList(link, netlink.FAMILY_ALL)
	for _, a := range self.Inner {
		isPresent := slices.ContainsFunc(present, func(p netlink.Addr) bool { return p.IP.Equal(a.AsSlice()) })
		if !isPresent {
			address := &netlink.Addr{IPNet: network(a, innerBits), Scope: unix.RT_SCOPE_LINK, Flags: unix.IFA_F_NODAD}
			if err := netlink.AddrReplace(link, address); err != nil {
				return fmt.Errorf("add the address %s: %w", a, err)
			}
		}
		deadEnd := &netlink.Route{
			LinkIndex: link.Attrs().Index, Dst: network(DeadEnd(a), 0), MTU: SafeMTU, Scope: netlink.SCOPE_LINK,
		}
		if err := netlink.RouteAdd(deadEnd); err != nil && !errors.Is(err, unix.EEXIST) {
			return fmt.Errorf("add the route to %s: %w", deadEnd.Dst, err)
		}
	}
	return nil
}

func network(a netip.Addr, hostBits int) *net.IPNet {
	return &net.IPNet{IP: a.AsSlice(), Mask: net.CIDRMask(a.BitLen()-hostBits, a.BitLen())}
}

// setPeers adds the entries that are missing, and deletes those of former peers.
func setPeers(index int, peers []End) error {
	wanted := map[int][]netlink.Neigh{}
	for _, peer := range peers {
		entry := netlink.Neigh{LinkIndex: index, State: unix.NUD_PERMANENT, HardwareAddr: peer.mac()}
		for _, a := range peer.Inner {
			entry.IP = a.AsSlice()
			entry.Family = nl.GetIPFamily(entry.IP)
			wanted[entry.Family] = append(wanted[entry.Family], entry)
		}
		entry.IP = peer.Outer.AsSlice()
		entry.Family = unix.AF_BRIDGE
		entry.Flags = unix.NTF_SELF
		wanted[entry.Family] = append(wanted[entry.Family], entry)
	}
	for _, family := range []int{unix.AF_BRIDGE, unix.AF_INET, unix.AF_INET6} {
		if err := setEntries(index, family, wanted[family]); err != nil {
			return fmt.Errorf("set the entries of the peers: %w", err)
		}
	}
	return nil
}

func setEntries(index, family int, wanted []netlink.Neigh) error {
	has := func(entries []netlink.Neigh, e netlink.Neigh) bool {
		return slices.ContainsFunc(entries, func(o netlink.Neigh) bool {
			return o.IP.Equal(e.IP) && bytes.Equal(o.HardwareAddr, e.HardwareAddr) && o.State&unix.NUD_PERMANENT != 0
		})
	}
	present, _ := netlink.NeighList(index, family) // after an error, all are set again
	for _, e := range present {
		if e.State&unix.NUD_PERMANENT != 0 && !has(wanted, e) {
			_ = netlink.NeighDel(&e) // a former peer gets no segments anyway
		}
	}
	for _, e := range wanted {
		if has(present, e) {
			continue
		}
		if err := netlink.NeighSet(&e); err != nil {
			return err
		}
	}
	return nil
}
