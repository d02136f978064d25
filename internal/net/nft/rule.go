package nft

import (
	"encoding/binary"
	"net"
	"net/netip"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/google/nftables/xt"
	"golang.org/x/sys/unix"
)

// Rule is a list of matches and statements. Its methods return longer copies.
type Rule []expr.Any

// In matches the packets of an IP family.
func In(f Family) Rule {
	return Rule{&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1}, &expr.Cmp{Register: 1, Data: []byte{f.Number}}}
}

// Then appends matches or statements.
func (r Rule) Then(more ...expr.Any) Rule { return append(r[:len(r):len(r)], more...) }

// Drop drops the packets.
func (r Rule) Drop() Rule { return r.Then(&expr.Verdict{Kind: expr.VerdictDrop}) }

// Accept ends the chain and its callers. Other chains still see the packets.
func (r Rule) Accept() Rule { return r.Then(&expr.Verdict{Kind: expr.VerdictAccept}) }

// Dup sends a copy of each packet to a neighbor on the link on which the packet has arrived. In the
// hook prerouting, it lowers the TTL of the copy by one. The rule names no link, so nft(8) can load
// it before the link exists.
func (r Rule) Dup(to netip.Addr) Rule {
	return r.Then(&expr.Immediate{Register: 1, Data: to.AsSlice()},
		&expr.Meta{Key: expr.MetaKeyIIF, Register: 2},
		&expr.Dup{RegAddr: 1, RegDev: 2, IsRegDevSet: true})
}

// DupByRoute is like Dup, on the link that the routes choose for the neighbor.
func (r Rule) DupByRoute(to netip.Addr) Rule {
	return r.Then(&expr.Immediate{Register: 1, Data: to.AsSlice()}, &expr.Dup{RegAddr: 1})
}

// Tee is like Dup, with the target TEE of iptables. Some kernels have only that.
func (r Rule) Tee(to netip.Addr, link string) Rule {
	// struct xt_tee_tginfo has an address, the name of a link, and a pointer for the kernel.
	const addressSize, pointerSize = 16, 8
	info := make(xt.Unknown, addressSize+unix.IFNAMSIZ+pointerSize)
	copy(info, to.AsSlice())
	copy(info[addressSize:], link)
	return r.Then(&expr.Target{Name: "TEE", Rev: 1, Info: &info})
}

// Update adds the value in register 1 to a set for some time.
func (r Rule) Update(set *nftables.Set, timeout time.Duration) Rule {
	return r.Then(&expr.Dynset{
		SrcRegKey: 1, SetName: set.Name, SetID: set.ID, Operation: unix.NFT_DYNSET_OP_UPDATE, Timeout: timeout,
	})
}

// Reset answers TCP segments with a reset.
func (r Rule) Reset() Rule { return r.Then(&expr.Reject{Type: unix.NFT_REJECT_TCP_RST}) }

// Protocol matches a transport protocol.
func (r Rule) Protocol(number byte) Rule {
	return r.Then(&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}, &expr.Cmp{Register: 1, Data: []byte{number}})
}

// Address matches an address at an offset of the IP header.
func (r Rule) Address(offset uint32, want netip.Addr) Rule {
	load := &expr.Payload{
		DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: offset, Len: uint32(want.BitLen() / 8),
	}
	return r.Then(load, &expr.Cmp{Register: 1, Data: want.AsSlice()})
}

// AddressIn is like Address, for the addresses in a set.
func (r Rule) AddressIn(offset uint32, set *nftables.Set) Rule {
	return r.LoadAddress(offset, set).Then(&expr.Lookup{SourceRegister: 1, SetName: set.Name, SetID: set.ID})
}

// LoadAddress loads an address of the IP header into register 1, as a key for a set.
func (r Rule) LoadAddress(offset uint32, set *nftables.Set) Rule {
	return r.Then(&expr.Payload{
		DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: offset, Len: set.KeyType.Bytes,
	})
}

// LongerThan matches by the size of a packet. Several segments can travel as one packet.
func (r Rule) LongerThan(size uint32) Rule {
	return r.Then(&expr.Meta{Key: expr.MetaKeyLEN, Register: 1},
		&expr.Byteorder{SourceRegister: 1, DestRegister: 1, Op: expr.ByteorderHton, Len: 4, Size: 4},
		&expr.Cmp{Op: expr.CmpOpGt, Register: 1, Data: binary.BigEndian.AppendUint32(nil, size)})
}

// Prefix is like Address, for a network whose length is a multiple of 8.
func (r Rule) Prefix(offset uint32, want netip.Prefix) Rule {
	leading := want.Addr().AsSlice()[:want.Bits()/8]
	load := &expr.Payload{
		DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: offset, Len: uint32(len(leading)),
	}
	return r.Then(load, &expr.Cmp{Register: 1, Data: leading})
}

