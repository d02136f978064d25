// Package liveness is the failure detector for links, nodes and speakers. It has no goroutines,
// locks, clocks or sockets, and knows no Services. Its result is a [View]. A step of the [Tracker]
// is: Begin; Handle or Receive for each event; EndEvents; UpdateOthers and UpdateSelf if the View is
// out of date; Finish.
//
// # The health of a node
//
// Is its speaker up (it is a candidate), and does its kernel forward (it can stay a holder)?
//
//   - Pings test the kernel, on each link. A speaker watches the next two nodes by name: it pings
//     them once in Config.Interval, or less often at rest. After a miss, it asks all speakers to
//     ping the suspect. A path fails after ten misses and the node's pause tolerance, unless
//     another speaker gets replies. A path that has never replied cannot fail. A path through a
//     tunnel gets Config.RestartTime while its node replies on Ethernet.
//   - Gossip shows whether a speaker runs, and in which networks. Its end shows sooner by a leave
//     message, a closed connection or missed probes. While this node's gossip link fails, missing
//     speakers are presumed alive, and a gratuitous frame of another node takes the address.
//   - A link of this node is blocked until somebody replies on it, because a switch port may drop
//     everything for 30 s. It is cut off if the other nodes reply only on other links.
//
// A node answers for its addresses before it publishes the network, and for a moment after it has
// lost them: an overlap is harmless, but a gap is an outage.
//
// Predicates such as isCutOff set no timers. If the result depends on time, callers use recheckAt.
//
// # Times
//
// Each time has to be longer than the one in the third column. times.go defines them, and a test
// compares them with this table. The pause tolerances are in messages.go.
//
//	name              value  longer than       what it is for
//
//	DefaultTolerance  250ms  -                 a queue moves no client; a State is repeated after it
//	VirtualTolerance  1s     DefaultTolerance  nor does the pause of a virtual machine
//	MaxTolerance      30s    VirtualTolerance  no node can delay its failover without end
//	dampedTolerance   1s     DefaultTolerance  the next hiccup moves nothing; it also spaces suspicions
//	dampingTime       1m     dampedTolerance   a false alarm or a refuted miss is remembered that long
//	isolationTime     2s     DefaultTolerance  a node that hears nobody, or was paused, doubts itself
//	filteredTime      6s     -                 gossip sees a failure by then, or a firewall drops pings
//	holdDownTime      3s     recoveryTime      a path that is back waits for a State before it counts
//
//	slowInterval      100ms  -                 spaces the rounds if Config has no interval
//	maxRestInterval   200ms  -                 rest does not hide a cut-off link, which has no tolerance
//	idleInterval      1s     -                 without pings, a late timer still shows a pause
//	fastPingTime      500ms  DefaultTolerance  fresh replies show a cut-off link, then a failed path
//	hostInterval      5s     -                 a host gets few pings while nodes reply
//	sampleTime        4s     maxRestInterval   a sample has enough replies to show loss, even at rest
//
//	probeInterval     500ms  probeRetry        a hung speaker is found at little cost
//	probeRetry        40ms   -                 ten missed probes take less than one probeInterval
//	stateWait         1s     DefaultTolerance  a new speaker waits for three attempts to send a State
//	maxRetry          4s     DefaultTolerance  caps the backoff of a State without an acknowledgement
//	rejoinTime        7s     holdDownTime      gossip may need that long to find a reachable speaker
//
//	renewalTime       50ms   -                 a DHCP client may remove an address for a moment
//	removedTime       10s    renewalTime       others may still ping a former address of this node
//	recoveryTime      1.5s   -                 a link is not used until the kernel reaches its neighbors
//	blockedTime       35s    longGap           nor while its switch port may drop all packets
//	switchTime        1m     blockedTime       the ports of a switch return one after another
//
//	reportTime        1m     -                 a report lasts until Kubernetes sees the failure itself
//	longGap           10s    -                 tells a limit on pings from the restart of a switch
//	minFlapDelay      2s     -                 a node that returns without a reboot is reported later
//	maxFlapDelay      32s    minFlapDelay      each such return doubles the delay, up to this
//	flapResetTime     10m    maxFlapDelay      a node without failures starts over
//
// # Files
//
// The step is in tracker.go, its inputs in events.go, and its results in view.go, status.go and
// actions.go. messages.go has what speakers send each other.
//
//	links.go     Which links of this node work?
//	self.go      What does this node publish about itself?
//	paths.go     Which nodes and hosts are pinged?
//	rounds.go    Which of them have stopped replying?
//	tolerance.go How long may a node or its speaker be silent?
//	loss.go      Which paths steadily lose some pings?
//	pace.go      How many pings does that need at rest?
//	arppings.go  How often may a ping be an ARP frame?
//	speakers.go  Which speakers run?
//	health.go    So which nodes are candidates, and which nodes forward packets?
//	sync.go      When do two speakers exchange their States?
//	resync.go    When must a node send no gratuitous frames after a partition or pause?
//	start.go     When does a new speaker know enough about the others?
//	witness.go   Which dead nodes does this speaker report to the controller?
//	macs.go      Which node has a MAC address?
//
// # Rare cases: Failure detection
//
//   - A rack that is cut off takes over layer 2 addresses on its side. After the repair, kubectl
//     herald failovers lists these moves, although the owner has served its clients all along.
//   - A node waits up to 37 s after its link is back, if nobody answers pings on that link.
//   - On an interface without an address, enable IPv6: without a link-local address, an isolated
//     switch port takes about a second to notice, and only if the sysctl arp_ignore is 0.
//   - Pings and gossip have the class CS6, like BGP and BFD. A switch that prefers this class lets
//     them pass its queues, but Herald does not depend on that.
//   - One node with a pause tolerance of 0 s makes all speakers take a short queue for a fault of
//     their own link, which can delay a failover by 30 s.
//   - While the VPN of its InternalIP restarts, a node that answers pings in the LAN keeps its
//     clients, and its pods stay ready. If the pod network uses the VPN, too, connections to pods
//     across it wait or fail meanwhile. With externalTrafficPolicy: Local, a Service whose last pod
//     moves to a node without its VPN may not answer until the VPN is back.
//   - A VPN with an Ethernet interface (TAP) counts as a cable, and nodes outside the LAN see only
//     the VPN. In both cases, only the pause tolerance protects the node.
//   - With a low --l2-frame-limit, an isolated port on an interface without addresses and IPv6
//     takes a few seconds to notice.
//   - If a node gets another address, other nodes announce its Services for about a minute, until
//     Kubernetes knows the new address and the speaker has restarted. If the kubelet runs with
//     --node-ip, change that flag and restart the kubelet.
//   - A speaker can publish about 15 networks, those of pools first. An event on the Node lists the
//     omitted ones. Add unused interfaces to metallb-excludel2, or select the nodes.
//   - In a network with only two nodes, a third host, such as the router, must answer pings.
//     Otherwise, clients may be cut off while a switch port fails with its link up.
package liveness
