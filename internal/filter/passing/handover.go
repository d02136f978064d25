package passing

import (
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/filter/conntrack"
	"github.com/herald-lb/herald/internal/net/nft"
)

// A connection that is silent in both directions is never passed, so no node notes it. Therefore a
// node hands its connections over while it is drained, and when its filter stops. For each, it sends
// its heirs an offer in the client's name. The client sees nothing, and an earlier release drops it.
const (
	// maxHeirs is 2, because the next node may shut down at the same time.
	maxHeirs = 2
	// renewalPause spaces the repetitions of all notes. A reload of an heir's firewall can delete them.
	renewalPause = time.Minute
	// A read of connection tracking can take seconds. The next one waits so many times as long.
	restFactor = 10
)

// hasNoNumbers tells a hand-over from other offers: its sequence and acknowledgment numbers are 0.
var hasNoNumbers = hasField(sequenceOffset, 0).Then(hasField(acknowledgmentOffset, 0)...)

// handover remembers what the heirs know. Its zero value has told them nothing.
type handover struct {
	// told has the connections that the heirs have noted.
	told map[connection]bool
	// renewedAt is when they were last told of all.
	renewedAt time.Time
	// restUntil is the earliest time for the next read of connection tracking.
	restUntil time.Time
	// opened is the part of the counter of new connections that the last read has covered.
	opened uint64
}

// handOverIfDue keeps the heirs of a drained node up to date. Its old clients can go on opening
// connections until the drain time ends. Most drained nodes get none, and cost only one counter.
func (f *family) handOverIfDue() error {
	h := &f.handover
	began := time.Now()
	if began.Before(h.restUntil) {
		return nil
	}
	hasNew := f.table.Increase(openedCounter, &h.opened) > 0
	needsRenewal := h.renewedAt.IsZero() || len(h.told) > 0 && began.Sub(h.renewedAt) >= renewalPause
	if !hasNew && !needsRenewal {
		return nil
	}
	if needsRenewal {
		h.renewedAt = began
	}
	err := f.handOver(needsRenewal)
	h.restUntil = time.Now().Add(restFactor * time.Since(began))
	return err
}

// handOver tells the heirs which connections are new, and which have ended. A renewal repeats the
// known ones, too.
func (f *family) handOver(isRenewal bool) error {
	open, err := f.openConnections()
	if err != nil {
		return err
	}
	for c := range f.handover.told {
		if !open[c] { // or short connections would fill the set of an heir
			f.tellHeirs(c, nft.RST)
		}
	}
	for c := range open {
		if isRenewal || !f.handover.told[c] {
			f.tellHeirs(c, nft.ACK)
		}
	}
	f.handover.told = open
	return nil
}

// openConnections returns the connections that have entered at this node. It adds the noted ones,
// because a reboot ends the notes, too.
func (f *family) openConnections() (map[connection]bool, error) {
	open := map[connection]bool{}
	add := func(c connection) {
		if len(open) < MaxNotes && f.ringFor(c.service.Addr()) != nil {
			open[c] = true
		}
	}
	err := conntrack.Read(f.Family, func(flow conntrack.Flow) {
		if flow.IsOpen && flow.Status&nft.Translated != 0 {
			add(connection{client: flow.Source, service: flow.Destination})
		}
	})
	for _, c := range notesOf(f.table) {
		add(c)
	}
	return open, err
}

// ringFor returns a ring that can pass the segments for an address, or nil.
func (f *family) ringFor(a netip.Addr) *Ring {
	i := slices.IndexFunc(f.rings, func(r Ring) bool { return len(r.Carriers) > 0 && r.contains(a) })
	if i < 0 {
		return nil
	}
	return &f.rings[i]
}

func (f *family) tellHeirs(c connection, flags byte) {
	r := f.ringFor(c.service.Addr())
	offer := nft.Segment{From: c.client, To: c.service, Flags: flags, TTL: OfferTTL, Tag: f.role.tag}
	for _, heir := range r.Carriers[:min(len(r.Carriers), maxHeirs)] {
		_ = offer.Send(heir, r.Link) // the network may be down already
	}
}
