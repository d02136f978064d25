package passing

import (
	"encoding/binary"
	"net/netip"
	"slices"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/net/nft"
)

// A client that only receives sends nothing once its node is gone, so it would never get a reset.
// Therefore a node notes the connections that it has passed to others, and those that a leaving
// node hands over. When a node is gone, it nudges the noted clients. Their ACKs make a lap. A lost
// connection then gets its reset, and a living one only a duplicate ACK.
const (
	noteSet = "notes"
	// MaxNotes limits the set. The time that the kernel needs to list it grows with its square.
	MaxNotes = 16384
	// noteLife is how long a note lasts after the last segment.
	noteLife = time.Hour

	// NudgeRate limits the nudges of a second. With more, their laps would count as a flood.
	NudgeRate = 1000
	// roundPause spaces the nudges to one client. One may be lost, or its ACK may meet a hold.
	roundPause = 2 * time.Second
)

// connection is a TCP connection as its client sees it.
type connection struct {
	client, service netip.AddrPort
}

// addNotes adds the set, and returns the statements that note and forget a packet's connection.
func (t rules) addNotes() (note, forget nft.Rule) {
	address, port := t.family.AddressType(), nftables.TypeInetService
	keyType := nftables.MustConcatSetType(address, port, address, port)
	set := t.Set(&nftables.Set{Name: noteSet, KeyType: keyType, Dynamic: true, HasTimeout: true, Size: MaxNotes})

	// Each part of the key fills whole registers of 4 bytes.
	key := all.Protocol(unix.IPPROTO_TCP)
	register := uint32(unix.NFT_REG32_00)
	load := func(base expr.PayloadBase, offset, size uint32) {
		key = key.Then(&expr.Payload{DestRegister: register, Base: base, Offset: offset, Len: size})
		register += (size + 3) / 4
	}
	load(expr.PayloadBaseNetworkHeader, t.family.Source, address.Bytes)
	load(expr.PayloadBaseTransportHeader, sourcePortOffset, port.Bytes)
	load(expr.PayloadBaseNetworkHeader, t.family.Destination, address.Bytes)
	load(expr.PayloadBaseTransportHeader, destinationPortOffset, port.Bytes)

	const deleteOperation = 2 // NFT_DYNSET_OP_DELETE
	change := func(operation uint32, timeout time.Duration) nft.Rule {
		return key.Then(&expr.Dynset{
			SrcRegKey: unix.NFT_REG32_00, SetName: set.Name, SetID: set.ID,
			Operation: operation, Timeout: timeout,
		})
	}
	return change(unix.NFT_DYNSET_OP_UPDATE, noteLife), change(deleteOperation, 0)
}

// notesOf returns the noted connections. A table that is gone has none.
func notesOf(table *nft.Table) (out []connection) {
	parse := func(half []byte) netip.AddrPort {
		const portSize = 4 // with its padding
		portAt := len(half) - portSize
		address, _ := netip.AddrFromSlice(half[:portAt])
		return netip.AddrPortFrom(address, binary.BigEndian.Uint16(half[portAt:]))
	}
	elements, _ := table.Elements(noteSet)
	for _, e := range elements {
		middle := len(e.Key) / 2
		out = append(out, connection{client: parse(e.Key[:middle]), service: parse(e.Key[middle:])})
	}
	return out
}

// nudger nudges the noted clients in rounds. It has no timer: each request continues the round.
type nudger struct {
	// left holds the rest of the round that began at beganAt.
	left    []connection
	beganAt time.Time
	// sentAt is when it last sent nudges.
	sentAt time.Time
}

// work begins a round if one is wanted and due, and sends as many nudges as the rate permits.
func (n *nudger) work(table *nft.Table, wanted bool, tag nft.Tag) {
	now := time.Now()
	if wanted && len(n.left) == 0 && now.Sub(n.beganAt) >= roundPause {
		n.left = notesOf(table)
		n.beganAt = now
	}
	if len(n.left) == 0 {
		return
	}
	// An idle filter saves up no more than the pause between two requests at rest.
	saved := min(now.Sub(n.sentAt), roundPause)
	count := min(len(n.left), int(saved.Seconds()*NudgeRate))
	for _, c := range n.left[:count] {
		// Unlike a stray ACK, a SYN-ACK passes the connection tracking of a Linux NAT router.
		_ = nft.TaggedNudge(c.client, c.service, nft.SYN|nft.ACK, tag) // the client may have no route
	}
	n.left = slices.Clone(n.left[count:]) // frees the memory at the end
	n.sentAt = now
}
