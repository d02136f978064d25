package lb

import "strings"

// ReasonGroup holds the reasons that answer one question of an operator.
type ReasonGroup struct {
	Title string
	// Where lists the events, conditions, status fields and metrics that show these reasons.
	Where   string
	Reasons []ReasonInfo
}

// ReasonInfo explains a Reason to an operator.
type ReasonInfo struct {
	Reason Reason
	// Meaning and Remedy are one sentence each: what happened, and what to do about it.
	Meaning, Remedy string
}

const nothingToDo = "Nothing to do."

// Reasons explains every Reason. The troubleshooting documentation is generated from this list.
func Reasons() []ReasonGroup {
	return []ReasonGroup{
		addressReasons, conflictReasons, sourceReasons, announcementReasons, takeoverReasons,
		deadPodReasons, sessionReasons, configurationReasons,
	}
}

// Explain returns the explanation of a reason. It accepts the spellings of events, logs and
// conditions. The result is empty for unknown reasons.
func Explain(reason string) ReasonInfo { return explanations[normalized(reason)] }

var explanations = func() map[string]ReasonInfo {
	out := map[string]ReasonInfo{}
	for _, group := range Reasons() {
		for _, info := range group.Reasons {
			out[normalized(string(info.Reason))] = info
		}
	}
	return out
}()

// normalized maps the spellings of a reason in events, logs and conditions to the same text.
func normalized(reason string) string { return strings.ToLower(strings.ReplaceAll(reason, " ", "")) }

var addressReasons = ReasonGroup{
	Title: "Addresses of a Service",
	Where: "events and condition metallb.io/AddressAssigned of the Service; metric metallb_allocator_services_waiting",
	Reasons: []ReasonInfo{
		{IPAllocated, "The Service was assigned an address.", nothingToDo},
		{IPKept, "The Service keeps the address that it has.", nothingToDo},
		{
			AllocationFailed, "No pool has a free address that the Service may use.",
			"Read the message; then enlarge a pool, or correct the address or the pool that the Service requests.",
		},
		{
			LoadBalancerFailed, "The Service requests its address in an invalid way.",
			"Correct the annotation or the field that the message names; " +
				"set only one of metallb.io/loadBalancerIPs and spec.loadBalancerIP.",
		},
		{
			ClearAssignment, "The Service is not allowed to keep its address, " +
				"or it waits for a new address that another Service still uses.",
			"Read the message: a pool, the requested address or the sharing key has changed.",
		},
		{
			AdditionalAssignFailed,
			"The Service has an address, but lacks that of its second IP family, or one of several that it asks for.",
			"Read the message; then add a range to the pool, raise its maxAddressesPerService, " +
				"or ask for less, for example with ipFamilyPolicy SingleStack.",
		},
		{
			NotEnoughClusterIPs,
			"The Service has ipFamilyPolicy RequireDualStack, but it has a cluster IP of only one family.",
			"Use PreferDualStack, or enable dual-stack networking in the cluster.",
		},
		{NoClusterIPFamily, "The Service has no cluster IP, so its IP family is unknown.", "Do not set clusterIP to None for a Service of type LoadBalancer."},
		{DeprecatedAnnotation, "The Service has an annotation with the old prefix metallb.universe.tf/.", "Write the annotation with the prefix metallb.io/."},
		{
			RequestWarning, "The Service has an annotation that Herald does not know or that belongs to " +
				"another load balancer, requests an address in an unusual spelling, " +
				"or lists one in spec.externalIPs that it does not have.",
			"Write the annotation or the address as the message shows.",
		},
		{
			StatusContested, "Another program keeps changing what Herald writes, " +
				"or speakers that cannot reach each other keep overwriting each other's status.",
			"If the message names another load balancer, stop that program, " +
				"or give the Service a loadBalancerClass that only one load balancer handles; " +
				"if the message names a GitOps tool, make the tool ignore the field caBundle; " +
				"if the message names nodes, allow port 7946, TCP and UDP, between them.",
		},
	},
}

