// Package sequences has everyday sequences of faults and changes. Each returns what the clients
// have seen. The suite e2e/tests/sequences checks the results, and e2e/cmd/bench measures some of
// them.
//
// There are two clients. The host "client" has default settings. The host "router" keeps its ARP
// cache for hours, as many routers do.
package sequences

import (
	"context"
	"time"
)

// Sequence is something that an operator does, or that happens to a cluster.
type Sequence struct {
	Name, What string
	// Prepare runs once before all runs, and may be nil. It returns the function that undoes it.
	Prepare func(*World, context.Context) (undo func(context.Context) error, err error)
	Run     func(*World, context.Context) (Result, error)
}

// Result is what the clients have seen.
type Result struct {
	// Outage is the longest time for which a client could not connect. It is at most darkLimit.
	Outage time.Duration
	// Failed counts the new connections that failed, Reset those that were reset at a takeover, and
	// Broken the open connections that broke.
	Failed, Reset, Broken int
	// Moved counts the addresses that were answered with another MAC address, and Unanswered those
	// without any answer for a second.
	Moved, Unanswered int
	// LastFailure is the time from a power cut to the last failed connection over layer 2, and
	// LastFailureBGP the same over BGP.
	LastFailure, LastFailureBGP time.Duration
	// Took is the time for which new Services have waited.
	Took time.Duration
	// Marked counts the pods that Herald has marked as not ready.
	Marked int
}

// All lists the sequences. Those that measure a failover come first, because speakers are patient
// for a while after a false alarm.
var All = []Sequence{
	{"cable", "the owner's cable is pulled", nil, (*World).cable},
	{"power", "the owner loses power", nil, (*World).power},
	{"dead-owner", "the owner loses power, with a pod of the Service", (*World).withBGP, nodeDies(ranked(0), unchanged)},
	{"dead-other", "another node does", (*World).withBGP, nodeDies(ranked(2), unchanged)},
	{"dead-leader", "the node with Herald's leading controller does", (*World).withBGP, nodeDies(leadersNode, unchanged)},
	{"dead-hundred", "a node with 100 pods of 50 Services does", (*World).addHundred, (*World).hundredPodsDie},
	{"thousand", "the owner's cable is pulled, with 1,000 other Services", (*World).addThousand, (*World).cableAmongThousand},
	{"new", "a Service is created", nil, (*World).newService},
	{"burst", "1,000 Services are created", nil, (*World).burst},
	{"rolling", "the speakers restart in turn", nil, (*World).rollingRestart},
	{"together", "all speakers are deleted at once", nil, (*World).deleteAll},
	{"moves", "a node returns, two owners are drained in a row, the speakers restart", nil, (*World).moves},
	{"drained", "the owner is drained, a speaker restarts, the drained node loses power", nil, (*World).drainedNodeDies},
	{"mac", "the owner's MAC address changes after a restart of its speaker", nil, (*World).newMAC},
	{"plain", "a switch port stops forwarding on a link without an address", plainLinks(true), (*World).blockedPort},
	{"plain-arp", "the same without IPv6 on that link", plainLinks(false), (*World).blockedPort},
	{"pod", "policy Local: the owner's pod is deleted, and serves for 2 more seconds", pods(2), (*World).deletePod},
	{"update", "policy Local: such pods get a rolling update", pods(2), (*World).updatePods},
	{"pod-exits", "policy Local: the owner's pod is deleted, and exits at once", pods(0), (*World).deletePod},
	{"pause", "the owner pauses for 0.5 s, with a pause tolerance of 1 s", (*World).tolerate, (*World).shortPause},
	{"tolerant-power", "such an owner loses power", (*World).tolerate, (*World).power},
	{"pair", "two nodes: one pauses for 2 s, then the other loses power", (*World).removeThirdNode, (*World).pauseThenFailure},
	{"no-gossip", "gossip is blocked", nil, harmless(8*time.Second, drop("meta l4proto { tcp, udp } th dport 7946"), (*World).dropNothing)},
	{"no-switch", "the switch fails for all nodes", nil, harmless(5*time.Second, (*World).failSwitch, (*World).repairSwitch)},
	{"no-api", "the API server is away", nil, harmless(5*time.Second, (*World).stopAPI, (*World).startAPI)},
	{"upgrade", "rolling upgrade from the released commit", nil, (*World).upgrade},
}

// Stacked lists the sequences for a lab whose nodes run the control plane.
var Stacked = []Sequence{
	{"stacked-same-node", "one of three control-plane nodes loses power, with PreferSameNode", (*World).withBGP, nodeDies(inTurn, sameNode)},
}

// Measure runs a sequence several times.
func (w *World) Measure(ctx context.Context, s Sequence, runs int) (results []Result, err error) {
	defer w.undoSince(ctx, 0, &err)
	if s.Prepare != nil {
		undo, err := s.Prepare(w, ctx)
		if err != nil {
			return nil, err
		}
		w.later(undo)
	}
	for range runs {
		result, err := w.runOnce(ctx, s)
		if err != nil {
			return results, err
		}
		results = append(results, result)
	}
	return results, nil
}

func (w *World) runOnce(ctx context.Context, s Sequence) (Result, error) {
	before, err := w.CountMarks(ctx)
	if err != nil {
		return Result{}, err
	}
	first := len(w.undo)
	r, err := s.Run(w, ctx)
	w.undoSince(ctx, first, &err)
	if err != nil {
		return r, err
	}
	r.Marked, err = w.CountMarks(ctx)
	r.Marked = max(0, r.Marked-before) // events expire
	return r, err
}
