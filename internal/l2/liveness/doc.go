// Package liveness is the failure detector for links, nodes and speakers. It has no goroutines,
// locks, clocks or sockets, and knows no Services. Its result is a [View]. A step of the [Tracker]
// is: Begin; Handle or Receive for each event; EndEvents; UpdateOthers and UpdateSelf if the View is
// out of date; Finish.
//
// # The health of a node
//
// Is its speaker up (it is a candidate), and does its kernel forward (it can stay a holder)?
//
//   - Pings test the kernel, on each link. A speaker watches the next two nodes by name: it pings
//     them once in Config.Interval, or less often at rest. After a miss, it asks all speakers to
//     ping the suspect. A path fails after ten misses and the node's pause tolerance, unless
//     another speaker gets replies. A path that has never replied cannot fail. A path through a
//     tunnel gets Config.RestartTime while its node replies on Ethernet.
//   - Gossip shows whether a speaker runs, and in which networks. Its end shows sooner by a leave
//     message, a closed connection or missed probes. While this node's gossip link fails, missing
//     speakers are presumed alive, and a gratuitous frame of another node takes the address.
//   - A link of this node is blocked until somebody replies on it, because a switch port may drop
//     everything for 30 s. It is cut off if the other nodes reply only on other links.
//
// A node answers for its addresses before it publishes the network, and for a moment after it has
// lost them: an overlap is harmless, but a gap is an outage.
//
// Predicates such as isCutOff set no timers. If the result depends on time, callers use recheckAt.
//
// # Files
//
// The step is in tracker.go, its inputs in events.go, and its results in view.go, status.go and
// actions.go. messages.go has what speakers send each other.
//
//	links.go     Which links of this node work?
//	self.go      What does this node publish about itself?
//	paths.go     Which nodes and hosts are pinged?
//	rounds.go    Which of them have stopped replying?
//	tolerance.go How long may a node or its speaker be silent?
//	pace.go      How many pings does that need at rest?
//	arppings.go  How often may a ping be an ARP frame?
//	speakers.go  Which speakers run?
//	health.go    So which nodes are candidates, and which nodes forward packets?
//	sync.go      When do two speakers exchange their States?
//	resync.go    When must a node send no gratuitous frames after a partition or pause?
//	start.go     When does a new speaker know enough about the others?
//	witness.go   Which dead nodes does this speaker report to the controller?
//	macs.go      Which node has a MAC address?
package liveness