var conflictReasons = ReasonGroup{
	Title: "Conflicts with other machines",
	Where: "events and condition metallb.io/AddressConflict of the Service; events of the IPAddressPool; conditions of the speakers' ConfigurationStates",
	Reasons: []ReasonInfo{
		{
			AddressInUse, "Another machine uses an address that the Service has or requests, or another Service shows it.",
			"Find the Service, or the machine by the MAC address in the message; " +
				"then remove the address from it, or request another address with the annotation metallb.io/loadBalancerIPs.",
		},
		{
			ClusterAddress, "The Service has or requests an address that the cluster needs, such as that of a node or a router.",
			"Request another address with the annotation metallb.io/loadBalancerIPs, " +
				"or use a pool with nodeAddresses; as a last resort, " +
				"set allowClusterAddresses in the pool if the message names that field.",
		},
		{
			Quarantine, "Other machines use free addresses of the pool, so Herald does not assign these.",
			"Remove these addresses from the pool; look for a DHCP range or another cluster that overlaps with it.",
		},
		{
			ProxyARP, "A machine answers probes for every address, so Herald ignores its answers.",
			"If clients reach that machine instead of a Service, turn off its proxy ARP.",
		},
		{ProbeFailed, "No speaker has probed new addresses in time, so the Services wait until one does.", "Check the speaker pods."},
		{Probed, "The speaker can probe addresses, and the message has its answer to the controller's last request.", nothingToDo},
		{
			AddressConflicts, "Other machines use the addresses in the message, which Services have.",
			"Look at the condition metallb.io/AddressConflict of these Services.",
		},
		{Gateways, "The message lists the default gateways of the node.", nothingToDo},
	},
}

var sourceReasons = ReasonGroup{
	Title: "Pools with nodeAddresses or followNetwork",
	Where: "events and condition AddressesFound of the IPAddressPool; conditions of the Service and of the speakers' ConfigurationStates",
	Reasons: []ReasonInfo{
		{AddressesFound, "The pool has addresses, and the message says where they come from.", nothingToDo},
		{
			NoMatchingNetwork,
			"Most nodes have no network that an item of followNetwork could follow.",
			"Check within and interface of the item, and that the nodes have addresses in the network.",
		},
		{NetworkChanged, "The pool follows another network, and its Services move there with their host parts.", nothingToDo},
		{
			NoMatchingNode, "No node gives an address to the pool.",
			"Check nodeSelectors and type under nodeAddresses, " +
				"and that no range of another pool contains the addresses of the nodes.",
		},
		{
			ProxyUsesIPVS, "With kube-proxy in IPVS mode, or with the service proxy of kube-router, " +
				"nodes cannot reach each other if Services have their addresses.",
			UseOtherProxyMode,
		},
		{OnNodes, "The Service has its ports on the nodes' own addresses, which need no announcement.", nothingToDo},
		{NoServingNode, "None of the nodes of the pool can serve the Service.", "Read the message: it gives the cause for each node."},
		{HostReport, "The message lists the networks of the node, the ports of its speaker, and its addresses behind NAT.", nothingToDo},
	},
}

// UseOtherProxyMode is the remedy for a cluster whose service proxy cannot use the addresses of nodes.
const UseOtherProxyMode = "Use a pool with free addresses; " +
	"or set the mode of kube-proxy to nftables or iptables, and delete the link kube-ipvs0 or kube-dummy-if on each node."

// CheckSilentNode begins the remedy for a node that does not answer. Nothing shows from outside
// whether it is off, or only cut off.
const CheckSilentNode = "If that node runs, check the link that has its InternalIP, and otherwise start it"

