// Package ownership decides which addresses a node answers for over layer 2. It has no goroutines,
// locks, clocks or sockets: [Machine.Step] takes the time and [Event] values, and returns
// [Actions]. Package driver connects it with the world, and package simulator checks it from the
// side of the clients.
//
// The Machine passes values through parts that each have their own state:
//
//	liveness ─View─► grading ─Grades─► plan ─Situation─► holders ─► answers and bursts
//	who is alive     how fit are they  who is elected    who has clients
//
// Only [liveness.Demand] goes back: it says how many pings the addresses need. The Machine itself
// keeps the Services with their elections, and the advice for speakers without the API server. Such
// a speaker owns what another speaker tells it, until it has caught up.
//
// # Files
//
// Step is in machine.go, its inputs in events.go, and its results in actions.go. Each other file
// answers one question:
//
//	messages.go    What do speakers send each other?
//	view.go        What does the election know about the nodes?
//	services.go    Who owns each address? Package plan ranks the candidates.
//	advice.go      What does a speaker do without the API server?
//	situations.go  Which nodes can serve the clients of an address?
//	start.go       Which holders does a new speaker assume without a snapshot?
//	verdicts.go    Which Services does it report as announced?
//	takeovers.go   Which moves does it report, and with which reason?
//	payloads.go    Where do Nodes and Services come from if there is no cluster?
//	conflicts.go   What does package conflict need to find other machines that use the addresses?
package ownership
