// Package secondchance decides how a node passes TCP segments to other nodes, so that an open
// connection lives as long as its node and its pod. It is pure. internal/speaker/passing gives it
// the facts, and internal/filter/passing applies the result with nftables.
//
// A connection lives in the connection tracking of the node at which it has entered. After a move
// of the address, or a new hash of the router, its segments arrive at another node. There,
// kube-proxy would choose a pod anew, and the client would get a reset. Instead, the nodes form a
// ring, and pass such a segment on until one knows the connection. That node answers the client
// directly. After a lap without a taker, kube-proxy gets the segment.
//
//	planner.go  What does an update decide? Begin here.
//	groups.go   Which addresses share a ring, and on which links?
//	rings.go    Which nodes form it?
//	tunnel.go   Which nodes form it across routers?
//	hops.go     Which of them get segments and probes, and how long does a node wait for a silent one?
//
// # Rare cases: Second chance
//
//   - The ring skips a node that has been silent for longer than the wait. Its connections still go
//     on if their clients send nothing until it is back, and no node has noted them.
//   - Pings notice a silent node after its pause tolerance. A path between two nodes that fails
//     only for passed segments is noticed within 5 s. Segments that enter it meanwhile are lost,
//     and TCP repeats them.
//   - The rules of a node whose speaker is away stay as they are. If the next node dies meanwhile,
//     moved connections wait for the new speaker, or break after a minute.
//   - A node waits for a minute after its link was down, also for a node that has really died
//     meanwhile. If the link keeps its carrier and all nodes are silent, it waits for 10 s.
//   - While a node waits, no lost connection gets a reset from it, in any of its rings.
//   - A node that has lost its rules resets the moved connections that pass it, until the rules are
//     back or the others skip it. That takes 2 s after "nft flush ruleset", and up to 5 s after the
//     second chance is turned off there.
//   - More than 10,000 segments that no node knows, within a few seconds, count as a flood, also if
//     a dead node has had so many busy connections. Moved connections that send in the next 10 s
//     break.
//   - A node that has lost the pod network is skipped, so its moved connections get a reset, also
//     those to its own pods. If all programs of a node hang, its moved connections wait for a minute.
//   - If clients arrive on a bridge, a lost connection that kube-proxy gives to a dead pod gets its
//     reset only when TCP repeats the segment.
//   - A node that an advertisement no longer selects leaves the ring at once.
//   - In the tunnel, a moved upload hangs if the network drops both fragments and "packet too big",
//     and the pods' MTU is that of the nodes. Between IPv6 addresses, the second is enough for a
//     connection that is older than the tunnel.
//   - Without the tunnel, a link needs an address in a subnet that it shares with the other nodes, of the same IP
//     family as the Service's address. A /32, a /128 or a link-local address is not enough.
//   - A client more than 32 routers away may miss some nodes of a large ring.
//   - A node without the rules answers each probe with an ICMP error to 192.0.2.112 or 2001:db8::112,
//     which goes to its default gateway.
//   - Silent clients get no reset after a shutdown without a drain if the node's network stops before
//     its filter, or if the next two nodes of its ring go at the same time. Nor do they behind a
//     firewall that drops segments outside the TCP window, such as pf. Nor do they if a reload of
//     the firewalls has deleted the notes in the last minute.
//   - If a client reuses the ports of a closed connection that another node still tracks, the new one
//     survives a move. With sequence numbers that happen to fit the old one, as from another machine
//     behind the same NAT router, it can wait for 2 minutes, and then get a reset.
//   - A firewall on the nodes that denies only some ports or clients is not noticed. The moved
//     connections that it denies hang.
//   - On a bridge, flooded segments are kept from kube-proxy for 10 s, and again after 15 s without
//     any. A second gap of the owner's cable in between breaks connections. A node that is a virtual
//     machine on the bridge of another node is not in the ring.
//   - On a kernel without nft_dup, a ruleset that "nft list ruleset" has saved does not load. Delete
//     the tables herald-second-chance from the file.
//   - With kube-proxy in iptables mode, a stray ACK from outside loadBalancerSourceRanges gets a reset.
package secondchance
