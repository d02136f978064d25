// Package fitness decides how well a node can deliver the traffic of a Service. Layer 2, BGP, the
// pools of nodes, the conditions and the plugin all ask [Compare]. The package is pure: callers
// pass the time.
//
// Whether a node is there at all is another question. [lb.Roster] says which nodes take part, and
// pings say which are alive.
//
// # Grades
//
//   - A [Fit] node gets clients.
//   - A [Doubtful] node keeps its clients, but attracts no new ones. That breaks no connection
//     within the drain time.
//   - An [Unfit] node loses its clients at once. That breaks the connections without a second
//     chance, so it needs evidence that new connections fail.
//
// Grades are relative. A sign counts against a node only if the same check works on another
// candidate, and the best candidates are always fit. So what all nodes suffer moves nothing, and
// the last node is never dropped. Only the signs of the address's own IP family count. A check that
// has no result, or has never had an answer, makes no node unfit.
//
// A node that reaches no other node has nobody to compare itself with: see [CutOff].
//
// # Signs
//
//	sign                              doubtful            unfit
//	the proxy is gone, or has stalled at once             when the Service changes in a way that breaks its old rules
//	the API server is lost            at once             the same
//	the proxy's rules are gone        -                   at once
//	the proxy has never answered      at once             -
//	no route to other nodes' pods     at once             -
//	the way to other nodes' pods      if it never worked  if it has failed, and another candidate reaches more of the Service's pods
//	no route to one node's pods       if another reaches  if the check of the pod network has failed, too; or if all pods are
//	                                  more pods           on nodes with NetworkUnavailable
//	NetworkUnavailable                at once             after [NetworkGrace], if the way to other nodes' pods has failed or has no route
//	the node's programs hang          -                   if the Service uses only the node's own pods
//
// NetworkUnavailable alone does not count against a node that reaches more pods than the others
// have routes to.
//
// A restarted speaker learns the bad signs of its node from the others. It cannot know which routes
// it had, so all routes of a doubtful node become the last choice. Without gossip, a speaker knows
// only its own signs. Over layer 2, only NetworkUnavailable then counts. Over BGP, so do a proxy,
// its rules and a pod network that have worked and have failed.
//
// # Files
//
//	evidence.go  What does one check show?
//	signs.go     What do all checks of a node show?
//	routes.go    To whose pods does a node lack the route?
//	node.go      What does an observer know about a node, and since when?
//	changes.go   Which changes of a Service break old rules?
//	checks.go    When does a sign matter, and when can a caller skip the comparison?
//	compare.go   Which grade follows?
//	findings.go  What are people told?
//	harm.go      Do the clients of a node fail, whether or not another node is better?
//	legacy.go    How do the speakers of MetalLB and of the last release judge?
//
// # Rare cases: Checks of the nodes
//
//   - If a network plugin spreads its routes by BGP and its agent is away on one node, the other
//     nodes drop their route to that node's pods after about two minutes. kubectl herald status and
//     the condition metallb.io/Announced then name that node. It may be the only one that still
//     reaches all pods. If so, it keeps or gets the layer 2 addresses, even with
//     NetworkUnavailable. With Calico's IPIP, it reaches only its own pods.
//   - A missing route alone makes no node unfit, because the default route may lead to the pods. So
//     connections of BGP clients fail until the plugin is back. A doubtful node keeps its layer 2
//     clients until the drain time ends, even if it reaches none of the pods. kubectl herald why
//     and the condition then say that some connections fail, and name that node. To move a client
//     at once, delete the address from its ARP or neighbor cache. Services with
//     externalTrafficPolicy: Local do not suffer.
//   - A missing route to the pods of one node counts after 5 s.
//   - If all nodes of a cluster are cut off from each other, all their routes are the last choice.
//     An address that a second cluster also advertises then moves there.
//   - A node that has lost kube-proxy's rules is only reported, and keeps its addresses, while any
//     speaker runs that does not check these rules.
//   - Beside MetalLB's speakers, only NetworkUnavailable counts over layer 2.
//   - A BGP route that is the last choice has the community GRACEFUL_SHUTDOWN, the origin
//     INCOMPLETE, a longer path than any asPathPrepend gives, and for internal routers the local
//     preference 0. A fixed preference on the router overrides that. kubectl herald why shows these
//     routes.
package fitness
