package services

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/controller/snapshot"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
	"github.com/herald-lb/herald/internal/plan"
)

// announcedBy returns the condition Announced of a Service with these addresses, based on the reports of its announcers.
func announcedBy(s *snapshot.Snapshot, by []Announcer, addresses []netip.Addr) kube.Condition {
	ready := slices.DeleteFunc(slices.Clone(by), func(a Announcer) bool { return !s.Ready[a.Node] })
	c := kube.Condition{Type: kube.Announced, Status: metav1.ConditionTrue, Reason: lb.Announced, Message: describeAnnouncers(ready)}
	if len(ready) == 0 {
		c.Status = metav1.ConditionUnknown
		c.Reason = lb.NodeNotReady
		c.Message = "last reported announcers are NotReady: " + describeAnnouncers(by)
		return c
	}
	if down := allDown(s, ready, netip.Addr{}); down != "" {
		return notAnnounced(plan.Unannounced{Reason: lb.SessionsDown, Message: c.Message + "; no session is established: " + down})
	}
	without := withoutSession(s, ready, addresses)
	if len(without) > 0 && len(without) == len(addresses) {
		return notAnnounced(plan.Unannounced{Reason: lb.SessionsDown, Message: c.Message + "; " + strings.Join(without, "; ")})
	}
	c.Message = describeWorking(s, ready)
	missing := slices.Concat(unannouncedBy(ready, addresses), without)
	if len(missing) > 0 {
		c.Reason = lb.PartlyAnnounced
		c.Message += "; " + strings.Join(missing, "; ")
	}
	return c
}

// describeWorking describes the announcers without their sessions that are down. It names the peers that have no session left.
func describeWorking(s *snapshot.Snapshot, by []Announcer) string {
	var working []Announcer
	var all, reached []lb.PeerName
	for _, a := range by {
		overLayer2 := len(a.Peers) == 0
		all = append(all, a.Peers...)
		a.Peers = slices.DeleteFunc(slices.Clone(a.Peers), func(peer lb.PeerName) bool {
			return whyDown(s.Sessions[peer][a.Node], netip.Addr{}) != ""
		})
		reached = append(reached, a.Peers...)
		if overLayer2 || len(a.Peers) > 0 {
			working = append(working, a)
		}
	}
	text := describeAnnouncers(working)
	reached = lb.SortedSet(reached)
	lost := slices.DeleteFunc(lb.SortedSet(all), func(peer lb.PeerName) bool { return slices.Contains(reached, peer) })
	if len(lost) > 0 {
		text += "; no session with " + lb.JoinNames(lost) + " is established"
	}
	return text
}

// ofPresentAddresses drops the reports about addresses that a Service no longer has, and completes those of speakers that do not see all addresses.
func ofPresentAddresses(by []Announcer, svc lb.Service, survey outlook.Survey) (out []Announcer) {
	for _, a := range by {
		if !a.Address.IsValid() || slices.Contains(svc.Addresses, a.Address) {
			a.Unannounced = slices.Concat(a.Unannounced, survey.Unseen(a.Node, svc))
			out = append(out, a)
		}
	}
	return out
}

// unannouncedBy describes each address that every announcer of the Service skips.
func unannouncedBy(all []Announcer, addresses []netip.Addr) (texts []string) {
	for _, address := range addresses {
		if !slices.ContainsFunc(all, func(a Announcer) bool { return !a.Skips(address) }) {
			texts = append(texts, fmt.Sprintf("%s is not announced: %s", address, whySkipped(all, address)))
		}
	}
	return texts
}

// whySkipped returns the first reason that an announcer gives for skipping an address. It prefers that of a protocol that is configured for the address.
func whySkipped(all []Announcer, address netip.Addr) string {
	var unconfigured string
	for _, a := range all {
		for _, skipped := range a.Unannounced {
			switch {
			case skipped.Address != address:
			case skipped.Reason != lb.NoMatchingAdvertisement:
				return skipped.Message
			case unconfigured == "":
				unconfigured = skipped.Message
			}
		}
	}
	return cmp.Or(unconfigured, "no working node reports that it announces this address")
}

// withoutSession describes the addresses that no session advertises.
func withoutSession(s *snapshot.Snapshot, by []Announcer, addresses []netip.Addr) (texts []string) {
	for _, a := range addresses {
		if down := allDown(s, by, a); down != "" {
			texts = append(texts, fmt.Sprintf("%s is not announced: no session carries its route: %s", a, down))
		}
	}
	return texts
}

// allDown lists the sessions that should advertise an address but do not. It returns "" if any session advertises the address, or if a node
// announces the address over layer 2. The zero address stands for the whole Service: allDown then returns "" if any session is established.
func allDown(s *snapshot.Snapshot, by []Announcer, address netip.Addr) string {
	var down []string
	for _, a := range by {
		if len(a.Peers) == 0 && !a.Skips(address) {
			return ""
		}
		for _, peer := range a.Peers {
			if address.IsValid() && (a.Skips(address) || !s.Config.Carries(peer, address)) {
				continue
			}
			why := whyDown(s.Sessions[peer][a.Node], address)
			if why == "" {
				return ""
			}
			down = append(down, fmt.Sprintf("%s with %s (%s)", a.Node, peer, why))
		}
	}
	return lb.JoinNames(down)
}

// whyDown returns why no session of one node with one peer advertises an address. It returns "" if one does, or if the states are unknown.
// The zero address stands for any address.
func whyDown(sessions []v1beta1.BGPSessionStateStatus, address netip.Addr) string {
	var reasons []string
	for _, state := range sessions {
		why := whySessionIsDown(state, address)
		if why == "" {
			return ""
		}
		reasons = append(reasons, why)
	}
	return strings.Join(lb.SortedSet(reasons), ", ")
}

func whySessionIsDown(state v1beta1.BGPSessionStateStatus, address netip.Addr) string {
	family := lb.FamilyOf(address)
	ofOtherFamily := state.GatewayFamily != "" && state.GatewayFamily != family
	switch {
	case state.BGPStatus == "":
		return ""
	case state.BGPStatus != string(lb.Established):
		return cmp.Or(state.Reason, string(lb.Connecting))
	case address.IsValid() && (state.OmittedFamily == family || ofOtherFamily):
		return "no " + family + " routes"
	}
	return ""
}
