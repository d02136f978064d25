// Package racks contains the end-to-end tests on the lab's fabric: the page "Racks" as printed, what
// clients behind the spine see during changes and faults, and nodes that find their routers and
// their AS numbers themselves. The tests require root and the programs of "make build":
//
//	go test -tags e2e -timeout 1h ./tests/racks
package racks
