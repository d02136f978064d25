package secondchance

import (
	"cmp"
	"slices"
	"time"
)

// A hop is the way to another node of a ring. Each update is followed by a probe over each hop.
// Only a hop that has never answered gets fewer: see isProbeDue.
//
//	new ──answer──► proven ──three misses, or pings fail──► waiting ──the wait ends──► skipped
//
// An answer makes any hop proven, and a new one is skipped after the firstWait. Only proven hops
// get segments: a node that has rebooted would reset them until it has its rules.
//
// While a hop is new or waiting, the node holds: it sends each unknown segment to all proven hops
// at once, and gives none to kube-proxy. So no connection waits for the silent node, its own
// connections go on as soon as it is back, and a false alarm only delays some segments.

const (
	// DefaultWait is how long a silent node may take to return. Linux repeats a segment after 3.0
	// and 6.2 s, so a busy connection through a dead node gets its reset at the second time.
	DefaultWait = 5 * time.Second
	// MaxWait is also the wait of a node whose own link was down: switch ports return one by one.
	MaxWait = time.Minute
	// silentLinkWait is the wait of a node that hears nobody. Its switch may be restarting, but all
	// other nodes may also be dead, and their clients wait for a reset.
	silentLinkWait = 10 * time.Second
	// firstWait is how long a new hop may take to answer. Its node must first learn of this one.
	firstWait = 2 * time.Second
	// maxMisses probes in a row make a node wait. With fewer, a lossy link would never end a hold.
	maxMisses = 3
	// answerTime is how long an answer may take on a busy link.
	answerTime = 200 * time.Millisecond

	// busyPause spaces the updates while some hop is in doubt.
	busyPause = 250 * time.Millisecond
	// RestPause spaces them otherwise.
	RestPause = 2 * time.Second
	// MaxProbePause spaces the probes over a hop that has not answered for a long time, nor ever.
	MaxProbePause = 2 * time.Minute
)

type hopState uint8

const (
	isNew hopState = iota
	isProven
	isWaiting
	isSkipped
)

type hop struct {
	state hopState
	// probedAt is when the last probe was sent.
	probedAt Time
	// answeredAt is when the last probe with an answer was sent, or 0.
	answeredAt Time
	// incarnation is the last Node.Incarnation.
	incarnation uint32
	// failedSince is the last Node.FailedSince. Another value means another failure.
	failedSince Time
	// misses counts the probes since the last answer.
	misses int
	// silentSince is when the hop was added or began to be silent, or 0 after an answer.
	silentSince Time
	// extendedUntil is the end of a longer wait, because the fault may have been at this node.
	extendedUntil Time
	// lastChanceAt is when the first probe after the end of the wait was sent, or 0.
	lastChanceAt Time
}

// counts reports whether the node may have connections that this one can reach.
func (h *hop) counts() bool { return h.state == isProven || h.state == isWaiting }

func (h *hop) inDoubt() bool { return h.state == isNew || h.state == isWaiting }

func (p *Planner) updateHop(now Time, m member, l Link, ring []member, f Facts) *hop {
	node := f.Nodes[m.node]
	known := p.hops[m.address]
	if known == nil {
		return &hop{probedAt: now, silentSince: now, failedSince: node.FailedSince, incarnation: node.Incarnation}
	}
	h := *known
	if slices.Contains(f.Answered, m.address) {
		h = hop{state: isProven, answeredAt: p.probedAt, failedSince: h.failedSince}
	} else {
		h.misses++
		h.silentSince = cmp.Or(h.silentSince, p.probedAt)
	}
	isOff := node.ShutDown && h.misses > 0
	if h.state == isProven && (h.misses >= maxMisses || isOff) {
		h.state = isWaiting
	}
	hasFailed := node.FailedSince != 0 && node.FailedSince != h.failedSince
	if hasFailed && h.counts() { // the answer may be older than the failure
		began := max(node.FailedSince, h.answeredAt)
		h.state = isWaiting
		h.silentSince = min(cmp.Or(h.silentSince, began), began)
	}
	hasNews := node.FailedSince != h.failedSince || node.Incarnation != h.incarnation || l.Down
	if hasNews && h.hasNeverAnswered() {
		h.silentSince = now // it may answer now, so its probes become frequent again
	}
	h.failedSince = node.FailedSince
	h.incarnation = node.Incarnation

	switch {
	case h.state != isWaiting:
	case l.Down:
		h.extendedUntil = now + MaxWait
	case l.Silent && p.nodesIn(ring) > 1: // one silent node is no sign of a fault at this end
		h.extendedUntil = max(h.extendedUntil, h.silentSince+silentLinkWait)
	}
	if h.inDoubt() {
		p.skipIfOverdue(&h, now, node)
	}
	if h.isProbeDue(now) {
		h.probedAt = now
	}
	return &h
}

func (h *hop) hasNeverAnswered() bool { return h.state == isSkipped && h.answeredAt == 0 }

// isProbeDue lets the probes become rare where the network has always dropped them. Each one may
// end up in the log of a firewall.
func (h *hop) isProbeDue(now Time) bool {
	if !h.hasNeverAnswered() {
		return true
	}
	pause := min((h.probedAt-h.silentSince)/2, MaxProbePause)
	return now-h.probedAt >= pause
}

func (p *Planner) nodesIn(ring []member) (count int) {
	for _, m := range ring {
		if h := p.hops[m.address]; h != nil && h.counts() {
			count++
		}
	}
	return count
}

// skipIfOverdue skips a hop once a probe that was sent after the wait has had no answer. So a pause
// of this process skips nobody.
func (p *Planner) skipIfOverdue(h *hop, now Time, node Node) {
	waitEnds := max(h.silentSince+p.Wait, h.extendedUntil)
	switch {
	case h.state == isNew:
		waitEnds = h.silentSince + firstWait
	case node.ShutDown:
		waitEnds = h.silentSince
	}
	if p.probedAt < waitEnds {
		h.lastChanceAt = 0
		return
	}
	h.lastChanceAt = cmp.Or(h.lastChanceAt, p.probedAt)
	if now >= h.lastChanceAt+answerTime {
		h.state = isSkipped
	}
}
