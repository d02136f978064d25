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
//	tunnel.go    How does a ring cross routers?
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

// The limits of a State. The ranges count for all rings together. A ring in the tunnel counts once
// for each entry.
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
	// Tunnel is nil to remove the link of the tunnel.
	Tunnel *Tunnel `json:"tunnel,omitempty"`
	// Hold means that a silent node may still return. No unknown segment gets a reset meanwhile.
	// It lapses after a few seconds without a request.
	Hold bool `json:"hold,omitempty"`
	// Nudge means that a node is gone, or was silent. The noted clients get nudges meanwhile.
	Nudge bool `json:"nudge,omitempty"`
	// Drained means that this node may lose power at any moment. Others note its connections.
	Drained bool `json:"drained,omitempty"`
	// Mute means that this node answers no probes, so that the others skip it.
	Mute bool `json:"mute,omitempty"`
	// Unprobed lists the nodes that get no probe this time.
	Unprobed []netip.Addr `json:"unprobed,omitempty"`
	// Lifetime is how long the rings apply without another request.
	Lifetime time.Duration `json:"lifetime"`
}

// Ring says where the unknown segments go that arrive on a link for some addresses. All its
// addresses have the same IP family.
type Ring struct {
	// InTunnel means that the ring's link is the tunnel. The filter knows its index and name.
	InTunnel bool `json:"inTunnel,omitempty"`
	// Entries are the other links on which segments arrive. Only a ring in the tunnel has them.
	Entries []Entry `json:"entries,omitempty"`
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

// Entry is a link on which segments arrive.
type Entry struct {
	Name string `json:"name"`
	// BridgeMAC is the address of the link if that is a bridge.
	BridgeMAC net.HardwareAddr `json:"bridgeMAC,omitempty"`
}

func (e Entry) equal(o Entry) bool { return e.Name == o.Name && bytes.Equal(e.BridgeMAC, o.BridgeMAC) }

// Tunnel is a VXLAN link between the nodes.
type Tunnel struct {
	// Self is this node, and Peers are the others. The tunnel takes packets only from them.
	Self  TunnelEnd   `json:"self"`
	Peers []TunnelEnd `json:"peers"`
}

// TunnelEnd is a node in the tunnel.
type TunnelEnd struct {
	// Outer is the node's address in the network.
	Outer netip.Addr `json:"outer"`
	// Inner has its addresses in the rings, for each IP family that has rings. They are link-local,
	// and mean nothing to other nodes.
	Inner []netip.Addr `json:"inner"`
}

// ownLink is the link on which the ring's nodes reach each other.
func (r Ring) ownLink() Entry { return Entry{r.LinkName, r.BridgeMAC} }

// entries returns all links on which segments arrive.
func (r Ring) entries() []Entry { return append([]Entry{r.ownLink()}, r.Entries...) }

func (r Ring) equal(o Ring) bool {
	sameNodes := r.Self == o.Self && slices.Equal(r.Others, o.Others) && slices.Equal(r.Carriers, o.Carriers)
	sameLink := r.Link == o.Link && r.InTunnel == o.InTunnel && slices.EqualFunc(r.entries(), o.entries(), Entry.equal)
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
		if r.LinkName != "" || r.InTunnel {
			continue
		}
		if link, err := net.InterfaceByIndex(r.Link); err == nil {
			s.Rings[i].LinkName = link.Name
		}
	}
}

func (s State) validate() error {
	ranges, links := 0, 0
	for i, r := range s.Rings {
		if err := r.validate(); err != nil {
			return fmt.Errorf("rings[%d].%w", i, err)
		}
		if r.InTunnel && s.Tunnel == nil {
			return fmt.Errorf("rings[%d].inTunnel: there is no tunnel", i)
		}
		ranges += len(r.Ranges)
		links += max(1, len(r.Entries))
	}
	if s.Tunnel != nil {
		if err := s.Tunnel.validate(); err != nil {
			return fmt.Errorf("tunnel.%w", err)
		}
	}
	switch {
	case links > MaxRings || ranges > MaxRanges:
		return fmt.Errorf("rings: more than %d, or more than %d ranges", MaxRings, MaxRanges)
	case s.Lifetime < time.Second || s.Lifetime > maxLifetime:
		return fmt.Errorf("lifetime: %s is not between 1s and %s", s.Lifetime, maxLifetime)
	}
	return nil
}

func (r Ring) validate() error {
	isForeign := func(a netip.Addr) bool { return !a.IsValid() || a.BitLen() != r.Self.BitLen() }
	isInvalid := func(ends [2]netip.Addr) bool { return slices.ContainsFunc(ends[:], isForeign) || ends[1].Less(ends[0]) }
	isBadEntry := func(e Entry) bool { return !isLinkName(e.Name) || !isMACOrNil(e.BridgeMAC) }
	isStranger := func(a netip.Addr) bool { return !slices.Contains(r.Others, a) }
	switch {
	case r.Link <= 0 && !r.InTunnel:
		return fmt.Errorf("link: %d is not the index of a link", r.Link)
	case !isLinkName(r.LinkName) && !r.InTunnel:
		return fmt.Errorf("linkName: %.32q is not the name of a link", r.LinkName)
	case !isMACOrNil(r.BridgeMAC):
		return errors.New("bridgeMAC: want an Ethernet address")
	case slices.ContainsFunc(r.Entries, isBadEntry):
		return errors.New("entries: want names of links, and Ethernet addresses")
	case len(r.Ranges) == 0 || slices.ContainsFunc(r.Ranges, isInvalid):
		return errors.New("ranges: want ranges of the IP family of self")
	case len(r.Others) >= MaxRingNodes || slices.ContainsFunc(r.Others, isForeign):
		return fmt.Errorf("others: want at most %d addresses of the IP family of self", MaxRingNodes-1)
	case len(r.Carriers) > len(r.Others) || slices.ContainsFunc(r.Carriers, isStranger):
		return errors.New("carriers: want some of the others")
	}
	return nil
}

func isLinkName(name string) bool { return name != "" && len(name) < unix.IFNAMSIZ }

func isMACOrNil(mac net.HardwareAddr) bool { return mac == nil || len(mac) == macSize }

// validate keeps a request from routing anything but link-local addresses into the tunnel.
func (t *Tunnel) validate() error {
	isInvalid := func(end TunnelEnd) bool {
		isRoutable := func(a netip.Addr) bool { return !a.IsLinkLocalUnicast() }
		hasFamily := end.Outer.IsValid() && end.Outer.BitLen() == t.Self.Outer.BitLen()
		return !hasFamily || len(end.Inner) > 2 || slices.ContainsFunc(end.Inner, isRoutable)
	}
	switch {
	case isInvalid(t.Self):
		return errors.New("self: want an outer address, and at most two link-local inner ones")
	case len(t.Peers) > MaxRings*MaxRingNodes || slices.ContainsFunc(t.Peers, isInvalid):
		return fmt.Errorf("peers: want at most %d nodes, with addresses like those of self", MaxRings*MaxRingNodes)
	}
	return nil
}
