// Package simulator runs the real [ownership.Machine] of 2 to 5 nodes under a virtual clock, injects faults, and checks what clients can observe.
// A seed determines a [Scenario] and everything that happens in it. If a scenario violates an invariant, [Shrink] removes the faults that do not
// matter, and [Story] tells what is left.
//
// # Invariants
//
//  1. If a working candidate is reachable, a client's cached MAC address leads to a node that forwards, within the detection time plus one burst.
//  2. A broadcast request gets an answer that leads to such a node, except during detection.
//  3. No planned move breaks a connection within the drain time, except the termination of a local pod. No restart of a speaker, and no pause
//     within a node's tolerance, changes a cached MAC address.
//  4. A failure changes a cached MAC address only if it hits a holder of the address, or the holders are uncertain.
//  5. After the faults and the drain time, all clients use the first-ranked node, and only that node says that it announces.
//  6. A node that no client can reach does not say that it announces an address.
//  7. The controller takes out the pods of a node that loses power in a healthy cluster, and never those of a node that works.
//  8. Speakers report no conflict with a node or a proxy, find no unused address in use, and defend an address at most once in 10 s.
//  9. A probe finds the address of another machine, and the owner reports a machine that takes the address of a Service.
//
// # What is simulated
//
// Switches, packet loss, delays, memberlist, the API server, kube-proxy, other machines, the sockets of package layer2, and the clients: a Linux host that checks
// its cache with unicast requests, and a router that never does. A connection exists only in the connection tracking of one node, so it breaks
// when its client gets the MAC address of another node. A speaker of the previous release is a Machine that neither sends nor receives a run or
// a State. The lab tests the real one.
//
// While nothing has happened for a while, timers fire late, as on a busy machine. That saves most ping rounds.
package simulator
