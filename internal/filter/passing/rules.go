package passing

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/net/nft"
)

// The TTL says how far a segment still has to go. No rule raises it, so no segment can circle,
// whatever the nodes believe. A client whose segments arrive with less than 32 may get a short lap.
//
// A lap begins with as many passes as the ring has nodes, and ends at the endTTL of the [Role].
// Skipped nodes count, although they get no segments. The lap is then longer than it has to be, and
// passes all living nodes even if they disagree about the others.

// OfferTTL marks a copy that only the node with the connection takes. The others drop it.
const OfferTTL = 15

// Laps without a taker show a flood. The node then passes nothing for the floodPause. The limits
// are variables, because a test cannot send so fast on a busy machine.
var (
	floodRate  uint64 = 1000
	floodBurst uint32 = 10_000
)

const floodPause = 10 * time.Second

// maxInvalid limits the ICMP errors that a ring offers in a second, and also the invalid segments.
// No lap shows whether they are a flood.
const maxInvalid = 1000

// The names of the counters.
const passedCounter, lapsCounter, floodCounter, openedCounter = "passed", "laps", "flood", "opened"

// content is what a table is built from.
type content struct {
	rings         []Ring
	drained, mute bool
	// outer has the outer address of each inner one of the tunnel.
	outer map[netip.Addr]netip.Addr
}

// idOf returns the number by which two nodes of a ring know each other in probes.
func (c content) idOf(node netip.Addr) uint32 {
	return crc32.ChecksumIEEE(cmp.Or(c.outer[node], node).AsSlice())
}

func (c content) equal(o content) bool {
	sameFlags := c.drained == o.drained && c.mute == o.mute
	return sameFlags && maps.Equal(c.outer, o.outer) && slices.EqualFunc(c.rings, o.rings, Ring.equal)
}

// rules builds a table. "nft list table ip herald-second-chance" shows the result.
type rules struct {
	*nft.Builder
	Role
	family nft.Family
	// usesTee means that the kernel lacks dup.
	usesTee bool
	// on, hold and flooded match while their flags are set.
	on, hold, flooded nft.Rule
	// countPassed drops a packet, countFlood accepts it, and the other two return.
	countPassed, countLap, countFlood, countOpened nft.Rule
	// note and forget change the notes about the packet's connection.
	note, forget nft.Rule
	// forgetLost is like forget, except during nudges. kube-proxy may give the client's ACK to a
	// dead pod, and the client then needs another nudge.
	forgetLost nft.Rule
}

// ringRules are the matches for one ring.
type ringRules struct {
	Ring
	index int
	// ranges has the addresses of the ring.
	ranges *nftables.Set
}

// fill adds all chains.
func (t rules) fill(c content, p *prober) {
	t.addParts()
	var rings []ringRules
	for i, r := range c.rings {
		ranges := addRanges(t.Builder, fmt.Sprint("ranges", i), r.Ranges)
		rings = append(rings, ringRules{Ring: r, index: i, ranges: ranges})
	}

	unknown := []nft.Rule{p.addRules(t, c, rings), isForThisNode.Accept()}
	var untranslated []nft.Rule
	for _, r := range rings {
		toRing := t.addRing(r, c.drained)
		for _, e := range r.entries() {
			arrives := arrivesOn(e).Then(all.AddressIn(t.family.Destination, r.ranges)...)
			unknown = append(unknown, arrives.Then(toRing...))
		}
		// A lap can end at a node without a pod, where kube-proxy would drop the segment for ever.
		hasLapped := t.ttl(expr.CmpOpGte, t.endTTL).Then(t.isInLap(r.Ring)...).Then(arrivesOn(r.ownLink())...)
		isLost := t.on.Then(hasLapped...).Then(all.AddressIn(t.family.Destination, r.ranges)...)
		untranslated = append(untranslated, isLost.Then(withoutSYN...).Then(isRouted...).Reset())
	}
	unknown = append(unknown, t.addBridges(rings)...)

	// Known connections pay for only this one match.
	isUnknown := all.State(expr.CtStateBitNEW | expr.CtStateBitINVALID)
	toUnknown := t.Chain("unknown", unknown...)
	t.Filter("arriving", nftables.ChainHookPrerouting, t.priority, isUnknown.Then(t.on...).Then(toUnknown...))
	t.Untranslated("untranslated", untranslated...)
}

