// Package config compiles the objects that users write into an [lb.Config], and reports what is
// wrong with them.
//
// An invalid object is not used, and affects only the objects that refer to it. If two objects
// conflict, the older one is used and the newer one is invalid. A valid advertisement that
// conflicts with one pool still applies to its other pools. Adding a pool therefore never withdraws
// routes or resets a session. Likewise, a BGPPeer or BGPAdvertisement that conflicts with another
// on some nodes still applies to its other nodes.
//
// A [Keeper] also keeps the last valid version of an object in use until the object is corrected or
// deleted. If two objects conflict, the Keeper prefers the object that is already in use.
//
// The package is pure: it has no clock, logger or client. The controller, its webhook, the speakers
// and the plugin all call it, so they agree on what is valid. The controller stores what the others
// cannot compute in the status of the objects, and all processes read it from there.
//
// # Where to look
//
//   - What goes in, and in which order is it compiled? [Objects] and [Parse] in parse.go. report.go
//     collects the problems.
//   - What is valid? Each kind has a file: pool.go, l2advertisement.go, bgpadvertisement.go,
//     peer.go, bfdprofile.go and community.go. pernode.go has the fields of a BGPPeer that each
//     node fills in, and duplicatepeers.go finds peers with the same router. range.go parses
//     address ranges, and poolprefixes.go checks a BGPAdvertisement against a pool.
//     communityroom.go checks that the communities of a route fit into an UPDATE.
//   - How does an object find the objects and Secrets that it names? references.go. password.go has
//     the notices about passwords.
//   - Which names refer to nothing? dangling.go. unused.go lists the invalid objects that a Service
//     may be waiting for.
//   - Which version is used while an object is invalid? keeper.go decides, and lastvalid.go reads
//     and writes status.lastValid.
//   - Which addresses does the cluster need for itself? clusteraddresses.go and podranges.go. Parse
//     marks them in each pool.
//   - Why may a valid pool not work? [Objects.CheckPools] in poolcheck.go. poolreach.go compares a
//     pool with the networks of the nodes.
//   - What does a pool with nodeAddresses contain? nodepool.go builds it from the reports of the
//     speakers.
//   - Which addresses does the service proxy rule out? See ipvs.go.
//   - Which network does a pool with followNetwork use? follow.go chooses the network, and
//     followlinks.go its link on each node. The leader writes the choice into the status of the
//     pool (found.go). All processes read it from there, and get ordinary ranges.
//   - What else is in the status of a pool? The addresses of deleted Services (reservations.go) and
//     those in quarantine (quarantine.go).
//   - Which nodes take part? roster.go builds an [lb.Roster] from the reports of the speakers.
//
// # Adding a field to IPAddressPool
//
// Change the type in api/v1beta1, and run "make generate manifests chart reference". Add the field
// to [lb.Pool], parse it in pool.go, and use it in package ipam.
//
// # Rare cases: Pools and invalid objects
//
//   - The last valid version of a BGPPeer has no password. A restarted speaker uses the password of
//     the current spec, and has no session while a passwordSecret is missing.
//   - A version of more than 512 KiB is not stored. After a restart, Herald ignores the invalid
//     object until you correct it.
//   - The webhook and doctor warn about pools that overlap the addresses of pods. If the network
//     plugin ignores the podCIDRs of the Nodes, they may miss some networks of pods.
//   - The field allowClusterAddresses lets a Service have the address of a machine. With kube-proxy
//     in IPVS mode, or the service proxy of kube-router, nodes would lose the machine that has the
//     address. There, the field permits no machine's address, except that of a cluster's only node.
//   - A pool with followNetwork follows one network. If several networks match, the pool prefers
//     the interface with the node's address or default gateway, and stays with its choice. Its
//     condition AddressesFound names the other networks. To choose one, narrow the field "within",
//     or set "interface" beside it. Interfaces in the ConfigMap metallb-excludel2 do not count.
//   - You may apply objects in any order, so Herald accepts a name whose object is missing. kubectl
//     apply, the condition Valid and the plugin say which name it is. Ignore the warning if the
//     object comes later in the same file. Meanwhile, an advertisement or a pool works for its
//     other names. A missing BFDProfile, Secret or community alias makes the object invalid.
//     kubectl apply cannot warn about a Secret.
//   - Thousands of objects take minutes to apply if they cause warnings or use ipAddressPoolSelectors.
//     Dry runs, as in plan, store nothing, so hundreds of changes use up the webhook's CPU time.
//   - While both pools and new Services arrive many times a second, Services can wait for a pause.
//   - If an invalid object has no last valid version, its Services show the reason
//     ConfigurationError.
package config