var announcementReasons = ReasonGroup{
	Title: "Announcement of a Service",
	Where: "events and condition metallb.io/Announced of the Service; logs of the speakers",
	Reasons: []ReasonInfo{
		{Announced, "At least one node announces the Service.", nothingToDo},
		{AnnouncedExternally, "The pool says that another program announces its addresses, which Herald does not check.", nothingToDo},
		{
			PartlyAnnounced, "Only some addresses of the Service are announced.",
			"Read the message: often a pool has no advertisement, or the cluster or the Pods have only one IP family.",
		},
		{Spread, "Each layer 2 address of the Service has a home node, which announces it whenever it can.", nothingToDo},
		{NodeAssigned, "The node in the message announces the Service; over BGP, that takes effect when a session is established.", nothingToDo},
		{
			NotOwner, "This node does not announce the Service, because another node does or no node can.",
			"Look for the owner in the ServiceL2Status, or for the cause in the condition metallb.io/Announced.",
		},
		{
			NotLoadBalancer, "The Service was deleted, is not of type LoadBalancer, or has another loadBalancerClass.",
			"If you want Herald to handle the Service, check spec.type and spec.loadBalancerClass.",
		},
		{NoAddress, "The Service has no address.", "Look for the cause in the condition metallb.io/AddressAssigned."},
		{NoPool, "The address of the Service is in no IPAddressPool.", "Add the address to a pool, or wait until the controller assigns another one."},
		{
			NoMatchingAdvertisement,
			"No L2Advertisement or BGPAdvertisement selects all three: the pool, the Service and a node.",
			"Create an advertisement, or correct the selectors of the existing ones; " +
				"if another program announces the pool, set announcedExternally in it.",
		},
		{
			SharedIPWithServiceSelector,
			"The Service allows address sharing, and an L2Advertisement with serviceSelectors selects it.",
			"Remove the annotation metallb.io/allow-shared-ip, or the serviceSelectors.",
		},
		{
			ConflictingAdvertisements,
			"Two BGPAdvertisements set different values of localPref or asPathPrepend for the same route and peer, " +
				"or several have too many communities together.",
			"Remove the difference or some communities, or select different Services, nodes or peers.",
		},
		{
			AggregatedRoute, "The Service has externalTrafficPolicy Local, " +
				"but an aggregated route also sends its traffic to nodes without its Pods.",
			"Add a BGPAdvertisement with the default aggregationLength for the pool, or set externalTrafficPolicy to Cluster.",
		},
		{NoEndpoints, "The Service has no ready endpoint.", "Check the Pods and the selector of the Service."},
		{
			NoLocalEndpoints,
			"The Service has externalTrafficPolicy Local, and the nodes that could announce it have no ready endpoint.",
			"Run a Pod on a selected node, or set externalTrafficPolicy to Cluster.",
		},
		{
			NodeLabeledExcludeBalancers,
			"The node has the label node.kubernetes.io/exclude-from-external-load-balancers.",
			"Remove the label, or start the speakers with --ignore-exclude-lb.",
		},
		{NodeNetworkUnavailable, "The condition NetworkUnavailable of the node is True.", "Check the network plugin of the cluster on that node."},
		{NodeNotReady, "The node is not Ready, so its last report may be out of date.", "Check the node and its speaker Pod."},
		{
			NodeDead, "A node does not answer the other nodes, " +
				"and has Pods that the Service still uses, or is the only node that can announce it.",
			CheckSilentNode + "; to survive this, run Pods on at least two nodes.",
		},
		{
			NoSpeaker, "No selected node runs a live speaker, or, as the reason of a takeover, " +
				"the speaker of the previous owner has stalled or lost its VPN.",
			`Start a speaker on a selected node; "kubectl herald status" says why a Pod is missing or not Ready.`,
		},
		{
			AnnounceFailed, "The node that should announce the Service has no usable network interface for it, " +
				"or is outside the network of its address.",
			"Do what the message says; otherwise, check that the interface is up, " +
				"and that spec.interfaces of the L2Advertisement names it.",
		},
		{
			NoMatchingPeer, "No selected BGPPeer on this node carries routes of the address's IP family.",
			"Create the BGPPeer, or correct peers and nodeSelectors; for the other IP family, " +
				"set dualStackAddressFamily on the BGPPeer.",
		},
		{SessionsDown, "Nodes advertise the Service over BGP, but none of their sessions is established.", "Look for the cause in the status of the BGPPeer."},
		{NodeMisconfigured, "A kernel setting or an address on the node breaks traffic to the address.", "Change what the message names."},
	},
}

var takeoverReasons = ReasonGroup{
	Title: "Takeover of an address by another node",
	Where: "events of the Service; metric metallb_layer2_failover_duration_seconds, " +
		"which also records takeovers with the reasons nodeLabeledExcludeBalancers, " +
		"nodeNetworkUnavailable, noLocalEndpoints and noSpeaker",
	Reasons: []ReasonInfo{
		{TookOver, "A node took over an address from another node; the message names the node and the reason.", nothingToDo},
		{MemberDead, "The speaker of the previous owner, or its node, stopped answering.", "Check that node."},
		{
			LinkWasDown, "The new owner's own link was down, and the previous owner has not answered " +
				"since, as when a switch restarts; the outage counts from the loss of the link.",
			"Check the switch, and the cable of the new owner.",
		},
		{MemberLeft, "The speaker of the previous owner was stopped normally.", nothingToDo},
		{NoUsableLink, "The previous owner has no usable network interface for the address.", "Check the cables and the state of the interfaces on that node."},
		{
			ProxyFailed, "The health check of kube-proxy fails on the node, so it may forward to Pods that are gone; " +
				"or the node has lost the rules of kube-proxy, as after a reload of its firewall.",
			"Check kube-proxy or its replacement on that node, and restart it if its rules are lost.",
		},
		{
			APIServerLost, "The node has lost the API server, so its kube-proxy may forward to Pods that are gone.",
			"Check the route and the firewall between that node and the API server.",
		},
		{
			PodNetworkFailed,
			"The node does not reach the Pods of other nodes, or they have no route to its Pods.",
			"Check the agent of the network plugin on that node, and that no firewall drops its tunnel.",
		},
		{NodeFrozen, "The kernel of the node answers pings, but its speaker and kube-proxy do not answer.", "Check the load, the memory and the disk of that node."},
	},
}

