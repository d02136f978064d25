package diagnosis

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
	"github.com/herald-lb/herald/internal/plan"
)

// Sessions are the BGP sessions of all nodes.
type Sessions struct {
	Verdict string `json:"verdict"`
	SessionCount
	Sessions   []Session    `json:"sessions"`
	Unreadable []Unreadable `json:"unreadable,omitempty"`
}

// SessionCount counts BGP sessions.
type SessionCount struct {
	Established int `json:"established"`
	Total       int `json:"total"`
}

// Session is the BGP session of a node with a router.
type Session struct {
	Node lb.NodeName `json:"node"`
	// Peer is the name of the BGPPeer. Router is the address of the router, or the interface that
	// leads to the router.
	Peer   lb.PeerName `json:"peer"`
	Router string      `json:"router,omitempty"`
	// NodeASN is the AS number that the node has taken from its label or annotation.
	NodeASN uint32 `json:"nodeASN,omitempty"`
	// ServedByOtherPeer means that another BGPPeer has the session with this gateway. This session
	// is then not counted.
	ServedByOtherPeer bool `json:"servedByOtherPeer,omitempty"`
	// Families lists the IP families that the session carries, such as "IPv4, IPv6".
	Families string       `json:"families,omitempty"`
	State    string       `json:"state"`
	Since    *metav1.Time `json:"since,omitempty"`
	BFD      string       `json:"bfd,omitempty"`
	Routes   int32        `json:"routes"`
	// LastError is the last failure. It stays after the session is established again.
	LastError string `json:"lastError,omitempty"`
	// OmittedFamily is the IP family of which the router gets no routes, although the session is
	// established.
	OmittedFamily string `json:"omittedFamily,omitempty"`
	// Problem is nil if the session is established, carries all its routes, and its BGPPeer is valid.
	Problem *Problem `json:"problem,omitempty"`
}

func (s Session) established() bool { return s.State == string(lb.Established) }

// nodePeer identifies the sessions of a node with a peer.
type nodePeer struct {
	node lb.NodeName
	peer lb.PeerName
}

// IsSessionDown reports whether the BGP session between a node and a peer is known to be down.
// A speaker that has died cannot report that.
func (d *Diagnosis) IsSessionDown(node lb.NodeName, peer lb.PeerName) bool {
	return d.mayBeOff(node) || d.known.Stopped[node] || d.known.Sessions.WhyDown(node, peer, outlook.AnyFamily) != ""
}

// BGPSessions returns the sessions that speakers report, and the expected sessions that have no report.
func (d *Diagnosis) BGPSessions() Sessions {
	out := Sessions{Sessions: []Session{}, Unreadable: d.Unreadable}
	for i := range d.Sessions {
		out.Sessions = append(out.Sessions, d.reportedSession(d.Sessions[i].Status))
	}
	if d.complete && !d.Lacks("BGPSessionState") {
		out.Sessions = append(out.Sessions, unreportedSessions(d.View, out.Sessions)...)
	}
	slices.SortFunc(out.Sessions, func(a, b Session) int {
		return cmp.Or(cmp.Compare(a.Peer, b.Peer), cmp.Compare(a.Node, b.Node), cmp.Compare(a.Router, b.Router))
	})
	peers := map[lb.PeerName]lb.Peer{}
	for _, p := range d.View.Config.Peers {
		peers[p.Name] = p
	}
	for i, s := range out.Sessions {
		if p, known := peers[s.Peer]; known {
			out.Sessions[i].Families = familiesOf(p, s.Router)
			out.Sessions[i].Problem = cmp.Or(s.Problem, d.keptASN(s, p))
		}
		if !s.ServedByOtherPeer {
			out.Total++
		}
		if s.established() {
			out.Established++
		}
	}
	switch {
	case d.Lacks("BGPSessionState"), out.Total == 0 && d.Lacks("BGPPeer", "Node", "Pod"):
		out.Verdict = "The state of the BGP sessions is unknown."
	case out.Total == 0:
		out.Verdict = "There is no BGP session, because no BGPPeer selects a node with a speaker."
	default:
		out.Verdict = fmt.Sprintf("%d of %s established.", out.Established, Count(out.Total, "BGP session", "BGP sessions"))
	}
	return out
}

