// Package reach decides what "kubectl herald test" connects to, and what the answers mean. It
// tries the way of a client in three parts: the addresses of a Service, its port on each node, and
// each pod. Package connect opens the connections.
//
//   - In which order does a test run? See [Test].
//   - What is tried, and how often? See targets.go and endpoints.go.
//   - Which part is at fault? See verdict.go.
//   - When does an outage begin and end? See outage.go.
package reach
