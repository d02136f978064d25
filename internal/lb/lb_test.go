package lb_test

import (
	"net"
	"net/netip"
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/herald-lb/herald/internal/lb"
)

func addr(text string) netip.Addr { return netip.MustParseAddr(text) }

func ranged(first, last string) lb.Range { return lb.Range{First: addr(first), Last: addr(last)} }

func TestRangesOverlap(t *testing.T) {
	for name, tc := range map[string]struct {
		a, b lb.Range
		want bool
	}{
		"one range within the other":                        {ranged("10.0.0.0", "10.0.0.255"), ranged("10.0.0.7", "10.0.0.9"), true},
		"one range starts at the last address of the other": {ranged("10.0.0.0", "10.0.0.7"), ranged("10.0.0.7", "10.0.0.9"), true},
		"adjacent ranges":                                   {ranged("10.0.0.0", "10.0.0.6"), ranged("10.0.0.7", "10.0.0.9"), false},
		"identical ranges":                                  {ranged("2001:db8::", "2001:db8::9"), ranged("2001:db8::", "2001:db8::9"), true},
		"ranges of different families":                      {ranged("0.0.0.0", "255.255.255.255"), ranged("::", "ffff::"), false},
	} {
		t.Run(name, func(t *testing.T) {
			if tc.a.Overlaps(tc.b) != tc.want || tc.b.Overlaps(tc.a) != tc.want {
				t.Errorf("%s and %s overlap: %t and %t, want %t", tc.a, tc.b, tc.a.Overlaps(tc.b), tc.b.Overlaps(tc.a), tc.want)
			}
		})
	}
}

func TestPoolContainsItsRanges(t *testing.T) {
	pool := lb.Pool{Ranges: []lb.Range{ranged("10.0.0.0", "10.0.0.255"), ranged("2001:db8::", "2001:db8::ff")}}
	avoiding := pool
	avoiding.AvoidBuggyIPs = true
	for text, want := range map[string]struct{ pool, avoiding bool }{
		"10.0.0.0":       {true, false},
		"10.0.0.255":     {true, false},
		"10.0.0.1":       {true, true},
		"10.0.1.1":       {false, false},
		"2001:db8::":     {true, true},
		"2001:db8::ff":   {true, true},
		"2001:db8::1:ff": {false, false},
	} {
		if got := pool.Contains(addr(text)); got != want.pool {
			t.Errorf("%s in the pool: %t, want %t", text, got, want.pool)
		}
		if got := avoiding.Contains(addr(text)); got != want.avoiding {
			t.Errorf("%s in the pool with AvoidBuggyIPs: %t, want %t", text, got, want.avoiding)
		}
	}
}

func TestSelectors(t *testing.T) {
	front := map[string]string{"tier": "front"}
	selector := func(text string) lb.Selector {
		s, err := labels.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		return lb.NewSelector(s)
	}
	if (lb.Selector{}).Matches(front) || (lb.Selectors{}).Match(front) {
		t.Error("a zero selector matches")
	}
	if !(lb.Selectors{}).EmptyOrMatch(front) || !selector("").Matches(front) {
		t.Error("an empty selector does not match everything")
	}
	either := lb.Selectors{selector("tier=back"), selector("tier=front")}
	if !either.Match(front) || either.EmptyOrMatch(nil) {
		t.Error("a list of selectors must match if and only if at least one selector matches")
	}
	if !selector("a=1,b=2").Equal(selector("b=2,a=1")) || selector("a=1").Equal(selector("a=2")) {
		t.Error("selectors are not compared by their requirements")
	}
}

func TestAnnouncementsAreEqual(t *testing.T) {
	all := lb.Announcement{Address: addr("192.0.2.1")}
	none := lb.Announcement{Address: addr("192.0.2.1"), Links: []string{}}
	some := lb.Announcement{Address: addr("192.0.2.1"), Links: []string{"eth0", "eth1"}}
	for _, a := range []lb.Announcement{all, none, some} {
		for _, b := range []lb.Announcement{all, none, some} {
			if same := a.String() == b.String() && (a.Links == nil) == (b.Links == nil); a.Equal(b) != same {
				t.Errorf("%s equals %s: %t", a, b, a.Equal(b))
			}
		}
	}
	if !all.AllowsLink("eth7") || none.AllowsLink("eth0") || !some.AllowsLink("eth1") || some.AllowsLink("eth7") {
		t.Error("AllowsLink is wrong")
	}
}

