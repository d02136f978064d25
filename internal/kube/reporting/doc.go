// Package reporting keeps the objects up to date in which a process reports: its
// ConfigurationState, and the ServiceL2Statuses, ServiceBGPStatuses and BGPSessionStates of a
// speaker. The pod owns these objects. Each writer has a method Start, and its other methods do not
// wait for the API server. Package kube has the names and labels, which readers need, too.
//
//   - What is in a ConfigurationState? configurationstate.go writes it, nodereport.go adds the
//     report of the process, and probes.go takes the requests for probes. Like MetalLB, Herald
//     writes it by server-side apply, without a version.
//   - Where is a problem reported? [ProblemReporter] in problems.go logs it, records the event, and
//     passes it to the ConfigurationState.
//   - Where does a speaker report what it announces? servicestatuses.go and bgpsessionstate.go
//     describe the objects. statusobjects.go keeps them up to date, and statusstore.go sends the
//     requests.
//   - What if two speakers report the same Service? rivals.go
//   - What if a CRD or a permission is missing? watch.go
package reporting
