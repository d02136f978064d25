package redirect

import (
	"encoding/binary"
	"net/netip"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
)

// rule is a list of matches and statements. Its methods return longer copies.
type rule []expr.Any

func (r rule) then(more ...expr.Any) rule { return append(r[:len(r):len(r)], more...) }

func (r rule) protocol(number byte) rule {
	return r.then(&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}, &expr.Cmp{Register: 1, Data: []byte{number}})
}

// address matches an address at an offset of the IP header.
func (r rule) address(offset uint32, want netip.Addr) rule {
	return r.then(&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: offset, Len: uint32(want.BitLen() / 8)}, &expr.Cmp{Register: 1, Data: want.AsSlice()})
}

// from matches the packets that have arrived on the link with this index.
func (r rule) from(link int) rule {
	return r.then(&expr.Meta{Key: expr.MetaKeyIIF, Register: 1}, &expr.Cmp{Register: 1, Data: binary.NativeEndian.AppendUint32(nil, uint32(link))})
}

// own matches the packets of sockets that [Privileged] has prepared.
func (r rule) own() rule {
	return r.then(&expr.Meta{Key: expr.MetaKeyPRIORITY, Register: 1}, &expr.Cmp{Register: 1, Data: binary.NativeEndian.AppendUint32(nil, ownPriority)})
}

// while matches as long as a set has its element.
func (r rule) while(set *nftables.Set) rule {
	return r.then(&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1}, &expr.Lookup{SourceRegister: 1, SetName: set.Name, SetID: set.ID})
}

// unless is the opposite of while.
func (r rule) unless(set *nftables.Set) rule {
	return r.then(&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1}, &expr.Lookup{SourceRegister: 1, SetName: set.Name, SetID: set.ID, Invert: true})
}

// sentTo matches the packets of the client, in connections that had this destination before NAT.
func (r rule) sentTo(want netip.Addr) rule {
	return r.then(&expr.Ct{Key: expr.CtKeyDIRECTION, Register: 1}, &expr.Cmp{Register: 1, Data: []byte{0}},
		&expr.Ct{Key: expr.CtKeyDST, Register: 1}, &expr.Cmp{Register: 1, Data: want.AsSlice()})
}

// translated matches the packets of connections whose destination NAT has changed.
func (r rule) translated() rule {
	const destinationNAT = 1 << 5 // IPS_DST_NAT
	none := make([]byte, 4)
	return r.then(&expr.Ct{Key: expr.CtKeySTATUS, Register: 1},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 4, Mask: binary.NativeEndian.AppendUint32(nil, destinationNAT), Xor: none},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: none})
}

// transport matches bytes at an offset from the TCP or UDP header.
func (r rule) transport(offset uint32, want ...byte) rule {
	return r.then(&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: offset, Len: uint32(len(want))}, &expr.Cmp{Register: 1, Data: want})
}

// bits is like transport, for some bits of one byte.
func (r rule) bits(offset uint32, mask, want byte) rule {
	return r.then(&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: offset, Len: 1},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 1, Mask: []byte{mask}, Xor: []byte{0}}, &expr.Cmp{Register: 1, Data: []byte{want}})
}
