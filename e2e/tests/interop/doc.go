// Package interop tests Herald's BGP sessions with widely used routers: FRR, BIRD, GoBGP, OpenBGPD
// and ExaBGP. Only TestPages needs a cluster. In the other tests, the speakers of package bgp run
// in the network namespaces of a lab.
//
//   - matrix_test.go: each capability with each router. The result is a table in the documentation.
//   - pages_test.go: the router configurations from the documentation, through the faults in
//     faults_test.go.
//   - weights_test.go: routers spread connections by weight.
package interop
