package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// experiment is a group of figures with a name for the flag -only.
type experiment struct {
	name, what string
	// simulated names the parts that are not real, besides the hosts and cables of the lab.
	simulated string
	// standard experiments run by default, and compared ones also with the released commit.
	standard, compared bool
	// together means that both commits run at the same time, in two labs. That saves time where the
	// labs mostly wait.
	together bool
	// inTurns means that the experiment runs once, and measures both commits in the same lab.
	inTurns bool
	runs    int
	measure func(context.Context, *trial) error
}

const (
	lightNodes   = "the kubelets"
	pinnedMoves  = "the kubelets; the moves of open connections, by static neighbour entries of the client"
	bulkServices = "the kubelets, and the endpoints of the Services, which kube-proxy ignores"
)

// experiments is in the order in which they run. Those from "announce" to "memory" share a lab, and
// each needs the state that the earlier ones leave.
var experiments = []experiment{
	{
		name: "idle", what: "3 nodes at rest: CPU, memory and API requests; CPU with a pause tolerance, and without a Service",
		standard: true, compared: true, together: true, measure: idle,
	},
	{
		name: "cable", what: "layer 2: the owner's cable is pulled", simulated: lightNodes,
		standard: true, compared: true, together: true, runs: 7, measure: sequence("cable"),
	},
	{name: "keepalived", what: "the same with keepalived, and its CPU at rest", standard: true, runs: 5, measure: keepalived},
	{
		name: "assign", what: "time to an address: at 10 Services a second, and for 3,000 at once",
		simulated: lightNodes, standard: true, compared: true, runs: 2, measure: assign,
	},
	{
		name:      "announce",
		what:      "5,000 Services are created and announced: CPU time, also for the first 500",
		simulated: bulkServices, standard: true, compared: true, measure: announce,
	},
	{
		name:      "gratuitous",
		what:      "10,000 Services: a cable is pulled, time to the last gratuitous ARP",
		simulated: bulkServices, standard: true, compared: true, runs: 3, measure: gratuitous,
	},
	{name: "memory", what: "10,000 Services and two routers: memory of a speaker", simulated: bulkServices, standard: true, compared: true, measure: memory},

	{
		name: "ipvs", what: "1,200 addresses appear on kube-ipvs0, 50 a second: CPU time",
		simulated: bulkServices + "; kube-ipvs0, by a bridge", compared: true, measure: ipvsAddresses,
	},
	{name: "power", what: "layer 2: the owner loses power", simulated: lightNodes, compared: true, together: true, runs: 10, measure: sequence("power")},
	{
		name: "ring100", what: "layer 2: the owner's cable is pulled, with 100 speakers",
		simulated: lightNodes + "; 97 speakers, which only gossip", runs: 20, measure: cableInLargeRing,
	},
	{
		name: "large", what: "50 and 500 nodes, 2 % of them sick: failover, CPU, memory and writes",
		simulated: bulkServices + "; all speakers but one, which only answer, and their nodes",
		compared:  true, inTurns: true, runs: 3, measure: large,
	},
	{
		name: "dead-owner", what: "the owner loses power, with a pod of the Service",
		simulated: lightNodes, compared: true, runs: 20, measure: sequence("dead-owner"),
	},
	{name: "dead-virtual", what: "the same with the pause tolerance of virtual machines", simulated: lightNodes, runs: 10, measure: deadVirtual},
	{
		name: "dead-hundred", what: "a node with 100 pods of 50 Services loses power",
		simulated: lightNodes, compared: true, runs: 4, measure: sequence("dead-hundred"),
	},
	{
		name: "stacked-same-node", what: "one of three control-plane nodes does, with PreferSameNode",
		simulated: lightNodes, runs: 10, measure: sequence("stacked-same-node"),
	},
	{
		name: "homelab", what: "3 control-plane nodes and 20 Services: each node loses power in turn",
		simulated: lightNodes, compared: true, runs: 9, measure: homelab,
	},
	{
		name: "patient", what: "a node loses power: until open connections end, and new ones that fail within 10 s",
		simulated: lightNodes, compared: true, together: true, runs: 3, measure: patientDeath(false),
	},
	{
		name: "patient-no-api", what: "the same, and the only API server dies too",
		simulated: lightNodes, compared: true, together: true, runs: 2, measure: patientDeath(true),
	},
	{
		name: "patient-homelab", what: "the cluster of homelab: new connections that fail within 10 s",
		simulated: lightNodes, compared: true, runs: 2, measure: patientHomelab,
	},
	{
		name:      "patient-unplug",
		what:      "a node is unplugged for 5 s, or for 25 s with the only pod: open connections that break",
		simulated: lightNodes, compared: true, together: true, runs: 1, measure: unplug,
	},
	{
		name: "busy-soak", what: "2 and 3 nodes, ten minutes of traffic through a queue: false alarms",
		simulated: lightNodes, compared: true, together: true,
		measure: sideBySide(busySoak(2), busySoak(3)),
	},
	{
		name: "busy-power", what: "the owner loses power while no node, one or all have a full queue",
		simulated: lightNodes, compared: true, together: true, runs: 2,
		measure: sideBySide(busyPower("physical", ""), busyPower("virtual", "1s")),
	},
	{
		name: "ingress", what: "the owner loses power: requests through Traefik that fail",
		simulated: lightNodes, compared: true, together: true, runs: 2, measure: ingressPower(1),
	},
	{
		name: "ingress-30", what: "the same with 30 applications",
		simulated: lightNodes, compared: true, together: true, runs: 1, measure: ingressPower(30),
	},
	{
		name: "ingress-rest", what: "1,000 Ingresses at rest: API requests and memory of the controller",
		compared: true, together: true, measure: ingressRest,
	},
	{
		name: "stay-open", what: "11 moves over layer 2 and BGP: open connections that break or hang",
		simulated: lightNodes, compared: true, together: true,
		measure: sideBySide(stayOpen(likeFlannel), stayOpen(likeCalico)),
	},
	{
		name: "racks", what: "three racks behind a spine, 11 changes and faults: connections that fail, break or hang",
		simulated: lightNodes, compared: true, together: true, measure: racks,
	},
	{
		name: "ingress-update", what: "rolling updates of Traefik with policy Local: downloads that fail",
		simulated: lightNodes, compared: true, together: true, runs: 2,
		measure: sideBySide(ingressUpdate(likeFlannel), ingressUpdate(likeCalico)),
	},
	{
		name: "ring-power", what: "one of 3 nodes loses power: new clients, its connections, and moved ones",
		simulated: pinnedMoves, compared: true, together: true, runs: 4, measure: ringPower(3),
	},
	{name: "ring-power-16", what: "the same with 16 nodes", simulated: pinnedMoves, compared: true, runs: 2, measure: ringPower(16)},
	{
		name: "unmoved", what: "throughput and new connections a second through a node",
		simulated: lightNodes, compared: true, inTurns: true, runs: 30, measure: unmoved,
	},
	{name: "moved-upload", what: "throughput of an upload that passes 2 other nodes", simulated: pinnedMoves, runs: 10, measure: movedUpload},
	{name: "tunnel-upload", what: "the same in the tunnel", simulated: pinnedMoves, runs: 10, measure: tunnelUpload},
	{name: "lap", what: "round trip of a segment that passes 15 other nodes", simulated: pinnedMoves, runs: 10, measure: lapDelay},
	{
		name: "burst", what: "until 1,000 new Services have an address, in a complete cluster",
		simulated: lightNodes, compared: true, runs: 3, measure: sequence("burst"),
	},
	{
		name: "behind-pools", what: "time to an address while 1,000 new pools get their statuses",
		simulated: lightNodes, compared: true, measure: behindPools,
	},
	{
		name: "beside-pools", what: "time to an address while kubectl creates 1,000 pools",
		simulated: lightNodes, compared: true, measure: besidePools,
	},
	{
		name: "many-pools", what: "kubectl create of 40, and of 400 pools and advertisements",
		simulated: lightNodes, compared: true, runs: 5, measure: manyPools,
	},
	{name: "bgp-cable", what: "BGP: the cable of a node is pulled, with and without BFD", simulated: lightNodes, runs: 10, measure: bgpCable},
	{name: "bgp-moves", what: "BGP: open connections during planned changes", simulated: lightNodes, runs: 5, measure: bgpMoves},
	{name: "ping", what: "what a node forwards with and without answerPing, by iperf3", simulated: lightNodes, runs: 20, measure: pingThroughput},
	{name: "relay", what: "the same for relayPacketTooBig", simulated: lightNodes, runs: 20, measure: relayThroughput},
	{name: "api-start", what: "address of the API server, beside keepalived: all nodes lose power", runs: 5, measure: withBothAtOnce(apiCluster.start)},
	{name: "api-failover", what: "the same: faults of the owner", runs: 5, measure: withBoth(apiCluster.failover)},
	{name: "api-restarts", what: "the same: the API servers restart in turn", runs: 5, measure: withBoth(apiCluster.restarts)},
	{
		name:      "api-members",
		what:      "address of the API server: the owner's cable is pulled, or its member crashes",
		simulated: "the API servers", compared: true, together: true, runs: 5, measure: apiMembers,
	},
	{
		name: "connections", what: "50 speakers, 100 new Services at 10 a second: TCP connections",
		simulated: "all but gossip and the state machines, which share one process and send no pings",
		compared:  true, runs: 3, measure: connections,
	},
}

// choose returns the experiments in a comma-separated list, or the standard ones if it is empty.
func choose(only string) ([]experiment, error) {
	names := strings.FieldsFunc(only, func(r rune) bool { return r == ',' })
	for _, name := range names {
		if !slices.ContainsFunc(experiments, func(e experiment) bool { return e.name == name }) {
			return nil, fmt.Errorf("unknown experiment %q; choose from:\n%s", name, listExperiments())
		}
	}
	return slices.DeleteFunc(slices.Clone(experiments), func(e experiment) bool {
		return !slices.Contains(names, e.name) && (len(names) > 0 || !e.standard)
	}), nil
}

func listExperiments() string {
	var list strings.Builder
	for _, e := range experiments {
		mark := " "
		if e.standard {
			mark = "*"
		}
		fmt.Fprintf(&list, "%s %-18s %s\n", mark, e.name, e.what)
	}
	return list.String()
}

func listSimulated(chosen []experiment) string {
	var list strings.Builder
	list.WriteString("All hosts are network namespaces on this machine.\n")
	for _, e := range chosen {
		if e.simulated != "" {
			fmt.Fprintf(&list, "Simulated in %s: %s.\n", e.name, e.simulated)
		}
	}
	return list.String()
}