var deadPodReasons = ReasonGroup{
	Title: "Pods on a dead node",
	Where: "events of Services, pods and Nodes; conditions of the speakers' ConfigurationStates",
	Reasons: []ReasonInfo{
		{SilentNodes, "The speaker has lost the nodes in the message during the last minute, or has found them again.", "Check these nodes."},
		{PodsTakenOut, "The node of the pods has stopped answering, so Herald has marked them as not ready, with the reason HeraldNodeSilent.", "Check that node."},
		{PodsPutBack, "The node of the pod answers again, so Herald has marked the pod as ready again.", nothingToDo},
		{
			MarksFailed,
			"Herald could not change the readiness of the node's pods or endpoints, so Kubernetes has to do it, up to a minute later.",
			"Read the error in the message; it usually names a missing permission or a webhook.",
		},
		{
			DeadPodsFiltered,
			"A node stopped answering, and the other nodes kept clients away from its pods; " +
				"the message says whether they also reset open connections, and which Services the filter had no room for.",
			"Check that node.",
		},
	},
}

var sessionReasons = ReasonGroup{
	Title: "BGP sessions",
	Where: "status and events of the BGPPeer; field status.reason of BGPSessionStates; logs of the speakers",
	Reasons: []ReasonInfo{
		{SessionEstablished, "The session is established.", nothingToDo},
		{Connecting, "The node is opening the session, and no attempt has failed yet.", "Wait a few seconds."},
		{PeerChanged, "The node has restarted the session, because a setting of the BGPPeer has changed.", nothingToDo},
		{
			ConnectionRefused, "The router refuses the TCP connection.",
			"Check that the router runs BGP; if the session has never worked, check peerPort, " +
				"and that the router has this node as a neighbor.",
		},
		{
			NoRoute, "The node has no route to the router.",
			"Check the link to the router: its cable, switch port and address; then check the routes of the node.",
		},
		{NoAnswer, "The router does not answer.", "Check peerAddress, firewalls, and whether the router expects a TCP MD5 password."},
		{
			PasswordSuspected,
			"The router does not answer, probably because it expects another TCP MD5 password.",
			"Set the same password on the BGPPeer and on the router.",
		},
		{
			WrongASN, "The AS number of the node or of the router is not the one that the other side expects.",
			"Correct myASN and peerASN, or the configuration of the router.",
		},
		{HoldTimerExpired, "The router sent nothing for the hold time, or it stopped reading the speaker's messages.", "Check the router and the path to it."},
		{BFDSessionDown, "The BFD session with the router went down, or is not up yet.", "Check the path to the router, and that the router runs BFD for this node."},
		{BFDProblem, "The node cannot run the BFD session.", "Read the message: usually another program uses the BFD port."},
		{
			ListenProblem, "The node cannot accept connections from the router on TCP port 179, " +
				"although a BGPPeer with spec.passive requires this.",
			"Read the message: another program uses the port, " +
				"or the speaker lacks the permission (chart value speaker.allowPassivePeers).",
		},
		{NotificationReceived, "The router ended the session with a NOTIFICATION.", "Look up the code in the message, and read the log of the router."},
		{
			ConnectionLost, "The router closed the TCP connection without a NOTIFICATION.",
			"Read the log of the router; if the session has never worked, check that the router has this node as a neighbor.",
		},
		{
			NoRouterLearned, "No router has sent a router advertisement on the interface of this unnumbered session.",
			"Enable IPv6 router advertisements on the router's interface.",
		},
		{
			NoGateway, "The node has no default gateway inside defaultGateway.within of the BGPPeer.",
			"Read the message, which lists the gateways of the node; correct within, nodeSelectors or the routes of the node.",
		},
		{
			ServedByOtherPeer, "Another BGPPeer has the session with this default gateway.",
			"Nothing, if the BGPAdvertisements also select that BGPPeer; otherwise delete one of the two.",
		},
		{InvalidNodeASN, "The label or annotation that myASNFrom names is missing on the Node, or is not an AS number.", "Set it to a number from 1 to 4294967295."},
		{
			ConflictingSession, "Another program on the node has a BGP session with the same router, or has had one since the speaker started.",
			"If the program is a leftover, such as frr-k8s, remove it and restart the speaker; otherwise " + ShareRouter,
		},
		{
			SourceAddressMissing, "The node does not have the address in sourceAddress.",
			"Correct or remove sourceAddress, or write one BGPPeer for each node; " +
				"a node that no BGPPeer selects cannot take over the traffic.",
		},
		{
			ProtocolError, "The router sent a message that violates the BGP specification, or the speaker could not build a message.",
			"Read the error text, and check the software version of the router; if the text says \"internal error\", report a bug in Herald.",
		},
		{SessionNotReported, "The speaker of the node has not reported this session yet.", "Wait a few seconds; then check the speaker Pod on that node."},
	},
}

