// Package sessions keeps the BGP sessions of this node and their BFD sessions in step, and reports
// their states. The protocols themselves are in internal/bgp and internal/bfd.
//
// A round passes all wanted sessions to [Sessions.Set], which hands them to BGP and does not block.
// [Sessions.Start] then tells BFD which paths to watch, and reports in its own goroutine. A broken
// path does not wait for that goroutine: BFD calls [Paths.Changed], which ends the BGP sessions
// immediately (RFC 5882).
//
//   - sessions.go: the loop, and the metrics.
//   - resolve.go: the sessions that follow from the peers, the default gateways and the AS number
//     of this node.
//   - gateways.go: when the routes are watched, and how long a gateway outlives its route.
//   - turns.go: how long an established session keeps its old settings after an edit, so that the
//     nodes do not restart together.
//   - paths.go: which BFD session a peer needs, and when its BGP session has to wait for it.
//   - sessionreporter.go: what goes into BGPSessionStates, and which changes deserve an event. The
//     controller sums up the states in the BGPPeer.
//   - invalidpeers.go: how a BGPPeer with a problem appears in these reports.
package sessions
