package outlook

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// Sessions has one state for each router of a peer and node, sorted by router.
type Sessions map[lb.PeerName]map[lb.NodeName][]v1beta1.BGPSessionStateStatus

// SessionsOf reads BGPSessionStates.
func SessionsOf(all []v1beta1.BGPSessionState) Sessions {
	out := Sessions{}
	for i := range all {
		s := all[i].Status
		peer, node := lb.PeerName(s.BGPPeer), lb.NodeName(s.Node)
		if out[peer] == nil {
			out[peer] = map[lb.NodeName][]v1beta1.BGPSessionStateStatus{}
		}
		out[peer][node] = append(out[peer][node], s)
		slices.SortFunc(out[peer][node], func(a, b v1beta1.BGPSessionStateStatus) int { return cmp.Compare(a.Peer, b.Peer) })
	}
	return out
}

// AnyFamily stands for IPv4 or IPv6.
const AnyFamily = ""

// WhyDown returns why no session of a node with a peer carries routes of an IP family. It returns
// "" if one does, or if the states are unknown.
func (s Sessions) WhyDown(node lb.NodeName, peer lb.PeerName, family string) string {
	var reasons []string
	for _, state := range s[peer][node] {
		lacksFamily := state.OmittedFamily == family || cmp.Or(state.GatewayFamily, family) != family
		switch {
		case state.BGPStatus != "" && state.BGPStatus != string(lb.Established):
			reasons = append(reasons, cmp.Or(state.Reason, string(lb.Connecting)))
		case family != AnyFamily && lacksFamily:
			reasons = append(reasons, "no "+family+" routes")
		default:
			return ""
		}
	}
	return strings.Join(lb.SortedSet(reasons), ", ")
}

// split returns the peers that get a node's routes of a family, and describes the other sessions.
func (s Sessions) split(node lb.NodeName, peers []lb.PeerName, family string) (up []lb.PeerName, down []string) {
	for _, peer := range peers {
		if why := s.WhyDown(node, peer, family); why != "" {
			down = append(down, fmt.Sprintf("%s with %s (%s)", node, peer, why))
		} else {
			up = append(up, peer)
		}
	}
	return up, down
}

// describe describes the announcers without their sessions that are down, and names the peers that
// have no session left. If no announcer works, it lists all sessions.
func (s Sessions) describe(by []Announcer) (text string, anyWorks bool) {
	var working []Announcer
	var allDown []string
	var peers []lb.PeerName
	reached := map[lb.PeerName]bool{}
	for _, a := range by {
		up, down := s.split(a.Node, a.Peers, AnyFamily)
		allDown = append(allDown, down...)
		peers = append(peers, a.Peers...)
		for _, peer := range up {
			reached[peer] = true
		}
		if a.OverLayer2() || len(up) > 0 {
			a.Peers = up
			working = append(working, a)
		}
	}
	if len(working) == 0 {
		return describeAnnouncers(by) + "; no session is established: " + lb.JoinNames(allDown), false
	}
	text = describeAnnouncers(working)
	lost := slices.DeleteFunc(lb.SortedSet(peers), func(peer lb.PeerName) bool { return reached[peer] })
	if len(lost) > 0 {
		text += "; no session with " + lb.JoinNames(lost) + " is established"
	}
	return text, true
}
