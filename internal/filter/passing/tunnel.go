package passing

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"reflect"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/filter/vxlan"
	"github.com/herald-lb/herald/internal/net/nft"
)

// The tunnel is one more kind of link for a ring. The network sees only the nodes' own addresses,
// so the nodes need no common subnet. The tunnel is not authenticated. Its own table therefore
// admits only what cannot open a connection, and applies for as long as the link exists.
const nodeSet = "nodes"

// tunnel keeps the link and the table that guards it. Both outlast the process, as the rings do.
type tunnel struct {
	// guard is nil while there is no tunnel, and guarded is what it was built from.
	guard   *nft.Table
	guarded guardContent
	link    vxlan.Link
	// isClean means that no tunnel of an earlier process is left.
	isClean bool
}

type guardContent struct {
	nodes  []netip.Addr
	ranges [][][2]netip.Addr
	// maxPacket is the largest packet that the tunnel can carry, or 0 for any.
	maxPacket int
}

// apply returns the state with the index and name of the link. After an error, it has no rings.
func (t *tunnel) apply(s State) (State, error) {
	if s.Tunnel == nil {
		return s, t.remove()
	}
	index, err := t.install(s)
	if err != nil {
		_ = t.remove()
		return State{}, fmt.Errorf("set up the tunnel (this needs the module vxlan, and UDP port %d): %w", vxlan.Port, err)
	}
	s.Rings = slices.Clone(s.Rings)
	for i, r := range s.Rings {
		if r.InTunnel {
			s.Rings[i].Link = index
			s.Rings[i].LinkName = vxlan.Name
		}
	}
	return s, nil
}

func (t *tunnel) install(s State) (index int, err error) {
	t.isClean = false
	var wanted guardContent
	config := vxlan.Config{Self: vxlan.End(s.Tunnel.Self)}
	for _, peer := range s.Tunnel.Peers {
		wanted.nodes = append(wanted.nodes, peer.Outer)
		config.Peers = append(config.Peers, vxlan.End(peer))
	}
	wanted.maxPacket = vxlan.MaxPacket(config)
	for _, r := range s.Rings {
		wanted.ranges = append(wanted.ranges, r.Ranges)
	}

	// The guard comes first, so that the link is never open.
	if t.guard == nil {
		t.guard, err = nft.OpenLasting(vxlan.Name)
		if err != nil {
			return 0, err
		}
	}
	_, err = t.guard.Elements(nodeSet) // another program may have flushed the ruleset
	if err != nil || !reflect.DeepEqual(wanted, t.guarded) {
		fill := func(b *nft.Builder) { addGuard(b, nft.FamilyOf(s.Tunnel.Self.Outer), wanted) }
		if err := t.guard.Replace(fill); err != nil {
			return 0, err
		}
		t.guarded = wanted
	}
	return t.link.Apply(config)
}

func addGuard(b *nft.Builder, outer nft.Family, c guardContent) {
	var elements []nftables.SetElement
	for _, node := range c.nodes {
		elements = append(elements, nftables.SetElement{Key: node.AsSlice()})
	}
	nodes := b.Set(&nftables.Set{Name: nodeSet, KeyType: outer.AddressType()}, elements...)
	toPort := all.Protocol(unix.IPPROTO_UDP).Transport(destinationPortOffset, vxlan.Port>>8, vxlan.Port&0xff)
	b.Filter("outer", nftables.ChainHookInput, nft.RawPriority,
		toPort.Then(nft.In(outer)...).AddressIn(outer.Source, nodes).Accept(),
		toPort.Drop(),
	)

	var admitted, clamps []nft.Rule
	for i, ranges := range c.ranges {
		f := nft.FamilyOf(ranges[0][0])
		pool := addRanges(b, fmt.Sprint("ranges", i), ranges)
		toPool := nft.In(f).AddressIn(f.Destination, pool)
		clamps = append(clamps, isSYNACK.Then(nft.In(f)...).AddressIn(f.Source, pool).Then(clampMSS(f, c.maxPacket)...))
		admitted = append(admitted, toPool.Then(withoutSYN...).Accept(), toPool.Then(isTooBig(f)...).Accept())
	}
	toInner := b.Chain("admitted", append(admitted, all.Drop())...)
	b.Filter("inner", nftables.ChainHookPrerouting, nft.RawPriority, all.From(vxlan.Name).Then(toInner...))
	if c.maxPacket > 0 {
		b.Filter("clamping", nftables.ChainHookPostrouting, nft.LastPriority, clamps...)
	}
}

var isSYNACK = all.Protocol(unix.IPPROTO_TCP).Bits(nft.TCPFlags, nft.SYN|nft.ACK, nft.SYN|nft.ACK)

// clampMSS asks a client for segments that fit into a packet size. It never raises the MSS.
func clampMSS(f nft.Family, packetSize int) nft.Rule {
	const maxSegmentOption, tcpHeader = 2, 20
	ipHeader := 40
	if f == nft.IPv4 {
		ipHeader = 20
	}
	mss := binary.BigEndian.AppendUint16(nil, uint16(packetSize-ipHeader-tcpHeader))
	return nft.Rule{
		&expr.Immediate{Register: 1, Data: mss},
		&expr.Exthdr{SourceRegister: 1, Op: expr.ExthdrOpTcpopt, Type: maxSegmentOption, Offset: 2, Len: 2},
	}
}

// remove deletes the link before its guard.
func (t *tunnel) remove() (err error) {
	if t.isClean {
		return nil
	}
	if err := vxlan.Delete(); err != nil {
		return err
	}
	if t.guard == nil { // an earlier process may have left one
		t.guard, err = nft.OpenLasting(vxlan.Name)
	}
	if t.guard != nil {
		_ = t.guard.Close() // without nf_tables, there is none
	}
	*t = tunnel{isClean: true}
	return err
}

// outerAddresses returns the outer address for each inner one. The tunnel may be nil.
func (t *Tunnel) outerAddresses() map[netip.Addr]netip.Addr {
	if t == nil {
		return nil
	}
	outer := map[netip.Addr]netip.Addr{}
	for _, end := range append([]TunnelEnd{t.Self}, t.Peers...) {
		for _, inner := range end.Inner {
			outer[inner] = end.Outer
		}
	}
	return outer
}

// askForSmallSegments returns no rule unless the ring is in the tunnel. There, a full-size segment
// travels in fragments, which is slow, and which some networks drop. Other networks drop "packet too
// big". So the node does both: one copy goes on, and another one goes to a route with a small MTU
// that leads nowhere. The kernel answers that one with the error if the segments do not fit.
//
// Over IPv6, Linux sends no fragments. There, the guard lowers the MSS of new connections instead.
func (t rules) askForSmallSegments(r Ring) nft.Rule {
	if !r.InTunnel {
		return nil
	}
	return all.LongerThan(vxlan.SafeMTU).Then(t.copyTo(vxlan.DeadEnd(r.Self), r)...)
}