func TestLink(t *testing.T) {
	up := lb.Link{Name: "eth0", Index: 2, MAC: net.HardwareAddr{2, 0, 0, 0, 0, 1}, ARP: true, Addrs: []netip.Prefix{
		netip.MustParsePrefix("10.0.0.5/24"), netip.MustParsePrefix("2001:db8::5/64"), netip.MustParsePrefix("fe80::5/64"),
	}}
	if !up.Usable(addr("192.0.2.1")) || up.Usable(addr("2001:db8::1")) {
		t.Error("a link with only ARP must be usable for IPv4, but not for IPv6")
	}
	if got := up.LinkLocal(); got != addr("fe80::5") {
		t.Errorf("link-local address %s, want fe80::5", got)
	}
	if (lb.Link{}).LinkLocal().IsValid() {
		t.Error("a link without addresses has a link-local address")
	}
	down := up
	down.ARP, down.UnusableReason = false, "no carrier"
	if up.Equal(down) || !up.Equal(up) || up.String() != "eth0(2)" || down.String() != "eth0(2): no carrier" {
		t.Errorf("links %s and %s", up, down)
	}
}

func TestServiceKeysAreSortedByNamespaceThenName(t *testing.T) {
	sorted := []lb.ServiceKey{{"a", "y"}, {"a", "z"}, {"ab", "a"}, {"b", "a"}}
	shuffled := []lb.ServiceKey{sorted[3], sorted[1], sorted[2], sorted[0]}
	slices.SortFunc(shuffled, lb.ServiceKey.Compare)
	if !slices.Equal(shuffled, sorted) {
		t.Errorf("order %v, want %v", shuffled, sorted)
	}
}

// Herald detects changes with the Equal method, so this method has to compare every field.
func TestEqualComparesEveryField(t *testing.T) {
	verdicts := []lb.Layer2Verdict{
		{},
		{Reason: lb.Announced},
		{Message: "message"},
		{Skipped: []lb.SkippedAddress{{Address: addr("192.0.2.1")}}},
		{Owners: []lb.AddressOwner{{Node: "node-a"}}},
		{Holders: []lb.AddressHolder{{Node: "node-a"}}},
		{Links: []string{}},
		{Links: []string{"eth0"}},
		{Announcements: []lb.Announcement{{Address: addr("192.0.2.1")}}},
		{Announcements: []lb.Announcement{{Address: addr("192.0.2.1"), Links: []string{"eth0"}}}},
	}
	for i, a := range verdicts {
		for j, b := range verdicts {
			if a.Equal(b) != (i == j) {
				t.Errorf("%+v equals %+v: %t", a, b, a.Equal(b))
			}
		}
	}
}

func TestProblemText(t *testing.T) {
	pool := lb.ObjectRef{Kind: "IPAddressPool", Namespace: "metallb-system", Name: "blue"}
	for want, p := range map[string]lb.Problem{
		"IPAddressPool metallb-system/blue: spec.addresses[1]: is bad": {Object: pool, Field: "spec.addresses[1]", Message: "is bad"},
		"IPAddressPool metallb-system/blue: is bad":                    {Object: pool, Message: "is bad"},

		"Node node-a: is bad": {Object: lb.ObjectRef{Kind: "Node", Name: "node-a"}, Message: "is bad"},
		"blue is bad":         {Object: pool, Field: "spec.addresses[1]", Message: "blue is bad", Verbatim: true},
	} {
		if got := p.String(); got != want {
			t.Errorf("problem %q, want %q", got, want)
		}
	}
}

func TestNetworkText(t *testing.T) {
	want := lb.Network{Link: "eth0", Addr: netip.MustParsePrefix("192.0.2.1/24")}
	text, err := want.MarshalText()
	if err != nil || string(text) != "eth0 192.0.2.1/24" {
		t.Errorf("%q, %v", text, err)
	}
	var got lb.Network
	if err := got.UnmarshalText(text); err != nil || got != want {
		t.Errorf("got %v, %v", got, err)
	}
	for _, invalid := range []string{"", "192.0.2.1/24", "eth0 192.0.2.1", "eth0  192.0.2.1/24"} {
		if err := got.UnmarshalText([]byte(invalid)); err == nil {
			t.Errorf("%q is accepted", invalid)
		}
	}
}

func TestJoinNames(t *testing.T) {
	names := []lb.NodeName{"a", "b", "c", "d", "e", "f", "g"}
	for count, want := range map[int]string{0: "", 1: "a", 6: "a, b, c, d, e, f", 7: "a, b, c, d, e and 2 more"} {
		if got := lb.JoinNames(names[:count]); got != want {
			t.Errorf("%d: %q, want %q", count, got, want)
		}
	}
}
