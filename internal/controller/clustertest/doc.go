// Package clustertest is the fixture for the tests of the control loops: an API server in memory
// (cluster.go), which collects events (events.go), and objects for it (objects.go). It knows no
// control loop. The tests of each package start what they need.
package clustertest
