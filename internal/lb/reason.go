package lb

// Reason says in one word why something happened. Events, logs, metric labels and status conditions
// use the same words; [Reasons] explains each word. In a condition, the reason has a capital first
// letter, as Kubernetes requires.
type Reason string

// Reasons for the addresses of a Service.
const (
	IPAllocated            Reason = "IPAllocated"
	IPKept                 Reason = "IPKept"
	AllocationFailed       Reason = "AllocationFailed"
	LoadBalancerFailed     Reason = "LoadBalancerFailed"
	ClearAssignment        Reason = "ClearAssignment"
	AdditionalAssignFailed Reason = "AdditionalAssignFailed"
	NotEnoughClusterIPs    Reason = "not enough clusterips"
	NoClusterIPFamily      Reason = "noclusterIPsIPFamily"
	DeprecatedAnnotation   Reason = "deprecatedAnnotation"
	RequestWarning         Reason = "RequestWarning"
	StatusContested        Reason = "statusContested"
)

// Reasons for conflicts with other machines. Probed, AddressConflicts and Gateways are conditions
// of speakers.
const (
	AddressInUse     Reason = "addressInUse"
	ClusterAddress   Reason = "clusterAddress"
	Quarantine       Reason = "quarantined"
	ProxyARP         Reason = "proxyARP"
	ProbeFailed      Reason = "probeFailed"
	Probed           Reason = "probed"
	AddressConflicts Reason = "addressConflicts"
	Gateways         Reason = "gateways"
)

// Reasons for pools that get their addresses from the nodes or their networks. HostReport is a
// condition of speakers.
const (
	AddressesFound    Reason = "addressesFound"
	NoMatchingNetwork Reason = "noMatchingNetwork"
	NetworkChanged    Reason = "networkChanged"
	NoMatchingNode    Reason = "noMatchingNode"
	ProxyUsesIPVS     Reason = "proxyUsesIPVS"
	OnNodes           Reason = "nodeAddresses"
	NoServingNode     Reason = "noServingNode"
	HostReport        Reason = "host"
)

// AnnouncedExternally is the reason for a Service whose pool another program announces.
const AnnouncedExternally Reason = "announcedExternally"

// Reasons for the announcement of a Service, over layer 2 and BGP.
const (
	Announced                   Reason = "announced"
	NodeAssigned                Reason = "nodeAssigned"
	NotOwner                    Reason = "notOwner"
	Spread                      Reason = "spread"
	PartlyAnnounced             Reason = "partlyAnnounced"
	NotLoadBalancer             Reason = "notLoadBalancer"
	NoAddress                   Reason = "noIPAllocated"
	NoPool                      Reason = "noMatchingPool"
	NoMatchingAdvertisement     Reason = "noMatchingAdvertisement"
	SharedIPWithServiceSelector Reason = "sharedIPWithServiceSelector"
	ConflictingAdvertisements   Reason = "conflictingAdvertisements"
	AggregatedRoute             Reason = "aggregatedRoute"
	NoEndpoints                 Reason = "noEndpoints"
	NoLocalEndpoints            Reason = "noLocalEndpoints"
	NodeLabeledExcludeBalancers Reason = "nodeLabeledExcludeBalancers"
	NodeNetworkUnavailable      Reason = "nodeNetworkUnavailable"
	NodeNotReady                Reason = "nodeNotReady"
	NoSpeaker                   Reason = "noSpeaker"
	AnnounceFailed              Reason = "announceFailed"
	NoMatchingPeer              Reason = "noMatchingPeer"
	SessionsDown                Reason = "sessionsDown"
	NodeMisconfigured           Reason = "nodeMisconfigured"
)

// Connected means that a speaker can announce addresses in at least one network.
const Connected Reason = "connected"

// Checks tells the results of a speaker's checks of its node.
const Checks Reason = "checks"

// NodeDead means that a node does not answer the other nodes, and that a Service depends on it.
const NodeDead Reason = "nodeDead"

