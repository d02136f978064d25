package lb

import (
	"fmt"
	"net"
	"net/netip"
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
}

// ProbeResult is the answer to the ProbeRequest with the same ID.
type ProbeResult struct {
	ID   uint64
	Used []Conflict
	// Proxies are the MAC addresses of machines that answer for every address. Their answers do not count.
	Proxies []string
}

const (
	// MaxProbes limits the addresses in a ProbeRequest.
	MaxProbes = 128
	// MaxConflicts limits the conflicts that one speaker reports.
	MaxConflicts = 256
)

// The controller and the speakers exchange these types as text, in ConfigurationStates. Parsers skip what they cannot read.
const (
	usedBy        = " is used by "
	ofNode        = " of node "
	answersAll    = " answers for every address"
	requestPrefix = "request "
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
	if r.ID == 0 {
		return "no request yet"
	}
	lines := []string{fmt.Sprint(requestPrefix, r.ID)}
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

// Listening says which frames of other machines a node needs.
type Listening struct {
	// Addresses are those for which it needs claims and answers. Reserved is the part of them that no node announces. The node answers
	// probes for these, so that no other machine takes them. Reserved is sorted.
	Addresses, Reserved []netip.Addr
}
