// Package reporter tells users and the controller what this node announces, and what is wrong with
// it: in the log, events, status objects and metrics. The controller turns the ServiceL2Statuses
// and ServiceBGPStatuses of all nodes into the condition metallb.io/Announced of a Service.
//
// No method waits for the API server. [Reporter.AddLayer2] and [Reporter.AddBGP] only queue their
// results, and [Reporter.Start] reports them in its own goroutine, so that the next decision does
// not wait for logs and events.
//
//   - reporter.go: what is reported about a result, and in which order.
//   - durations.go: how long a failover and the first announcement of a Service took.
//   - announced.go: the metric of the announced addresses.
//   - contests.go: who else keeps changing the status objects of this node.
package reporter
