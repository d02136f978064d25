// Package report is the protocol between the speakers and the controller. It converts between
// ConfigurationStates and Go values, and no other package looks at these fields or parses these
// conditions. It is pure: internal/kube reads the objects, and its package reporting writes them.
//
// A speaker describes its node in status.node of its own ConfigurationState. The controller and the
// plugin read that as a [Node]. In the other direction, the controller writes a request for a probe
// into spec.probe, and the speaker answers in its report. The controller describes itself in
// status.controller, which the plugin reads as a [Controller].
//
// # Contract
//
//   - Encoding cuts each list to the limit in the CRD, so that the API server never refuses a report.
//   - Decoding skips an invalid entry and names it in [Node.Unread], which the controller logs.
//   - A new [Version] only adds fields. To change what a field means, add another one, and fill
//     both for as long as the older release can run beside the newer. So a reader uses all fields
//     that it knows of a newer report, and says in [Node.Unread] that there may be more.
//   - Conditions repeat the report for people. Only the messages of problems are read from them.
//   - Without status.node, the speaker counts as running, and nothing is known about its node. That
//     is the case for MetalLB, for early releases, and while the CRD is older than the programs.
//
// # Files
//
//	node.go        What does a speaker report?
//	encode.go      How does a Node become status.node, and what are the limits?
//	decode.go      How does a status become a Node?
//	conditions.go  What do the conditions say?
//	controller.go  What does the controller report?
//	request.go     How does a request for a probe travel?
//	legacy.go      How are missing guards read without status.controller?
//
// To add a fact, add it to [Node] and to api/v1beta1/nodereport.go, convert it in encode.go and
// decode.go, and raise [Version].
package report
