package lb

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Conflict is an address that another machine uses.
type Conflict struct {
	Address netip.Addr
	MAC     string
	// Node is empty unless the machine is a node.
	Node NodeName
}

// Quarantined is an address that the controller does not assign, because another machine has answered a probe.
type Quarantined struct {
	Conflict
	Since, LastSeen time.Time
}

// ProbeRequest asks a speaker to find out whether other machines use some addresses.
type ProbeRequest struct {
	// ID is not zero.
	ID        uint64
	Addresses []netip.Addr
	// Pace is not part of the text of a request, which older speakers have to understand.
	Pace Pace
}

// Pace says how much of a link's budget of frames some queries may use.
type Pace uint8

const (
	// Prompt queries wait only for a limit that the user has set.
	Prompt Pace = iota
	// Measured queries keep the link within its budget.
	Measured
	// AtRest queries leave room for a new Service.
	AtRest
)

var paces = []string{"prompt", "measured", "at-rest"}

// String returns the name of the pace.
func (p Pace) String() string { return paces[p] }

// ParsePace reads the result of [Pace.String]. Any other text means Prompt.
func ParsePace(text string) Pace { return Pace(max(0, slices.Index(paces, text))) }

// ARPPingPause is the time between two pings at rest on a link where pings are ARP frames.
const ARPPingPause = 550 * time.Millisecond

// ProbeResult is the answer to the ProbeRequest with the same ID.
type ProbeResult struct {
	ID   uint64
	Used []Conflict
	// Proxies are the MAC addresses of machines that answer for every address. Their answers do not count.
	Proxies []string
	// Progress is about a newer request, whose frames wait for the budget of the link.
	Progress ProbeProgress
}

// ProbeProgress shows that a speaker still works on a request. Count grows every few seconds.
type ProbeProgress struct{ ID, Count uint64 }

const (
	// MaxProbes limits the addresses in a ProbeRequest.
	MaxProbes = 128
	// SingleService is the largest number of addresses that one Service needs.
	SingleService = 2
	// MaxConflicts limits the conflicts that one speaker reports.
	MaxConflicts = 256
)

// The controller and the speakers exchange these types as text, in ConfigurationStates. Parsers skip what they cannot read.
const (
	usedBy        = " is used by "
	ofNode        = " of node "
	answersAll    = " answers for every address"
	requestPrefix = "request "
	progressLine  = "working on request %d, report %d"
)

// Machine returns the MAC address, followed by the node if there is one.
func (c Conflict) Machine() string {
	if c.Node == "" {
		return c.MAC
	}
	return c.MAC + ofNode + string(c.Node)
}

// String returns "192.0.2.1 is used by 02:00:00:00:00:01".
func (c Conflict) String() string { return c.Address.String() + usedBy + c.Machine() }

// JoinConflicts returns one line for each conflict.
func JoinConflicts(all []Conflict) string { return join(all, "\n", Conflict.String) }

// ParseConflicts reads the result of JoinConflicts.
func ParseConflicts(text string) (out []Conflict) {
	for line := range strings.SplitSeq(text, "\n") {
		address, machine, _ := strings.Cut(line, usedBy)
		mac, node, _ := strings.Cut(machine, ofNode)
		if a, ok := ParseAddress(address); ok && isMAC(mac) && len(out) < MaxConflicts {
			out = append(out, Conflict{a, mac, NodeName(node)})
		}
	}
	return out
}

func isMAC(text string) bool {
	_, err := net.ParseMAC(text)
	return err == nil
}

// String returns "7 192.0.2.1,192.0.2.2".
func (r ProbeRequest) String() string { return fmt.Sprint(r.ID, " ", JoinAddresses(r.Addresses)) }

// ParseProbeRequest reads the result of [ProbeRequest.String]. The ID is zero if the text is not a request.
func ParseProbeRequest(text string) (r ProbeRequest) {
	id, list, _ := strings.Cut(text, " ")
	r.ID, _ = strconv.ParseUint(id, 10, 64)
	for item := range strings.SplitSeq(list, ",") {
		a, ok := ParseAddress(item)
		if !ok || len(r.Addresses) == MaxProbes {
			return ProbeRequest{}
		}
		r.Addresses = append(r.Addresses, a)
	}
	return r
}

// String returns a line with the ID, and a line for each finding.
func (r ProbeResult) String() string {
	lines := []string{fmt.Sprint(requestPrefix, r.ID)}
	if r.ID == 0 {
		lines[0] = "no request yet"
	}
	if r.Progress.ID != 0 {
		lines = append(lines, fmt.Sprintf(progressLine, r.Progress.ID, r.Progress.Count))
	}
	for _, mac := range r.Proxies {
		lines = append(lines, mac+answersAll)
	}
	for _, c := range r.Used {
		lines = append(lines, c.String())
	}
	return strings.Join(lines, "\n")
}

// ParseProbeResult reads the result of [ProbeResult.String].
func ParseProbeResult(text string) (r ProbeResult) {
	first, rest, _ := strings.Cut(text, "\n")
	r.ID, _ = strconv.ParseUint(strings.TrimPrefix(first, requestPrefix), 10, 64)
	r.Used = ParseConflicts(rest)
	for line := range strings.SplitSeq(rest, "\n") {
		if mac, found := strings.CutSuffix(line, answersAll); found && isMAC(mac) {
			r.Proxies = append(r.Proxies, mac)
		}
		var p ProbeProgress
		if _, err := fmt.Sscanf(line, progressLine, &p.ID, &p.Count); err == nil {
			r.Progress = p
		}
	}
	return r
}

// Query asks who has an address.
type Query struct {
	Address netip.Addr
	Link    string
	// InUse means that clients may use the address. Such a query is never duplicate address detection, whose answer changes the caches of all hosts.
	InUse bool
}

// Round is a set of different queries whose sender needs to know when they have left the node.
type Round struct {
	ID      uint64
	Pace    Pace
	Queries []Query
	// Newcomers are the addresses that the node has probed for a single new Service. Their bursts have to share the budget with the probes.
	Newcomers []netip.Addr
}

// Listening says which frames of other machines a node needs.
type Listening struct {
	// Addresses are those for which it needs claims and answers. Reserved is the part of them that no node announces. The node answers
	// probes for these, so that no other machine takes them. Both are sorted.
	Addresses, Reserved []netip.Addr
}

// NoProbeAnswer is in the message of a Service that waits for speakers that do not answer.
const NoProbeAnswer = "no speaker answers the question"
