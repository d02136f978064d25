// Package apiaddress decides which control-plane nodes may own the address of the Kubernetes API
// server. It is pure. Package member is the program.
//
// For package ownership, the address is a Service with externalTrafficPolicy Local, and the API
// servers are its endpoints. There is no cluster that could list them, so each member publishes its
// [State], and [Inputs] builds the Service from all states. A State holds the result of the local
// /readyz, and a term that grows with each takeover. A member holds an election only with a permit
// from its [Watch].
//
// Unlike the address of a Service, this address never moves back to a node that has recovered: each
// move breaks the watches of all kubelets. It also stays while no API server is ready, as long as
// that of the owner runs or no other does.
//
//	election.go  Which members are candidates?
//	watch.go     Does a machine outside gossip answer for the address, and who gives way?
//	status.go    What does a member tell the plugin?
//	ports.go     Which ports does a member use?
package apiaddress
