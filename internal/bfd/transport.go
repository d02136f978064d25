package bfd

import (
	"net/netip"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// transport is the network: the kernel's sockets, or a simulation in tests. Any goroutine may call
// wake. Only the goroutine that runs the sessions may call the other methods.
type transport interface {
	// openControl opens a socket for the control packets of a session. It also starts to receive
	// the session's single-hop or multihop packets.
	openControl(lb.BFDSession) (controlSocket, error)
	// openEcho opens the socket for the peer's echo packets in a single-hop session. If the
	// session's profile has EchoMode set, it also opens the socket for our own echo packets.
	openEcho(lb.BFDSession, controlSocket) (echoSocket, error)
	// receive calls the function "handle" for each packet that has arrived. It does not wait for
	// more. An arrival is valid only until that function returns.
	receive(handle func(*arrival))
	// filtered returns how many packets the kernel has dropped.
	filtered() uint64
	// wait returns when a packet arrives, when wake is called, or at the given time (zero means no
	// time limit). If wake was called before wait, wait returns immediately.
	wait(until time.Time)
	wake()
}

// controlSocket sends the control packets of one session.
type controlSocket interface {
	// send sends a packet with a TTL of 255. It does not block, and does not retain the slice.
	send([]byte) error
	// link returns the index of the link that the session's packets arrive on; 0 means any link.
	link() int
	close()
}

// echoSocket sends the echo packets of one session.
type echoSocket interface {
	// send sends a packet that the peer forwards back to us.
	send([]byte) error
	// reflect sends the peer's echo packet back, over the link with the given index.
	reflect(payload []byte, to netip.AddrPort, link int) error
	close()
}

// arrival is a packet that has arrived.
type arrival struct {
	kind                kind
	payload             []byte
	source, destination netip.Addr // without zones
	sourcePort          uint16
	link                int    // the index of the link
	vrf                 string // the device of the VRF
	ttl                 int
}

// kind is the type of a packet. It depends on the socket that received the packet.
type kind uint8

const (
	singleHop    kind = iota // control, to port 3784 (RFC 5881 section 4)
	multiHop                 // control, to port 4784 (RFC 5883 section 5)
	returnedEcho             // our own echo packet, forwarded back by the peer
	peerEcho                 // an echo packet from the peer, addressed to us
)
