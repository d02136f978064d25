// Package racks contains the end-to-end test of one BGPPeer for two racks, each with its own router
// and AS number. The nodes find their routers and their AS numbers themselves. The test requires
// root and the programs of "make build":
//
//	go test -tags e2e ./tests/racks
package racks
