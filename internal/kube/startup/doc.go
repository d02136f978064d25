// Package startup connects the controller and the speaker with Kubernetes. A program gets a
// controller-runtime manager from [Options.Manager], adds its parts, and calls [Run].
//
//   - Which endpoints does a process serve? manager.go
//   - Who may read the metrics and the status page? metricsauth.go
//   - What if the API server does not answer? internal/kube/transport
//   - How is a kind mapped to its resource? mapper.go
package startup
