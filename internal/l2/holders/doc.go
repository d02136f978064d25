// Package holders decides how a node answers ARP and NDP for an address, and when clients have to
// move. It has no goroutines, locks, clocks or sockets: a [Situation] has all facts.
//
// A connection lives in the connection tracking of one node. Without a second chance, as with UDP,
// it breaks when its client gets another MAC address. See package secondchance.
//
// A holder is a node whose MAC address clients may have cached for an address.
// Each speaker sends a [Claim] for each address that it owns or holds. It claims only what it has
// done itself, and never assumes that another node has sent a burst of gratuitous frames.
//
// # The rules
//
//  1. Owner. The elected node answers broadcast requests, and so becomes a holder. The others
//     presume that before its claim arrives. So a new address costs no message. If two nodes elect
//     themselves, each sees the gratuitous frames of the other, and sends its claim.
//  2. Holder. Every holder answers unicast requests, so its clients stay. While there is another
//     holder, the owner sends no gratuitous frame.
//  3. Burst. The owner moves all clients if a holder cannot serve them, or when the drain time is
//     over. The burst ends the other holds once the link has worked throughout its first frames.
//  4. End of a hold. The owner's claim lists the holders. An unlisted node gives up its hold if the
//     owner has acknowledged its last claim. The others wait for that, unless the node cannot
//     serve, or has never claimed a hold.
//  5. Stand-in. While a holder has no speaker, the owner answers with that holder's MAC address.
//     So does an owner whose kube-proxy does not forward to its new pod yet.
//  6. Yield. Of two owners, the one without the API server yields; else the one that the other
//     considers failed; else the later name. An isolated owner yields to a gratuitous frame.
//  7. Start. A new speaker learns from a [Snapshot] the holds of its own node, and of nodes that
//     send no claims. Without a snapshot, it assumes that every node may be a holder.
//
// A drain does not end when requests stop: Linux sends none while a TCP connection works. If the
// address moves on during a drain, all holders keep their clients, and the drain time restarts.
//
// A speaker of MetalLB sends no claims. Its node is a holder by rules 1 and 7, and its drains end
// after the drain time.
//
// search_test.go checks these rules in all states that two or three nodes reach with a few moves
// and faults. Package simulator checks them with real times and real detection.
//
// # Files
//
//	situation.go  What goes in for one address, and what comes out?
//	claims.go     What do speakers send each other?
//	table.go      Which addresses have to be reconciled, and when?
//	holds.go      Who is a holder (rules 1 and 4)?
//	answers.go    How does this node answer (rules 2, 3, 5 and 6)?
package holders
