// Package upgrade checks that users may skip releases. It builds the programs of each released
// commit, and runs them on light nodes. It requires root and the programs of "make build":
//
//	go test -tags e2e ./tests/upgrade
package upgrade
