package diagnosis

import (
	"cmp"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/lb"
)

// SessionLoss is a BGP session that went down. The router then sends packets only to the other nodes.
type SessionLoss struct {
	Time   metav1.Time `json:"time"`
	Node   lb.NodeName `json:"node"`
	Peer   lb.PeerName `json:"peer"`
	Reason string      `json:"reason"`
	// Outage says how long the session was down. It is nil if the session is still down.
	Outage *metav1.Duration `json:"outage,omitempty"`
}

// sessionLosses returns the sessions that went down, the newest first. It finds only losses whose
// events still exist.
func (d *Diagnosis) sessionLosses() []SessionLoss {
	out := []SessionLoss{}
	down := map[nodePeer]SessionLoss{}
	for i := range d.Events {
		e := &d.Events[i]
		peer := lb.PeerName(e.InvolvedObject.Name)
		facts := factsOf(e)
		switch {
		case facts.SessionLoss != nil:
			loss := SessionLoss{Time: lastSeen(e), Node: facts.SessionLoss.Node, Peer: peer, Reason: e.Reason}
			session := nodePeer{node: loss.Node, peer: peer}
			reportsItself := d.Ready[loss.Node] && !d.Survey.Dead[loss.Node]
			if d.IsSessionDown(loss.Node, peer) && reportsItself && loss.Time.After(down[session].Time.Time) {
				down[session] = loss
			}
		case facts.SessionRecovery != nil:
			r := facts.SessionRecovery
			for _, at := range timesOf(e) {
				lost := metav1.NewTime(at.Add(-r.Outage.Duration))
				out = append(out, SessionLoss{Time: lost, Node: r.Node, Peer: peer, Reason: string(r.Reason), Outage: &r.Outage})
			}
		}
	}
	out = slices.AppendSeq(out, maps.Values(down))
	out = append(out, lostWithNodes(d.Cluster, out)...)
	slices.SortFunc(out, func(a, b SessionLoss) int {
		return cmp.Or(b.Time.Compare(a.Time.Time), cmp.Compare(a.Peer, b.Peer), cmp.Compare(a.Node, b.Node))
	})
	return out
}

// NodeNotReadyEvent is the reason of the event that Kubernetes records when a node becomes NotReady.
const NodeNotReadyEvent = "NodeNotReady"

// lostWithNodes returns a loss for each session of a node that became NotReady, unless that loss is
// already recorded. If a node loses power, its speaker cannot record the loss.
func lostWithNodes(c Cluster, recorded []SessionLoss) (out []SessionLoss) {
	for i := range c.Events {
		node := lb.NodeName(c.Events[i].InvolvedObject.Name)
		ready, known := c.Ready[node]
		becameNotReady := c.Events[i].InvolvedObject.Kind == "Node" && c.Events[i].Reason == NodeNotReadyEvent
		if !becameNotReady || !known {
			continue
		}
		for j := range c.Sessions {
			s := &c.Sessions[j].Status
			loss := SessionLoss{Time: lastSeen(&c.Events[i]), Node: node, Peer: lb.PeerName(s.BGPPeer), Reason: string(lb.NodeNotReady)}
			hadSession := lb.NodeName(s.Node) == node && s.Reason != string(lb.ServedByOtherPeer)
			if !hadSession || slices.ContainsFunc(recorded, loss.isPartOf) {
				continue
			}
			if ready && s.BGPStatus == string(lb.Established) {
				if s.Since == nil || !s.Since.After(loss.Time.Time) {
					continue // the session stayed up, so only the kubelet had failed
				}
				loss.Outage = &metav1.Duration{Duration: s.Since.Sub(loss.Time.Time)}
			}
			out = append(out, loss)
		}
	}
	return out
}

// isPartOf reports whether the loss l happened during the outage of another loss o of the same session.
func (l SessionLoss) isPartOf(o SessionLoss) bool {
	sameSession := l.Node == o.Node && l.Peer == o.Peer
	afterStart := !l.Time.Before(&o.Time)
	beforeEnd := o.Outage == nil || l.Time.Sub(o.Time.Time) <= o.Outage.Duration
	return sameSession && afterStart && beforeEnd
}
