// Package ownership decides which addresses a node answers for over layer 2, with which MAC address, and when clients have to be moved. It has no
// goroutines, locks, clocks or sockets: [Machine.Step] takes the time and [Event] values, and returns [Actions]. Package driver connects it
// with the world, and package simulator checks it from the side of the clients.
//
// # The rules
//
// A connection lives in the connection tracking of one node, so it breaks when its client gets another MAC address. For each address, every speaker
// therefore tracks the holders: the nodes whose MAC address clients may have cached.
//
//  1. Owner. The first-ranked candidate owns the address, and answers broadcast requests. Its node becomes a holder.
//  2. Holder. Every holder answers unicast requests, so its clients stay. While there is another holder, the owner sends no gratuitous frame.
//  3. Failure. If a holder cannot serve its clients, the owner sends a burst of gratuitous frames, which ends all other holds. The causes are: the
//     node or its link has failed, it is unfit, it has a new MAC address, or its last local pod terminates. A doubtful node only ranks lower.
//  4. Drain. The drain time after the last move, the owner sends a burst, too. So the first-ranked node always ends up with all clients.
//  5. Stand-in. While a holder forwards but has no speaker, the owner answers with that holder's MAC address, for up to Config.RestartTime. So does
//     an owner whose kube-proxy does not forward to its new pod yet.
//  6. Exchange. Speakers tell each other their holders when one of them starts, changes or returns, and merge them by union. A new speaker takes no
//     address before that. If nobody knows the holders, any node may be one.
//  7. Unheard. A burst counts only if the link worked. Otherwise, the speaker looks at the ended holds again when the link is back.
//     A new speaker is told of bursts that are still owed.
//  8. Advice. A speaker without the API server owns and holds what another speaker tells it, until it has caught up. A speaker whose
//     view may be stale ends no drain. Without the API server, its bursts count only if it tells of them.
//
// # The standing of a node
//
// The rules need two facts about each node: does its speaker answer (it is a candidate), and does its kernel forward (it can stay a holder)?
// These come from three sources:
//
//   - Pings show whether a node forwards, on each link. A speaker pings the next two nodes by name once in Config.Interval, or less often at rest. If one is silent, it asks
//     all speakers to ping that node. Ten missed pings are a failure, unless another speaker gets answers, or the node's pause tolerance has not
//     passed. A path that has never answered cannot fail.
//   - Gossip shows whether a speaker runs, and in which networks. A leave message, a closed connection and unanswered probes tell the same earlier.
//     While the link of gossip fails at this node, missing speakers still count, and a gratuitous frame of another node takes the address.
//   - The node's own links go through down, blocked, recovering, up and cutOff. A link is blocked until somebody answers on it, because a switch
//     port may drop everything for 30 s. It is cut off if the other nodes answer only on other links. A node answers for its addresses before it
//     publishes the network, and for a moment after it has lost them, because two answers are harmless and none is not.
//
// # Time
//
// A question such as isCutOff or drainEnds changes nothing. If its answer changes with time, the caller has to ask for another step:
// with recheckAt for the standing of nodes and links, and with settleAt for an address. Both ignore a time that has passed.
//
// # Files
//
// Step is in machine.go, its inputs in events.go, and its results in actions.go. messages.go has what speakers send each other.
// Each other file answers one question:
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
//	signs.go     What do the checks of each node show?
//	freeze.go    Does a node hang, or only its speaker?
//	grades.go    What does package fitness need to know about nodes and Services?
//	advice.go    What does a speaker do without the API server?
//	services.go  Who owns each address? Package plan ranks the candidates.
//	labels.go    Where do Nodes and Services come from if there is no cluster?
//	holds.go     Whose MAC address do clients have, and whose should they get?
//	queue.go     Which addresses have to be looked at, and when?
//	answers.go   How does this node answer for an address?
//	takeovers.go Which moves does it report, and with which reason?
//	exchange.go  What do the other speakers know about the holders?
//	bursts.go    Has the owner sent the bursts that the others count on?
//	rejoin.go    When must a node that was cut off or has hung keep quiet?
//	start.go     What does a new speaker assume if nobody knows?
//	witness.go   Which dead nodes does this speaker report to the controller?
//	conflicts.go What does package conflict need to know, to find other machines that use the addresses?
package ownership
