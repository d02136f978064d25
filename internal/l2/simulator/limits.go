package simulator

import (
	"cmp"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
)

// This file has the longer conditions of the exemptions, and the facts that they need.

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
		pings := n.speaker == nil || n.speaker.runs()
		witness := pings && (hostAnswers || nodeAnswers)
		n.unsure = !w.reachesHosts(n, link) || n.unsure && !witness
		if n.cutSince != 0 && w.reachesHosts(n, link) {
			n.returnedAt = w.now
		}
		n.cutSince = cmp.Or(n.cutSince, w.now)
		if w.reachesHosts(n, link) {
			n.cutSince = 0
		}
	}
}

// lacksWitness reports whether nothing can show the speakers where the fault is.
func (w *world) lacksWitness(f finding) bool {
	if f.kind == brokenConnection { // each of two nodes takes the other for dead if only their gossip fails
		return len(w.nodes) == 2 && w.clientLink() != 0 && w.justHit(f.to, hitAll)
	}
	return w.checkLacksWitness(f) || w.hasUnsureCandidates(f) || w.hasMissedChange()
}

// missedOnset reports whether a speaker that has to notice the fault has started during it. It
// cannot know what used to work.
func (w *world) missedOnset(f finding) bool { return w.missedOnsetOfCheck(f) || w.hasUntriedPath() }

// hasUnsureCandidates reports whether nobody has answered the pings of any candidate since its link
// failed.
func (w *world) hasUnsureCandidates(f finding) bool {
	isSure := func(n *node) bool { return !n.unsure && w.isCandidate(n, f.service) }
	return w.hasCandidate(f.service) && !slices.ContainsFunc(w.nodes, isSure)
}

// hasMissedChange reports whether something has changed while gossip worked nowhere, and some node
// is not back yet.
func (w *world) hasMissedChange() bool {
	return w.clientLink() != 0 && slices.ContainsFunc(w.nodes, func(n *node) bool { return n.missedChange })
}

// hasUntriedPath reports whether a port drops all frames, and the speakers at the ends of some path
// have never seen it work. It may have a firewall.
func (w *world) hasUntriedPath() bool {
	link := w.clientLink()
	return link != 0 && slices.ContainsFunc(w.nodes, func(n *node) bool {
		untried := func(o *node) bool { return o != n && !n.met(o, n.cutSince) && !o.met(n, n.cutSince) }
		return n.cutSince != 0 && w.hasCarrier(n, link) && slices.ContainsFunc(w.nodes, untried)
	})
}

// olderSpeakerCannotSee reports whether a fault is one that an older speaker does not know. All
// speakers have to elect as it does.
func (w *world) olderSpeakerCannotSee(f finding) bool {
	isEligible := func(n *node) bool { return w.isCandidate(n, f.service) && !w.objects[n.index].NetworkUnavailable }
	isCutOff := func(n *node) bool { return !n.off && !w.reachesHosts(n, w.clientLink()) }
	onPlainLink := !w.hasAddress(w.clientLink()) && slices.ContainsFunc(w.nodes, isCutOff)
	return onPlainLink || w.isAboutPrograms(f) || w.viewsDiffer(f.service) || !slices.ContainsFunc(w.nodes, isEligible)
}

// isAboutPrograms reports whether clients are sent to a node whose links work, but whose programs
// fail them, or do not know of its pod's end.
func (w *world) isAboutPrograms(f finding) bool {
	n := f.node
	if n == nil || !w.reachesHosts(n, w.clientLink()) {
		return false
	}
	return w.isDegraded(n, f.service) || !w.hasAPI(n) && !w.forwards(n, f.service)
}

// viewsDiffer reports whether some speaker has a stale view of a Service.
func (w *world) viewsDiffer(svc *service) bool {
	return slices.ContainsFunc(w.nodes, func(n *node) bool { return w.hasStaleView(n, svc) })
}

// hasStaleView reports whether the speaker of a node has lost the API server, and has missed a
// change that concerns a Service.
func (w *world) hasStaleView(n *node, svc *service) bool {
	s := n.speaker
	return n.apiLost > 0 && s != nil && (s.version != w.version || s.serviceVersions[svc.id] != svc.version)
}

func proxySign(s fitness.Signs) fitness.Evidence      { return s.Proxy }
func apiSign(s fitness.Signs) fitness.Evidence        { return s.API }
func podNetworkSign(s fitness.Signs) fitness.Evidence { return s.AnyPodNetwork() }

