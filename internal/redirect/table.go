package redirect

import (
	"encoding/binary"
	"net/netip"
	"strings"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// The table, in the syntax of nft(8):
//
//	chain commands     hook output       udp sport P udp dport P, for each set: update @SET { meta nfproto timeout 4s or 1ms }; then drop
//	chain passing      hook prerouting   ip daddr ADDRESS iif LINK meta nfproto != @deliver notrack
//	chain arriving     hook prerouting   ip daddr ADDRESS meta nfproto @deliver dnat to NODE
//	chain local        hook output       ip daddr ADDRESS meta nfproto @deliver dnat to NODE
//	chain stale-local  hook output       ip daddr ADDRESS meta nfproto @deliver reject with tcp reset
//	chain stale-pods   hook forward      ip daddr ADDRESS meta nfproto @deliver reject with tcp reset
//	chain refusals     hook postrouting  ip saddr ADDRESS meta nfproto @hide ct status dnat tcp sport PORT tcp sequence 0 tcp flags rst,ack drop
//
// The sets are flags: their only element is the IP family, which all these packets have in common. nft(8) could not read a rule with a constant key.

// A command is one byte, with a bit for each set.
const deliverBit, hideBit = 1, 2

// The priorities of the chains. kube-proxy translates destinations at -100, and the kernel restores the source of replies at 100.
const firstPriority, rawPriority, natPriority, filterPriority, lastPriority = -450, -300, -110, -10, 110

// family holds what differs between IPv4 and IPv6.
type family struct {
	number byte
	// source and destination are the offsets of the addresses in the IP header.
	source, destination uint32
}

func (r *Redirect) family() family {
	if r.Address.Is4() {
		return family{unix.NFPROTO_IPV4, 12, 16}
	}
	return family{unix.NFPROTO_IPV6, 8, 24}
}

// replaceTable deletes the table, and creates it again with "fill" unless that is nil. Both happen in one transaction.
func (r *Redirect) replaceTable(fill func(*nftables.Conn, *nftables.Table) error) error {
	c, err := nftables.New()
	if err != nil {
		return err
	}
	table := &nftables.Table{Family: nftables.TableFamilyINet, Name: "herald-" + strings.ReplaceAll(r.Address.String(), ":", "-")}
	c.DelTable(c.AddTable(table)) // the deletion of a missing table would fail
	if fill != nil {
		if err := fill(c, c.AddTable(table)); err != nil {
			return err
		}
	}
	return c.Flush()
}

func (r *Redirect) addRules(c *nftables.Conn, table *nftables.Table) error {
	f := r.family()
	deliver := &nftables.Set{Table: table, Name: "deliver", KeyType: nftables.TypeNFProto, Dynamic: true, HasTimeout: true}
	hide := &nftables.Set{Table: table, Name: "hide", KeyType: nftables.TypeNFProto, Dynamic: true, HasTimeout: true}
	for _, set := range []*nftables.Set{deliver, hide} {
		if err := c.AddSet(set, nil); err != nil {
			return err
		}
	}
	chain := func(name string, kind nftables.ChainType, hook *nftables.ChainHook, priority nftables.ChainPriority, rules ...rule) {
		added := c.AddChain(&nftables.Chain{Table: table, Name: name, Type: kind, Hooknum: hook, Priority: &priority})
		for _, expressions := range rules {
			c.AddRule(&nftables.Rule{Table: table, Chain: added, Exprs: expressions})
		}
	}
	inFamily := rule{&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1}, &expr.Cmp{Register: 1, Data: []byte{f.number}}}
	drop := &expr.Verdict{Kind: expr.VerdictDrop}

	port := binary.BigEndian.AppendUint16(nil, r.local().Port())
	command := inFamily.address(f.destination, r.local().Addr()).protocol(unix.IPPROTO_UDP).transport(0, port...).transport(2, port...)
	update := func(set *nftables.Set, bit, value byte, timeout time.Duration) rule {
		return command.bits(8, bit, value).then(&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1},
			&expr.Dynset{SrcRegKey: 1, SetName: set.Name, SetID: set.ID, Operation: unix.NFT_DYNSET_OP_UPDATE, Timeout: timeout})
	}
	chain("commands", nftables.ChainTypeFilter, nftables.ChainHookOutput, firstPriority,
		update(deliver, deliverBit, deliverBit, Lifetime), update(deliver, deliverBit, 0, time.Millisecond),
		update(hide, hideBit, hideBit, Lifetime), update(hide, hideBit, 0, time.Millisecond),
		command.then(drop))

	// During a handover, a SYN can pass through the next owner. If that node tracked the connection, it would not translate the repeated SYN.
	chain("passing", nftables.ChainTypeFilter, nftables.ChainHookPrerouting, rawPriority, inFamily.address(f.destination, r.Address).then(
		&expr.Meta{Key: expr.MetaKeyIIF, Register: 1}, &expr.Cmp{Register: 1, Data: binary.NativeEndian.AppendUint32(nil, uint32(r.Link))},
		&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1}, &expr.Lookup{SourceRegister: 1, SetName: deliver.Name, SetID: deliver.ID, Invert: true}, &expr.Notrack{}))

	delivered := inFamily.address(f.destination, r.Address).while(deliver)
	translate := delivered.then(&expr.Immediate{Register: 1, Data: r.To.AsSlice()}, &expr.NAT{Type: expr.NATTypeDestNAT, Family: uint32(f.number), RegAddrMin: 1})
	chain("arriving", nftables.ChainTypeNAT, nftables.ChainHookPrerouting, natPriority, translate)
	chain("local", nftables.ChainTypeNAT, nftables.ChainHookOutput, natPriority, translate)

	// A packet that still has the address after NAT belongs to a connection with the previous owner.
	reset := delivered.protocol(unix.IPPROTO_TCP).then(&expr.Reject{Type: unix.NFT_REJECT_TCP_RST})
	chain("stale-local", nftables.ChainTypeFilter, nftables.ChainHookOutput, filterPriority, reset)
	chain("stale-pods", nftables.ChainTypeFilter, nftables.ChainHookForward, filterPriority, reset)

	// The answer to a SYN for a closed port has the sequence number 0, and the flags RST and ACK (RFC 9293 section 3.10.7.1).
	const rstAck = 0x14
	chain("refusals", nftables.ChainTypeFilter, nftables.ChainHookPostrouting, lastPriority,
		inFamily.address(f.source, r.Address).while(hide).translated().protocol(unix.IPPROTO_TCP).transport(0, binary.BigEndian.AppendUint16(nil, r.Port)...).
			transport(4, 0, 0, 0, 0).bits(13, rstAck, rstAck).then(drop))
	return nil
}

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

// while matches as long as a set has its element.
func (r rule) while(set *nftables.Set) rule {
	return r.then(&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1}, &expr.Lookup{SourceRegister: 1, SetName: set.Name, SetID: set.ID})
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
