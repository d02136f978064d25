// Package simulator runs the real [ownership.Machine] of 2 to 5 nodes under a virtual clock,
// injects faults, and checks what clients can observe. A seed determines a [Scenario] and
// everything that happens in it. If a scenario violates an invariant, [Shrink] removes the faults
// that do not matter, and [Story] tells what is left. The tests replay such scenarios from files in
// testdata.
//
// # Invariants
//
// What is demanded depends on the situation: planned changes, one fault, or several. promises.go
// has the times.
//
//  1. If a working candidate is reachable, a client's cached MAC address leads to a node that
//     forwards. After one fault, each failover is timed.
//  2. A broadcast request gets an answer that leads to such a node.
//  3. No planned change breaks a connection through a working node within the drain time.
//  4. No single fault does.
//  5. After the faults and the drain time, all clients use the first-ranked node, and only that
//     node says that it announces.
//  6. After one fault, a node that no client can reach does not say that it announces an address.
//  7. The controller takes out the pods of a node that loses power, if enough witnesses are there,
//     and never those of a node that works.
//  8. Speakers report no conflict with a node or a proxy, find no unused address in use, and defend
//     an address at most once in 10 s.
//  9. A probe finds the address of another machine, and the owner reports a machine that takes the
//     address of a Service.
//  10. Of two speakers that hear each other, only one answers broadcast requests, also while faults
//     last.
//  11. In the end, no candidate announces two addresses of a Service more than another.
//
// A failed check passes only by an entry in the table of exemptions. The fixed seeds, 1 to 1,000,
// may violate an invariant only if knownfailures_test.go lists them. New seeds may do so at the
// rate that newseeds_test.go states.
//
// # Prices
//
// After several faults, the invariants permit much. So a [Tally] also sums up the [Prices] that
// clients pay. testdata/prices.txt records those of the fixed seeds. Without -short, a test fails
// if one of them rises by a tenth.
//
// Other delays alone can move the small prices of planned changes by a tenth. So compare more
// seeds before and after a change of a rule, and only then record the new prices:
//
//	make prices SEEDS=5000
//	make record-prices
//
// One core runs about 600 seeds a minute. Those with queues take the longest.
//
// # What is simulated
//
// Switches, packet loss, queues, memberlist, the API server, the rules of kube-proxy, the pod
// network, the checks of a speaker with the real [fitness.Sensor], other machines, the sockets of
// package responder, and the clients: a Linux host that checks its cache with unicast requests, and
// a router that never does. A connection exists only in the connection tracking of one node, so it
// breaks when its client gets the MAC address of another node. An older speaker stands for one of
// MetalLB. It is a Machine that neither sends nor receives an incarnation, signs or a State. It
// imitates MetalLB's election, but still pings. The lab tests the real speaker of the last release.
//
// While nothing has happened for a while, timers fire late, as on a busy machine. That saves most
// ping rounds.
//
// # Files
//
//	scenario.go       What does a seed stand for, and how is a scenario shrunk?
//	file.go           How is a scenario stored?
//	faults.go         What can happen to nodes, networks, speakers and the configuration?
//	programfaults.go  What can happen to kube-proxy, the API server, the pod network and pods?
//	world.go          How does time pass, and which frames get through?
//	queues.go         How long do they wait on a busy link?
//	addresses.go      Who has which address?
//	forwarding.go     Does a node bring packets to the pods?
//	speaker.go        How does a speaker start, step and stop?
//	signs.go          What do its checks show?
//	gossip.go         What does memberlist notice, and when?
//	responder.go      Which answers and gratuitous frames does a speaker send?
//	cluster.go        What is in the API server?
//	several.go        What if a Service has several addresses?
//	clients.go        What do clients have in their caches?
//	promises.go       What is promised in this situation, and within which time?
//	invariants.go     Do the addresses keep these promises?
//	prices.go         Which connections break, and how long are clients dark?
//	failovers.go      Does a failover keep its promised time?
//	exemptions.go     Which failed checks pass, why, and at which cost for clients?
//	limits.go         When do the longer exemptions apply?
//	tally.go          What has been checked?
//	controller.go     Whose pods are taken out (invariant 7)?
//	strangers.go      Which other machines answer, and are they found (invariants 8 and 9)?
package simulator
