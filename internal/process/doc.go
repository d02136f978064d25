// Package process sets up what the controller and the speaker share, and knows nothing about load balancing. A program parses its [Flags],
// gets a controller-runtime manager from [Flags.Manager], adds its parts, and calls [Run].
//
//   - Which flags do both programs have? flags.go and tls.go
//   - Which endpoints does a process serve? manager.go. metricsauth.go checks who may read the metrics and the status page.
//   - What if the API server does not answer? internal/kube/transport
//   - How is a kind mapped to its resource? mapper.go
//   - How often does the garbage collector run? gc.go
package process
