package sessions

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// SetProblems records which BGPPeers have a problem or a notice. The sessionReporter reports these
// peers together with the sessions.
func (s *Sessions) SetProblems(o config.Objects, problems []lb.Problem) {
	notices := config.Notices(o)
	var found []lb.SessionState
	for i := range o.Peers {
		ref := lb.ObjectRef{Kind: "BGPPeer", Namespace: o.Peers[i].Namespace, Name: o.Peers[i].Name}
		state := unopened(&o.Peers[i], describeProblems(&o.Peers[i], ref, problems))
		state.Notice = strings.Join(lb.DetailsOf(notices, ref), "\n")
		if state.Problem != "" || state.Notice != "" {
			found = append(found, state)
		}
	}
	s.mu.Lock()
	s.problems = found
	s.mu.Unlock()
	s.changed.Notify()
}

// describeProblems adds the field and the name of a Secret. The message of the problem lacks both,
// and users' tests depend on its exact text.
func describeProblems(peer *v1beta2.BGPPeer, ref lb.ObjectRef, problems []lb.Problem) string {
	var details []string
	for _, p := range problems {
		switch {
		case p.Object != ref:
		case p.Verbatim && p.Field == "spec.passwordSecret":
			details = append(details, fmt.Sprintf("%s names the Secret %q: %s", p.Field, peer.Spec.PasswordSecret.Name, p.Message))
		default:
			details = append(details, p.Detail())
		}
	}
	return strings.Join(details, "\n")
}

// unopened returns the state of a session that is not opened because its peer has a problem.
func unopened(peer *v1beta2.BGPPeer, problem string) lb.SessionState {
	address, _ := netip.ParseAddr(peer.Spec.PeerAddress) // the address may be the problem
	return lb.SessionState{
		Peer: lb.PeerName(peer.Name), Remote: lb.Remote{Address: address, Interface: peer.Spec.Interface, VRF: peer.Spec.VRF},
		Status: lb.Idle, DownReason: lb.ConfigurationError, LastError: problem, Problem: problem,
	}
}

// withProblems adds the invalid peers to the session states. If a valid version of a peer is in
// use, the peer already has session states, and only the problem or the notice is added.
func withProblems(states, problems []lb.SessionState) []lb.SessionState {
	out := slices.Clone(states)
	for _, peer := range problems {
		inUse := false
		for i := range out {
			if out[i].Peer == peer.Peer {
				inUse = true
				out[i].Problem = peer.Problem
				out[i].Notice = lines(peer.Notice, out[i].Notice)
			}
		}
		if !inUse && peer.Problem != "" {
			out = append(out, peer)
		}
	}
	return out
}
