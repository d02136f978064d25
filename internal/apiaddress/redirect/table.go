package redirect

import (
	"encoding/binary"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/net/nft"
)

// The table, in the syntax of nft(8):
//
//	chain passing      hook prerouting   ip daddr ADDRESS iifname LINK @unassigned != @deliver notrack
//	chain nudges       hook output       meta priority OWN ip saddr ADDRESS notrack
//	chain arriving     hook prerouting   ip daddr ADDRESS @deliver, for each port and for pings: dnat to NODE
//	chain local        hook output       meta priority OWN accept; then the same
//	chain stale-local  hook output       meta priority OWN accept; then ip daddr ADDRESS @deliver @unassigned reject with tcp reset
//	chain stale-pods   hook forward      the same reject; then ip daddr ADDRESS @deliver @unassigned drop
//	chain evicted      hook input        @evict != @deliver ct status dnat ct original daddr ADDRESS reject with tcp reset
//	chain refusals     hook postrouting  ip saddr ADDRESS @hide ct status dnat tcp sequence 0 tcp flags rst,ack drop

// flagNames has a flag for each field of [State].
var flagNames = []string{"deliver", "unassigned", "hide", "evict"}

func (r *Redirect) addRules(b *nft.Builder) {
	deliver, unassigned, hide, evict := b.Flags[0], b.Flags[1], b.Flags[2], b.Flags[3]
	f := nft.FamilyOf(r.Address)
	inFamily := nft.In(f)

	// During a handover, a SYN can pass through the next owner. If that node tracked the
	// connection, it would not translate the repeated SYN.
	toAddress := inFamily.Address(f.Destination, r.Address)
	b.Filter("passing", nftables.ChainHookPrerouting, nft.RawPriority,
		toAddress.From(r.Link).While(unassigned).Unless(deliver).Then(&expr.Notrack{}))

	// A tracked nudge would clash with a connection that this node has translated, and get another
	// port.
	b.Filter("nudges", nftables.ChainHookOutput, nft.RawPriority, inFamily.Own().Address(f.Source, r.Address).Then(&expr.Notrack{}))

	delivered := toAddress.While(deliver)
	translate := nft.Rule{&expr.Immediate{Register: 1, Data: r.To.AsSlice()}, &expr.NAT{Type: expr.NATTypeDestNAT, Family: uint32(f.Number), RegAddrMin: 1}}
	translations := []nft.Rule{delivered.Protocol(f.ICMP).Transport(0, f.EchoRequest).Then(translate...)}
	for _, port := range r.Ports {
		translations = append(translations, delivered.Protocol(unix.IPPROTO_TCP).Transport(2, binary.BigEndian.AppendUint16(nil, port)...).Then(translate...))
	}
	bypass := nft.Rule{}.Own().Then(&expr.Verdict{Kind: expr.VerdictAccept})
	b.NAT("arriving", nftables.ChainHookPrerouting, translations...)
	b.NAT("local", nftables.ChainHookOutput, append([]nft.Rule{bypass}, translations...)...)

	// A packet that still has the address after NAT belongs to a connection with the previous
	// owner, or is for another port.
	stale := delivered.While(unassigned).Protocol(unix.IPPROTO_TCP).Reset()
	b.Filter("stale-local", nftables.ChainHookOutput, nft.FilterPriority, bypass, stale)
	// The kernel would forward a unicast neighbor solicitation to the previous owner. That node
	// would ask for the address in vain for 3 s, and its own connections would fail with it.
	b.Filter("stale-pods", nftables.ChainHookForward, nft.FilterPriority, stale, delivered.While(unassigned).Drop())

	b.Filter("evicted", nftables.ChainHookInput, nft.FilterPriority,
		inFamily.While(evict).Unless(deliver).Translated().SentTo(r.Address).Protocol(unix.IPPROTO_TCP).Reset())

	// The answer to a SYN for a closed port has the sequence number 0, and the flags RST and ACK
	// (RFC 9293 section 3.10.7.1).
	const rstAck = nft.RST | nft.ACK
	b.Filter("refusals", nftables.ChainHookPostrouting, nft.LastPriority,
		inFamily.Address(f.Source, r.Address).While(hide).Translated().Protocol(unix.IPPROTO_TCP).Transport(4, 0, 0, 0, 0).Bits(nft.TCPFlags, rstAck, rstAck).Drop())
}
