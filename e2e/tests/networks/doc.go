// Package networks contains the end-to-end tests of layer 2 on nodes with two networks. Gossip and
// the API server use the first network. The tests check which nodes can announce an address of the
// second network, and what clients notice when a node loses that network. They print durations but
// do not check them. Two tests use other clusters: one with two racks, and one without IPv4. All
// tests require root and the programs of "make build":
//
//	go test -tags e2e ./tests/networks
package networks
