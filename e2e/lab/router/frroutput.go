package router

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// show runs a command with JSON output.
func (f *FRR) show(ctx context.Context, command string, into any) error {
	output, err := f.vtysh(ctx, command+" json")
	if err != nil {
		return err
	}
	if err := json.Unmarshal([]byte(output), into); err != nil {
		return fmt.Errorf("parse output of %q: %w", command, err)
	}
	return nil
}

// Sessions returns all sessions, including those that are down.
func (f *FRR) Sessions(ctx context.Context) ([]Session, error) {
	var output map[string]json.RawMessage
	if err := f.show(ctx, "show bgp neighbors", &output); err != nil {
		return nil, err
	}
	return parseFRRSessions(output)
}

// frrSession holds the fields that we use from "show bgp neighbors json".
type frrSession struct {
	RemoteAS         uint32 `json:"remoteAs"`
	RemoteRouterID   string `json:"remoteRouterId"`
	State            string `json:"bgpState"`
	HoldMS           int64  `json:"bgpTimerHoldTimeMsecs"`
	KeepaliveMS      int64  `json:"bgpTimerKeepAliveIntervalMsecs"`
	LastReset        string `json:"lastResetDueTo"`
	LastNotification string `json:"lastNotificationReason"`
	LastShutdown     string `json:"lastShutdownDescription"`
	Ups              int    `json:"connectionsEstablished"`
	Downs            int    `json:"connectionsDropped"`
	Capabilities     struct {
		GracefulRestart string          `json:"gracefulRestart"`
		ExtendedNextHop string          `json:"extendedNexthop"`
		RestartFamilies json.RawMessage `json:"addressFamiliesByPeer"`
	} `json:"neighborCapabilities"`
	Families map[string]struct {
		Accepted int `json:"acceptedPrefixCounter"`
	} `json:"addressFamilyInfo"`
}

func parseFRRSessions(output map[string]json.RawMessage) ([]Session, error) {
	var all []Session
	for neighbour, text := range output {
		var s frrSession
		if err := json.Unmarshal(text, &s); err != nil {
			return nil, fmt.Errorf("parse FRR session with %s: %w", neighbour, err)
		}
		all = append(all, s.session(neighbour))
	}
	slices.SortFunc(all, func(a, b Session) int { return strings.Compare(a.Neighbour, b.Neighbour) })
	return all, nil
}

func (s frrSession) session(neighbour string) Session {
	out := Session{
		Neighbour: neighbour, State: s.State, Established: s.State == "Established", ASN: s.RemoteAS,
		HoldTime: milliseconds(s.HoldMS), Keepalive: milliseconds(s.KeepaliveMS),
		Ups: s.Ups, Downs: s.Downs, LastError: joinNonEmpty(s.LastReset, s.LastNotification, s.LastShutdown),
	}
	if id, err := netip.ParseAddr(s.RemoteRouterID); err == nil && !id.IsUnspecified() {
		out.RouterID = id
	}
	// A neighbour that is only a graceful restart helper sends the capability without address families.
	if received(s.Capabilities.GracefulRestart) && string(s.Capabilities.RestartFamilies) != `"none"` {
		out.Capabilities = append(out.Capabilities, GracefulRestart)
	}
	if received(s.Capabilities.ExtendedNextHop) {
		out.Capabilities = append(out.Capabilities, ExtendedNextHop)
	}
	for _, family := range s.Families {
		out.Received += family.Accepted
	}
	return out
}

// received reports whether the neighbour sent the capability. FRR's values are "advertised",
// "received" and "advertisedAndReceived".
func received(value string) bool { return strings.Contains(strings.ToLower(value), "received") }

func milliseconds(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }

func joinNonEmpty(words ...string) string {
	return strings.Join(slices.DeleteFunc(words, func(w string) bool { return w == "" }), ": ")
}

// Routes returns all received routes of both address families.
func (f *FRR) Routes(ctx context.Context) ([]Route, error) {
	var all []Route
	for _, family := range []string{"ipv4", "ipv6"} {
		output, err := f.vtysh(ctx, "show bgp "+family+" unicast json detail")
		if err != nil {
			return nil, err
		}
		routes, err := parseFRRRoutes(output)
		if err != nil {
			return nil, fmt.Errorf("parse FRR's %s routes: %w", family, err)
		}
		all = append(all, routes...)
	}
	sortRoutes(all)
	return all, nil
}

