// Package gobgp tests internal/bgp against GoBGP's server over loopback addresses, without root. It
// also compares the cost of Herald's BGP sessions with the cost of sessions in that server. The
// package is in the e2e module to keep the dependencies of the server out of Herald's go.mod.
package gobgp
