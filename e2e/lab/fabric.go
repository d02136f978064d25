package lab

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
)

// With Options.Fabric, the nodes are in three racks. Each rack has two top-of-rack routers, the
// leaves. The host "router" is the spine, and the hosts "far" and "control" are behind it.
//
//	                   far ─ router ─ LAN
//	    ┌────────┬────────┬────┴───┬────────┬────────┐
//	 leaf1a   leaf1b   leaf2a   leaf2b   leaf3a   leaf3b
//	    │    ╳    │       │    ╳    │       │    ╳    │
//	 node211  node212  node221  node222  node231  node232
//
// Each cable is a subnet of its own, without a switch, so both ends see the loss of the carrier.
// The upper end has the address 1, and the lower end 2. R is the rack, N the node in it, and L is 1
// for leaf a and 2 for leaf b:
//
//	10.0.RL.0/30, fd00:0:RL::/64    from the spine to a leaf
//	10.R.LN.0/30, fd00:R:LN::/64    from a leaf to a node: eth0 leads to leaf a, and eth1 to leaf b
//	10.R.0.N, fd00:R::N             the loopback addresses of a node, with [FabricLoopback]

// FabricMode says where the nodes of the fabric have their InternalIPs.
type FabricMode string

const (
	// FabricUplink has the InternalIPs on eth0. The default route over eth1 is the second choice.
	FabricUplink FabricMode = "uplink"
	// FabricLoopback has them on the loopback interface. A node uses both uplinks at once.
	FabricLoopback FabricMode = "loopback"
)

// Spine is the router that connects the leaves.
const Spine = Router

// Rack is the number of a rack of the fabric.
type Rack int

// Racks lists the racks of the fabric.
var Racks = []Rack{1, 2, 3}

// uplinks lists the networks of a node in a rack.
var uplinks = []Network{UplinkA, UplinkB}

// Nodes lists the nodes of the rack.
func (r Rack) Nodes() []Host {
	first := 201 + 10*int(r)
	return []Host{NodeName(first), NodeName(first + 1)}
}

// Leaves lists the routers of the rack.
func (r Rack) Leaves() []Host { return []Host{r.Leaf(UplinkA), r.Leaf(UplinkB)} }

// Leaf returns the router of the rack to which an uplink of its nodes leads.
func (r Rack) Leaf(uplink Network) Host {
	return Host(fmt.Sprintf("leaf%d%c", r, 'a'+rune(uplink-UplinkA)))
}

// RackOf returns the rack of a node or a leaf, and 0 for other hosts.
func RackOf(host Host) Rack {
	for _, r := range Racks {
		if slices.Contains(r.Nodes(), host) || slices.Contains(r.Leaves(), host) {
			return r
		}
	}
	return 0
}

func (h Host) inRack() bool { return RackOf(h) != 0 }

// IsLeaf reports whether the host is a top-of-rack router.
func (h Host) IsLeaf() bool { return h.inRack() && !h.IsNode() }

// Leaves lists the routers of all racks.
func Leaves() (all []Host) {
	for _, r := range Racks {
		all = append(all, r.Leaves()...)
	}
	return all
}

func fabricNodes() (all []Host) {
	for _, r := range Racks {
		all = append(all, r.Nodes()...)
	}
	return all
}

func (n Network) isUplink() bool { return slices.Contains(uplinks, n) }

// cable connects two hosts of the fabric. The port on the upper host has the name of the lower one.
type cable struct {
	upper, lower Host
	link         string // on the lower host
	rack, subnet int    // the second and third byte of the IPv4 addresses
}

// cableOf returns an uplink of a node, or the only uplink of a leaf.
func cableOf(host Host, uplink Network) cable {
	rack := RackOf(host)
	if host.IsLeaf() {
		side := 1 + slices.Index(rack.Leaves(), host)
		return cable{upper: Spine, lower: host, link: "eth0", subnet: 10*int(rack) + side}
	}
	side := 1 + slices.Index(uplinks, uplink)
	return cable{
		upper: rack.Leaf(uplink), lower: host, link: uplink.Link(),
		rack: int(rack), subnet: 10*side + placeInRack(host),
	}
}

func placeInRack(node Host) int { return 1 + slices.Index(RackOf(node).Nodes(), node) }

func allCables() (all []cable) {
	for _, leaf := range Leaves() {
		all = append(all, cableOf(leaf, UplinkA))
	}
	for _, node := range fabricNodes() {
		all = append(all, cableOf(node, UplinkA), cableOf(node, UplinkB))
	}
	return all
}

