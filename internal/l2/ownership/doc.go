// Package ownership decides which addresses a node answers for over layer 2, with which MAC address, and when clients have to be moved. It has no
// goroutines, locks, clocks or sockets: [Machine.Step] takes the time and [Event] values, and returns [Actions]. ARCHITECTURE.md has the rules,
// and the package simulator checks them from the side of the clients.
//
// Each file answers one question:
//
//	links.go     Which links of this node work?
//	self.go      What does this node tell the others about itself?
//	paths.go     Which nodes and hosts are pinged?
//	rounds.go    Which of them have stopped answering?
//	arppings.go  How often may a ping be an ARP frame?
//	speakers.go  Which speakers run?
//	standing.go  So which nodes are candidates, and which nodes forward packets?
//	services.go  Who owns each address? Package plan ranks the candidates.
//	labels.go    Where do Nodes and Services come from if there is no cluster?
//	holds.go     Whose MAC address do clients have, and whose should they get?
//	exchange.go  What do the other speakers know about that?
//	start.go     What does a new speaker assume if nobody knows?
//	conflicts.go What does package conflict need to know?
//	witness.go   Which dead nodes does this speaker report to the controller?
package ownership
