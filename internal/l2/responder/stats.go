package responder

import (
	"net/netip"

	"github.com/herald-lb/herald/internal/lb"
)

// Stats are the counters of an Announcer.
type Stats struct {
	// Addresses lists the addresses that this node answers for, sorted. It includes an address that
	// has moved to another node, if clients may still send traffic for that address to this node.
	Addresses []AddressStats
	// Drops counts the unanswered frames by reason.
	Drops map[string]uint64
}

// AddressStats counts the frames of one address since this node gained it.
type AddressStats struct {
	// Address is the IP address that the frames were about.
	Address netip.Addr
	// Role is how this node answers for it now.
	Role lb.Role
	// Requests counts ARP requests and neighbor solicitations for the address on permitted links.
	Requests uint64
	// Responses counts the replies to these requests.
	Responses uint64
	// Gratuitous counts gratuitous ARP packets and unsolicited neighbor advertisements.
	Gratuitous uint64
}

// Stats returns the current counters. It may be called from any goroutine.
func (a *Announcer) Stats() Stats {
	t := a.desired.Load().table
	s := Stats{Addresses: make([]AddressStats, 0, len(t)), Drops: map[string]uint64{}}
	for d := answered + 1; d < dropReasons; d++ {
		s.Drops[d.String()] = a.drops[d].Load()
	}
	for _, e := range t {
		if e.Role == lb.PreviousOwner && e.requests.Load()+e.gratuitous.Load() == 0 {
			continue // this node has never answered for or announced the address, so no client sends its traffic here
		}
		s.Addresses = append(s.Addresses, AddressStats{
			Address:    e.Address,
			Role:       e.Role,
			Requests:   e.requests.Load(),
			Responses:  e.responses.Load(),
			Gratuitous: e.gratuitous.Load(),
		})
	}
	return s
}

// drop is the reason why a frame got no reply.
type drop int

const (
	answered drop = iota // not dropped
	dropForwarder
	dropMalformed
	dropNotOnLink
	dropNotRequest
	dropOtherClaims
	dropOtherDestination
	dropOtherOwner
	dropOwnFrame
	dropSendError
	dropUnknownAddress
	dropUnknownMAC
	dropReasons // the number of reasons
)

// String returns the reason as it appears in logs and metrics.
func (d drop) String() string {
	return [dropReasons]string{
		answered:             "",
		dropForwarder:        "forwarder",        // a neighbor solicitation from another node that is trying to forward a packet: see SetNodes
		dropMalformed:        "malformed",        // violates the RFC
		dropNotOnLink:        "notOnLink",        // announced, but not on this link
		dropNotRequest:       "notRequest",       // a reply or another protocol
		dropOtherClaims:      "otherClaims",      // another host announces an address that this node answers for
		dropOtherDestination: "otherDestination", // sent to the unicast MAC of another host
		dropOtherOwner:       "otherOwner",       // another node owns the address now, and answers
		dropOwnFrame:         "ownFrame",         // sent by this node and looped back
		dropSendError:        "sendError",        // a reply or a gratuitous frame could not be sent
		dropUnknownAddress:   "unknownAddress",   // not announced; the kernel filters out most such frames
		dropUnknownMAC:       "unknownMAC",       // the reply would need the MAC address of a node whose speaker is absent
	}[d]
}
