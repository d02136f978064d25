// Package liveness finds out which links, nodes and speakers are alive. It has no goroutines, locks, clocks or sockets, and knows no Services.
// Its result is a [View]. A step of the [Tracker] is this sequence of calls:
//
//	Begin, Handle and Receive for each event, EndEvents, then UpdatePeers and UpdateSelf if the View is out of date, and Finish.
//
// # The standing of a node
//
// The View has two facts about each node: does its speaker answer (it is a candidate), and does its kernel forward (it can stay a holder)?
// These come from three sources:
//
//   - Pings show whether a node forwards, on each link. A speaker pings the next two nodes by name once in Config.Interval, or less often at rest. If one is silent, it asks
//     all speakers to ping that node. Ten missed pings are a failure, unless another speaker gets answers, or the node's pause tolerance has not
//     passed. A path that has never answered cannot fail. A path through a tunnel gets Config.RestartTime
//     while its node answers on Ethernet.
//   - Gossip shows whether a speaker runs, and in which networks. A leave message, a closed connection and unanswered probes tell the same earlier.
//     While the link of gossip fails at this node, missing speakers still count, and a gratuitous frame of another node takes the address.
//   - The node's own links go through down, blocked, recovering, up and cutOff. A link is blocked until somebody answers on it, because a switch
//     port may drop everything for 30 s. It is cut off if the other nodes answer only on other links. A node answers for its addresses before it
//     publishes the network, and for a moment after it has lost them, because two answers are harmless and none is not.
//
// # Time
//
// A question such as isCutOff changes nothing. If its answer changes with time, the caller has to ask for another update with recheckAt.
//
// # Files
//
// The step is in tracker.go, its inputs in events.go, and its results in view.go, status.go and actions.go. messages.go has what speakers send each
// other. Each other file answers one question:
//
//	links.go     Which links of this node work?
//	self.go      What does this node tell the others about itself?
//	paths.go     Which nodes and hosts are pinged?
//	rounds.go    Which of them have stopped answering?
//	tolerance.go How long may a node or its speaker be silent?
//	pace.go      How many pings does that need at rest?
//	arppings.go  How often may a ping be an ARP frame?
//	speakers.go  Which speakers run?
//	standing.go  So which nodes are candidates, and which nodes forward packets?
//	exchange.go  When do two speakers tell each other their States?
//	rejoin.go    When must a node that was cut off or has hung keep quiet?
//	start.go     When has a new speaker heard enough of the others?
//	witness.go   Which dead nodes does this speaker report to the controller?
//	macs.go      Which node has a MAC address?
package liveness
