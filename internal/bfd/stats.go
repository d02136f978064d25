package bfd

import "github.com/herald-lb/herald/internal/lb"

// Stats are the counters of a [Process].
type Stats struct {
	Sessions map[lb.BFDKey]SessionStats
	// Drops counts the packets that were dropped, by reason.
	Drops map[string]uint64
}

// SessionStats are the counters of one session. They start at zero when the session is created.
type SessionStats struct {
	Up                                         bool
	ControlPacketsReceived, ControlPacketsSent uint64
	// EchoPacketsReceived counts our own echo packets that came back.
	EchoPacketsReceived, EchoPacketsSent uint64
	// UpEvents and DownEvents count how often the session came up and went down.
	UpEvents, DownEvents uint64
}

// drop is the reason why a packet was dropped.
type drop int

const (
	accepted drop = iota // not dropped
	dropAuthentication
	dropFiltered
	dropMalformed
	dropSendError
	dropTTL
	dropUnknownDiscriminator
	dropUnknownEcho
	dropUnknownPeer
	dropWrongSource
	dropReasons // the number of reasons
)

// String returns the reason as the label of a metric.
func (d drop) String() string {
	return [dropReasons]string{
		accepted:                 "",
		dropAuthentication:       "authentication",       // uses authentication, which we do not support
		dropFiltered:             "filtered",             // dropped by the kernel: TTL below 255, or no session for the source
		dropMalformed:            "malformed",            // fails the checks of RFC 5880 section 6.8.6
		dropSendError:            "sendError",            // an echo packet that could not be sent back
		dropTTL:                  "ttl",                  // from further away than the session allows
		dropUnknownDiscriminator: "unknownDiscriminator", // for a session that does not exist
		dropUnknownEcho:          "unknownEcho",          // not an echo packet from us
		dropUnknownPeer:          "unknownPeer",          // from an address without a session
		dropWrongSource:          "wrongSource",          // for a session, but not from its peer
	}[d]
}
