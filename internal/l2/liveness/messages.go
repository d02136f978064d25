package liveness

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// Speakers send these types as JSON. An older speaker is one that publishes no signs, like that of
// MetalLB. It takes part in no exchange of States.

// Report is the gossip metadata of a speaker. It lists the networks that a node serves, not the networks that it lacks. The list
// therefore does not depend on the pools, and is already correct when a user adds a pool.
type Report struct {
	Unusable bool `json:"unusable,omitempty"`
	// Signs and Label mean nothing to this package, except that an older speaker has no signs.
	Signs string `json:"signs,omitempty"`
	// Networks is nil if the speaker is unusable, or its networks are unknown.
	Networks []lb.Network `json:"networks,omitempty"`
	Label    string       `json:"label,omitempty"`
	// Run identifies the run of the speaker. Seq counts the changes of the Report and the Details in that run.
	Run uint32 `json:"run,omitempty"`
	Seq uint32 `json:"seq,omitempty"`
}

// Notice is sent directly to other speakers. It has only one report or request.
type Notice struct {
	// Leaving is a speaker that stops. Returns is true if it expects a new speaker to start on its node.
	Leaving lb.NodeName `json:"leaving,omitempty"`
	Returns bool        `json:"returns,omitempty"`
	// Crashed is a speaker that has exited, although its node works. If Silent is set, the speaker has not answered for that time.
	Crashed lb.NodeName   `json:"crashed,omitempty"`
	Silent  time.Duration `json:"silent,omitempty"`
	// Check is an address of a node that does not answer the speaker From. Works is an address that does answer some speaker.
	Check netip.Addr  `json:"check,omitzero"`
	From  lb.NodeName `json:"from,omitempty"`
	Works netip.Addr  `json:"works,omitzero"`
}

// State is what a speaker has to tell another speaker about its node.
type State struct {
	From lb.NodeName `json:"from"`
	// Ask requests the receiver's State, unless it is 0. That State repeats the number in Answer.
	Ask    uint32 `json:"ask,omitempty"`
	Answer uint32 `json:"answer,omitempty"`
	Report Report `json:"report"`
	Details
	// Broken lists the paths on which the receiver has stopped answering.
	Broken []LinkPair `json:"broken,omitempty"`
}

// Details are the facts about a node for which gossip metadata has no room.
type Details struct {
	// Starting means that the speaker takes no part in elections yet.
	Starting bool `json:"starting,omitempty"`
	// Recovering lists the networks in which the node forwards packets, but is no candidate yet.
	Recovering []lb.Network  `json:"recovering,omitempty"`
	Lost       []lb.Network  `json:"lost,omitempty"`
	Links      []Link        `json:"links,omitempty"`
	Tolerance  time.Duration `json:"tolerance,omitempty"`
	// Ports are the MAC addresses of the ports of bonds. Some modes of bonding give them out.
	Ports []lb.MAC `json:"ports,omitempty"`
}

// Link is a link of a node.
type Link struct {
	Name string `json:"name"`
	MAC  lb.MAC `json:"mac"`
	// LinkLocal is set only for a link without another address.
	LinkLocal netip.Addr `json:"linkLocal,omitzero"`
}

// LinkPair names the links at both ends of a path.
type LinkPair struct {
	Sender   string `json:"sender"`
	Receiver string `json:"receiver"`
}

const (
	// maxReport is the size of memberlist's metadata.
	maxReport = 512
	// maxLinks limits the links and networks in Details.
	maxLinks = 64
	// MaxTolerance is the longest time for which a node can ask the others to wait.
	MaxTolerance = 30 * time.Second
	// VirtualTolerance is the pause tolerance of a virtual machine. Snapshots and migrations pause it far more often than it dies.
	VirtualTolerance = time.Second
)

// ParseTolerance parses a pause tolerance that a user has set.
func ParseTolerance(text string) (time.Duration, error) {
	tolerance, err := time.ParseDuration(strings.TrimSpace(text))
	if err != nil || tolerance < 0 || tolerance > MaxTolerance {
		return 0, fmt.Errorf("%.40q is not a duration from 0s to %s", text, MaxTolerance)
	}
	return tolerance, nil
}

// ParseReport reads gossip metadata. It treats metadata in another format as empty.
func ParseReport(text []byte) (r Report) {
	if len(text) > maxReport || json.Unmarshal(text, &r) != nil {
		return Report{}
	}
	if r.Signs == "" {
		r.Run = 0
		r.Seq = 0
	}
	return r
}

// Check returns an error for a State that no speaker sends, or only an older one. The transport limits its size.
func (s *State) Check() error {
	if max(len(s.Report.Networks), len(s.Recovering), len(s.Lost), len(s.Links), len(s.Ports), len(s.Broken)) > maxLinks {
		return fmt.Errorf("state has more than %d links or networks", maxLinks)
	}
	if s.Report.Run == 0 || s.Report.Signs == "" || s.Tolerance < 0 || s.Tolerance > MaxTolerance {
		return errors.New("state has no run, no signs, or an invalid tolerance")
	}
	return nil
}

func (n Notice) apply(t *Tracker) {
	switch {
	case n.Leaving != "":
		t.left(n.Leaving, n.Returns)
	case n.Crashed != "":
		t.stopped(t.peer(n.Crashed), min(max(n.Silent, 0), MaxTolerance))
	case n.Check.IsValid():
		t.check(n.Check, t.peer(n.From))
	case n.Works.IsValid():
		t.refute(n.Works)
	}
}
