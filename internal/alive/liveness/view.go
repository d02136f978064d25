package liveness

import (
	"cmp"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// View is what the Tracker has found out, as of its last update. Its readers must not change it.
type View struct {
	// Self is this node. The pointer never changes.
	Self *Node
	// Others are the other nodes that have or had a speaker, sorted by name.
	Others []*Node
	// Started means that this speaker has heard enough of the others to take part in elections.
	Started bool
	// Gossips is false if gossip is off. It never changes.
	Gossips bool
	// GossipDown means that the link of gossip is not up, so a missing speaker proves nothing.
	GossipDown bool
	// Isolated means that the link of gossip is not up, or that nobody replies on it.
	Isolated bool
	// Resyncing means that this node waits for the States of the others after a partition or pause.
	Resyncing bool
	// Links are the links of this node that are usable, or only lack a carrier.
	Links []OwnLink
}

// OwnLink is a link of this node.
type OwnLink struct {
	// Link is the link as the kernel has last reported it.
	lb.Link
	// Networks are those of the link as of its last carrier.
	Networks []lb.Network
	// Down means that the link has no carrier, is cut off, or has not recovered yet.
	Down bool
	// Silent means that nobody replies on the link, although somebody used to.
	Silent bool
}

// Node is what is known about a node.
type Node struct {
	// Contact has the node's name and gossip address.
	Contact
	// Health says whether the node is a candidate, and whether it can keep its clients.
	Health
	// Incarnation identifies its present speaker. It is 0 for a speaker of MetalLB.
	Incarnation uint32
	// Alive means that a speaker runs, usable or not.
	Alive bool
	// Starting means that the speaker may not take part in elections yet: it says so, or has sent
	// no State.
	Starting bool
	// SpeakerSilent means that the node replies to pings, but its speaker is silent without having
	// exited. It hangs, or a firewall drops its gossip.
	SpeakerSilent bool
	// Hangs means that the speaker has missed its probes while the node replied.
	Hangs bool
	// Failed means that the node is dead, or has failed on all paths.
	Failed bool
	// PathFailed means that at least one path to the node has failed, and is not restored yet.
	PathFailed bool
	// Unreachable means that the address of the node has failed, and has not replied since. Unlike
	// Failed, it ends with the first reply.
	Unreachable bool
	// ListsFailedLink means that its speaker publishes a link that has failed as seen from here.
	// One of the two nodes is cut off, and does not know.
	ListsFailedLink bool
	// DownReason tells users why Forwards or SpeakerUp is false. It means nothing while both are
	// true.
	DownReason lb.Reason
	// FailedSince estimates when the node or its speaker last stopped replying, or is 0.
	FailedSince Time
	// LinkDownAt is when this node's own link to the node lost its carrier, or 0 if the node has
	// replied since. Its silence then proves no failure: its switch port may only return later.
	LinkDownAt Time
	// ShutDown means that the last speaker has left in the normal way, and expected no successor.
	ShutDown bool
	// Networks are those in which the node last forwarded packets, or nil if they are unknown.
	Networks []lb.Network
	// BackAt is the time at which its speaker last came back, while the node went on forwarding.
	BackAt Time
	// Signs holds the results of the node's health checks, in the text that its speaker publishes.
	Signs string
	// Payload is Metadata.Payload of its speaker.
	Payload string
	// FormerSigns means that a new speaker starts, and that Signs is still that of its predecessor.
	FormerSigns bool
}

// Changes says how an update has changed the View.
type Changes struct {
	// Nodes lists the other nodes whose health has changed.
	Nodes []lb.NodeName
	// Improved means that some node, this one included, may win an election that it has lost
	// before.
	Improved bool
	// NewMACs names the links of each node whose MAC address has changed, or replaces that of a
	// lost link.
	NewMACs map[lb.NodeName][]string
	// Links means that [Tracker.LinkSuspect] or [Tracker.KnowsMAC] may have another result.
	Links bool
	// Resyncing means that View.Resyncing has changed.
	Resyncing bool
}

// View returns the View. Each update changes it in place.
func (t *Tracker) View() *View { return &t.view }

// Node returns this node or another one, or nil if it is unknown.
func (v *View) Node(name lb.NodeName) *Node {
	if name == v.Self.Name {
		return v.Self
	}
	i, found := slices.BinarySearchFunc(v.Others, name, func(n *Node, name lb.NodeName) int { return cmp.Compare(n.Name, name) })
	if !found {
		return nil
	}
	return v.Others[i]
}

// All yields this node, and then the others.
func (v *View) All(yield func(*Node) bool) {
	if !yield(v.Self) {
		return
	}
	for _, n := range v.Others {
		if !yield(n) {
			return
		}
	}
}

func (t *Tracker) describeOthers() {
	t.view.Started = t.start.done
	t.view.Others = t.view.Others[:0]
	for _, n := range t.others {
		unreachable := n.gossipPath != nil && n.gossipPath.stillDown() && t.podsUnreachable(n)
		if unreachable != n.view.Unreachable {
			t.out.UnreachableChanged = true
		}
		before := n.view
		n.view = Node{
			Contact:         n.Contact,
			Health:          n.health,
			Incarnation:     n.meta.Incarnation,
			Alive:           t.alive(n),
			Starting:        n.details.Starting || n.detailsMeta.Incarnation != n.meta.Incarnation,
			SpeakerSilent:   t.speakerSilent(n),
			Hangs:           n.hangs,
			Failed:          n.hasFailed(),
			PathFailed:      n.hasFailedPath(),
			Unreachable:     unreachable,
			ListsFailedLink: len(n.health.Report.Networks) < len(n.meta.Networks),
			DownReason:      t.downReason(n),
			FailedSince:     n.failedSince,
			ShutDown:        n.wasLeaving && !n.restarts,
			Networks:        n.networks,
			BackAt:          n.backAt,
			Signs:           n.signs,
			Payload:         n.meta.Payload,
			FormerSigns:     n.formerSigns,
		}
		if p := n.gossipPath; p != nil && p.everReplied {
			n.view.LinkDownAt = p.linkDownAt
		}
		if !n.view.hasPresenceOf(&before) {
			t.out.PresenceChanged = true
		}
		t.view.Others = append(t.view.Others, &n.view)
	}
}

func (n *Node) hasPresenceOf(o *Node) bool {
	sameFailure := n.FailedSince == o.FailedSince && n.PathFailed == o.PathFailed && n.Unreachable == o.Unreachable
	return sameFailure && n.SpeakerUp == o.SpeakerUp
}

func (t *Tracker) describeOwnNode() {
	me := t.me
	*t.view.Self = Node{
		Contact: me.Contact, Health: me.health, Incarnation: me.meta.Incarnation, Alive: true,
		DownReason: lb.NoUsableLink, BackAt: t.own.resumedAt, Signs: me.meta.Signs, Payload: me.meta.Payload,
		Networks: me.health.ForwardsIn,
	}
	t.view.Links = t.view.Links[:0]
	for _, l := range t.own.links {
		t.view.Links = append(t.view.Links, OwnLink{l.Link, l.networks, l.state != up, l.silent()})
	}
	t.view.GossipDown = t.gossipDown()
	t.view.Isolated = t.gossipDown() || t.own.gossip != nil && t.own.gossip.silent()
	t.view.Resyncing = t.own.resyncing
}

func (t *Tracker) recordNewMAC(n *node, link string) {
	if t.changes.NewMACs == nil {
		t.changes.NewMACs = map[lb.NodeName][]string{}
	}
	t.changes.NewMACs[n.Name] = append(t.changes.NewMACs[n.Name], link)
}

// recordLostMACs handles a node that has lost one of several links in a network. It still serves
// that network, but some clients have a MAC address that is gone, as after a change of it.
func (t *Tracker) recordLostMACs(n *node, before, now []lb.Network) {
	for _, lost := range before {
		if lost.Addr.Bits() == 0 || hasLink(now, lost.Link) {
			continue
		}
		for _, left := range now {
			if left.Addr.Masked() == lost.Addr.Masked() {
				t.recordNewMAC(n, left.Link)
			}
		}
	}
}

func (t *Tracker) downReason(n *node) lb.Reason {
	switch {
	case n.wasLeaving:
		return lb.MemberLeft
	case t.alive(n) && n.meta.Unusable && !n.allPathsFailed():
		return lb.NoUsableLink
	case t.speakerStalled(n), !t.alive(n) && t.lacksOnlyTunnel(n):
		return lb.NoSpeaker
	}
	return lb.MemberDead
}

func (t *Tracker) speakerSilent(n *node) bool {
	crashed := n.stoppedAt != 0 && !n.hangs
	stopped := n.leaving || crashed
	return !t.alive(n) && !stopped && (n.gossipPath.replies() || t.isLate(n.gossipPath))
}

// speakerStalled reports whether a speaker is silent on a node that lives. Without regular pings,
// the last reply of a node may be old.
func (t *Tracker) speakerStalled(n *node) bool {
	replyIsRecent := n.hangs || t.config.Interval > 0
	return t.speakerSilent(n) && replyIsRecent && !n.hasFailed()
}