// SetAddress writes an address at an offset of the IP header. It corrects the checksum of IPv4, but
// not that of TCP or UDP: package nftables cannot ask for that with IPv6.
func (r Rule) SetAddress(offset uint32, a netip.Addr) Rule {
	write := &expr.Payload{
		OperationType: expr.PayloadWrite, SourceRegister: 1,
		Base: expr.PayloadBaseNetworkHeader, Offset: offset, Len: uint32(a.BitLen() / 8),
	}
	if a.Is4() {
		const headerChecksum = 10
		write.CsumType = expr.CsumTypeInet
		write.CsumOffset = headerChecksum
	}
	return r.Then(&expr.Immediate{Register: 1, Data: a.AsSlice()}, write)
}

// From matches the packets that have arrived on a link. With an index in place of the name, nft(8)
// would refuse a saved ruleset as long as the link does not exist, as at boot.
func (r Rule) From(link string) Rule {
	name := make([]byte, unix.IFNAMSIZ)
	copy(name, link)
	return r.Then(&expr.Meta{Key: expr.MetaKeyIIFNAME, Register: 1}, &expr.Cmp{Register: 1, Data: name})
}

// DestinationMAC compares the destination of the Ethernet frame.
func (r Rule) DestinationMAC(op expr.CmpOp, mac net.HardwareAddr) Rule {
	ethernet := binary.NativeEndian.AppendUint16(nil, unix.ARPHRD_ETHER)
	return r.Then(&expr.Meta{Key: expr.MetaKeyIIFTYPE, Register: 1}, &expr.Cmp{Register: 1, Data: ethernet},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseLLHeader, Len: uint32(len(mac))},
		&expr.Cmp{Op: op, Register: 1, Data: mac})
}

// Own matches the packets of sockets that [Privileged] has prepared.
func (r Rule) Own() Rule { return r.Tagged(0) }

// Tagged matches the segments of this process that have a [Tag].
func (r Rule) Tagged(tag Tag) Rule {
	priority := binary.NativeEndian.AppendUint32(nil, tag.priority())
	return r.Then(&expr.Meta{Key: expr.MetaKeyPRIORITY, Register: 1}, &expr.Cmp{Register: 1, Data: priority})
}

// While matches as long as a flag is set.
func (r Rule) While(set *nftables.Set) Rule {
	return r.Then(loadFlagKey(set), &expr.Lookup{SourceRegister: 1, SetName: set.Name, SetID: set.ID})
}

// Unless is the opposite of While.
func (r Rule) Unless(set *nftables.Set) Rule {
	return r.Then(loadFlagKey(set), &expr.Lookup{SourceRegister: 1, SetName: set.Name, SetID: set.ID, Invert: true})
}

// SentTo matches the packets of the client, in connections that had this destination before NAT.
func (r Rule) SentTo(want netip.Addr) Rule {
	return r.Then(&expr.Ct{Key: expr.CtKeyDIRECTION, Register: 1}, &expr.Cmp{Register: 1, Data: []byte{0}},
		&expr.Ct{Key: expr.CtKeyDST, Register: 1}, &expr.Cmp{Register: 1, Data: want.AsSlice()})
}

// Bits of the status of a tracked connection (enum ip_conntrack_status).
const (
	// SeenReply means that a packet has come back.
	SeenReply = 1 << 1
	// Confirmed means that the connection is stored. That happens when its first packet leaves.
	Confirmed = 1 << 3
	// Translated means that NAT has changed the destination.
	Translated = 1 << 5
)

// Status matches some bits of the status of the packet's connection.
func (r Rule) Status(mask, want uint32) Rule {
	bytesOf := func(bits uint32) []byte { return binary.NativeEndian.AppendUint32(nil, bits) }
	return r.Then(&expr.Ct{Key: expr.CtKeySTATUS, Register: 1},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 4, Mask: bytesOf(mask), Xor: bytesOf(0)},
		&expr.Cmp{Register: 1, Data: bytesOf(want)})
}

// State matches the packets that have one of some states, such as expr.CtStateBitNEW.
func (r Rule) State(bits uint32) Rule {
	none := make([]byte, 4)
	mask := binary.NativeEndian.AppendUint32(nil, bits)
	return r.Then(&expr.Ct{Key: expr.CtKeySTATE, Register: 1},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 4, Mask: mask, Xor: none},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: none})
}

// Translated matches the packets of connections whose destination NAT has changed.
func (r Rule) Translated() Rule { return r.Status(Translated, Translated) }

// Transport matches bytes at an offset from the TCP or UDP header.
func (r Rule) Transport(offset uint32, want ...byte) Rule {
	load := &expr.Payload{
		DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: offset, Len: uint32(len(want)),
	}
	return r.Then(load, &expr.Cmp{Register: 1, Data: want})
}

// Bits is like Transport, for some bits of one byte.
func (r Rule) Bits(offset uint32, mask, want byte) Rule {
	return r.Then(&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: offset, Len: 1},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 1, Mask: []byte{mask}, Xor: []byte{0}}, &expr.Cmp{Register: 1, Data: []byte{want}})
}
