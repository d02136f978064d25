package passing

import (
	"encoding/binary"
	"errors"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/net/nft"
	"github.com/herald-lb/herald/internal/net/rawpacket"
)

// A probe looks like a passed segment to switches and firewalls: it is an untracked ACK from a
// foreign address to an address of a pool, sent to the MAC address of another node. The rules of
// that node send it back, so they answer while its programs restart.
//
//	source port      a serial number
//	sequence number  a hash of the sender's address, which tells the way back
//	acknowledgment   a secret of the sender, so that others cannot forge an answer
//	TTL              probeTTL or answerTTL; a node without these rules does not forward a probe
//
// The node's own firewall must not tell a probe from a passed segment, or its operator could permit
// only the probes. So a probe passes that firewall in disguise: with a random source address and
// destination port, and to the ends of each range in turn. The last rule gives it the usual form.
const (
	probeTTL, answerTTL = 1, 2
	discardPort         = 9
	// probeLife is how long an answer may take, and how long it then waits to be read.
	probeLife = 5 * time.Second
	answerSet = "answered"
)

// disguises are networks that no router forwards to (RFC 1112 section 4, RFC 6666).
var disguises = map[nft.Family]netip.Prefix{
	nft.IPv4: netip.MustParsePrefix("250.72.0.0/16"),
	nft.IPv6: netip.MustParsePrefix("100::72:0/112"),
}

// Offsets in the TCP header.
const (
	sourcePortOffset      = 0
	destinationPortOffset = 2
	sequenceOffset        = 4
	acknowledgmentOffset  = 8
)

// hasField matches a field of four bytes in the TCP header.
func hasField(offset, value uint32) nft.Rule {
	return all.Protocol(unix.IPPROTO_TCP).Transport(offset, binary.BigEndian.AppendUint32(nil, value)...)
}

// prober sends the probes of one IP family, and reads their answers.
type prober struct {
	source netip.Addr
	tag    nft.Tag
	secret uint32
	serial uint16
	// pending holds the probes without an answer by their serial numbers.
	pending map[uint16]probe
	// turn selects the destinations of the next probes.
	turn int
	// firewalled has the hops whose last probe this node has dropped, with its destination.
	firewalled map[hop]netip.Addr
}

type probe struct {
	to     netip.Addr
	sentAt time.Time
}

func newProber(f nft.Family, role Role) prober {
	return prober{source: role.probeSources[f], tag: role.tag, secret: rand.Uint32(), pending: map[uint16]probe{}}
}

// hop is the way to another node of a ring.
type hop struct {
	link int
	to   netip.Addr
}

// hopsOf returns each hop with the rings that have it.
func hopsOf(rings []Ring) map[hop][]Ring {
	hops := map[hop][]Ring{}
	for _, r := range rings {
		for _, to := range r.Others {
			h := hop{r.Link, to}
			hops[h] = append(hops[h], r)
		}
	}
	return hops
}

// addRules adds the chains for probes, and returns the rule that leads arriving ones there.
func (p *prober) addRules(t rules, c content, rings []ringRules) nft.Rule {
	p.addOutput(t, rings)

	answered := t.Set(&nftables.Set{Name: answerSet, KeyType: nftables.TypeInetService, Dynamic: true, HasTimeout: true})
	loadSerial := &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: sourcePortOffset, Len: 2}
	isAnswer := t.ttl(expr.CmpOpEq, answerTTL).Then(hasField(acknowledgmentOffset, p.secret)...)
	chain := []nft.Rule{isAnswer.Then(loadSerial).Update(answered, probeLife)}
	// With nf_conntrack_tcp_loose=0, passed segments would be invalid, and begin no lap.
	isRequest := t.ttl(expr.CmpOpEq, probeTTL).State(expr.CtStateBitNEW)
	hasRule := map[hop]bool{}
	var late []nft.Rule
	for _, r := range rings {
		for _, to := range r.Others {
			if c.mute || hasRule[hop{r.Link, to}] {
				continue
			}
			hasRule[hop{r.Link, to}] = true
			isFromHop := isRequest.Then(arrivesOn(r.ownLink())...).Then(hasField(sequenceOffset, c.idOf(to))...)
			sendBack := t.setTTL(answerTTL + 1).Then(t.copyTo(to, r.Ring)...).Drop()
			if r.InTunnel {
				chain = append(chain, isFromHop.Accept())
				late = append(late, isFromHop.Then(sendBack...))
			} else {
				chain = append(chain, isFromHop.Then(sendBack...))
			}
		}
	}
	isProbe := all.Address(t.family.Source, p.source)
	if late != nil {
		// No client has a route through the tunnel, so a firewall's check of the reverse path drops
		// passed segments. A probe must pass that check, too, before it gets its answer.
		toLate := t.Chain("tunneled", append(late, all.Drop())...)
		t.Filter("checked", nftables.ChainHookPrerouting, nft.LastPriority, isProbe.Then(toLate...))
	}
	return isProbe.Then(t.Chain("probes", append(chain, all.Drop())...)...)
}

