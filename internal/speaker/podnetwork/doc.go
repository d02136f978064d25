// Package podnetwork checks the way from this node to the pods of other nodes.
//
// With many network plugins, a node has an address of its own inside the pod network: that of its
// tunnel, or of the bridge of its pods. A ping of that address takes the way of the pods' packets,
// but no pod gets it, and no NetworkPolicy applies. One answer of any node proves that this node's
// end works. A missing answer counts only if the same node answers on its ordinary address, and if
// a TCP connection through the pod network gets no answer either: a firewall may drop only pings.
// Each IP family is checked by itself. As long as nothing has answered, the evidence says whether
// the node has routes to those pods.
//
// One answer says nothing about the pods of the remaining nodes. So a second check, which sends
// nothing, names the nodes whose route is missing.
//
//   - peers.go: which addresses can be pinged?
//   - family.go: when are they pinged, and what do the answers show?
//   - check.go: the loop. knock.go: the TCP connections.
//   - missing.go: which routes are missing? routecheck.go: when are they read?
//   - cluster.go and routes.go: where do the nodes and the routes and tunnels come from?
package podnetwork
