package link

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
)

// The numbers of linux/rtnetlink.h and linux/nexthop.h that package unix lacks.
const (
	rtaNextHopID       = 30 // RTA_NH_ID
	sizeofNextHopMsg   = 8  // struct nhmsg
	sizeofNextHopGroup = 8  // struct nexthop_grp
)

// hop is a next hop. On a point-to-point link, it may have no gateway.
type hop struct {
	link    int
	gateway netip.Addr
}

// defaultRoute is a default route of any table. It has hops of its own, or the ID of a nexthop object.
type defaultRoute struct {
	table, metric, object uint32
	hops                  []hop
}

// nextHopObject is a nexthop object of the kernel: a hop, or a group of other objects.
type nextHopObject struct {
	hop
	group []uint32
}

// dependencies say which changes can remove or alter default routes although the kernel sends no
// message about these routes.
type dependencies struct {
	// links holds the indexes of the routes' links. An IPv4 route vanishes with the address of its
	// link, or when the link is set down.
	links map[int]bool
	// objects means that a route uses a nexthop object.
	objects bool
}

// readGateways returns the gateways of the default routes in the main table and in the tables of
// VRFs, the lowest metric first. With netlink.ErrDumpInterrupted, the result may be incomplete.
func readGateways() ([]lb.Gateway, dependencies, error) {
	routes, interrupted := readDefaultRoutes()
	if interrupted != nil && !errors.Is(interrupted, netlink.ErrDumpInterrupted) {
		return nil, dependencies{}, fmt.Errorf("list routes: %w", interrupted)
	}
	used := dependencies{links: map[int]bool{}}
	used.objects = slices.ContainsFunc(routes, func(r defaultRoute) bool { return r.object != 0 })
	if used.objects {
		err := resolveObjects(routes)
		if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
			return nil, dependencies{}, fmt.Errorf("list nexthop objects: %w", err)
		}
		interrupted = cmp.Or(interrupted, err)
	}
	var out []lb.Gateway
	for _, r := range routes {
		for _, h := range r.hops {
			used.links[h.link] = true
			gateway, ok := gatewayOf(r, h)
			if ok {
				out = append(out, gateway)
			}
		}
	}
	slices.SortFunc(out, func(a, b lb.Gateway) int {
		return cmp.Or(cmp.Compare(a.Metric, b.Metric), a.Address.Compare(b.Address), cmp.Compare(a.Link, b.Link))
	})
	return out, used, interrupted
}

// gatewayOf returns false if the hop has no gateway, if its link is gone, or if the route is in a
// table for policy routing.
func gatewayOf(r defaultRoute, h hop) (lb.Gateway, bool) {
	if !h.gateway.IsValid() {
		return lb.Gateway{}, false
	}
	link, err := netlink.LinkByIndex(h.link)
	if err != nil {
		return lb.Gateway{}, false
	}
	out := lb.Gateway{Address: h.gateway, Link: link.Attrs().Name, Metric: r.metric}
	if lb.IsLinkLocalIPv6(out.Address) {
		out.Address = out.Address.WithZone(out.Link)
	}
	if r.table == unix.RT_TABLE_MAIN {
		return out, true
	}
	out.VRF = vrfWithTable(link, r.table)
	return out, out.VRF != ""
}

// vrfWithTable returns the VRF of a link if that VRF uses the table, and otherwise "".
func vrfWithTable(link netlink.Link, table uint32) string {
	if link.Attrs().MasterIndex == 0 {
		return ""
	}
	master, _ := netlink.LinkByIndex(link.Attrs().MasterIndex) // a master that is gone is no VRF
	vrf, ok := master.(*netlink.Vrf)
	if !ok || vrf.Table != table {
		return ""
	}
	return vrf.Name
}

