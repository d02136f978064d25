// Package rounds is the main loop of the speaker. A round takes what has changed in Kubernetes and
// on the node's links, passes it to layer 2, and decides which routes this node advertises over BGP.
//
// All inputs are in memory, and the reporter works in the background, so a round does not wait for
// the API server. Layer 2 decides in the goroutine of its driver, so a failover never waits for a
// round. Changes that arrive during a round are handled together in the next. The change of a
// Service causes a decision about that Service only; a change of the configuration, a Node or a
// link causes one about all Services.
//
//   - loop.go: what a round does, and how often rounds run. Begin here.
//   - changes.go: what has changed since the last round.
//   - informers.go: which changes in Kubernetes start a round.
//   - inputs.go: the configuration, the Nodes and the links, as a [plan.View].
//   - services.go: the Services of a round.
//   - decisions.go: the BGP verdict about each Service, and the resulting routes.
//   - grading.go: what the fitness of this node for a Service depends on.
//   - drain.go: how long an excluded node still advertises.
//   - ready.go: when a rolling update may continue with the next node.
package rounds
