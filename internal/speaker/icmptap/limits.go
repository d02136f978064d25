package icmptap

import (
	"hash/maphash"
	"net/netip"
	"time"
)

// The limits apply to each second.
const (
	// maxResponsesForSender limits the messages of one sender that get a response.
	maxResponsesForSender = 100
	// maxPackets limits the packets that are read, and so the CPU time and the number of known senders.
	maxPackets = 20000
	// floodPackets is the number of packets after which the kernel drops those of a sender. Its
	// packets would otherwise fill the socket, and push out those of others. The number leaves room
	// for the copies from a routing loop.
	floodPackets = 4000
)

const (
	// memory is how long a message with a response is remembered at least. A kernel holds a packet
	// for 3 s while it asks for the next hop.
	memory = 4 * time.Second
	// sameMoment is the time in which a message with the same TTL is a copy from another link, and
	// not a repetition by the sender.
	sameMoment = 100 * time.Millisecond
)

// budget counts the packets and responses of one second.
type budget struct {
	ends time.Time
	// packets were read, and "sendable" may still be sent.
	packets, sendable int
	senders           map[netip.Addr]usage
	// flooders are the senders that have reached floodPackets.
	flooders []netip.Addr
}

type usage struct{ packets, responses int }

func newBudget(now time.Time, maxSent int) *budget {
	return &budget{ends: now.Add(time.Second), sendable: maxSent, senders: map[netip.Addr]usage{}}
}

// countPacket counts a packet, and reports whether its sender has just become a flooder.
func (b *budget) countPacket(from netip.Addr) (floods bool) {
	sender := b.senders[from]
	sender.packets++
	b.senders[from] = sender
	b.packets++
	floods = sender.packets == floodPackets && from.IsValid()
	if floods {
		b.flooders = append(b.flooders, from)
	}
	return floods
}

func (b *budget) allowsResponse(to netip.Addr, packets int) bool {
	return packets <= b.sendable && b.senders[to].responses < maxResponsesForSender
}

func (b *budget) countResponse(to netip.Addr, packets int) {
	sender := b.senders[to]
	sender.responses++
	b.senders[to] = sender
	b.sendable -= packets
}

// history recognizes the copies of messages that have got a response. A bridge shows a packet on
// two links, and a router sends it back until its TTL ends. Config.MaxSent limits its size.
type history struct {
	seed           maphash.Seed
	current, older map[identity]sighting
	turns          time.Time
}

type identity struct {
	from, to netip.Addr
	subject  uint64
}

type sighting struct {
	at   time.Time
	hops uint8
}

func newHistory() *history { return &history{seed: maphash.MakeSeed()} }

func (h *history) identify(m Message, subject []byte) identity {
	return identity{from: m.From, to: m.To, subject: maphash.Bytes(h.seed, subject)}
}

func (h *history) isCopy(m Message, subject []byte, now time.Time) bool {
	id := h.identify(m, subject)
	first, known := h.current[id]
	if !known {
		first, known = h.older[id]
	}
	age := now.Sub(first.at)
	cameBack := m.Hops < first.hops && age < memory
	return known && (cameBack || age < sameMoment)
}

func (h *history) add(m Message, subject []byte, now time.Time) {
	if !now.Before(h.turns) {
		h.older = h.current
		h.current = map[identity]sighting{}
		h.turns = now.Add(memory)
	}
	h.current[h.identify(m, subject)] = sighting{at: now, hops: m.Hops}
}