// NetworksLost means that links of a speaker's node have no carrier, or reach no other node.
const NetworksLost Reason = "networksLost"

// PacketLoss means that the pings between a node and the others are steadily lost in part.
const PacketLoss Reason = "packetLoss"

// ForwardingOff means that the kernel of a speaker's node does not forward packets.
const ForwardingOff Reason = "forwardingOff"

// PauseTolerance tells how long the other nodes wait for a speaker's node while it is silent. The
// message is a duration, a colon and its origin.
const PauseTolerance Reason = "pauseTolerance"

// GuardMissing is a condition of the controller. Its message says which policy or permission is
// missing, and what follows from that.
const GuardMissing Reason = "guardMissing"

// InvalidPauseTolerance means that the annotation metallb.io/pause-tolerance of a Node has an
// invalid value.
const InvalidPauseTolerance Reason = "invalidPauseTolerance"

// NodeProblems means that a speaker reports at least one problem that is not an error in the
// configuration.
const NodeProblems Reason = "nodeProblems"

// TooManyNetworks means that a speaker's node has more networks than fit into its gossip metadata.
const TooManyNetworks Reason = "tooManyNetworks"

// SpeakersUnreachable means that a speaker cannot reach other speakers.
const SpeakersUnreachable Reason = "speakersUnreachable"

// Reasons for a takeover: why the previous owner of an address lost it. NodeLabeledExcludeBalancers,
// NodeNetworkUnavailable and NoLocalEndpoints can also be reasons for a takeover.
const (
	TookOver     Reason = "tookOver"
	MemberDead   Reason = "memberDead"
	MemberLeft   Reason = "memberLeft"
	LinkWasDown  Reason = "linkWasDown"
	NoUsableLink Reason = "noUsableLink"
	ProxyFailed  Reason = "kubeProxyFailed"
)

// Reasons why a node may not deliver traffic, besides ProxyFailed and NodeNetworkUnavailable. They
// can also be reasons for a takeover.
const (
	APIServerLost    Reason = "apiServerLost"
	PodNetworkFailed Reason = "podNetworkFailed"
	NodeFrozen       Reason = "nodeFrozen"
)

// Reasons for the pods of a dead node. SilentNodes is a condition of speakers, whose message lists
// each [Silence].
const (
	SilentNodes      Reason = "silentNodes"
	PodsTakenOut     Reason = "podsTakenOut"
	PodsPutBack      Reason = "podsPutBack"
	MarksFailed      Reason = "marksFailed"
	DeadPodsFiltered Reason = "deadPodsFiltered"
)

// Reasons for the state of a BGP session. NodeNotReady and NoSpeaker also apply to sessions.
const (
	SessionEstablished   Reason = "sessionEstablished"
	Connecting           Reason = "connecting"
	PeerChanged          Reason = "peerChanged"
	ConnectionRefused    Reason = "connectionRefused"
	NoRoute              Reason = "noRoute"
	NoAnswer             Reason = "noAnswer"
	PasswordSuspected    Reason = "passwordSuspected"
	WrongASN             Reason = "wrongASN"
	HoldTimerExpired     Reason = "holdTimerExpired"
	BFDSessionDown       Reason = "bfdDown"
	BFDProblem           Reason = "bfdProblem"
	ListenProblem        Reason = "listenProblem"
	NotificationReceived Reason = "notificationReceived"
	ConnectionLost       Reason = "connectionLost"
	NoRouterLearned      Reason = "noRouterLearned"
	NoGateway            Reason = "noGateway"
	ServedByOtherPeer    Reason = "servedByOtherPeer"
	InvalidNodeASN       Reason = "invalidNodeASN"
	ConflictingSession   Reason = "conflictingSession"
	SourceAddressMissing Reason = "sourceAddressMissing"
	ProtocolError        Reason = "protocolError"
	SessionNotReported   Reason = "sessionNotReported"
)

// Reasons for the state of the configuration.
const (
	Reconciled         Reason = "Reconciled"
	ConfigurationError Reason = "ConfigurationError"
)