// addOutput adds the chains for the segments that this process makes.
func (p *prober) addOutput(t rules, rings []ringRules) {
	isOwn := all.Tagged(p.tag)
	t.Filter("probing", nftables.ChainHookOutput, nft.RawPriority,
		isOwn.Then(&expr.Notrack{}),
		// The kernel reports an unreachable node or a rejected probe to the source, and would send
		// that to the default gateway.
		all.Address(t.family.Destination, p.source).Drop(),
		all.Prefix(t.family.Destination, disguises[t.family]).Drop(),
	)

	port := binary.BigEndian.AppendUint16(nil, discardPort)
	undisguise := []nft.Rule{
		all.SetAddress(t.family.Source, p.source),
		all.Protocol(unix.IPPROTO_TCP).Then(&expr.Immediate{Register: 1, Data: port}, &expr.Payload{
			OperationType: expr.PayloadWrite, SourceRegister: 1,
			Base: expr.PayloadBaseTransportHeader, Offset: destinationPortOffset, Len: 2,
		}),
	}
	for _, r := range rings {
		toFirst := all.AddressIn(t.family.Destination, r.ranges).SetAddress(t.family.Destination, r.Ranges[0][0])
		undisguise = append(undisguise, toFirst.Accept())
	}
	isProbe := isOwn.Then(t.ttl(expr.CmpOpEq, probeTTL)...)
	t.Filter("leaving", nftables.ChainHookOutput, nft.LastPriority, isProbe.Then(t.Chain("undisguise", undisguise...)...))
}

// send sends a probe over each hop, except to some nodes.
func (p *prober) send(c content, unprobed []netip.Addr) {
	now := time.Now()
	maps.DeleteFunc(p.pending, func(_ uint16, old probe) bool { return now.Sub(old.sentAt) > probeLife })
	p.turn++
	firewalled := map[hop]netip.Addr{}
	for h, itsRings := range hopsOf(c.rings) {
		// The probes stay with a destination that is dropped, so that the hop is not proven.
		destination := p.firewalled[h]
		isDropped := slices.ContainsFunc(itsRings, func(r Ring) bool { return r.contains(destination) })
		if !isDropped {
			destination = endOfRange(itsRings, p.turn)
		}
		if !slices.Contains(unprobed, h.to) {
			// After any other error, such as for a link that is down, the probe just has no answer.
			isDropped = errors.Is(p.sendOne(h, c.idOf(itsRings[0].Self), destination, c.rings), unix.EPERM)
		}
		if isDropped {
			firewalled[h] = destination
		}
	}
	p.firewalled = firewalled
}

// endOfRange returns the first and the last address of each range in turn.
func endOfRange(rings []Ring, turn int) netip.Addr {
	r := rings[turn%len(rings)]
	turn /= len(rings)
	return r.Ranges[turn/2%len(r.Ranges)][turn%2]
}

func (p *prober) sendOne(h hop, self uint32, destination netip.Addr, rings []Ring) error {
	const firstPort = 1 << 15
	p.serial = (p.serial + 1) | firstPort
	p.pending[p.serial] = probe{h.to, time.Now()}

	port := uint16(rand.Uint32()) | firstPort // firewalls deny some well-known ports on purpose
	to := netip.AddrPortFrom(destination, port)
	s := nft.Segment{
		From: netip.AddrPortFrom(p.disguisedSource(to, rings), p.serial), To: to,
		Seq: self, Ack: p.secret, Flags: nft.ACK, TTL: probeTTL, Tag: p.tag,
	}
	return s.Send(h.to, h.link)
}

// disguisedSource returns the source with which a probe has the same TCP checksum as in its usual
// form. So the rules need not correct that. The source is as random as the port.
func (p *prober) disguisedSource(to netip.AddrPort, rings []Ring) netip.Addr {
	fields := func(source, destination netip.Addr, port uint16) []byte {
		return binary.BigEndian.AppendUint16(slices.Concat(source.AsSlice(), destination.AsSlice()), port)
	}
	ring := slices.IndexFunc(rings, func(r Ring) bool { return r.contains(to.Addr()) })
	usual := rawpacket.Checksum(fields(p.source, rings[ring].Ranges[0][0], discardPort))

	// The checksum of both forms together is their difference (RFC 1624).
	network := disguises[nft.FamilyOf(p.source)].Addr()
	difference := rawpacket.Checksum(binary.BigEndian.AppendUint16(fields(network, to.Addr(), to.Port()), usual))
	octets := network.AsSlice()
	binary.BigEndian.PutUint16(octets[len(octets)-2:], difference)
	source, _ := netip.AddrFromSlice(octets)
	return source
}

// firstFirewalled returns the lowest destination that this node drops, if there is any.
func (p *prober) firstFirewalled() netip.Addr {
	if len(p.firewalled) == 0 {
		return netip.Addr{}
	}
	return slices.MinFunc(slices.Collect(maps.Values(p.firewalled)), netip.Addr.Compare)
}

// answers returns the nodes that have answered since the last call.
func (p *prober) answers(table *nft.Table) (nodes []netip.Addr, err error) {
	elements, err := table.Elements(answerSet)
	for _, e := range elements {
		serial := binary.BigEndian.Uint16(e.Key)
		if answered, isPending := p.pending[serial]; isPending {
			delete(p.pending, serial)
			nodes = append(nodes, answered.to)
		}
	}
	return nodes, err
}