// culprits returns the nodes whose signs would show why a finding's node fails.
func (w *world) culprits(f finding) []*node {
	out := []*node{f.node}
	for _, n := range w.nodes {
		if n.tunnelBlocked > 0 && w.missesPods(f.node, f.service) {
			out = append(out, n)
		}
	}
	return out
}

// checkLacksWitness reports whether a check that fails works steadily on no other node that could
// take over. The fault may then be a common one.
func (w *world) checkLacksWitness(f finding) bool {
	witnessed := func(check func(fitness.Signs) fitness.Evidence) bool {
		return slices.ContainsFunc(w.nodes, func(n *node) bool { return w.isCandidate(n, f.service) && check(n.speaker.signs) == fitness.Works })
	}
	switch {
	case w.viewsDiffer(f.service) && !witnessed(apiSign):
		return true
	case !w.isAboutPrograms(f):
		return false
	case w.missesPods(f.node, f.service):
		return !witnessed(podNetworkSign) || !w.podNetworkWorks()
	}
	return f.node.proxyStopped && !witnessed(proxySign) || !w.hasAPI(f.node) && !witnessed(apiSign)
}

// podNetworkWorks reports whether any two nodes reach each other through the pod network.
func (w *world) podNetworkWorks() bool {
	count := 0
	for _, n := range w.nodes {
		if n.hasPodNetwork() && w.reachesHosts(n, 0) {
			count++
		}
	}
	return count > 1
}

// missedOnsetOfCheck reports whether the speaker of the failing node, or of a candidate, has
// started during the fault. It cannot know whether the check ever worked, or what has changed since.
func (w *world) missedOnsetOfCheck(f finding) bool {
	began := func(culprit *node) bool {
		return slices.ContainsFunc(w.nodes, func(n *node) bool {
			decides := n == culprit || w.isCandidate(n, f.service)
			return decides && n.speaker != nil && n.speaker.began > culprit.troubled.began-time.Second
		})
	}
	isFit := func(n *node) bool {
		return w.isCandidate(n, f.service) && !(fitness.Node{Signs: n.speaker.signs, NetworkUnavailable: w.objects[n.index].NetworkUnavailable}).IsSuspect()
	}
	// A late pod network is enough evidence to leave new clients to a fit node.
	isLate := f.kind == wrongAnswer && f.node.unrouted && slices.ContainsFunc(w.nodes, isFit)
	return w.isAboutPrograms(f) && !isLate && slices.ContainsFunc(w.culprits(f), began)
}

// pingsMislead reports whether pings cannot be trusted to tell a dead node. One of two nodes that
// drops pings looks dead, unless its speaker can refute that. And the report about a node is
// delayed if its earlier silence has turned out to be no death.
func (w *world) pingsMislead(f finding) bool {
	switch f.kind {
	case lateRemoval:
		return w.Lossy || f.node.flapped
	case twoOwners: // each takes the other's link to the clients for dead
		return w.filtered != nil && w.clientLink() != 0
	}
	if len(w.nodes) > 2 || !w.Gateway {
		return false
	}
	until := &w.hitUntil[f.node.index]
	return w.Lossy && w.filtered != nil || w.now < max(until[hitFiltered], until[hitAll])
}

// nodeIsUnidentified reports whether a speaker has not been told the MAC address of some node, or
// only a moment ago. NDP cannot show which node has it.
func (w *world) nodeIsUnidentified(f finding) bool {
	const inquiryTime = 12 * time.Second
	link := w.clientLink()
	s := f.node.speaker
	isUntold := func(n *node) bool { return n != f.node && s.toldMACs[n.index] != n.ports[link].mac }
	return w.IPv6 && link != 0 && (slices.ContainsFunc(w.nodes, isUntold) || w.now < s.toldAt+inquiryTime)
}

// probeWasInterrupted reports whether the link of a probe has dropped frames during it. A speaker
// needs a moment to notice that.
func (w *world) probeWasInterrupted(f finding) bool {
	n := f.node
	justChanged := n.conditionAt >= n.speaker.askedAt && w.now < n.conditionAt+3*time.Second
	return justChanged || !w.reachesHosts(n, w.clientLink())
}

// met reports whether the speaker of a node has run together with a speaker of another node before
// some time.
func (n *node) met(o *node, before time.Duration) bool {
	if o.speaker == nil || o.speaker.began > before-time.Second {
		before = min(before, o.stoppedAt)
	}
	return n.speaker != nil && n.speaker.began < before-time.Second
}

func (n *node) startedWhileCut() bool {
	return n.cutSince != 0 && (n.speaker == nil || n.speaker.began > n.cutSince-time.Second)
}