// cablesBelow lists the cables from the spine to the leaves, or from a leaf to its nodes.
func cablesBelow(router Host) []cable {
	return slices.DeleteFunc(allCables(), func(c cable) bool { return c.upper != router })
}

func (c cable) upperEnd() Addresses { return fabricAddresses(c.rack, c.subnet, 1) }
func (c cable) lowerEnd() Addresses { return fabricAddresses(c.rack, c.subnet, 2) }

func loopbackOf(node Host) Addresses {
	return fabricAddresses(int(RackOf(node)), 0, placeInRack(node))
}

func fabricAddresses(rack, subnet, number int) Addresses {
	return Addresses{
		V4: netip.MustParseAddr(fmt.Sprintf("10.%d.%d.%d", rack, subnet, number)),
		V6: netip.MustParseAddr(fmt.Sprintf("fd00:%d:%d::%d", rack, subnet, number)),
	}
}

func (o *Options) checkFabric() error {
	if o.Fabric == "" {
		return nil
	}
	if o.Fabric != FabricUplink && o.Fabric != FabricLoopback {
		return fmt.Errorf("fabric %q: want %s or %s", o.Fabric, FabricUplink, FabricLoopback)
	}
	choosesNodes := o.Nodes != 0 || o.FarNodes != 0 || o.Networks > 1
	needsLAN := o.Stacked || o.Kubeadm || o.RoutedPods || o.LikeCalico != "" || o.VPN || o.ProxyMode == IPVS
	if choosesNodes || needsLAN {
		return errors.New("the fabric has its own six nodes, and needs the default pod network and control plane")
	}
	return nil
}

// createFabric connects the racks, and starts their routers.
func (l *Lab) createFabric(ctx context.Context) error {
	for _, c := range allCables() {
		if err := l.addCable(ctx, c); err != nil {
			return err
		}
	}
	for _, node := range l.nodes {
		if err := ip(ctx, namespace(l.Name, node), l.families.commands(l.nodeRouting(node))); err != nil {
			return fmt.Errorf("%s: %w", node, err)
		}
	}
	return l.startFabricRouters(ctx)
}

func (l *Lab) addCable(ctx context.Context, c cable) error {
	port := string(c.lower)
	lower := namespace(l.Name, c.lower)
	add := fmt.Sprintf("link add %s type veth peer name %s netns %s", port, c.link, lower)
	upperEnd := append([]string{add}, setUpCableEnd(port, c.upperEnd())...)
	if err := ip(ctx, namespace(l.Name, c.upper), l.families.commands(upperEnd)); err != nil {
		return err
	}
	return ip(ctx, lower, l.families.commands(setUpCableEnd(c.link, c.lowerEnd())))
}

func setUpCableEnd(link string, own Addresses) []string {
	return []string{
		fmt.Sprintf("link set %s up", link),
		fmt.Sprintf("address add %s/30 dev %s", own.V4, link),
		fmt.Sprintf("address add %s/64 dev %s nodad", own.V6, link),
	}
}

// nodeRouting returns the ip commands for the default routes of a node. It runs no routing daemon:
// its kernel skips a next hop whose link has no carrier.
func (l *Lab) nodeRouting(node Host) []string {
	a := cableOf(node, UplinkA).upperEnd()
	b := cableOf(node, UplinkB).upperEnd()
	if l.fabric == FabricUplink {
		return []string{
			fmt.Sprintf("route add 0.0.0.0/0 via %s metric 1", a.V4),
			fmt.Sprintf("route add 0.0.0.0/0 via %s metric 2", b.V4),
			fmt.Sprintf("route add ::/0 via %s metric 1", a.V6),
			fmt.Sprintf("route add ::/0 via %s metric 2", b.V6),
		}
	}
	// With the loopback address as their source, the node's own connections outlast an uplink.
	own := loopbackOf(node)
	return []string{
		fmt.Sprintf("address add %s/32 dev lo", own.V4),
		fmt.Sprintf("address add %s/128 dev lo nodad", own.V6),
		fmt.Sprintf("route add 0.0.0.0/0 src %s nexthop via %s nexthop via %s", own.V4, a.V4, b.V4),
		fmt.Sprintf("route add ::/0 src %s nexthop via %s nexthop via %s", own.V6, a.V6, b.V6),
	}
}
