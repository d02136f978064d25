package router

import (
	"bufio"
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Sessions returns all sessions, including those that are down.
func (b *BIRD) Sessions(ctx context.Context) ([]Session, error) {
	output, err := b.birdc(ctx, "show protocols all")
	if err != nil {
		return nil, err
	}
	return parseBIRDSessions(output)
}

// parseBIRDSessions parses "show protocols all". Each protocol starts with a line that is not indented.
func parseBIRDSessions(output string) (all []Session, err error) {
	var s *Session
	for line := range strings.Lines(output) {
		line = strings.TrimRight(line, "\n")
		if words := strings.Fields(line); !strings.HasPrefix(line, " ") {
			s = nil
			if len(words) > 1 && words[1] == "BGP" {
				all = append(all, Session{})
				s = &all[len(all)-1]
			}
			continue
		}
		if s == nil {
			continue
		}
		if err := s.readBIRD(strings.TrimSpace(line)); err != nil {
			return nil, fmt.Errorf("parse BIRD session: %q: %w", line, err)
		}
	}
	slices.SortFunc(all, func(a, b Session) int { return strings.Compare(a.Neighbour, b.Neighbour) })
	return all, nil
}

// imported matches the number of imported routes of a channel.
var imported = regexp.MustCompile(`^(\d+) imported`)

// readBIRD parses one line of BIRD's output for a session. BIRD prints its own capabilities first;
// the neighbour's capabilities replace them.
func (s *Session) readBIRD(line string) (err error) {
	key, value, _ := strings.Cut(line, ":")
	value = strings.TrimSpace(value)
	switch key {
	case "BGP state":
		s.State, s.Established = value, value == "Established"
	case "Neighbor address", "Neighbor range":
		s.Neighbour = value
	case "Neighbor AS":
		_, err = fmt.Sscan(value, &s.ASN)
	case "Neighbor ID":
		s.RouterID, err = netip.ParseAddr(value)
	case "Neighbor capabilities":
		s.Capabilities = nil
	case "Restart time":
		s.Capabilities = append(s.Capabilities, GracefulRestart)
	case "Extended next hop":
		s.Capabilities = append(s.Capabilities, ExtendedNextHop)
	case "Hold timer":
		s.HoldTime, err = negotiated(value)
	case "Keepalive timer":
		s.Keepalive, err = negotiated(value)
	case "Last error":
		s.LastError = value
	case "Routes":
		if found := imported.FindStringSubmatch(value); found != nil {
			count, _ := strconv.Atoi(found[1])
			s.Received += count
		}
	}
	return err
}

// negotiated returns the negotiated duration of a timer. BIRD prints a timer as
// remaining/negotiated seconds, for example 8.193/9.
func negotiated(timer string) (time.Duration, error) {
	_, seconds, _ := strings.Cut(timer, "/")
	return time.ParseDuration(strings.TrimSpace(seconds) + "s")
}

// Routes returns all received routes of both address families.
func (b *BIRD) Routes(ctx context.Context) ([]Route, error) {
	output, err := b.birdc(ctx, "show route all where source = RTS_BGP")
	if err != nil {
		return nil, err
	}
	neighbours, err := b.birdc(ctx, "show protocols all")
	if err != nil {
		return nil, err
	}
	return parseBIRDRoutes(output, parseBIRDNeighbours(neighbours))
}

// parseBIRDNeighbours returns the address of the neighbour for each protocol, because routes only
// have the name of the protocol.
func parseBIRDNeighbours(output string) map[string]string {
	neighbours := map[string]string{}
	protocol := ""
	for line := range strings.Lines(output) {
		words := strings.Fields(line)
		switch {
		case len(words) > 1 && !strings.HasPrefix(line, " "):
			protocol = words[0]
		case len(words) > 2 && words[0] == "Neighbor" && words[1] == "address:":
			neighbours[protocol] = words[2]
		}
	}
	return neighbours
}

// birdPath matches the first line of a path: the prefix (omitted if the path above has the same
// prefix), the protocol in brackets, and an asterisk for the best path.
//
//	192.168.10.200/32    unicast [with_192_168_10_11 16:15:34.309] * (100) [AS64500i]
//	                     unicast [with_192_168_10_12 16:15:34.309] (100) [AS64500i]
var birdPath = regexp.MustCompile(`^(\S+)?\s+\w+ \[(\S+) [^\]]*\]( \*)?`)

func parseBIRDRoutes(output string, neighbours map[string]string) (all []Route, err error) {
	var prefix netip.Prefix
	lines := bufio.NewScanner(strings.NewReader(output))
	for lines.Scan() {
		line := lines.Text()
		if strings.HasPrefix(line, "\t") {
			if len(all) > 0 {
				if err := all[len(all)-1].readBIRD(strings.TrimSpace(line)); err != nil {
					return nil, fmt.Errorf("parse BIRD route to %s: %q: %w", prefix, line, err)
				}
			}
			continue
		}
		found := birdPath.FindStringSubmatch(line)
		if found == nil {
			continue
		}
		if found[1] != "" {
			if prefix, err = netip.ParsePrefix(found[1]); err != nil {
				return nil, fmt.Errorf("parse BIRD route: %q: %w", line, err)
			}
		}
		all = append(all, Route{Prefix: prefix, From: neighbours[found[2]], Best: found[3] != ""})
	}
	sortRoutes(all)
	return all, lines.Err()
}

// readBIRD reads one attribute of a path.
func (r *Route) readBIRD(line string) (err error) {
	key, value, _ := strings.Cut(line, ":")
	value = strings.TrimSpace(value)
	switch key {
	case "BGP.next_hop":
		for _, hop := range strings.Fields(value) {
			address, err := netip.ParseAddr(hop)
			if err != nil {
				return err
			}
			r.NextHops = append(r.NextHops, address)
		}
	case "BGP.as_path":
		for _, asn := range strings.Fields(value) {
			number, err := strconv.ParseUint(asn, 10, 32)
			if err != nil {
				return err
			}
			r.Path = append(r.Path, uint32(number))
		}
	case "BGP.local_pref":
		r.LocalPref, err = number(value)
	case "BGP.med":
		r.MED, err = number(value)
	case "BGP.community":
		r.Communities = tuples(value)
	case "BGP.large_community":
		r.LargeCommunities = tuples(value)
	case "BGP.ext_community":
		r.LinkBandwidth = birdBandwidth(value)
	}
	return err
}

// birdBandwidth returns the link bandwidth from a list of extended communities. BIRD prints it as
// (unknown 0x4, 64512, 1207182336).
func birdBandwidth(communities string) float64 {
	for _, c := range tuples(communities) {
		var kind, asn, value uint32
		if _, err := fmt.Sscanf(c, "unknown0x%x:%d:%d", &kind, &asn, &value); err == nil {
			return linkBandwidth(kind, value)
		}
	}
	return 0
}

func number(text string) (*uint32, error) {
	n, err := strconv.ParseUint(text, 10, 32)
	n32 := uint32(n)
	return &n32, err
}

// tuples parses communities, for example (64512,100) or (64512, 1, 2).
func tuples(text string) (all []string) {
	for tuple := range strings.SplitSeq(text, ")") {
		tuple = strings.Trim(tuple, " (")
		if tuple != "" {
			all = append(all, strings.ReplaceAll(strings.ReplaceAll(tuple, " ", ""), ",", ":"))
		}
	}
	slices.Sort(all)
	return all
}

// BFD returns all BFD sessions.
func (b *BIRD) BFD(ctx context.Context) ([]BFDSession, error) {
	output, err := b.birdc(ctx, "show bfd sessions")
	if err != nil {
		return nil, err
	}
	return parseBIRDBFD(output), nil
}

// parseBIRDBFD parses a table with the columns address, interface and state.
func parseBIRDBFD(output string) (all []BFDSession) {
	for line := range strings.Lines(output) {
		words := strings.Fields(line)
		if len(words) < 3 {
			continue
		}
		if peer, err := netip.ParseAddr(words[0]); err == nil {
			all = append(all, BFDSession{Peer: peer, State: strings.ToLower(words[2]), Up: words[2] == "Up"})
		}
	}
	return all
}
