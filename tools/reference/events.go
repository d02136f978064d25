package main

import (
	"fmt"
	"strings"

	"github.com/herald-lb/herald/internal/lb"
)

// conditions lists the conditions that Herald sets.
var conditions = table{
	{"object", "condition", "`True` means"},
	{"Service", "`metallb.io/AddressAssigned`", "The Service has an address that it may use."},
	{"Service", "`metallb.io/Announced`", "At least one node announces the address, and nothing is known to fail its clients."},
	{"Service", "`metallb.io/HomeNodes`", "The message names the home node of each of several layer 2 addresses. The condition exists only in this case."},
	{"Service", "`metallb.io/AddressConflict`", "Something else uses an address that the Service has or requests. The condition exists only in this case."},
	{
		"Service", "`metallb.io/NodeAddresses`",
		"The Service has its ports on the addresses of nodes. The message is the name of the pool. " +
			"The condition exists only in this case.",
	},
	{"IPAddressPool", "`AddressesFound`", "A pool with `nodeAddresses` or `followNetwork` has addresses. The message says where they come from."},
	{"IPAddressPool, L2Advertisement, BGPPeer, BGPAdvertisement, BFDProfile, Community", "`Valid`", "The object is valid and in use."},
	{"BGPPeer", "`Established`", "Each selected node has a session with the router."},
	{"ConfigurationState `controller`", "`poolReconcilerValid`", "The controller uses the current configuration."},
	{
		"ConfigurationState `controller`", code(string(lb.GuardMissing)),
		"A policy or a permission is missing. The message says what follows from that. The condition exists only in this case.",
	},
	{"ConfigurationState `speaker-NODE`", "`configReconcilerValid`", "The speaker uses the current configuration."},
	{"ConfigurationState `speaker-NODE`", code(string(lb.Connected)), "The node can announce addresses in the networks that the message lists."},
	{
		"ConfigurationState `speaker-NODE`", code(string(lb.ProxyFailed)),
		"The health check of kube-proxy on the node has failed, or its rules are lost. The condition exists only in this case.",
	},
	{"ConfigurationState `speaker-NODE`", code(string(lb.PodNetworkFailed)), "The check of the pod network fails. The condition exists only in this case."},
	{"ConfigurationState `speaker-NODE`", code(string(lb.Checks)), "The message has the results of the checks of kube-proxy, the API server and the pod network."},
	{
		"ConfigurationState `speaker-NODE`", code(string(lb.NodeMisconfigured)),
		"A setting of the node prevents traffic to an address. The condition exists only in this case.",
	},
	{
		"ConfigurationState `speaker-NODE`", code(string(lb.SpeakersUnreachable)),
		"The speaker cannot reach some other speakers. The condition exists only in this case.",
	},
	{
		"ConfigurationState `speaker-NODE`", code(string(lb.NetworksLost)),
		"Interfaces of the node have no carrier, or reach no other node. The condition exists only in this case.",
	},
	{"ConfigurationState `speaker-NODE`", code(string(lb.ForwardingOff)), "The kernel of the node forwards no packets. The condition exists only in this case."},
	{
		"ConfigurationState `speaker-NODE`", code(string(lb.PauseTolerance)),
		"How long the other nodes wait for this node while it is silent, and where that time comes from.",
	},
	{
		"ConfigurationState `speaker-NODE`", code(string(lb.InvalidPauseTolerance)),
		"The annotation `metallb.io/pause-tolerance` of the Node is invalid. The condition exists only in this case.",
	},
	{
		"ConfigurationState `speaker-NODE`", code(string(lb.SilentNodes)),
		"Other nodes have stopped answering in the last minute, or answer again. The condition exists only in this case.",
	},
	{
		"ConfigurationState `speaker-NODE`", code(string(lb.HostReport)),
		"The message lists what pools with `nodeAddresses` or `followNetwork` need to know about the node.",
	},
	{"ConfigurationState `speaker-NODE`", code(string(lb.Gateways)), "The message lists the default gateways of the node."},
	{
		"ConfigurationState `speaker-NODE`", code(string(lb.Probed)),
		"The speaker can probe addresses. The message answers the request in `spec.probe`, " +
			"or says that the speaker still works on it.",
	},
	{"ConfigurationState `speaker-NODE`", code(string(lb.AddressConflicts)), "Other machines use addresses of Services. The condition exists only in this case."},
	{
		"ConfigurationState `speaker-NODE`", code(string(lb.TooManyNetworks)),
		"Not all networks of the node fit into its gossip metadata. The condition exists only in this case.",
	},
	{
		"ConfigurationState `speaker-NODE`", code(string(lb.StatusContested)),
		"Another node announces the same Services, or another program keeps changing what the speaker reports. " +
			"The condition exists only in this case.",
	},
}

// recorded lists the event reasons for one kind of object.
type recorded struct {
	object, kind string
	reasons      []lb.Reason
}

