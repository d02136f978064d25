package simulator

import (
	"cmp"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/l2/ownership"
)

// The speakers cannot know enough in the states that this file describes, so invariants 1 and 2 are not checked there. The page "Guarantees and
// limits" lists these states.

// recordLimits has to be called after each change of the world.
func (w *world) recordLimits() {
	link := w.clientLink()
	gossiping := 0
	for _, n := range w.nodes {
		if w.reachesHosts(n, 0) {
			gossiping++
		}
	}
	for _, n := range w.nodes {
		withoutGossip := !n.off && !w.reachesHosts(n, 0)
		unshareableChange := gossiping < 2 && w.active > 1
		n.missedChange = withoutGossip && (n.missedChange || unshareableChange)
		hostAnswers := w.Gateway && w.hasAddress(link)
		nodeAnswers := slices.ContainsFunc(w.nodes, func(o *node) bool {
			return o != n && !o.paused && w.connected(n, o, link) && !w.dropsPings(n, o)
		})
		witness := hostAnswers || nodeAnswers
		n.unsure = !w.reachesHosts(n, link) || n.unsure && !witness
		n.cutSince = cmp.Or(n.cutSince, w.now)
		if w.reachesHosts(n, link) {
			n.cutSince = 0
		}
		if w.isSeparated(n) {
			n.separatedUntil = ownership.Never
		} else {
			n.separatedUntil = min(n.separatedUntil, w.now+500*ms)
		}
	}
}

// isSeparated reports whether the speaker of a node cannot tell some other speaker what it does.
func (w *world) isSeparated(n *node) bool {
	return slices.ContainsFunc(w.nodes, func(o *node) bool { return o != n && o.speaker != nil && (!w.connected(n, o, 0) || !o.speaker.runs()) })
}

// hasCompany reports whether a node that is cut off from the clients gets answers from another node.
func (w *world) hasCompany(n *node) bool {
	return slices.ContainsFunc(w.nodes, func(o *node) bool { return o != n && w.connected(n, o, w.clientLink()) })
}

// isAlone reports whether no other node has been on since the speaker of a node started. The speaker then has nobody to ping.
func (w *world) isAlone(n *node) bool {
	return !slices.ContainsFunc(w.nodes, func(o *node) bool { return o != n && (!o.off || o.stoppedAt > n.speaker.began) })
}

// mayWaitForRefresh reports whether a client may have to wait for the periodic refresh. There are three causes. Its node took it while the speakers
// were separated, and failed before it could tell them. Its burst was sent by a node that could not notice that it was cut off. Or its node has a new MAC address, and either all
// speakers have restarted since, or the node was cut off at that time and some speaker has started since.
func (w *world) mayWaitForRefresh(e *entry) bool {
	n := w.nodes[e.mac[5]]
	newMACForgotten := n.newMACAt < w.forgotAt || n.newMACUnheard && n.newMACAt < w.startedAt
	missedNewMAC := w.nodeWith(e.mac) == nil && newMACForgotten
	return !w.Strict && (e.untold || e.missedBurst || missedNewMAC)
}

// recordUntold updates whether all speakers can know of the node that a client uses.
func (w *world) recordUntold() {
	for _, c := range w.clients {
		for _, s := range w.services {
			e := &c.cache[s.index]
			n := w.nodeWith(e.mac)
			if n == nil || !w.forwards(n, s) {
				continue
			}
			hasTold := n.speaker.runs() && w.now > n.separatedUntil && w.now > w.changedAt+500*ms
			if hasTold {
				e.untold = false
			}
		}
	}
}

// beyondLimits reports whether the speakers cannot find out which nodes reach the clients, or cannot agree on an owner.
func (w *world) beyondLimits(s *service) bool {
	link := w.clientLink()
	return !w.Strict && slices.ContainsFunc(w.nodes, func(n *node) bool {
		switch {
		case n.unsure && w.isCandidate(n, s): // nobody has answered the node's pings since its link failed
			return true
		case link == 0:
			return false
		case n.missedChange: // something has changed while gossip worked nowhere, and the node is not back yet
			return true
		case !w.hasAddress(link) && n.speaker != nil && n.speaker.old: // old speakers do not check links without addresses
			return true
		}
		// A path that has never answered may have a firewall. One of the speakers at its ends must have seen it work.
		return n.cutSince != 0 && w.hasCarrier(n, link) && slices.ContainsFunc(w.nodes, func(o *node) bool {
			return o != n && !n.met(o, n.cutSince) && !o.met(n, n.cutSince)
		})
	})
}

// met reports whether the speaker of a node has run together with a speaker of another node before some time.
func (n *node) met(o *node, before time.Duration) bool {
	if o.speaker == nil || o.speaker.began > before-time.Second {
		before = min(before, o.stoppedAt)
	}
	return n.speaker != nil && n.speaker.began < before-time.Second
}

func (n *node) startedWhileCut() bool {
	return n.cutSince != 0 && (n.speaker == nil || n.speaker.began > n.cutSince-time.Second)
}

// macMayBeUnknown reports whether a node may have to answer for a node whose MAC address it does not know. On a link without addresses, only
// that node's speaker can tell it. After a restart of all speakers, the same holds for the node's address in a second network.
func (w *world) macMayBeUnknown() bool {
	link := w.clientLink()
	return link != 0 && (!w.hasAddress(link) || w.now < w.forgotAt+restartTime+time.Second) &&
		slices.ContainsFunc(w.nodes, func(n *node) bool { return !n.off && !n.speaker.runs() })
}