// frrPath holds the fields that we use from a path in "show bgp json detail".
type frrPath struct {
	Path struct {
		Segments []struct {
			List []uint32 `json:"list"`
		} `json:"segments"`
	} `json:"aspath"`
	MED       *uint32         `json:"metric"`
	LocalPref *uint32         `json:"locPrf"`
	Best      json.RawMessage `json:"bestpath"`
	Multipath bool            `json:"multipath"`
	Stale     bool            `json:"stale"`
	Community struct {
		String string `json:"string"`
	} `json:"community"`
	Large struct {
		List []string `json:"list"`
	} `json:"largeCommunity"`
	Extended struct {
		String string `json:"string"`
	} `json:"extendedCommunity"`
	NextHops []struct {
		IP netip.Addr `json:"ip"`
	} `json:"nexthops"`
	Peer struct {
		ID        string `json:"peerId"`
		Interface string `json:"interface"`
	} `json:"peer"`
}

// parseFRRRoutes parses a table. The first entry of a prefix is a heading, and the others are
// paths. The output is empty if no BGP router is configured.
func parseFRRRoutes(output string) (all []Route, err error) {
	var table struct {
		Routes map[string][]json.RawMessage `json:"routes"`
	}
	if strings.TrimSpace(output) == "" {
		return nil, nil
	}
	if err := json.Unmarshal([]byte(output), &table); err != nil {
		return nil, err
	}
	for text, entries := range table.Routes {
		prefix, err := netip.ParsePrefix(text)
		if err != nil {
			return nil, err
		}
		for _, entry := range entries[1:] {
			var p frrPath
			if err := json.Unmarshal(entry, &p); err != nil {
				return nil, fmt.Errorf("%s: %w", prefix, err)
			}
			all = append(all, p.route(prefix))
		}
	}
	return all, nil
}

func (p frrPath) route(prefix netip.Prefix) Route {
	r := Route{
		Prefix: prefix, From: p.Peer.ID, LocalPref: p.LocalPref, MED: p.MED, Best: p.Best != nil || p.Multipath, Stale: p.Stale,
		LargeCommunities: slices.Sorted(slices.Values(p.Large.List)),
	}
	if p.Peer.Interface != "" {
		r.From = p.Peer.Interface
	}
	for _, s := range p.Path.Segments {
		r.Path = append(r.Path, s.List...)
	}
	for _, n := range p.NextHops {
		r.NextHops = append(r.NextHops, n.IP)
	}
	for _, c := range strings.Fields(p.Community.String) {
		r.Communities = append(r.Communities, communityNumbers(c))
	}
	slices.Sort(r.Communities)
	r.LinkBandwidth = frrBandwidth(p.Extended.String)
	return r
}

// frrBandwidth returns the link bandwidth from extended communities such as
// "LB:64500:125000 (1.000 Mbps)".
func frrBandwidth(communities string) float64 {
	for _, c := range strings.Fields(communities) {
		var asn uint32
		var bandwidth float64
		if _, err := fmt.Sscanf(c, "LB:%d:%f", &asn, &bandwidth); err == nil {
			return bandwidth
		}
	}
	return 0
}

// communityNumbers returns a community in numeric form. FRR prints well-known communities by name.
func communityNumbers(community string) string {
	number, known := map[string]string{
		"graceful-shutdown": "65535:0", "accept-own": "65535:1", "llgr-stale": "65535:6", "no-llgr": "65535:7", "blackhole": "65535:666",
		"no-export": "65535:65281", "no-advertise": "65535:65282", "local-AS": "65535:65283", "no-peer": "65535:65284",
	}[community]
	if !known {
		return community
	}
	return number
}

// BFD returns all BFD sessions.
func (f *FRR) BFD(ctx context.Context) ([]BFDSession, error) {
	var output []struct {
		Peer     netip.Addr `json:"peer"`
		Status   string     `json:"status"`
		MultiHop bool       `json:"multihop"`
	}
	if err := f.show(ctx, "show bfd peers", &output); err != nil {
		return nil, err
	}
	var all []BFDSession
	for _, s := range output {
		all = append(all, BFDSession{Peer: s.Peer, State: s.Status, Up: s.Status == "up", MultiHop: s.MultiHop})
	}
	return all, nil
}
