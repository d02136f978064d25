package neighbors

import (
	"net/netip"
	"time"
)

// If no node answers, either all of them have failed, or this node is cut off. This node can tell these cases apart only if it hears the
// other nodes in another network. Without a second network, this node takes over the addresses of each speaker that gossip loses. This node has to
// give those addresses back as soon as the other nodes answer again: any further gratuitous ARP or NA would break the connections of their clients.

const (
	// announceTime is how long a speaker may send gratuitous ARP or NA for the addresses of a failed node. The speaker sends them for 5 s,
	// but may start late if it first has to rejoin the network.
	announceTime = 10 * time.Second
	// rejoinTime is how long gossip may take to find a speaker again after its node answers.
	rejoinTime = 10 * time.Second
)

// isolation holds the state of a silent node. The state is needed for recovery if that node only seemed silent because the local node was cut off.
type isolation struct {
	// together means that the node stopped answering at the same time as all others, and has not answered since.
	together bool
	// lost means that gossip lost the speaker while the node did not answer.
	lost bool
	// rejoins is the deadline for gossip to find the speaker again. It is zero unless the node has reconnected.
	rejoins time.Time
}

// Reconnected reports whether the speaker of the node with this address probably works, although gossip has lost it: the node stopped answering
// at the same time as all other nodes, and has answered again within the last few seconds.
func (w *Watcher) Reconnected(a netip.Addr) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, n := range w.networks {
		if o := n.nodes[a]; o != nil && !o.rejoins.IsZero() {
			return true
		}
	}
	return false
}

// isSilent reports whether a node that used to answer has been silent for at least cutOffTime and at least cutOffRounds requests.
func (o *node) isSilent(now time.Time) bool {
	return o.unanswered >= cutOffRounds && now.Sub(o.silent) >= cutOffTime
}

// isCutOff reports whether this node is cut off from the network: at least two nodes or hosts have stopped answering, and none still answers.
// In addition, this node must have heard another node after that, by gossip or in another network. A single silent node is not enough:
// the fault may be at that node. This node stays cut off until it gets an answer.
func (n *network) isCutOff(now time.Time, heard func() time.Time) bool {
	silent, answering := 0, 0
	for _, o := range n.nodes {
		switch {
		case o.answered.IsZero():
		case o.isSilent(now) && heard().After(o.silent):
			silent++
		default:
			answering++
		}
	}
	return answering == 0 && (silent > 1 || n.cutOff)
}

// checkAlone records whether all other nodes are silent, and which of them stopped answering at the same time.
func (n *network) checkAlone(now time.Time) {
	var last time.Time // when the last node stopped answering
	for _, o := range n.nodes {
		switch {
		case o.Host || o.answered.IsZero():
		case !o.isSilent(now):
			return
		case o.silent.After(last):
			last = o.silent
		}
	}
	for _, o := range n.nodes {
		if !o.Host && o.isSilent(now) && last.Sub(o.silent) < cutOffTime {
			n.alone, o.together = now, true
		}
	}
}

// mayReconnect reports whether this speaker may still be sending gratuitous ARP or NA for the addresses of a node that stopped answering
// at the same time as all others. Such a node may answer again at any moment. Rounds then follow without a pause, so that the speaker
// notices the answer before it sends the next ARP or NA.
// The nodes may come back in different rounds, so the fast rounds continue for cutOffTime after the first answer.
func (n *network) mayReconnect(now time.Time) bool {
	for _, o := range n.nodes {
		if o.together && o.failed && now.Sub(o.failedAt) < announceTime && now.Sub(n.alone) < cutOffTime {
			return true
		}
	}
	return false
}

// setSpeakerGone records whether gossip has lost the speaker of the node.
func (o *node) setSpeakerGone(gone bool) {
	switch {
	case !gone:
		o.lost, o.rejoins = false, time.Time{}
	case !o.SpeakerGone:
		o.lost = o.unanswered > 0
	}
}

// reconnect clears the failed state of a node that answers again soon after all nodes were silent. That node has probably never failed, and still
// has its addresses. reconnect returns what has changed, or 0.
func (o *node) reconnect(began, alone time.Time) eventKind {
	if !o.rejoins.IsZero() && began.After(o.rejoins) {
		o.rejoins = time.Time{}
		return restored
	}
	if o.answered.Before(began) {
		return 0
	}
	together := o.together && began.Sub(alone) < returnTime
	o.together = false
	switch {
	case together && o.lost: // o.lost stays true: this node may be cut off again before gossip finds the speaker
		o.failed, o.rejoins = false, began.Add(rejoinTime)
		return reconnected
	case together && o.failed:
		o.failed = false
		return restored
	}
	o.lost = o.lost && !o.rejoins.IsZero()
	return 0
}
