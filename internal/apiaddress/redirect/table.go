package redirect

import (
	"encoding/binary"
	"strings"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// The table, in the syntax of nft(8):
//
//	chain commands     hook output       meta priority OWN udp sport P udp dport P, for each set: update @SET { timeout 4s }, or @SET update @SET { timeout 1ms }; then drop
//	chain passing      hook prerouting   ip daddr ADDRESS iif LINK @unassigned != @deliver notrack
//	chain nudges       hook output       meta priority OWN ip saddr ADDRESS notrack
//	chain arriving     hook prerouting   ip daddr ADDRESS @deliver, for each port and for pings: dnat to NODE
//	chain local        hook output       meta priority OWN accept; then the same
//	chain stale-local  hook output       meta priority OWN accept; then ip daddr ADDRESS @deliver @unassigned reject with tcp reset
//	chain stale-pods   hook forward      the same reject; then ip daddr ADDRESS @deliver @unassigned drop
//	chain evicted      hook input        @evict != @deliver ct status dnat ct original daddr ADDRESS reject with tcp reset
//	chain refusals     hook postrouting  ip saddr ADDRESS @hide ct status dnat tcp sequence 0 tcp flags rst,ack drop
//
// The sets are flags: their only element is the IP family, which all these packets have in common. nft(8) could not read a rule with a constant key.
// @SET stands for "meta nfproto @SET".

// The flags, one for each field of [State]. A command is one byte, with a bit for each.
const (
	deliver = iota
	unassigned
	hide
	evict
)

var flagNames = [...]string{deliver: "deliver", unassigned: "unassigned", hide: "hide", evict: "evict"}

// The priorities of the chains. kube-proxy translates destinations at -100, and the kernel restores the source of replies at 100.
const firstPriority, rawPriority, natPriority, filterPriority, lastPriority = -450, -300, -110, -10, 110

// family holds what differs between IPv4 and IPv6.
type family struct {
	number, icmp, echoRequest byte
	// source and destination are the offsets of the addresses in the IP header.
	source, destination uint32
	// socket is the address family of sockets.
	socket uint8
}

func (r *Redirect) family() family {
	if r.Address.Is4() {
		return family{unix.NFPROTO_IPV4, unix.IPPROTO_ICMP, 8, 12, 16, unix.AF_INET}
	}
	return family{unix.NFPROTO_IPV6, unix.IPPROTO_ICMPV6, 128, 8, 24, unix.AF_INET6}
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
	var sets [len(flagNames)]*nftables.Set
	for flag, name := range flagNames {
		sets[flag] = &nftables.Set{Table: table, Name: name, KeyType: nftables.TypeNFProto, Dynamic: true, HasTimeout: true}
		if err := c.AddSet(sets[flag], nil); err != nil {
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
	command := inFamily.own().address(f.destination, r.local().Addr()).protocol(unix.IPPROTO_UDP).transport(0, port...).transport(2, port...)
	var commands []rule
	for flag, set := range sets {
		update := func(timeout time.Duration) rule {
			return rule{
				&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1},
				&expr.Dynset{SrcRegKey: 1, SetName: set.Name, SetID: set.ID, Operation: unix.NFT_DYNSET_OP_UPDATE, Timeout: timeout},
			}
		}
		// An update also adds a missing element. So only a flag that is set may get the short timeout.
		commands = append(commands, command.bits(8, 1<<flag, 1<<flag).then(update(Lifetime)...), command.bits(8, 1<<flag, 0).while(set).then(update(time.Millisecond)...))
	}
	chain("commands", nftables.ChainTypeFilter, nftables.ChainHookOutput, firstPriority, append(commands, command.then(drop))...)

	// During a handover, a SYN can pass through the next owner. If that node tracked the connection, it would not translate the repeated SYN.
	toAddress := inFamily.address(f.destination, r.Address)
	chain("passing", nftables.ChainTypeFilter, nftables.ChainHookPrerouting, rawPriority,
		toAddress.from(r.Link).while(sets[unassigned]).unless(sets[deliver]).then(&expr.Notrack{}))

	// A tracked nudge would clash with a connection that this node has translated, and get another port.
	chain("nudges", nftables.ChainTypeFilter, nftables.ChainHookOutput, rawPriority, inFamily.own().address(f.source, r.Address).then(&expr.Notrack{}))

	delivered := toAddress.while(sets[deliver])
	translate := rule{&expr.Immediate{Register: 1, Data: r.To.AsSlice()}, &expr.NAT{Type: expr.NATTypeDestNAT, Family: uint32(f.number), RegAddrMin: 1}}
	translations := []rule{delivered.protocol(f.icmp).transport(0, f.echoRequest).then(translate...)}
	for _, port := range r.Ports {
		translations = append(translations, delivered.protocol(unix.IPPROTO_TCP).transport(2, binary.BigEndian.AppendUint16(nil, port)...).then(translate...))
	}
	bypass := rule{}.own().then(&expr.Verdict{Kind: expr.VerdictAccept})
	chain("arriving", nftables.ChainTypeNAT, nftables.ChainHookPrerouting, natPriority, translations...)
	chain("local", nftables.ChainTypeNAT, nftables.ChainHookOutput, natPriority, append([]rule{bypass}, translations...)...)

	// A packet that still has the address after NAT belongs to a connection with the previous owner, or is for another port.
	reset := &expr.Reject{Type: unix.NFT_REJECT_TCP_RST}
	stale := delivered.while(sets[unassigned]).protocol(unix.IPPROTO_TCP).then(reset)
	chain("stale-local", nftables.ChainTypeFilter, nftables.ChainHookOutput, filterPriority, bypass, stale)
	// The kernel would forward a unicast neighbor solicitation to the previous owner. That node would ask for the address in vain for 3 s, and its own
	// connections would fail with it.
	chain("stale-pods", nftables.ChainTypeFilter, nftables.ChainHookForward, filterPriority, stale, delivered.while(sets[unassigned]).then(drop))

	chain("evicted", nftables.ChainTypeFilter, nftables.ChainHookInput, filterPriority,
		inFamily.while(sets[evict]).unless(sets[deliver]).translated().sentTo(r.Address).protocol(unix.IPPROTO_TCP).then(reset))

	// The answer to a SYN for a closed port has the sequence number 0, and the flags RST and ACK (RFC 9293 section 3.10.7.1).
	const rstAck = 0x14
	chain("refusals", nftables.ChainTypeFilter, nftables.ChainHookPostrouting, lastPriority,
		inFamily.address(f.source, r.Address).while(sets[hide]).translated().protocol(unix.IPPROTO_TCP).transport(4, 0, 0, 0, 0).bits(13, rstAck, rstAck).then(drop))
	return nil
}
