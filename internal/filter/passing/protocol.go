// Package passing is the filter's part of the second chance: it passes the TCP segments of
// connections that this node does not know to other nodes. Package secondchance has the idea, and
// decides. The speaker sends the whole desired [State] over a Unix socket.
//
// The rules outlast both programs by State.Lifetime, so that an update breaks no connection. Then
// they stop applying. Their table stays until the next request or reboot.
//
//	protocol.go  What do speaker and filter send each other, and what are the limits?
//	server.go    What does a request cause?
//	rules.go     Which way does a segment take?
//	bridges.go   What about frames for other machines?
//	probes.go    How is a hop proven?
//	notes.go     How does a silent client learn that its node is gone?
//	handover.go  How do others learn of the connections of a node that leaves?
//	role.go      How do two tables share a node during a migration?
package passing

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/filter/wire"
)

// SocketBeside returns the path of this job's socket, given that of the filter's first one.
func SocketBeside(socket string) string {
	return filepath.Join(filepath.Dir(socket), "passing.sock")
}

// Client is the speaker's end of the socket.
type Client = wire.Client[State, Result]

// The limits of a State. The ranges count for all rings together.
const (
	MaxRings     = 32
	MaxRanges    = 4096
	MaxRingNodes = 16
	maxLifetime  = time.Hour
	macSize      = 6
)

// State is a request. Each request also sends a probe to each other node of each ring.
type State struct {
	// Rings is empty to remove the rules.
	Rings []Ring `json:"rings,omitempty"`
	// Hold means that a silent node may still return. No unknown segment gets a reset meanwhile.
	// It lapses after a few seconds without a request.
	Hold bool `json:"hold,omitempty"`
	// Nudge means that a node is gone, or was silent. The noted clients get nudges meanwhile.
	Nudge bool `json:"nudge,omitempty"`
	// Drained means that this node may lose power at any moment. Others note its connections.
	Drained bool `json:"drained,omitempty"`
	// Unprobed lists the nodes that get no probe this time.
	Unprobed []netip.Addr `json:"unprobed,omitempty"`
	// Lifetime is how long the rings apply without another request.
	Lifetime time.Duration `json:"lifetime"`
}

// Ring says where the unknown segments go that arrive on a link for some addresses. All its
// addresses have the same IP family.
type Ring struct {
	// Link is the index of the link, and LinkName its name.
	Link     int    `json:"link"`
	LinkName string `json:"linkName"`
	// BridgeMAC is the address of the link if that is a bridge.
	BridgeMAC net.HardwareAddr `json:"bridgeMAC,omitempty"`
	// Ranges holds the first and last address of each range. They are sorted, and do not overlap.
	Ranges [][2]netip.Addr `json:"ranges"`
	// Self is the address by which the other nodes know this one.
	Self netip.Addr `json:"self"`
	// Others are the other nodes, in the order of the ring, beginning with the next one.
	Others []netip.Addr `json:"others"`
	// Carriers are those of the Others that get segments, in the same order.
	Carriers []netip.Addr `json:"carriers,omitempty"`
}

func (r Ring) equal(o Ring) bool {
	sameNodes := r.Self == o.Self && slices.Equal(r.Others, o.Others) && slices.Equal(r.Carriers, o.Carriers)
	sameLink := r.Link == o.Link && r.LinkName == o.LinkName && bytes.Equal(r.BridgeMAC, o.BridgeMAC)
	return sameLink && sameNodes && slices.Equal(r.Ranges, o.Ranges)
}

// contains reports whether an address is in one of the ranges.
func (r Ring) contains(a netip.Addr) bool {
	i, _ := slices.BinarySearchFunc(r.Ranges, a, func(ends [2]netip.Addr, a netip.Addr) int {
		return ends[1].Compare(a)
	})
	return i < len(r.Ranges) && !a.Less(r.Ranges[i][0])
}

// Result is the answer to a request.
type Result struct {
	// Error says why the State does not fully apply. It is for people.
	Error string `json:"error,omitempty"`
	// Answered lists the nodes that have sent a probe back since the last request.
	Answered []netip.Addr `json:"answered,omitempty"`
	// Firewalled is an address of a pool to which a rule of this node drops segments, if any.
	Firewalled netip.Addr `json:"firewalled,omitzero"`
	Counts
}

// Counts says what the rules have done since they were last counted.
type Counts struct {
	// Passed counts the segments that went to other nodes.
	Passed uint64 `json:"passed,omitempty"`
	// Laps counts the segments that came back without a taker.
	Laps uint64 `json:"laps,omitempty"`
	// Flood counts the segments that were not passed because of too many such laps.
	Flood uint64 `json:"flood,omitempty"`
}

func parseState(line []byte) (s State, err error) {
	err = json.Unmarshal(line, &s)
	if err == nil {
		s.nameLinks()
		err = s.validate()
	}
	if err != nil {
		return State{}, fmt.Errorf("invalid request: %w", err)
	}
	return s, nil
}

// nameLinks completes the request of an earlier speaker, which sends only indexes.
func (s State) nameLinks() {
	for i, r := range s.Rings[:min(len(s.Rings), MaxRings)] {
		if r.LinkName != "" {
			continue
		}
		if link, err := net.InterfaceByIndex(r.Link); err == nil {
			s.Rings[i].LinkName = link.Name
		}
	}
}

func (s State) validate() error {
	ranges := 0
	for i, r := range s.Rings {
		if err := r.validate(); err != nil {
			return fmt.Errorf("rings[%d].%w", i, err)
		}
		ranges += len(r.Ranges)
	}
	switch {
	case len(s.Rings) > MaxRings || ranges > MaxRanges:
		return fmt.Errorf("rings: more than %d, or more than %d ranges", MaxRings, MaxRanges)
	case s.Lifetime < time.Second || s.Lifetime > maxLifetime:
		return fmt.Errorf("lifetime: %s is not between 1s and %s", s.Lifetime, maxLifetime)
	}
	return nil
}

func (r Ring) validate() error {
	isForeign := func(a netip.Addr) bool { return !a.IsValid() || a.BitLen() != r.Self.BitLen() }
	isInvalid := func(ends [2]netip.Addr) bool { return slices.ContainsFunc(ends[:], isForeign) || ends[1].Less(ends[0]) }
	isStranger := func(a netip.Addr) bool { return !slices.Contains(r.Others, a) }
	switch {
	case r.Link <= 0:
		return fmt.Errorf("link: %d is not the index of a link", r.Link)
	case r.LinkName == "" || len(r.LinkName) >= unix.IFNAMSIZ:
		return fmt.Errorf("linkName: %.32q is not the name of a link", r.LinkName)
	case r.BridgeMAC != nil && len(r.BridgeMAC) != macSize:
		return errors.New("bridgeMAC: want an Ethernet address")
	case len(r.Ranges) == 0 || slices.ContainsFunc(r.Ranges, isInvalid):
		return errors.New("ranges: want ranges of the IP family of self")
	case len(r.Others) >= MaxRingNodes || slices.ContainsFunc(r.Others, isForeign):
		return fmt.Errorf("others: want at most %d addresses of the IP family of self", MaxRingNodes-1)
	case len(r.Carriers) > len(r.Others) || slices.ContainsFunc(r.Carriers, isStranger):
		return errors.New("carriers: want some of the others")
	}
	return nil
}