// readDefaultRoutes decodes only the default routes, because a node may have thousands of others.
func readDefaultRoutes() (out []defaultRoute, err error) {
	request := nl.NewNetlinkRequest(unix.RTM_GETROUTE, unix.NLM_F_DUMP)
	request.AddRawData(make([]byte, unix.SizeofRtMsg))
	err = request.ExecuteIter(unix.NETLINK_ROUTE, unix.RTM_NEWROUTE, func(message []byte) bool {
		if len(message) < unix.SizeofRtMsg {
			return true
		}
		header := nl.DeserializeRtMsg(message)
		isIP := header.Family == unix.AF_INET || header.Family == unix.AF_INET6
		if isIP && header.Dst_len == 0 && header.Type == unix.RTN_UNICAST {
			out = append(out, decodeRoute(attributesIn(message[unix.SizeofRtMsg:])))
		}
		return true
	})
	return out, err
}

func decodeRoute(a attributes) defaultRoute {
	r := defaultRoute{table: a.number(unix.RTA_TABLE), metric: a.number(unix.RTA_PRIORITY), object: a.number(rtaNextHopID)}
	paths := a[unix.RTA_MULTIPATH]
	if len(paths) == 0 {
		r.hops = []hop{{link: int(a.number(unix.RTA_OIF)), gateway: a.gateway()}}
	}
	for len(paths) >= unix.SizeofRtNexthop {
		length := int(binary.NativeEndian.Uint16(paths))
		if length < unix.SizeofRtNexthop || length > len(paths) {
			break
		}
		link := int(binary.NativeEndian.Uint32(paths[4:]))
		r.hops = append(r.hops, hop{link: link, gateway: attributesIn(paths[unix.SizeofRtNexthop:length]).gateway()})
		paths = paths[length:]
	}
	return r
}

// resolveObjects sets the hops of the routes that use nexthop objects. With
// net.ipv4.nexthop_compat_mode=0, such routes show only the ID.
func resolveObjects(routes []defaultRoute) error {
	objects := map[uint32]nextHopObject{}
	request := nl.NewNetlinkRequest(unix.RTM_GETNEXTHOP, unix.NLM_F_DUMP)
	request.AddRawData(make([]byte, sizeofNextHopMsg))
	err := request.ExecuteIter(unix.NETLINK_ROUTE, unix.RTM_NEWNEXTHOP, func(message []byte) bool {
		a := attributesIn(message[min(sizeofNextHopMsg, len(message)):])
		objects[a.number(unix.NHA_ID)] = decodeObject(a)
		return true
	})
	for i, r := range routes {
		if r.object == 0 {
			continue
		}
		members := objects[r.object].group
		if members == nil {
			members = []uint32{r.object}
		}
		routes[i].hops = nil
		for _, id := range members {
			routes[i].hops = append(routes[i].hops, objects[id].hop)
		}
	}
	return err
}

func decodeObject(a attributes) nextHopObject {
	var o nextHopObject
	o.link = int(a.number(unix.NHA_OIF))
	o.gateway, _ = netip.AddrFromSlice(a[unix.NHA_GATEWAY])
	for group := a[unix.NHA_GROUP]; len(group) >= sizeofNextHopGroup; group = group[sizeofNextHopGroup:] {
		o.group = append(o.group, binary.NativeEndian.Uint32(group))
	}
	return o
}

// attributes holds the values of netlink attributes by type.
type attributes map[uint16][]byte

func attributesIn(data []byte) attributes {
	list, _ := nl.ParseRouteAttr(data) // malformed attributes count as missing
	out := attributes{}
	for _, a := range list {
		out[a.Attr.Type&nl.NLA_TYPE_MASK] = a.Value
	}
	return out
}

// number returns 0 if the attribute is missing.
func (a attributes) number(kind uint16) uint32 {
	if len(a[kind]) < 4 {
		return 0
	}
	return binary.NativeEndian.Uint32(a[kind])
}

// gateway returns the gateway of a route or of one of its paths. RTA_VIA holds a gateway of the
// other IP family, after the number of that family.
func (a attributes) gateway() netip.Addr {
	const sizeofFamily = 2
	raw := a[unix.RTA_GATEWAY]
	if len(a[unix.RTA_VIA]) > sizeofFamily {
		raw = a[unix.RTA_VIA][sizeofFamily:]
	}
	address, _ := netip.AddrFromSlice(raw)
	return address
}
