package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

// Risk holds notes of one kind: no client of Herald is known to fail, but not all is well.
type Risk struct {
	// Summary completes the sentence "Herald runs, but …".
	Summary string
	Notes   []Problem
}

// Risks returns the kinds that have notes: first those of the caller, then the others by importance.
func (d *Diagnosis) Risks(first ...Risk) []Risk {
	all := slices.Concat(first, []Risk{
		{"the pod network may be blocked", d.silentPodNetworkNotes()},
		{"a Service of another class has no address", d.unservedNotes()},
		{"layer 2 has no failover", d.gossipNotes()},
		{"the pods of a dead node stay in their Services", d.gossipNotesForBGP()},
		{"BFD is down on a BGP session", d.bfdNotes()},
		{"a pool has no free address", d.fullPoolNotes()},
		{"the configuration names something that does not exist", d.danglingNotes(harmlessKinds...)},
		{"an update would leave a node without a speaker", d.taintNotes()},
	})
	return slices.DeleteFunc(all, func(r Risk) bool { return len(r.Notes) == 0 })
}

// NotesOf returns the notes of all risks.
func NotesOf(risks []Risk) (out []Problem) {
	for _, r := range risks {
		out = append(out, r.Notes...)
	}
	return out
}

const turnGossipOn = "Set the chart value speaker.memberlist.enabled to true, " +
	"or give the speakers METALLB_ML_BIND_ADDR and METALLB_ML_LABELS."

// gossipNotes is silent about a single node.
func (d *Diagnosis) gossipNotes() []Problem {
	hasStandby := slices.ContainsFunc(d.View.Config.L2Advertisements, func(ad lb.L2Advertisement) bool { return len(ad.Nodes) > 1 })
	if !hasStandby || !d.LacksGossip() {
		return nil
	}
	return []Problem{{
		Message: "gossip is off, so layer 2 has no failover: the addresses of a failed node move only when its Node object is deleted",
		Remedy:  turnGossipOn,
	}}
}

// gossipNotesForBGP says what is lost although the routers notice a failure themselves.
func (d *Diagnosis) gossipNotesForBGP() []Problem {
	usesBGP := len(d.View.Config.BGPAdvertisements) > 0 && len(d.View.Nodes) > 1
	if !usesBGP || !d.LacksGossip() || d.RunsMetalLB() {
		return nil
	}
	return []Problem{{
		Message: "gossip is off, so Herald neither marks nor filters the pods of a dead node: " +
			"over BGP, the other nodes send clients to them until Kubernetes notices",
		Remedy: turnGossipOn,
	}}
}

// bfdNotes is about established sessions only: for the others, BFD is the lesser problem.
func (d *Diagnosis) bfdNotes() []Problem {
	var messages []string
	for _, s := range d.BGPSessions().Sessions {
		lacksBFD := s.BFD == string(lb.BFDDown) || s.BFD == string(lb.BFDInit)
		if s.established() && lacksBFD {
			messages = append(messages, fmt.Sprintf("BFD between %s and %s is not up, so the router notices a failure only when the hold time ends", s.Node, s.Peer))
		}
	}
	return summarize(messages, Problem{
		Remedy: "Turn on BFD for the nodes on the router, and allow UDP port 3784, " +
			"or 4784 for multihop. If the router has no BFD, remove bfdProfile from the BGPPeer, and set \"holdTime: 9s\".",
	})
}

// fullPoolNotes leaves out the pools without autoAssign: they often have exactly the addresses that
// their Services request.
func (d *Diagnosis) fullPoolNotes() (out []Problem) {
	if !d.complete {
		return nil
	}
	for i, pool := range d.IPAddressPools().Pools[:len(d.View.Config.Pools)] {
		if full := pool.FullFamilies(); len(full) > 0 && d.View.Config.Pools[i].AutoAssign {
			out = append(out, Problem{Message: DescribeFull(pool.Name, full), Remedy: ipam.RemedyForFullPool, Command: "kubectl herald pools"})
		}
	}
	return out
}

// DescribeFull says that a pool has no free address in some IP families.
func DescribeFull(pool lb.PoolName, families []string) string {
	return fmt.Sprintf("IPAddressPool %s has no free %s address for another Service", pool, strings.Join(families, " or "))
}

// doubtNotes is about established sessions only: the others have a problem of their own.
func (d *Diagnosis) doubtNotes() []Problem {
	var messages []string
	for i := range d.Sessions {
		s := &d.Sessions[i].Status
		if s.Doubt != "" && s.BGPStatus == string(lb.Established) {
			const format = "%s can lose its session with %s and its routes to a program that peers with " +
				"the same router, or keep that program out: %s"
			messages = append(messages, fmt.Sprintf(format, s.Node, s.BGPPeer, s.Doubt))
		}
	}
	slices.Sort(messages)
	return summarize(messages, Problem{
		Remedy: "Nothing, unless a network plugin is to peer with the same router. Before it does, " + lb.ShareRouter,
	})
}

// harmlessKinds are those that a valid object may name although they are missing.
var harmlessKinds = []string{"IPAddressPool", "BGPPeer", "Namespace"}

// danglingNotes returns the fields that refer to missing objects of some kinds.
func (d *Diagnosis) danglingNotes(kinds ...string) (out []Problem) {
	if !d.complete || len(d.Objects.Pools) == 0 { // the lack of all pools is a problem of its own
		return nil
	}
	for _, field := range d.Objects.Dangling() {
		if slices.Contains(kinds, field.Kind) {
			out = append(out, Problem{Message: field.Message, Remedy: field.Remedy})
		}
	}
	return out
}

// assignmentNotes returns what the controller has added to the condition AddressAssigned of a
// Service without a fault.
func assignmentNotes(s Service) []Problem {
	if s.Note == "" {
		return nil
	}
	return []Problem{{Message: s.Note}}
}

// pendingNotes counts the Services without an address, for commands that do not explain them.
func (d *Diagnosis) pendingNotes() []Problem {
	var pending []lb.ServiceKey
	for _, s := range d.Services {
		if len(s.PublishedAddresses()) == 0 && !s.AwaitsCleanup {
			pending = append(pending, s.Key)
		}
	}
	if len(pending) == 0 {
		return nil
	}
	message := fmt.Sprintf("%s no address: %s", Count(len(pending), "Service has", "Services have"), lb.JoinNames(pending))
	return []Problem{{Message: message, Remedy: `"kubectl herald status" shows why.`}}
}