// addParts adds the flags, counters and sets that all rings share.
func (t *rules) addParts() {
	flooded := t.Flag("flooded")
	t.on = all.While(t.Flags[0])
	t.hold = all.While(t.Flags[1])
	t.flooded = all.While(flooded)
	isFlood := all.Then(perSecond(floodRate, floodBurst, true))
	t.countPassed = t.Count(passedCounter, all.Drop())
	t.countLap = t.Count(lapsCounter, isFlood.SetFlag(flooded, floodPause))
	t.countFlood = t.Count(floodCounter, all.Accept())
	t.countOpened = t.Count(openedCounter, all)
	t.note, t.forget = t.addNotes()
	t.forgetLost = all.Unless(t.Flags[2]).Then(t.forget...)
}

var (
	all        = nft.Rule{}
	withoutSYN = all.Protocol(unix.IPPROTO_TCP).Bits(nft.TCPFlags, nft.SYN, 0)
	withFIN    = all.Protocol(unix.IPPROTO_TCP).Bits(nft.TCPFlags, nft.FIN, nft.FIN)
	withRST    = all.Protocol(unix.IPPROTO_TCP).Bits(nft.TCPFlags, nft.RST, nft.RST)
	// isForThisNode matches the addresses of the link itself. A pool may contain them.
	isForThisNode = addressType(&expr.Fib{FlagIIF: true}, expr.CmpOpEq)
	isRouted      = addressType(&expr.Fib{}, expr.CmpOpNeq)
)

func addressType(lookup *expr.Fib, op expr.CmpOp) nft.Rule {
	lookup.Register = 1
	lookup.FlagDADDR = true
	lookup.ResultADDRTYPE = true
	return nft.Rule{lookup, &expr.Cmp{Op: op, Register: 1, Data: binary.NativeEndian.AppendUint32(nil, unix.RTN_LOCAL)}}
}

// addRing adds the chains of a ring, and returns the statement that leads there.
func (t rules) addRing(r ringRules, drained bool) nft.Rule {
	offers := []nft.Rule{t.setTTL(OfferTTL + 1)}
	for _, to := range r.Carriers {
		offers = append(offers, t.copyTo(to, r.Ring))
	}
	offer := t.Chain(fmt.Sprint("offer", r.index), append(offers, t.countPassed)...)
	pass := t.Chain(fmt.Sprint("pass", r.index), t.passOn(r.Ring, offer)...)

	// The segment may be a stray one of this node's own connection, which no lap may reset. Or a
	// closed connection had the same ports, and another node has the living one.
	doubtful := t.Chain(fmt.Sprint("doubtful", r.index), all.Then(withinLimit()).Then(offer...))
	isInvalid := all.State(expr.CtStateBitINVALID)
	isOffer := t.ttl(expr.CmpOpEq, OfferTTL)
	isHandOver := isOffer.Then(hasNoNumbers...)

	segment := t.Chain(fmt.Sprint("segment", r.index),
		withRST.Then(t.forget...),
		isOffer.Then(withRST...).Drop(),
		isHandOver.Then(t.note...),
		isOffer.Drop(),

		// Another node has begun this lap, and has the note. Or it was this node, and nobody has
		// taken the segment.
		t.isInLap(r.Ring).Then(t.forgetLost...),
		t.ttl(expr.CmpOpEq, t.endTTL).Then(t.countLap...),
		t.ttl(expr.CmpOpLte, t.endTTL).Accept(),
		t.flooded.Then(t.countFlood...),
		t.isInLap(r.Ring).Then(pass...),

		// The segment comes from the client.
		withRST.Then(pass...),
		t.askForSmallSegments(r.Ring),
		withFIN.Then(pass...),
		isInvalid.Then(doubtful...),
		t.note,
		pass,
	)

	tooBig := isInvalid.Then(isTooBig(t.family)...)
	var counting nft.Rule
	if drained {
		counting = all.Protocol(unix.IPPROTO_TCP).Then(t.countOpened...)
	}
	return t.Chain(fmt.Sprint("ring", r.index),
		withoutSYN.Then(segment...),
		counting,
		tooBig.Then(isOffer...).Drop(),
		tooBig.Then(t.ttl(expr.CmpOpGt, t.endTTL)...).Then(withinLimit()).Then(offer...),
	)
}

