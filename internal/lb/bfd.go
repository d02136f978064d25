package lb

import (
	"net/netip"
	"time"
)

// BFDProfile holds the parameters of a BFD session (RFC 5880). All fields are set: package config
// applies the defaults.
type BFDProfile struct {
	Name string
	// ReceiveInterval is the shortest interval at which this node can receive packets: 10 ms to 60 s.
	ReceiveInterval time.Duration
	// TransmitInterval is the shortest interval at which this node wants to send packets: 10 ms to
	// 60 s.
	TransmitInterval time.Duration
	// DetectMultiplier is the number of missed packets after which the session goes down: 2 to 255.
	DetectMultiplier int
	// EchoInterval is the shortest interval of echo packets in both directions: 10 ms to 60 s. With
	// 0, neither side sends any.
	EchoInterval time.Duration
	EchoMode     bool
	// PassiveMode means that this node sends nothing until it has received a packet from the peer.
	PassiveMode bool
	// MinimumTTL is the lowest accepted TTL in a multihop session: 1 to 254.
	MinimumTTL int
}

// BFDSession is a BFD session that this node should have.
type BFDSession struct {
	// Peer is the address of the router, with a zone if it is link-local.
	Peer netip.Addr
	// Local is the source address. If it is invalid, the kernel chooses one.
	Local netip.Addr
	// Interface binds a single-hop session to a link. VRF binds a session to a VRF device. Both may
	// be empty.
	Interface, VRF string
	// MultiHop selects RFC 5883 (port 4784, minimum TTL) instead of RFC 5881 (port 3784, TTL 255).
	MultiHop bool
	Profile  BFDProfile
}

// BFDKey identifies a BFDSession. The key has all fields of the session except the profile.
type BFDKey struct {
	Peer, Local    netip.Addr
	Interface, VRF string
	MultiHop       bool
}

// Key returns the key of the session.
func (s BFDSession) Key() BFDKey {
	return BFDKey{Peer: s.Peer, Local: s.Local, Interface: s.Interface, VRF: s.VRF, MultiHop: s.MultiHop}
}

// BFDStatus is the state of a BFD session, spelled the way routers show it.
type BFDStatus string

// The states of RFC 5880, section 6.2.
const (
	BFDAdminDown BFDStatus = "AdminDown"
	BFDDown      BFDStatus = "Down"
	BFDInit      BFDStatus = "Init"
	BFDUp        BFDStatus = "Up"
)

// BFDState describes a BFD session at one moment.
type BFDState struct {
	Status BFDStatus
	// RemoteStatus is the state that the peer reported last, or Down if it has reported none.
	// AdminDown does not mean that the path is broken (RFC 5882, section 3.2).
	RemoteStatus BFDStatus
	// Since is the time at which the session entered Status.
	Since time.Time
	// Diagnostic says why the session last went down, in the wording of RFC 5880, section 4.1. It
	// keeps its value when the session is up again. RemoteDiagnostic is the diagnostic that the
	// peer reports. Both may be empty.
	Diagnostic, RemoteDiagnostic string
	// TransmitInterval and DetectionTime are the negotiated values.
	TransmitInterval, DetectionTime time.Duration
	// Problem says why the session or its echo function cannot run, for example because a port is
	// in use. It is empty otherwise.
	Problem string
}