// reportedSession returns a session as its speaker reports it. If the node is NotReady or dead, the
// report may be stale, so the state is Unknown.
func (d *Diagnosis) reportedSession(s v1beta1.BGPSessionStateStatus) Session {
	out := Session{
		Node: lb.NodeName(s.Node), Peer: lb.PeerName(s.BGPPeer), Router: s.Peer, State: s.BGPStatus, Since: s.Since, BFD: s.BFDStatus, Routes: s.PrefixesAdvertised,
		LastError: strings.ReplaceAll(s.Message, "\n", "; "), NodeASN: s.NodeASN,
	}
	ready, known := d.Ready[out.Node]
	switch {
	case s.Reason == string(lb.ServedByOtherPeer):
		out.ServedByOtherPeer = true
	case known && !ready:
		out.State = "Unknown"
		out.Problem = sessionDown(out, string(lb.NodeNotReady), "the node is NotReady")
	case d.mayBeOff(out.Node):
		out.State = "Unknown"
		out.Problem = sessionDown(out, string(lb.NodeDead), "the node does not answer the other nodes")
		out.Problem.Remedy = lb.CheckSilentNode + "."
	case d.known.Stopped[out.Node]:
		out.State = "Unknown"
		out.Problem = sessionDown(out, string(lb.NoSpeaker), "the speaker does not run")
	case !out.established():
		out.Problem = sessionDown(out, cmp.Or(s.Reason, string(lb.Connecting)), cmp.Or(s.Message, "it is not established yet"))
	case s.OmittedFamily != "":
		out.OmittedFamily = s.OmittedFamily
		out.Problem = sessionProblem("",
			fmt.Sprintf("the BGP session of %s with %s is established, but the router gets no %s routes",
				s.Node, s.BGPPeer, s.OmittedFamily))
		out.Problem.Remedy = fmt.Sprintf("Give the node an %s address on the interface to the router, "+
			"as the next hop, and activate that family for this neighbor on the router.",
			s.OmittedFamily)
	case s.Problem != "":
		out.Problem = sessionProblem(string(lb.ConfigurationError),
			fmt.Sprintf("BGPPeer %s is invalid, and %s uses its last valid version: %s", s.BGPPeer, s.Node, s.Problem))
	}
	return out
}

// keptASN returns a problem if a session runs with an AS number that its Node no longer has, and
// otherwise nil.
func (d *Diagnosis) keptASN(s Session, p lb.Peer) *Problem {
	i, found := slices.BinarySearchFunc(d.View.Nodes, s.Node, func(n lb.Node, name lb.NodeName) int { return cmp.Compare(n.Name, name) })
	if !found || s.NodeASN == 0 || !p.MyASNFrom.IsSet() {
		return nil
	}
	_, err := p.MyASNFrom.Of(d.View.Nodes[i])
	if err == nil {
		return nil
	}
	return sessionProblem(string(lb.InvalidNodeASN), fmt.Sprintf("the BGP session of %s with %s ends when the speaker restarts: %s", s.Node, s.Peer, err))
}

// unreportedSessions returns the sessions that speakers should have, but do not report.
func unreportedSessions(view plan.View, reported []Session) []Session {
	var out []Session
	for _, p := range view.Config.Peers {
		for _, node := range view.Speakers {
			isReported := slices.ContainsFunc(reported, func(s Session) bool { return s.Peer == p.Name && s.Node == node })
			if slices.Contains(p.Nodes, node) && !isReported {
				s := Session{Node: node, Peer: p.Name, Router: p.RouterName(), State: "Unknown"}
				s.Problem = sessionDown(s, string(lb.SessionNotReported), "the speaker has not reported this session yet")
				out = append(out, s)
			}
		}
	}
	return out
}

func sessionDown(s Session, reason, message string) *Problem {
	return sessionProblem(reason, fmt.Sprintf("the BGP session of %s with %s is down: %s", s.Node, s.Peer, message))
}

func sessionProblem(reason, message string) *Problem {
	return new(NewProblem(reason, strings.ReplaceAll(message, "\n", "; "), "kubectl herald bgp"))
}

// familiesOf returns which IP families the session with a router of a peer carries.
func familiesOf(p lb.Peer, router string) string {
	gateway, err := netip.ParseAddr(router)
	if err == nil && p.Gateways != nil {
		p = p.At(gateway)
	}
	var out []string
	if p.CarriesFamily(netip.IPv4Unspecified()) {
		out = append(out, "IPv4")
	}
	if p.CarriesFamily(netip.IPv6Unspecified()) {
		out = append(out, "IPv6")
	}
	return strings.Join(out, ", ")
}

// SessionProblems returns one Problem for each group of sessions with the same peer and reason.
func SessionProblems(sessions []Session) []Problem {
	type kind struct {
		peer   lb.PeerName
		reason string
	}
	failed := slices.DeleteFunc(slices.Clone(sessions), func(s Session) bool { return s.Problem == nil })
	var out []Problem
	for _, same := range groupBy(failed, func(s Session) kind { return kind{s.Peer, s.Problem.Reason} }) {
		p := *same[0].Problem
		p.Message = FirstOf(p.Message, len(same))
		out = append(out, p)
	}
	return out
}

// DependsOnNode reports whether each node finds the router or the AS number of a peer for itself.
func DependsOnNode(p lb.Peer) bool { return p.Gateways != nil || p.MyASNFrom.IsSet() }
