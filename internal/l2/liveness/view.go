package liveness

import (
	"cmp"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// View is what the Tracker has found out, as of its last update. Its readers must not change it.
type View struct {
	// Self is this node. Peers are the other nodes that have or had a speaker, sorted by name.
	Self  *Node
	Peers []*Node
	// Started means that this speaker has heard enough of the others to take part in elections.
	Started bool
	// Gossips is false if gossip is off. Deaf means that its link does not work, and Isolated that it does not work or nobody answers on it.
	Gossips, Deaf, Isolated bool
	// Rejoins means that this node has been out of touch, and waits for the States of the others.
	Rejoins bool
}

// Node is what is known about a node.
type Node struct {
	Peer
	Standing
	// Run identifies its present speaker. It is 0 for an older one.
	Run uint32
	// Alive means that a speaker runs, even if that is not usable. Starting means that it may not have started yet.
	Alive, Starting bool
	// Unheard means that the node answers pings, but its speaker has fallen silent without having stopped. It hangs, or a firewall drops its gossip.
	// Hangs means that probes have shown that.
	Unheard, Hangs bool
	// Failed means that the node is dead, or has failed on all paths. PathFailed means that it has on some path.
	Failed, PathFailed bool
	// DeniesFailedLink means that its speaker counts on a link that has failed as seen from here. One of the two nodes is cut off, and does not know.
	DeniesFailedLink bool
	// WhySilent is the reason for users, in case that the node does not forward or does not speak. FailedSince estimates since when.
	WhySilent   lb.Reason
	FailedSince Time
	// BackAt is the time at which its speaker last came back, while the node went on forwarding.
	BackAt Time
	// Signs and Label are what its speaker publishes. FormerSigns means that a new speaker starts, and that Signs is still that of its predecessor.
	Signs, Label string
	FormerSigns  bool
}

// Changes says how an update has changed the View.
type Changes struct {
	// Nodes lists the other nodes whose standing has changed. Gained means that one of them, or this node, may win an election that it has lost before.
	Nodes  []lb.NodeName
	Gained bool
	// NewMACs names the links of each node whose MAC address has changed.
	NewMACs map[lb.NodeName][]string
	// Links means that the results of [Tracker.Unheard] or [Tracker.KnowsMAC] may have changed, and Rejoin that View.Rejoins has.
	Links, Rejoin bool
}

// View returns the View. Each update changes it in place.
func (t *Tracker) View() *View { return &t.view }

// Node returns this node or another one, or nil if it is unknown.
func (v *View) Node(name lb.NodeName) *Node {
	if name == v.Self.Name {
		return v.Self
	}
	i, found := slices.BinarySearchFunc(v.Peers, name, func(n *Node, name lb.NodeName) int { return cmp.Compare(n.Name, name) })
	if !found {
		return nil
	}
	return v.Peers[i]
}

// All yields this node, and then the others.
func (v *View) All(yield func(*Node) bool) {
	if !yield(v.Self) {
		return
	}
	for _, n := range v.Peers {
		if !yield(n) {
			return
		}
	}
}

func (t *Tracker) describePeers() {
	t.view.Started = t.start.done
	t.view.Peers = t.view.Peers[:0]
	for _, n := range t.peers {
		n.described = Node{
			Peer:             n.Peer,
			Standing:         n.standing,
			Run:              n.report.Run,
			Alive:            t.alive(n),
			Starting:         n.details.Starting || n.detailsOf.Run != n.report.Run,
			Unheard:          t.fallenSilent(n),
			Hangs:            n.hangs,
			Failed:           n.hasFailed(),
			PathFailed:       n.hasFailedPath(),
			DeniesFailedLink: len(n.standing.Serves.Networks) < len(n.report.Networks),
			WhySilent:        t.whySilent(n),
			FailedSince:      n.failedSince,
			BackAt:           n.backAt,
			Signs:            n.signs,
			Label:            n.report.Label,
			FormerSigns:      n.succeeds,
		}
		t.view.Peers = append(t.view.Peers, &n.described)
	}
}

func (t *Tracker) describeOwnNode() {
	me := t.me
	*t.view.Self = Node{
		Peer: me.Peer, Standing: me.standing, Run: me.report.Run, Alive: true,
		WhySilent: lb.NoUsableLink, BackAt: t.own.wokeAt, Signs: me.report.Signs, Label: me.report.Label,
	}
	t.view.Deaf = t.deaf()
	t.view.Isolated = t.deaf() || t.own.gossip != nil && t.own.gossip.quiet()
	t.view.Rejoins = t.own.rejoins
}

// noteNewMAC records that a link of a node has got a new MAC address.
func (t *Tracker) noteNewMAC(n *node, link string) {
	if t.changes.NewMACs == nil {
		t.changes.NewMACs = map[lb.NodeName][]string{}
	}
	t.changes.NewMACs[n.Name] = append(t.changes.NewMACs[n.Name], link)
}

// whySilent returns the reason for users why a node does not forward or answer.
func (t *Tracker) whySilent(n *node) lb.Reason {
	switch {
	case n.wasLeaving:
		return lb.MemberLeft
	case t.alive(n) && n.report.Unusable && !n.allPathsFailed():
		return lb.NoUsableLink
	case t.stalls(n), !t.alive(n) && t.lacksOnlyTunnel(n):
		return lb.NoSpeaker
	}
	return lb.MemberDead
}

// fallenSilent returns the value for Node.Unheard.
func (t *Tracker) fallenSilent(n *node) bool {
	crashed := n.stoppedAt != 0 && !n.hangs
	stopped := n.leaving || crashed
	return !t.alive(n) && !stopped && n.gossipPath.answers()
}

// stalls reports whether a speaker is silent on a node that lives. Without regular pings, the last answer of a node may be old.
func (t *Tracker) stalls(n *node) bool {
	answerIsRecent := n.hangs || t.config.Interval > 0
	return t.fallenSilent(n) && answerIsRecent && !n.hasFailed()
}
