// Package plan decides what a node announces, and explains why a Service is not announced. Every
// speaker decides for itself. The speakers agree because they use the same data.
//
// The package is pure: it has no clock, logger or client. [New] takes a [View], which is what one
// node knows, and returns a [Planner]. The controller and the plugin build a View too, so their
// explanations follow the same rules as the speakers' decisions.
//
// # Layer 2
//
// [Planner.Layer2] chooses one owner for each address:
//
//  1. The candidates are the nodes that have a live speaker and that an L2Advertisement selects
//     (layer2.go, advertisements.go). The Service needs a serving endpoint. With
//     externalTrafficPolicy Local, a candidate needs one on its own node.
//  2. If some candidates are connected to the network of the address, the others drop out (reach.go).
//  3. election.go ranks the remaining nodes, and the first one is the owner. The first criterion is
//     the grade that package fitness gives them (fitness.go, legacy.go). The last one is a hash of
//     the node's name and the election key. The key is the first address of the Service. If
//     Services share an address, the oldest one supplies the key.
//  4. spread.go puts several addresses of one family on different nodes. It follows the homes that
//     the controller gets from [Planner.Homes].
//
// Package l2/ownership decides when clients move to the owner.
//
// # BGP
//
// There is no election: each node that may advertise an address advertises it.
//
//  1. [Planner.BGP] returns the routes of one Service, each with its peers (bgp.go). With
//     externalTrafficPolicy Local, a node whose endpoints all terminate marks its routes as the
//     last choice. communities.go leaves out the routes that do not fit into an UPDATE.
//  2. [Planner.GradedBGP] applies the grade of the node (fitness.go). A doubtful node leaves its
//     routes as they are, and adds new ones as the last choice. An unfit node marks all as the last
//     choice, or withdraws them. The plugin calls [Planner.ObservedBGP].
//  3. [Weights] holds back small changes of the routes' weights.
//  4. [Routes] merges the routes of all Services, so that each prefix has one route. Package bgp
//     sends the result.
//  5. [FindRouters] gives a peer with defaultGateway a session for each gateway of the node
//     (gateways.go).
//  6. [Planner.Turns] says when the node restarts its sessions after an edit of a peer (turns.go).
//
// # Other questions
//
//   - Why does no node announce a Service? unannounced.go. Why does a certain node not announce it?
//     explainnode.go.
//   - Which Services share an address? addressindex.go.
//   - Can a former owner still serve its clients, and for how long may it? loss.go.
//   - Which Services need a new election after a failure? reelection.go.
//   - Which nodes get the ICMP error "packet too big" for an address? relay.go.
//   - Which node probes an address for conflicts, and on which links? probes.go.
//
// The directory scenarios has examples: manifests go in, and a readable plan comes out.
package plan
