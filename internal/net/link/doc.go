// Package link watches the network interfaces of this node. After each change that package
// linkevents reports, it reads all links and addresses again. It then decides which links can be
// used to announce addresses. It needs no privileges.
//
//   - watcher.go: [Watcher] has the current links, and signals when the usable links change.
//   - snapshot.go: turns the kernel's lists into links, and says why a link is not usable.
//     excludes.go parses the patterns of excluded links.
//   - neighbors.go: reads gateways and other machines from the kernel's tables.
//   - gateways.go: reads the default routes, for BGP peers that the node finds itself.
//     gatewaywatch.go says when to read them again.
//   - unsteady.go and paravirtual.go: recognize wireless links, tunnels and the links of virtual
//     machines.
package link
