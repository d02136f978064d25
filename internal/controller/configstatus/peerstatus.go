package configstatus

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/controller/snapshot"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// conditionEstablished is True while all sessions with a peer are established.
const conditionEstablished = "Established"

// reportedProblems returns the problems and notices that speakers report about a peer. The
// controller cannot find all of these problems itself, because only speakers read the peer's Secret.
func reportedProblems(s *snapshot.Snapshot, peer lb.PeerName) (problems, notices []string) {
	for node, sessions := range s.Sessions[peer] {
		for _, session := range sessions {
			if s.Ready[node] && session.Problem != "" {
				problems = append(problems, session.Problem)
			}
			if s.Ready[node] && session.Notice != "" {
				notices = append(notices, session.Notice)
			}
		}
	}
	return lb.SortedSet(problems), lb.SortedSet(notices)
}

// sessionNodes returns the nodes that a peer selects and that run a speaker. The selection comes
// from the last valid version of the peer. If there is no valid version, the selection comes from
// the current object.
func sessionNodes(s *snapshot.Snapshot, peer *v1beta2.BGPPeer) []lb.NodeName {
	nodes := s.Objects.SelectedNodes(lb.ObjectRef{Kind: "BGPPeer", Namespace: peer.Namespace, Name: peer.Name})
	if i := slices.IndexFunc(s.Config.Peers, func(p lb.Peer) bool { return string(p.Name) == peer.Name }); i >= 0 {
		nodes = slices.Clone(s.Config.Peers[i].Nodes)
	}
	return slices.DeleteFunc(nodes, func(n lb.NodeName) bool { return !s.Speakers[n] })
}

// describeSessions sets the status of a peer from the sessions of all nodes and from the peer's
// problems.
func describeSessions(s *snapshot.Snapshot, peer *v1beta2.BGPPeer, problems []string) {
	nodes := sessionNodes(s, peer)
	sessions := countSessions(s, peer, nodes)
	down := sessions.down
	count := fmt.Sprintf("%d/%d", sessions.established, sessions.established+len(down))
	if len(nodes) == 0 {
		down = []downSession{{reason: lb.NoSpeaker, text: "no selected node runs a speaker"}}
	}
	peer.Status.Established = count
	peer.Status.Problem = summarize(problems, down)

	c := kube.Condition{
		Type: conditionEstablished, Status: metav1.ConditionTrue, Reason: lb.SessionEstablished,
		Message: count + " sessions are established" + listSessions(slices.Concat(down, sessions.served, staleSessions(s, lb.PeerName(peer.Name)))),
	}
	if len(down) > 0 {
		c.Status = metav1.ConditionFalse
		c.Reason = down[0].reason
	}
	kube.SetConditions(peer, c)
}

// downSession is a session that does not count as established.
type downSession struct {
	node   lb.NodeName
	reason lb.Reason
	text   string
}

// String returns a single line, so that kubectl can show it in a column.
func (d downSession) String() string {
	return oneLine(strings.TrimPrefix(string(d.node)+": "+d.text, ": "))
}

func oneLine(text string) string { return strings.ReplaceAll(text, "\n", "; ") }

// tally sorts the sessions of a peer.
type tally struct {
	established int
	// down has the sessions that should be established, the most informative first. "served" has
	// those that other peers have.
	down, served []downSession
}

// add records a session that is not established. A node may have several gateways, so the text
// names the router if "named" is set.
func (t *tally) add(node lb.NodeName, session v1beta1.BGPSessionStateStatus, named bool) {
	router := ""
	if named {
		router = "gateway " + session.Peer + ": "
	}
	switch lb.Reason(session.Reason) {
	case lb.ServedByOtherPeer:
		t.served = append(t.served, downSession{node, lb.ServedByOtherPeer, session.Message})
	case "", lb.Connecting:
		t.down = append(t.down, downSession{node, lb.Connecting, router + "connecting"})
	default:
		t.down = append(t.down, downSession{node, lb.Reason(session.Reason), router + cmp.Or(session.Message, session.Reason)})
	}
}

func countSessions(s *snapshot.Snapshot, peer *v1beta2.BGPPeer, nodes []lb.NodeName) tally {
	var t tally
	for _, node := range nodes {
		sessions := s.Sessions[lb.PeerName(peer.Name)][node]
		if len(sessions) == 0 && s.Ready[node] {
			t.down = append(t.down, downSession{node, lb.SessionNotReported, "the speaker has not reported this session yet"})
		}
		if !s.Ready[node] {
			t.down = append(t.down, downSession{node, lb.NodeNotReady, "the node is NotReady"})
			continue
		}
		for _, session := range sessions {
			if session.BGPStatus == string(lb.Established) {
				t.established++
			} else {
				t.add(node, session, peer.Spec.DefaultGateway != nil && session.Peer != "")
			}
		}
	}
	// Reasons that require action by the user come first.
	order := map[lb.Reason]int{lb.NodeNotReady: 1, lb.Connecting: 2, lb.SessionNotReported: 2}
	slices.SortStableFunc(t.down, func(a, b downSession) int {
		return cmp.Or(order[a.reason]-order[b.reason], cmp.Compare(a.node, b.node))
	})
	return t
}

// staleSessions returns the sessions that were reported by nodes which no longer exist.
func staleSessions(s *snapshot.Snapshot, peer lb.PeerName) []downSession {
	var stale []downSession
	for _, node := range slices.Sorted(maps.Keys(s.Sessions[peer])) {
		if _, exists := s.Ready[node]; !exists {
			stale = append(stale, downSession{node: node, text: "the node no longer exists"})
		}
	}
	return stale
}

// summarize returns the problem that a user should look at first, or "" if all is well.
func summarize(problems []string, down []downSession) string {
	switch {
	case len(problems) > 0:
		return oneLine(strings.Join(problems, "\n"))
	case len(down) > 1:
		return fmt.Sprintf("%s (and %d more)", down[0], len(down)-1)
	case len(down) == 1:
		return down[0].String()
	}
	return ""
}

// listed is the maximum number of sessions that the message of a condition names. The full list of
// a large cluster would not fit.
const listed = 8

func listSessions(sessions []downSession) (out string) {
	for i, d := range sessions {
		if i == listed {
			return fmt.Sprintf("%s; and %d more", out, len(sessions)-listed)
		}
		out += "; " + d.String()
	}
	return out
}
