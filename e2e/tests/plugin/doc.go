// Package plugin tests "kubectl herald" in a real cluster: what its commands print in the states
// that operators ask about, and whether its predictions come true. The tests require root and the
// programs of "make build":
//
//	go test -tags e2e ./tests/plugin
//	go test -tags e2e -timeout 30m -run TestPlanMatchesTheCluster ./tests/plugin -changes 50 -seed 3
package plugin
