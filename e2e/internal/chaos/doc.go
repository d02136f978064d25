// Package chaos injects random faults into a cluster while simulated users create, change and
// delete Services. It checks that Herald keeps its guarantees.
//
// Faults come in rounds. In each round one to four faults happen at the same time and are repaired.
// Then the users pause. The program waits until the cluster is stable, and checks the objects in
// the API server against the ARP and NDP replies on the LAN and against the routes of a BGP router.
// The checks share no code with Herald.
//
// The seed determines the faults and their order, so a run can be repeated. It does not determine
// the timing of the programs.
package chaos
