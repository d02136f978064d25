// Package holders decides how a node answers for an address, and when the clients have to be moved. It has no goroutines, locks, clocks or
// sockets, and knows nothing of pings, gossip or Services: a [Situation] has all facts.
//
// A connection lives in the connection tracking of one node, so it breaks when its client gets another MAC address. A holder of an address is a
// node whose MAC address clients may have cached. Each speaker says a [Word] about each address that it owns or holds, and keeps the last words
// of the others. It says only what it has done itself, and counts on no burst that nobody has told of.
//
// # The rules
//
//  1. Owner. The elected node answers broadcast requests, and so becomes a holder. The others count it as one before it says so.
//     So a new address costs no message. If two nodes elect themselves, each sees the gratuitous
//     frames of the other, and speaks up.
//  2. Holder. Every holder answers unicast requests, so its clients stay. While there is another holder, the owner sends no gratuitous frame.
//  3. Burst. The owner moves all clients with gratuitous frames if a holder cannot serve them, or when the drain time is over. The burst ends the
//     other holds once the link has worked throughout its first frames.
//  4. End of a hold. The owner says which holders it counts. A node that is not among them gives up its hold, if the owner has read its last
//     word. The others wait for that, unless the node cannot serve, or has never said that it holds.
//  5. Stand-in. While a holder has no speaker, the owner answers with that holder's MAC address. So does an owner whose kube-proxy does not forward
//     to its new pod yet.
//  6. Yield. Of two owners, the one whose view may be stale leaves the address to the other. Next comes the one that the other takes for failed,
//     and then the later name. An owner that hears no speaker yields to a gratuitous frame.
//  7. Start. A new speaker is told which holds the others count for nodes that cannot speak, its own among them. If nobody can tell, it assumes that
//     every node may be a holder.
//
// A drain does not end when the requests of clients stop: Linux does not ask for the MAC address again while a TCP connection works.
// If the address moves on during a drain, all holders keep their clients, and the drain time starts again.
//
// A speaker of MetalLB says no words. Its node counts as a holder by rules 1 and 7, and its drains end after the drain time.
//
// search_test.go checks these rules in all states that two or three nodes can reach with a few moves and faults. Package simulator checks them
// with real times and real detection.
//
// # Files
//
//	situation.go  What goes in for one address, and what comes out?
//	words.go      What do speakers tell each other?
//	table.go      Which addresses have to be looked at, and when?
//	holds.go      Who counts as a holder (rules 1 and 4)?
//	answers.go    How does this node answer (rules 2, 3, 5 and 6)?
package holders
