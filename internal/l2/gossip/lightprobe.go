package gossip

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"

	"github.com/hashicorp/memberlist"
)

// A probe of memberlist starts two timers, which wake the process even after the answer has come. A light probe is the same packet without them.

// The first byte of a message of memberlist is its type.
const pingType, ackType = 0, 2

// lightProbe is a probe that waits for its answer.
type lightProbe struct {
	// number is the field with the sequence number, which the answer repeats.
	number   []byte
	answered func()
}

// ProbeLightly is a cheap form of [Members.Probe]. It does not block, and calls a function if the answer comes before the next such probe. It misses
// an answer that is compressed.
func (m *Members) ProbeLightly(to Member, answered func()) {
	if m.list.Load() == nil {
		return
	}
	// The format is MessagePack. Memberlist counts its own probes from 1, and needs years to reach these numbers.
	const mapOfTwo, numberKey, nameKey = 0x82, "\xa5SeqNo\xce", "\xa4Node\xda"
	number := binary.BigEndian.AppendUint32([]byte(numberKey), 1<<31|rand.Uint32())
	packet := append([]byte{pingType, mapOfTwo}, number...)
	packet = append(packet, nameKey...)
	packet = binary.BigEndian.AppendUint16(packet, uint16(len(to.Name)))
	packet = append(packet, to.Name...)
	m.transport.lightProbe.Store(&lightProbe{number, answered})
	_, _ = m.transport.WriteToAddress(packet, memberlist.Address{Addr: to.Addr.String()})
}

// takeLightAnswer looks for the answer to the last light probe. It reports whether the message has nothing else.
func (t *transport) takeLightAnswer(message []byte) (whole bool) {
	probe := t.lightProbe.Load()
	if probe == nil || !bytes.Contains(message, probe.number) {
		return false
	}
	t.lightProbe.CompareAndSwap(probe, nil)
	probe.answered()
	return message[0] == ackType
}
