package bgp

import (
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/herald-lb/herald/internal/lb"
)

// decodeUpdates decodes UPDATEs with GoBGP. It returns "+prefix" for each announced prefix and
// "-prefix" for each withdrawn one.
func decodeUpdates(t *testing.T, encoded updates) (out []string) {
	t.Helper()
	for m, err := range encoded {
		if err != nil {
			t.Fatal(err)
		}
		if len(m) > maxMessageLength {
			t.Fatalf("a message has %d bytes", len(m))
		}
		parsed, err := bgp.ParseBGPMessage(m)
		if err != nil {
			t.Fatal(err)
		}
		update := parsed.Body.(*bgp.BGPUpdate)
		add := func(sign string, routes []bgp.PathNLRI) {
			for _, r := range routes {
				out = append(out, sign+r.NLRI.String())
			}
		}
		add("-", update.WithdrawnRoutes)
		add("+", update.NLRI)
		for _, a := range update.PathAttributes {
			switch a := a.(type) {
			case *bgp.PathAttributeMpReachNLRI:
				add("+", a.Value)
			case *bgp.PathAttributeMpUnreachNLRI:
				add("-", a.Value)
			}
		}
	}
	slices.Sort(out)
	return out
}

func dualStackRIB() adjRIBOut {
	return adjRIBOut{encoder: encoder{
		asn: 64500, negotiated: negotiated{fourOctetASN: true, families: bothFamilies},
		nextHops: nextHops{ipv4: netip.MustParseAddr("192.0.2.1"), ipv6: netip.MustParseAddr("2001:db8::1")},
	}}
}

func randomRoutes(r *rand.Rand) (routes []lb.Route) {
	seen := map[netip.Prefix]bool{}
	for range r.IntN(40) {
		p := netip.PrefixFrom(netip.AddrFrom4([4]byte{198, 51, 100, byte(r.IntN(32))}), 32)
		if r.IntN(2) == 0 {
			p = netip.PrefixFrom(netip.AddrFrom16([16]byte{0x20, 1, 0xd, 0xb8, 15: byte(r.IntN(32))}), 128)
		}
		if !seen[p] {
			seen[p] = true
			routes = append(routes, lb.Route{Prefix: p, Attributes: lb.Attributes{Prepend: r.IntN(3), Weight: r.IntN(3), Communities: []lb.Community{lb.Community(r.IntN(3))}}})
		}
	}
	return sorted(routes)
}

func TestUpdatesLeaveTheRouterWithTheDesiredRoutes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	rib, router := dualStackRIB(), map[string]bool{}
	for range 500 {
		desired := randomRoutes(r)
		updates, _ := rib.set(desired)
		for _, m := range decodeUpdates(t, updates) {
			if m[0] == '-' && !router[m[1:]] {
				t.Errorf("%s is withdrawn, but the router does not have it", m[1:])
			}
			router[m[1:]] = m[0] == '+'
		}
		want := map[string]bool{}
		for _, x := range desired {
			want[x.Prefix.String()] = true
		}
		for prefix, has := range router {
			if has != want[prefix] {
				t.Errorf("the router has %s: %v, want %v", prefix, has, want[prefix])
			}
		}
		if updates, _ := rib.set(desired); len(decodeUpdates(t, updates)) > 0 {
			t.Error("the same routes are sent again")
		}
	}
}

func TestRoutesWithEqualAttributesShareMessages(t *testing.T) {
	var routes []lb.Route
	for i := range 5000 {
		routes = append(routes, lb.Route{Prefix: netip.PrefixFrom(netip.AddrFrom16([16]byte{0x20, 1, 0xd, 0xb8, 14: byte(i >> 8), 15: byte(i)}), 128), Attributes: lb.Attributes{
			LocalPref: 7, Prepend: 255, Communities: slices.Repeat([]lb.Community{1}, 63),
		}})
	}
	rib := dualStackRIB()
	updates, _ := rib.set(routes)
	messages := 0
	for _, err := range updates {
		if err != nil {
			t.Fatal(err)
		}
		messages++
	}
	if messages > 50 {
		t.Errorf("%d messages, want at most 50", messages)
	}
	if got := decodeUpdates(t, updates); len(got) != len(routes) {
		t.Errorf("the messages have %d of %d routes", len(got), len(routes))
	}
}

// Routers prefer the link-local next hop, so the speaker must advertise the routes again when its
// link-local address is replaced.
func TestRoutesAreAdvertisedAgainWithANewLinkLocalNextHop(t *testing.T) {
	rib := dualStackRIB()
	current := rib.encoder.nextHops
	rib.encoder.nextHops.linkLocal = netip.MustParseAddr("fe80::1")
	routes := []lb.Route{route("198.51.100.1/32", lb.Attributes{}), route("2001:db8:51::1/128", lb.Attributes{})}
	rib.set(routes)
	for _, c := range []struct {
		name, linkLocal string
		stable          bool // whether the old link-local address is still stable
		want            []string
	}{
		{"a second link-local address is added", "fe80::2", true, nil},
		{"the link-local address is replaced", "fe80::2", false, []string{"+2001:db8:51::1/128"}},
		{"no change", "fe80::2", false, nil},
	} {
		current.linkLocal = netip.MustParseAddr(c.linkLocal)
		rib.replaceNextHops(current, func(netip.Addr) bool { return c.stable })
		updates, _ := rib.set(routes)
		if got := decodeUpdates(t, updates); !slices.Equal(got, c.want) {
			t.Errorf("%s: updates %v, want %v", c.name, got, c.want)
		}
	}
}

