package router

import (
	"encoding/binary"
	"math/rand/v2"
	"sync/atomic"
)

// WellBehaved keeps the session established, and reads all messages.
func WellBehaved(o Open) Script {
	return func(c *Connection) {
		if c.Establish(o) == nil {
			c.KeepAlive()
		}
	}
}

// NoOpen accepts connections, and sends nothing.
func NoOpen(c *Connection) { c.ReadAll() }

// NoKeepalive answers the OPEN, and sends nothing after that.
func NoKeepalive(o Open) Script {
	return func(c *Connection) {
		if _, err := c.Read(); err == nil && c.Send(o.encode()) == nil {
			c.ReadAll()
		}
	}
}

// Hanging establishes the session, and sends nothing after that.
func Hanging(o Open) Script {
	return func(c *Connection) {
		if c.Establish(o) == nil {
			c.ReadAll()
		}
	}
}

// ResettingConnections accepts connections, and resets them.
func ResettingConnections(c *Connection) { _ = c.Reset() }

// RefusingOpen answers the OPEN with a NOTIFICATION.
func RefusingOpen(n Notification) Script {
	return func(c *Connection) {
		if _, err := c.Read(); err == nil && c.Notify(n) == nil {
			c.ReadAll()
		}
	}
}

// ClosingWhenEstablished establishes the session, and closes it with a NOTIFICATION.
func ClosingWhenEstablished(o Open, n Notification) Script {
	return func(c *Connection) {
		if c.Establish(o) == nil && c.Notify(n) == nil {
			c.ReadAll()
		}
	}
}

// RandomData sends random bytes instead of an OPEN.
func RandomData(seed uint64) Script {
	return func(c *Connection) {
		if c.Send(randomBytes(seed, 64<<10)) == nil {
			c.ReadAll()
		}
	}
}

// RandomDataWhenEstablished establishes the session, and sends random bytes.
func RandomDataWhenEstablished(o Open, seed uint64) Script {
	return func(c *Connection) {
		if c.Establish(o) == nil && c.Send(randomBytes(seed, 64<<10)) == nil {
			c.ReadAll()
		}
	}
}

// InvalidMessages establishes the session, sends 100 messages with a valid header and a random
// body, and closes the connection. The message type changes with each connection.
func InvalidMessages(o Open, seed uint64) Script {
	var connections atomic.Uint64
	return func(c *Connection) {
		nth := connections.Add(1)
		random := rand.New(rand.NewPCG(seed, nth))
		if c.Establish(o) != nil {
			return
		}
		for range 100 {
			body := randomBytes(random.Uint64(), random.IntN(4096-headerLength))
			if c.Send(encode(MessageType(nth%7), body)) != nil {
				return
			}
		}
	}
}

func randomBytes(seed uint64, length int) []byte {
	random := rand.New(rand.NewPCG(seed, 1))
	out := make([]byte, length)
	for i := range out {
		out[i] = byte(random.Uint32())
	}
	return out
}

// SendingRoutes establishes the session, announces the given number of routes, and keeps the
// session established.
func SendingRoutes(o Open, routes int) Script {
	return func(c *Connection) {
		if c.Establish(o) != nil {
			return
		}
		for first := 0; first < routes; first += prefixesPerUpdate {
			if c.Send(encodeUpdate(o, first, min(prefixesPerUpdate, routes-first))) != nil {
				return
			}
		}
		c.KeepAlive()
	}
}

// prefixesPerUpdate is a number of four-byte prefixes that fits into a message of 4096 bytes (RFC
// 4271, section 4.1).
const prefixesPerUpdate = 1000

// encodeUpdate announces /24 prefixes, starting at 1.0.0.0/24. The next hop is the router ID.
func encodeUpdate(o Open, first, count int) []byte {
	path := binary.BigEndian.AppendUint32([]byte{2, 1}, o.ASN) // one AS_SEQUENCE with one AS number
	attributes := []byte{0x40, 1, 1, 0}                        // ORIGIN IGP
	attributes = append(append(attributes, 0x40, 2, byte(len(path))), path...)
	attributes = append(append(attributes, 0x40, 3, 4), o.RouterID.AsSlice()...)
	body := binary.BigEndian.AppendUint16([]byte{0, 0}, uint16(len(attributes)))
	body = append(body, attributes...)
	for n := first; n < first+count; n++ {
		prefix := n + 1<<16
		body = append(body, 24, byte(prefix>>16), byte(prefix>>8), byte(prefix))
	}
	return encode(UpdateMessage, body)
}
