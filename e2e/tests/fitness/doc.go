// Package fitness tests that traffic goes to nodes that can deliver it, and that the status says
// what a client sees. Each test gives one node a fault, while clients use a layer 2 Service, a BGP
// Service and a pool of nodes. Herald runs with its default settings.
package fitness
