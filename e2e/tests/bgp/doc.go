// Package bgp has the end-to-end tests of Herald's BGP mode with FRR, BIRD and scripted routers.
// The tests check the sessions and routes in the routers, and the connections of clients behind the
// routers.
package bgp
