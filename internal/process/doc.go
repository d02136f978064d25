// Package process sets up what the controller and the speaker share. It knows nothing about load
// balancing, and leaves the API server to internal/kube/startup.
//
//   - Which flags do both programs have? flags.go and tls.go
//   - How often does the garbage collector run? gc.go
package process
