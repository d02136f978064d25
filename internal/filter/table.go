package filter

import (
	"encoding/binary"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/filter/wire"
	"github.com/herald-lb/herald/internal/net/nft"
)

// table has these rules, in the syntax of nft(8). ENDPOINT is "ip daddr . meta l4proto . th dport",
// OPEN is "@on ct status dnat tcp flags != syn", and NEW is "@on ct status & (dnat|confirmed) == dnat".
//
//	chain forwarded  hook forward     OPEN ENDPOINT @ending update @clients update @ended
//	                                  OPEN ENDPOINT @ending reject with tcp reset
//	                                  NEW ENDPOINT @avoid tcp flags != syn reject with tcp reset
//	                                  NEW ENDPOINT @avoid drop
//	chain local      hook output      the last three
//	chain arriving   hook prerouting  OPEN @clients @ended reject with tcp reset
//
// The first packet of a flow is dropped before connection tracking stores it, so kube-proxy chooses
// a pod again for the next. A reset would refuse a SYN, which may still get a living pod. Any other
// segment is from a lost connection. A living pod would reset it, too, but only after TCP's next pause.
//
// The kernel hands a reset directly to a pod on a bridge. After NAT, it comes from the address of
// the dead pod, and the client ignores it. So the connection's next segment is rejected before NAT,
// which needs Linux 5.9. Matching the reply tuple there would be simpler, but package nftables
// encodes that in a form that crashes nft(8).
//
// No name may be a keyword of nft(8), such as "reset": a saved ruleset would not load.
type table struct {
	*nft.Table
	family nft.Family
	// counted is the part of the counters that the speaker knows.
	counted Counts
}

// The names of the counters.
const resets, drops = "resets", "drops"

func openTable(f nft.Family) (*table, error) {
	name := "herald-dead-pods-ipv6"
	if f == nft.IPv4 {
		name = "herald-dead-pods-ipv4"
	}
	t, err := nft.Open(name, f, "on")
	if err != nil {
		return nil, err
	}
	return &table{Table: t, family: f}, nil
}

func (t *table) install(endpoints []Endpoint) error {
	if err := t.Replace(func(b *nft.Builder) { t.addRules(b, endpoints) }); err != nil {
		return err
	}
	t.counted = Counts{}
	return t.SetFlags(true)
}

func (t *table) addRules(b *nft.Builder, endpoints []Endpoint) {
	var avoided, reset []nftables.SetElement
	for _, e := range endpoints {
		avoided = append(avoided, elementOf(e))
		if e.Reset {
			reset = append(reset, elementOf(e))
		}
	}
	on := nft.Rule{}.While(b.Flags[0]).Then(nft.In(t.family)...)
	open := on.Translated().Protocol(unix.IPPROTO_TCP).Bits(nft.TCPFlags, nft.SYN, 0)
	toEnd := open.Then(t.lookUp(b, "ending", reset)...)
	toAvoid := on.Status(nft.Translated|nft.Confirmed, nft.Translated).Then(t.lookUp(b, "avoid", avoided)...)
	countReset := b.Count(resets, nft.Rule{}.Reset())
	rules := []nft.Rule{
		toEnd.Then(countReset...),
		toAvoid.Protocol(unix.IPPROTO_TCP).Bits(nft.TCPFlags, nft.SYN, 0).Then(countReset...),
		toAvoid.Then(b.Count(drops, nft.Rule{}.Drop())...),
	}
	remember, resetIfRemembered := t.rememberConnections(b)
	b.Filter("forwarded", nftables.ChainHookForward, nft.FilterPriority, append([]nft.Rule{toEnd.Then(remember...)}, rules...)...)
	b.Filter("local", nftables.ChainHookOutput, nft.FilterPriority, rules...)
	b.Filter("arriving", nftables.ChainHookPrerouting, nft.TrackedPriority, open.Then(resetIfRemembered...))
}

// rememberConnections adds the sets of connections that have to end. It returns the statement that
// adds the connection of a packet, and the one that resets those in the sets.
//
// Only the ID of a connection is the same before and after NAT. nft(8) cannot load a lookup of it,
// so it takes a detour through the packet's priority. The client's address and port come first,
// so that other packets keep their priority.
func (t *table) rememberConnections(b *nft.Builder) (add, resetIfAdded nft.Rule) {
	const connectionID = 23 // NFT_CT_ID
	const first = unix.NFT_REG32_00
	const untilNextNudge = wire.AnswerTime + nft.Lifetime // a whole sweep lies between two nudges
	newSet := func(name string, keyType nftables.SetDatatype, key nft.Rule) (add, isAdded nft.Rule) {
		set := b.Set(&nftables.Set{Name: name, KeyType: keyType, Dynamic: true, HasTimeout: true})
		add = key.Then(&expr.Dynset{
			SrcRegKey: first, SetName: set.Name, SetID: set.ID, Operation: unix.NFT_DYNSET_OP_UPDATE, Timeout: untilNextNudge,
		})
		return add, key.Then(&expr.Lookup{SourceRegister: first, SetName: set.Name, SetID: set.ID})
	}
	address := t.family.AddressType()
	addClient, hasClient := newSet("clients", nftables.MustConcatSetType(address, nftables.TypeInetService), nft.Rule{
		&expr.Payload{DestRegister: first, Base: expr.PayloadBaseNetworkHeader, Offset: t.family.Source, Len: address.Bytes},
		&expr.Payload{DestRegister: first + address.Bytes/4, Base: expr.PayloadBaseTransportHeader, Offset: 0, Len: 2},
	})
	addID, hasID := newSet("ended", nftables.TypeClassID, nft.Rule{
		&expr.Ct{Register: first, Key: connectionID},
		&expr.Meta{Register: first, Key: expr.MetaKeyPRIORITY, SourceRegister: true},
		&expr.Meta{Register: first, Key: expr.MetaKeyPRIORITY},
	})
	return addClient.Then(addID...), hasClient.Then(hasID...).Reset()
}

// elementOf pads each part of the key to a register of 4 bytes.
func elementOf(e Endpoint) nftables.SetElement {
	protocol := []byte{protocols[e.Protocol], 0, 0, 0}
	port := append(binary.BigEndian.AppendUint16(nil, e.Address.Port()), 0, 0)
	return nftables.SetElement{Key: slices.Concat(e.Address.Addr().AsSlice(), protocol, port)}
}

// lookUp adds a set of endpoints, and returns a match for the packets to them.
func (t *table) lookUp(b *nft.Builder, name string, elements []nftables.SetElement) nft.Rule {
	address := t.family.AddressType()
	key := nftables.MustConcatSetType(address, nftables.TypeInetProto, nftables.TypeInetService)
	set := b.Set(&nftables.Set{Name: name, KeyType: key}, elements...)
	const first = unix.NFT_REG32_00
	afterAddress := first + address.Bytes/4
	return nft.Rule{
		&expr.Payload{DestRegister: first, Base: expr.PayloadBaseNetworkHeader, Offset: t.family.Destination, Len: address.Bytes},
		&expr.Meta{Register: afterAddress, Key: expr.MetaKeyL4PROTO},
		&expr.Payload{DestRegister: afterAddress + 1, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2},
		&expr.Lookup{SourceRegister: first, SetName: set.Name, SetID: set.ID},
	}
}

// count adds what the rules have done since the last call.
func (t *table) count(counts *Counts) {
	counts.Resets += t.Increase(resets, &t.counted.Resets)
	counts.Dropped += t.Increase(drops, &t.counted.Dropped)
}