var configurationReasons = ReasonGroup{
	Title: "Configuration",
	Where: "condition Valid of each configuration object, and its events; conditions of ConfigurationStates; events of Nodes",
	Reasons: []ReasonInfo{
		{Reconciled, "The configuration is valid and in use.", nothingToDo},
		{
			ConfigurationError,
			"The object is invalid; its last valid version stays in use, if it has one.",
			"Correct the field that the message names, or create the object that it refers to.",
		},
		{
			Connected, "The speaker can announce addresses on the interfaces that the message lists with their networks; " +
				"a usable interface without an IPv4 or IPv6 network is listed with the placeholder 0.0.0.0/0 or ::/0.",
			nothingToDo,
		},
		{
			GuardMissing, "A policy or a permission that makes the controller safe is missing, " +
				"and the message says whether the controller marks no pods, assigns no new addresses, or works unconfined.",
			"Apply what the message names.",
		},
		{Checks, "The message has the results of the speaker's checks: kube-proxy, the API server and the pod network.", nothingToDo},
		{NetworksLost, "The interfaces in the message have no carrier, or reach no other node.", "Check the cables and the switch ports of that node."},
		{
			PacketLoss, "Some pings between the nodes in the message have been lost for 20 s " +
				"or more, so connections through them may be slow; no address moves for that.",
			"Check the cable, the switch port, Wi-Fi or VPN there, and whether the link is overloaded.",
		},
		{ForwardingOff, "The kernel of the node forwards no packets to pods, because the sysctls in the message are 0.", "Set these sysctls to 1."},
		{PauseTolerance, "The message tells how long the other nodes wait for this node while it is silent, and where that time comes from.", nothingToDo},
		{
			InvalidPauseTolerance,
			"The speaker ignores the annotation metallb.io/pause-tolerance of its Node.",
			"Set the annotation to a duration from 0s to 30s, such as 2s.",
		},
		{
			NodeProblems, "The speaker has problems that are not errors in the configuration, and the message lists all of them.",
			"Look up the reasons of the other conditions of the ConfigurationState.",
		},
		{
			TooManyNetworks, "The node has more networks than fit into its gossip metadata, " +
				"so the other speakers do not know about some of them.",
			"Use the ConfigMap metallb-excludel2 to exclude interfaces that clients do not use.",
		},
		{
			SpeakersUnreachable,
			"The speaker cannot reach some other speakers, so several nodes may answer for the same address.",
			"Allow port 7946, TCP and UDP, between all nodes, also with the DSCP class CS6; " +
				"if the message names another gossip key, restart the speakers.",
		},
	},
}

// CreatePool is the remedy for a cluster without pools.
const CreatePool = "Create an IPAddressPool with free addresses of your network, " +
	"and an L2Advertisement or BGPAdvertisement. \"kubectl herald init\" proposes both."

// ShareRouter is the advice for a network plugin that peers with a router of Herald. It completes a
// sentence. Another address of the router alone does not help: routers know a neighbor by the
// address from which it connects. A router that dials the other address would reach the plugin,
// which listens on all addresses.
const ShareRouter = "let Herald connect from another address of the node (sourceAddress, or another network to the router) " +
	"and make that neighbor passive on the router, or turn off BGP in one of the two " +
	"(if the plugin is to announce a pool, set announcedExternally in it)."
