// Package echo answers ping for the addresses that this node announces, if their pool has answerPing.
//
// The kernel does not answer: these addresses are on no link, or kube-proxy in IPVS mode rejects
// the request. The [Responder] sends the reply to the machine that has delivered the request.
// Package icmptap reads and sends the packets, and limits their rate.
//
//   - services.go: which addresses does a Service want answered, and for whom?
//   - table.go: is it this node's turn to answer a request?
//   - responder.go: what is the reply?
package echo
