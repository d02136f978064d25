// Package signs finds the [fitness.Signs] of this node. Each check runs in its own goroutine, and
// writes its evidence on a [Board]. The package decides nothing: internal/fitness says what follows
// from a sign.
//
//   - board.go: who learns of a new sign.
//   - proxy.go: when kube-proxy is asked. proxyclient.go: how.
//   - rules.go: whether the node still has kube-proxy's rules. tracer.go: how that shows.
//   - api.go: whether the speaker learns of changes of Services and their endpoints.
//
// The speaker's watches stand for those of kube-proxy, which cannot be seen. So an API server that
// refuses only this speaker counts as lost. Behind a TCP proxy that goes on answering, or a
// firewall that drops only the packets to the API server, the speaker needs up to 10 s to notice a
// loss, and may overlook a change in that time.
//
// The check of the rules needs a LoadBalancer Service with a TCP port and a pod, and a next hop for
// its cluster IP, usually the default gateway. It tries only the oldest such Service of each IP
// family. If a speaker without the API server misses the deletion of that one, its node is unfit
// until it has the API server again.
//
// internal/speaker/podnetwork checks the way to the pods of other nodes.
package signs
