// Package layer2 contains the end-to-end tests of ARP and NDP: which node announces an address on
// which links, what it sends, and which node takes over when nodes, speakers, links or gossip fail.
// The tests require root and the programs of "make build":
//
//	go test -tags e2e ./tests/layer2
package layer2