var events = []recorded{
	{"Service", "Normal", []lb.Reason{lb.IPAllocated, lb.ClearAssignment, lb.AdditionalAssignFailed, lb.NodeAssigned, lb.Announced, lb.TookOver}},
	{"Service", "Warning", []lb.Reason{
		lb.AllocationFailed, lb.LoadBalancerFailed, lb.NotEnoughClusterIPs, lb.NoClusterIPFamily, lb.DeprecatedAnnotation, lb.StatusContested,
		lb.RequestWarning, lb.AggregatedRoute, lb.AddressInUse, lb.ClusterAddress,
	}},
	{"Service that is not announced", "Warning", []lb.Reason{
		lb.PartlyAnnounced, lb.NoPool, lb.NoMatchingAdvertisement, lb.SharedIPWithServiceSelector, lb.ConflictingAdvertisements, lb.NoEndpoints,
		lb.NoLocalEndpoints, lb.NodeLabeledExcludeBalancers, lb.NodeNetworkUnavailable, lb.NodeNotReady, lb.NoSpeaker, lb.AnnounceFailed,
		lb.NoMatchingPeer, lb.SessionsDown, lb.NodeMisconfigured,
	}},
	{"Service whose clients fail", "Warning", []lb.Reason{lb.NodeDead, lb.ProxyFailed, lb.APIServerLost, lb.PodNetworkFailed}},
	{"Node that fails a check", "Warning", []lb.Reason{lb.ProxyFailed, lb.PodNetworkFailed}},
	{"Node that stopped answering", "Normal", []lb.Reason{lb.DeadPodsFiltered}},
	{"Node with more endpoints than the filter has room for", "Warning", []lb.Reason{lb.DeadPodsFiltered}},
	{"Node whose pods Herald cannot mark", "Warning", []lb.Reason{lb.MarksFailed}},
	{"Service and Pod", "Warning", []lb.Reason{lb.PodsTakenOut}},
	{"Pod", "Normal", []lb.Reason{lb.PodsPutBack}},
	{"IPAddressPool", "Normal", []lb.Reason{lb.NetworkChanged}},
	{"IPAddressPool", "Warning", []lb.Reason{lb.Quarantine, lb.ProxyARP, lb.ProbeFailed}},
	{"BGPPeer", "Normal", []lb.Reason{lb.SessionEstablished, lb.ServedByOtherPeer}},
	{"BGPPeer", "Warning", []lb.Reason{
		lb.ConnectionRefused, lb.NoRoute, lb.NoAnswer, lb.PasswordSuspected, lb.WrongASN, lb.HoldTimerExpired, lb.BFDSessionDown, lb.BFDProblem,
		lb.NotificationReceived, lb.ConnectionLost, lb.NoRouterLearned, lb.ConflictingSession, lb.SourceAddressMissing, lb.ProtocolError, lb.ListenProblem,
		lb.NoGateway, lb.InvalidNodeASN,
	}},
	{"any configuration object", "Warning", []lb.Reason{lb.ConfigurationError, lb.StatusContested}},
	{"Secret, Role, ValidatingWebhookConfiguration or CustomResourceDefinition of Herald", "Warning", []lb.Reason{lb.StatusContested}},
	{
		"Node", "Warning",
		[]lb.Reason{
			lb.SpeakersUnreachable, lb.StatusContested, lb.TooManyNetworks, lb.NodeMisconfigured,
			lb.NetworksLost, lb.InvalidPauseTolerance,
		},
	},
}

// eventsAndConditions lists what Herald reports on Kubernetes objects, with links to the
// explanation of each reason.
func eventsAndConditions() (string, error) {
	var out strings.Builder
	out.WriteString("A condition shows what is true now. An event shows what happened, " +
		"and disappears after an hour. For most objects, `kubectl describe` shows both. For a Service, " +
		"it shows only the events. To see the conditions of a Service, run `kubectl get service NAME -o yaml`.\n\n")
	fmt.Fprintf(&out, "## Conditions\n\n%s", conditions)
	out.WriteString("## Events\n\nThe reason of an event is also the reason of the condition that it affects. " +
		"In a condition, the reason starts with a capital letter.\n\n")
	out.WriteString("Messages are for people, and their wording may change. " +
		"Events about failed allocations, announcements, takeovers, " +
		"removed or filtered pods and lost BGP sessions also have the annotation `metallb.io/facts`, " +
		"which `kubectl herald` reads.\n\n")
	rows := table{{"object", "type", "reasons"}}
	for _, e := range events {
		links := make([]string, len(e.reasons))
		for i, r := range e.reasons {
			links[i] = fmt.Sprintf("[%s](../troubleshooting/reasons.md#%s)", r, anchor(r))
		}
		rows = append(rows, []string{e.object, e.kind, strings.Join(links, ", ")})
	}
	out.WriteString(rows.String())
	return out.String(), nil
}

// anchor is the ID that Hugo gives to the heading of a reason.
func anchor(r lb.Reason) string {
	return strings.ToLower(strings.ReplaceAll(string(r), " ", "-"))
}
