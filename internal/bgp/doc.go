// Package bgp runs this node's BGP sessions (RFC 4271). It advertises routes to the routers, and
// reports the state of each session.
//
//   - speaker.go: [Speaker] compares the desired sessions with the current ones.
//   - session.go: the desired state of a session, and the events that it receives. status.go has
//     the observed state.
//   - connector.go: connects a session, and connects it again after a failure.
//   - errors.go: why a connection failed. loss.go reports failures that follow the loss of an
//     established session.
//   - connection.go: the state machine for one TCP connection, from the OPEN to the NOTIFICATION.
//   - open.go: the content of the OPEN, and what both sides negotiate. identifier.go has the BGP
//     identifier.
//   - adjribout.go: which routes the router has, and which UPDATEs a change needs. update.go
//     encodes them. nexthops.go finds the next hops.
//   - transport.go: messages, timeouts and the end of a TCP connection. dial.go sets the options of
//     its socket.
//   - listener.go: accepts connections that routers open, and passes them to their sessions.
//   - routerdiscovery.go: finds the router of an unnumbered session.
//   - links.go: ends sessions when their link fails, and reconnects them when the link is back.
//     addresses.go reads links and addresses.
//   - conflict.go: keeps a session idle while its router belongs to another program on this node.
//     sockets.go finds that program.
//
// # Why GoBGP's codec, but not its server
//
// GoBGP's package github.com/osrg/gobgp/v4/pkg/packet/bgp encodes and decodes the messages. GoBGP's
// server could also run the sessions, but this package runs them itself, for these reasons:
//
//   - Diagnosis: the server logs why a connection fails, but does not report the reason to its
//     caller. The server also drops a NOTIFICATION that arrives before the session is established,
//     so a BGPPeer could not show that the router expects another ASN.
//   - Blast radius: a panic in one of the server's goroutines ends the process and all its
//     sessions. In this package, a panic ends only one session.
//   - Cost of received routes: the server keeps each route that a router sends, even if a policy
//     rejects it. The only protection is a prefix limit, which ends the session. This package does
//     not even decode an UPDATE.
//   - Identity: a server has one router ID for all peers, but each BGPPeer can have its own. (A
//     server does allow a local ASN for each peer.)
//
// These figures were measured with GoBGP v4.8.0 in November 2026, on two cores that also ran other
// programs (the benchmarks are in e2e/tests/gobgp):
//
//	                                   this package   one server   one server for each session
//	memory of an idle session          53 KiB         440 KiB      10 MiB
//	time to establish 50 sessions      0.1 s          2.1 s        9 s
//	memory for each received route     none           650 B        650 B
//
// A speaker only advertises routes, so it needs only a small part of BGP.
package bgp
