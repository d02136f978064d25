package bfd

import (
	"encoding/binary"
	"time"
)

// packet is a BFD Control packet without an Authentication Section (RFC 5880 section 4.1).
type packet struct {
	diagnostic diagnostic
	state      state
	// The Poll bit requests an answer, and the Final bit marks that answer.
	poll, final bool
	// demand is true if the sender runs in Demand mode, and wants no periodic packets.
	demand            bool
	multiplier        uint8
	myDiscriminator   uint32
	yourDiscriminator uint32
	// On the wire, intervals are 32-bit numbers of microseconds.
	desiredMinTx, requiredMinRx, requiredMinEchoRx time.Duration
}

// The Mandatory Section of RFC 5880 section 4.1:
//
//	 0  version (3 bits), diagnostic (5 bits)
//	 1  state (2 bits), flags: poll, final, control plane independent, authentication, demand, multipoint
//	 2  detect multiplier
//	 3  length
//	 4  my discriminator
//	 8  your discriminator
//	12  desired min TX interval
//	16  required min RX interval
//	20  required min echo RX interval
const (
	packetLength = 24
	version      = 1

	flagPoll           = 1 << 5
	flagFinal          = 1 << 4
	flagAuthentication = 1 << 2
	flagDemand         = 1 << 1
	flagMultipoint     = 1 << 0
)

// parse reads a packet and makes the checks of RFC 5880 section 6.8.6 that do not depend on a session.
// Authentication is not supported, so packets with the A bit are dropped.
func (p *packet) parse(b []byte) drop {
	switch {
	case len(b) < packetLength || b[0]>>5 != version:
		return dropMalformed
	case b[3] < packetLength || int(b[3]) > len(b) || b[2] == 0 || b[1]&flagMultipoint != 0:
		return dropMalformed
	case b[1]&flagAuthentication != 0:
		return dropAuthentication
	}
	*p = packet{
		diagnostic:        diagnostic(b[0] & 0x1f),
		state:             state(b[1] >> 6),
		poll:              b[1]&flagPoll != 0,
		final:             b[1]&flagFinal != 0,
		demand:            b[1]&flagDemand != 0,
		multiplier:        b[2],
		myDiscriminator:   binary.BigEndian.Uint32(b[4:]),
		yourDiscriminator: binary.BigEndian.Uint32(b[8:]),
		desiredMinTx:      microseconds(b[12:]),
		requiredMinRx:     microseconds(b[16:]),
		requiredMinEchoRx: microseconds(b[20:]),
	}
	if p.myDiscriminator == 0 || p.yourDiscriminator == 0 && p.state > stateDown {
		return dropMalformed
	}
	return accepted
}

// append appends the encoded packet to b.
func (p *packet) append(b []byte) []byte {
	flags := bit(p.poll, flagPoll) | bit(p.final, flagFinal) | bit(p.demand, flagDemand)
	b = append(b, version<<5|byte(p.diagnostic), byte(p.state)<<6|flags, p.multiplier, packetLength)
	b = binary.BigEndian.AppendUint32(b, p.myDiscriminator)
	b = binary.BigEndian.AppendUint32(b, p.yourDiscriminator)
	for _, interval := range [...]time.Duration{p.desiredMinTx, p.requiredMinRx, p.requiredMinEchoRx} {
		b = binary.BigEndian.AppendUint32(b, uint32(interval.Microseconds()))
	}
	return b
}

func microseconds(b []byte) time.Duration {
	return time.Duration(binary.BigEndian.Uint32(b)) * time.Microsecond
}

func bit(set bool, mask byte) byte {
	if set {
		return mask
	}
	return 0
}
