// Package lb defines the value types that all parts of Herald exchange. They have no behaviour
// beyond methods such as String, Equal and Contains.
//
// The main types, in order from the configuration to the traffic of a Service:
//
//   - [Config] is what users configured: each [Pool] has address ranges, each [L2Advertisement] and
//     [BGPAdvertisement] says how some nodes announce these addresses, and each [Peer] is a router.
//     A [Problem] is an error in the configuration.
//   - [Service] is the part of a Kubernetes Service that Herald uses.
//   - [Decision] is the result of address assignment: the addresses of a Service, or the [Reason]
//     why it has none.
//   - [Layer2Verdict] and [BGPVerdict] say whether one node announces a Service, and why.
//   - [Announcement] is an address for which a node answers ARP and NDP, on some [Link]s.
//   - [Session] is a BGP session that a node should have, with all its [Route]s. [SessionState] is
//     the session's current state. A [BFDSession] watches the path to the router.
//
// Package lb imports no other package of Herald.
package lb