// isTooBig matches the ICMP error "packet too big".
func isTooBig(f nft.Family) nft.Rule {
	if f == nft.IPv4 {
		return all.Protocol(unix.IPPROTO_ICMP).Transport(0, 3, 4) // RFC 1191 section 4
	}
	return all.Protocol(unix.IPPROTO_ICMPV6).Transport(0, 2) // RFC 4443 section 3.2
}

// isInLap matches the segments that a node has passed, by their TTL.
func (t rules) isInLap(r Ring) nft.Rule { return t.ttl(expr.CmpOpLte, t.endTTL+len(r.Others)) }

// passOn returns the rules that send a segment to the next carrier, or to all during a hold.
func (t rules) passOn(r Ring, offer nft.Rule) []nft.Rule {
	holding := t.hold.Then(offer...)
	if len(r.Carriers) == 0 {
		return []nft.Rule{holding, t.forgetLost}
	}
	firstTTL := t.endTTL + len(r.Others) + 1
	return []nft.Rule{
		holding,
		t.ttl(expr.CmpOpGt, firstTTL).Then(t.setTTL(firstTTL)...),
		t.copyTo(r.Carriers[0], r).Then(t.countPassed...),
	}
}

// copyTo sends a copy to another node of a ring. Its TTL is lower by one.
func (t rules) copyTo(node netip.Addr, r Ring) nft.Rule {
	switch {
	case t.usesTee:
		return all.Tee(node, r.LinkName)
	case r.InTunnel:
		return all.DupByRoute(node)
	}
	return all.Dup(node)
}

// addRanges adds a set of ranges.
func addRanges(b *nft.Builder, name string, ranges [][2]netip.Addr) *nftables.Set {
	var elements []nftables.SetElement
	for _, r := range ranges {
		elements = append(elements, nftables.SetElement{Key: r[0].AsSlice()})
		if end := r[1].Next(); end.IsValid() {
			elements = append(elements, nftables.SetElement{Key: end.AsSlice(), IntervalEnd: true})
		}
	}
	key := nft.FamilyOf(ranges[0][0]).AddressType()
	return b.Set(&nftables.Set{Name: name, KeyType: key, Interval: true}, elements...)
}

func (t rules) ttl(op expr.CmpOp, value int) nft.Rule {
	return nft.Rule{
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: t.family.TTL, Len: 1},
		&expr.Cmp{Op: op, Register: 1, Data: []byte{byte(value)}},
	}
}

// setTTL leaves the checksum wrong. The packet must be dropped, and its copies get a new one.
func (t rules) setTTL(value int) nft.Rule {
	return nft.Rule{
		&expr.Immediate{Register: 1, Data: []byte{byte(value)}},
		&expr.Payload{
			OperationType: expr.PayloadWrite, SourceRegister: 1,
			Base: expr.PayloadBaseNetworkHeader, Offset: t.family.TTL, Len: 1,
		},
	}
}

// perSecond matches the packets within a limit, or those over it.
func perSecond(rate uint64, burst uint32, over bool) expr.Any {
	return &expr.Limit{Type: expr.LimitTypePkts, Rate: rate, Unit: expr.LimitTimeSecond, Burst: burst, Over: over}
}

func withinLimit() expr.Any { return perSecond(maxInvalid, maxInvalid, false) }
