package liveness

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestTimeOfAFailover(t *testing.T) {
	const ms = time.Millisecond
	bond := eth(0, "10.0.0.1/16")
	bond.Bonded = true
	metalLB := member("b", "10.0.0.2/16")
	metalLB.Metadata = Metadata{}
	for name, tc := range map[string]struct {
		*fixture
		from, to time.Duration
	}{
		"three nodes":            {threeNodes(), 50 * ms, 100 * ms},
		"a speaker of MetalLB":   {threeNodes(metalLB), 50 * ms, 100 * ms},
		"a bond":                 {threeNodes(Links{bond}), 240 * ms, 350 * ms},
		"two nodes":              {newFixture(usual, Links{eth(0, "10.0.0.1/16")}, member("b", "10.0.0.2/16")), 240 * ms, 350 * ms},
		"nodes with /32":         {newFixture(usual, Links{eth(0, "10.0.0.1/32")}, member("b", "10.0.0.2/32"), member("c", "10.0.0.3/32")), 240 * ms, 350 * ms},
		"a link that only b has": {threeNodes(member("b", "10.0.0.2/16", "10.244.0.1/32")), 50 * ms, 100 * ms},
		"the interval is 0":      {newFixture(Config{}, Links{eth(0, "10.0.0.1/16")}, member("b", "10.0.0.2/16"), member("c", "10.0.0.3/16")), 5 * time.Second, 5 * time.Second},
	} {
		if took := tc.failover(); took < tc.from || took > tc.to {
			t.Errorf("%s: the failover takes %s, want %s to %s", name, took, tc.from, tc.to)
		}
	}
}

func TestWhoIsPinged(t *testing.T) {
	pair := []Event{Links{eth(0, "10.0.0.1/16")}, member("b", "10.0.0.2/16"), Neighbors{Hosts: []netip.Addr{ip("10.0.0.254"), ip("192.0.2.1")}}}
	for name, tc := range map[string]struct {
		*fixture
		want string
	}{
		"three nodes":      {threeNodes(pair[2]), "10.0.0.2 10.0.0.3"},
		"two nodes":        {newFixture(usual, pair...), "10.0.0.2 10.0.0.254"},
		"only nodes":       {newFixture(Config{Pings: OnlyNodes}, pair...), "10.0.0.2"},
		"nobody":           {newFixture(Config{Pings: Nobody}, pair...), ""},
		"a single node":    {newFixture(usual, pair[0], pair[2]), ""},
		"a second network": {threeNodes(Links{eth(0, "10.0.0.1/16"), eth(1, "10.1.0.1/16")}, member("b", "10.0.0.2/16", "10.1.0.2/16")), "10.0.0.2 10.0.0.3 10.1.0.2"},
	} {
		var got []string
		for to := range tc.pinged {
			got = append(got, to.Addr.String())
		}
		slices.Sort(got)
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%s: pings to %v, want %s", name, got, tc.want)
		}
	}
}

func TestASpeakerKnowsThatItWasOutOfTouch(t *testing.T) {
	b, c := ip("10.0.0.2"), ip("10.0.0.3")
	silence := func(nodes ...netip.Addr) func(*fixture) {
		return func(f *fixture) {
			f.silent = nodes
			f.pass(time.Second)
			f.silent = nil
		}
	}
	for name, tc := range map[string]struct {
		fault func(*fixture)
		want  bool
	}{
		"nothing happens":     {silence(), false},
		"one node was silent": {silence(b), true},
		"it was cut off":      {silence(b, c), true},
		"it has slept":        {func(f *fixture) { f.now += 3 * time.Second }, true},
	} {
		f := threeNodes()
		f.reunions = 0
		tc.fault(f)
		f.pass(5 * time.Second)
		if got := f.reunions > 0; got != tc.want {
			t.Errorf("%s: reunited is %t, want %t", name, got, tc.want)
		}
	}
}