func TestARouteIsWithdrawnWhileItsNextHopIsReplaced(t *testing.T) {
	rib := dualStackRIB()
	routes := []lb.Route{route("2001:db8:51::1/128", lb.Attributes{}), route("2001:db8:51::2/128", lb.Attributes{})}
	rib.set(routes)
	current := rib.encoder.nextHops
	*current.of(bgp.RF_IPv6_UC) = netip.MustParseAddr("2001:db8::99")
	rib.replaceNextHops(current, func(netip.Addr) bool { return false })
	updates, _ := rib.set(routes[1:])
	if got, want := decodeUpdates(t, updates), []string{"+2001:db8:51::2/128", "-2001:db8:51::1/128"}; !slices.Equal(got, want) {
		t.Errorf("updates %v, want %v", got, want)
	}
}

func TestLargestAttributesFitIntoAMessage(t *testing.T) {
	for _, fourOctetASN := range []bool{true, false} {
		a := lb.Attributes{Prepend: 255, Weight: 1}
		for fitsMessage(a) {
			a.LargeCommunities = append(a.LargeCommunities, lb.LargeCommunity{Local2: uint32(len(a.LargeCommunities))})
		}
		a.LargeCommunities = a.LargeCommunities[1:]
		rib := dualStackRIB()
		rib.encoder.asn, rib.encoder.negotiated.fourOctetASN = 4200000000, fourOctetASN
		updates, pending := rib.set([]lb.Route{route("2001:db8:51::1/128", a)})
		for m, err := range updates {
			if err != nil || len(m) > maxMessageLength || pending != 0 {
				t.Errorf("4-octet AS numbers %v: a message of %d bytes, error %v, %d pending", fourOctetASN, len(m), err, pending)
			}
		}
	}
}

func TestASPath(t *testing.T) {
	for _, c := range []struct {
		name    string
		asn     uint32
		router  negotiated
		prepend int
		want    string
	}{
		{"external", 64500, negotiated{fourOctetASN: true}, 0, "[{AsPath: 64500}]"},
		{"prepended", 4200000000, negotiated{fourOctetASN: true}, 1, "[{AsPath: 4200000000 4200000000}]"},
		{"internal", 64500, negotiated{fourOctetASN: true, internal: true}, 3, "[{AsPath: }]"},
		{"2-octet ASN for a router without 4-octet ASNs", 64500, negotiated{}, 0, "[{AsPath: 64500}]"},
		{"4-octet ASN for a router without 4-octet ASNs", 4200000000, negotiated{}, 0, "[{AsPath: 23456} 4200000000]"},
	} {
		e := encoder{asn: c.asn, negotiated: c.router}
		if got := fmt.Sprint(e.asPath(c.prepend)); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
	e := encoder{asn: 1, negotiated: negotiated{fourOctetASN: true}}
	path := e.asPath(255)[0].(*bgp.PathAttributeAsPath)
	if len(path.Value) != 2 || len(path.Value[0].GetAS()) != 255 || len(path.Value[1].GetAS()) != 1 {
		t.Errorf("a path of 256 AS numbers has %d segments", len(path.Value))
	}
}

func TestWeights(t *testing.T) {
	for _, c := range []struct {
		asn    uint32
		weight int
		want   string
	}{
		{64500, 1, "0004 fbf4 47f42400"},      // 125,000 bytes per second
		{64500, 3, "0004 fbf4 48b71b00"},      // 375,000
		{4200000000, 2, "0004 5ba0 48742400"}, // the AS number is AS_TRANS
	} {
		e := encoder{asn: c.asn}
		b, err := e.linkBandwidth(c.weight).Serialize()
		if got := fmt.Sprintf("%x %x %x", b[:2], b[2:4], b[4:]); got != c.want || err != nil {
			t.Errorf("AS %d with weight %d: community %s, error %v, want %s", c.asn, c.weight, got, err, c.want)
		}
	}
}

// RFC 8326, section 4.
func TestLocalPref(t *testing.T) {
	draining := []lb.Community{64500<<16 | 1, 65535 << 16}
	for _, c := range []struct {
		name       string
		attributes lb.Attributes
		want       uint32
	}{
		{"default", lb.Attributes{}, 100},
		{"configured", lb.Attributes{LocalPref: 200}, 200},
		{"the node is being drained", lb.Attributes{LocalPref: 200, Communities: draining}, 0},
		{"the endpoints terminate", lb.Attributes{LocalPref: 200, Terminating: true}, 0},
	} {
		e := encoder{negotiated: negotiated{internal: true}}
		i := slices.IndexFunc(e.attributes(c.attributes), func(a bgp.PathAttributeInterface) bool {
			pref, ok := a.(*bgp.PathAttributeLocalPref)
			return ok && pref.Value == c.want
		})
		if i < 0 {
			t.Errorf("%s: the attributes are %v, want LOCAL_PREF %d", c.name, e.attributes(c.attributes), c.want)
		}
	}
}

// A router can request a refresh for any of the many possible address families. The speaker must
// not store all these requests.
func TestRefreshIsLimitedToNegotiatedFamilies(t *testing.T) {
	speakerEnd, routerEnd := net.Pipe()
	go func() {
		defer routerEnd.Close()
		for i := range 1000 {
			sends(rawMessage(bgp.BGP_MSG_ROUTE_REFRESH, 4, byte(i>>8), byte(i), 0, 1))(routerEnd)
		}
	}()
	c := newConnection(newSession(newSpeaker(t), lb.Session{}), lb.Peer{}, speakerEnd, openParams{})
	c.negotiated.families = []bgp.Family{bgp.RF_IPv4_UC}
	if err := c.receive(t.Context()); err.reason != lb.ConnectionLost {
		t.Errorf("the connection ended with %v", err)
	}
	if diff := cmp.Diff(map[bgp.Family]bool{bgp.RF_IPv4_UC: true}, c.refresh.take()); diff != "" {
		t.Errorf("families (-want +got):\n%s", diff)
	}
}
