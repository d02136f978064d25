package liveness

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// In the simulator, a node that is cut off cannot reach the API server. A real node may run the API
// server itself.
func TestASpeakerThatMayBeCutOffReportsNobody(t *testing.T) {
	b := ip("10.0.0.2")
	c := ip("10.0.0.3")
	d := ip("10.0.0.4")
	for name, tc := range map[string]struct {
		silent           []netip.Addr
		want, unanswered string
	}{
		"one node is silent":    {[]netip.Addr{b}, "[b]", "[]"},
		"half of the nodes are": {[]netip.Addr{b, c}, "[]", "[b c]"},
		"all other nodes are":   {[]netip.Addr{b, c, d}, "[]", "[b c]"}, // it watches two nodes
	} {
		t.Run(name, func(t *testing.T) {
			f := threeNodes(member("d", "10.0.0.4/16"))
			f.silent = tc.silent
			f.pass(time.Second)
			for _, a := range tc.silent {
				f.step(Gone{Name: lb.NodeName('a' + a.As4()[3] - 1)})
			}
			f.pass(3 * time.Second)
			var got []lb.NodeName
			for _, s := range f.Status().Silences {
				got = append(got, s.Node)
			}
			if fmt.Sprint(got) != tc.want {
				t.Errorf("reported %v, want %s", got, tc.want)
			}
			if got := f.Status().Unanswered; fmt.Sprint(got) != tc.unanswered {
				t.Errorf("unanswered: %v, want %s", got, tc.unanswered)
			}
		})
	}
}

// Node b replies to only some pings for a while, and the other speakers say that it works. Then its
// speaker restarts, and cannot say so any more.
func TestAPathThatWasRefutedDelaysItsReport(t *testing.T) {
	b := ip("10.0.0.2")
	for name, tc := range map[string]struct {
		// limited is how long b drops pings after a refutation. "calm" passes before the restart,
		// and "absent" after it.
		limited, calm, absent time.Duration
		reports               int
	}{
		"it limits pings":            {limited: 800 * time.Millisecond},
		"its speaker stays away":     {limited: 800 * time.Millisecond, absent: 2 * dampingTime},
		"it has stopped doing that":  {limited: 800 * time.Millisecond, calm: 2 * dampingTime, reports: 1},
		"only a single ping is lost": {reports: 1},
	} {
		t.Run(name, func(t *testing.T) {
			f := threeNodes()
			f.silent = []netip.Addr{b}
			for !slices.ContainsFunc(f.sent, func(m Notice) bool { return m.Suspect == b }) {
				f.pass(time.Millisecond)
			}
			f.step(Notice{Refuted: b})
			f.pass(tc.limited / 2)
			f.step(Notice{Refuted: b})
			f.pass(tc.limited / 2)
			f.silent = nil
			f.pass(100*time.Millisecond + tc.calm)
			f.step(Notice{Leaving: "b", Restarts: true})
			f.pass(tc.absent)
			f.silent = []netip.Addr{b}
			f.pass(time.Second)
			if got := f.Status().Silences; len(got) != tc.reports {
				t.Errorf("reported %v, want %d reports", got, tc.reports)
			}
			f.pass(longGap)
			if got := f.Status().Silences; len(got) != 1 {
				t.Errorf("reported %v after a long silence, want b", got)
			}
		})
	}
}

func TestAReportWaitsAfterAGapOfThisLink(t *testing.T) {
	b, c := ip("10.0.0.2"), ip("10.0.0.3")
	for gap, wait := range map[time.Duration]time.Duration{
		2 * time.Second:  holdDownTime,
		30 * time.Second: switchTime,
	} {
		f := threeNodes()
		f.silent = []netip.Addr{b, c}
		f.pass(time.Second)
		f.step(Gone{Name: "b"}, Gone{Name: "c"})
		f.pass(gap - time.Second)
		f.silent = []netip.Addr{b}
		f.step(member("c", "10.0.0.3/16"))
		f.pass(wait)
		early := f.Status().Silences
		f.pass(2 * time.Second)
		if late := f.Status().Silences; len(early) != 0 || len(late) != 1 {
			t.Errorf("after a gap of %s: reported %v and then %v, want b only then", gap, early, late)
		}
		isOther := func(n Note) bool { return n.Node != "b" || !strings.HasPrefix(n.Text, "pods") }
		reasons := slices.DeleteFunc(f.notes, isOther)
		if len(reasons) != 1 {
			t.Errorf("after a gap of %s: logged %v, want one reason", gap, reasons)
		}
	}
}

// Each hiccup of the tunnel starts the count of missed pings again.
func TestANodeWithoutItsTunnelIsReportedDespiteHiccups(t *testing.T) {
	b, c := member("b", "10.0.0.2/16", "10.1.0.2/16"), member("c", "10.0.0.3/16", "10.1.0.3/16")
	f := newFixture(usual, Links{eth(1, "10.1.0.1/16")}, b, c)
	lost := []netip.Addr{b.Addr.Addr()}
	f.silent = lost
	f.step(Cluster{Tolerance: DefaultTolerance, Nodes: []lb.Node{{Name: "a"}, {Name: "b", Addresses: lost}, {Name: "c"}}})
	f.pass(2 * time.Second)
	f.step(Gone{Name: "b"})
	for range 4 {
		if got := f.Status().Silences; len(got) != 0 {
			t.Fatalf("reported %v within the restart time", got)
		}
		f.silent = []netip.Addr{b.Addr.Addr(), c.Addr.Addr()}
		f.pass(500 * time.Millisecond)
		f.silent = lost
		f.pass(8 * time.Second)
	}
	if got := f.Status().Silences; len(got) != 1 {
		t.Errorf("reported %v, want b", got)
	}
}

// On a busy node, the program of a tunnel often waits for the CPU.
func TestShortGapsInATunnelPreventNoReport(t *testing.T) {
	b, c := member("b", "10.0.0.2/16", "10.1.0.2/16"), member("c", "10.0.0.3/16", "10.1.0.3/16")
	tunnel := []netip.Addr{b.Addr.Addr()}
	for name, tc := range map[string]struct {
		lost   []netip.Addr
		within time.Duration
	}{
		"b loses power":      {[]netip.Addr{b.Addr.Addr(), ip("10.1.0.2")}, time.Second},
		"b loses its tunnel": {tunnel, 31 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(usual, Links{eth(1, "10.1.0.1/16")}, b, c)
			f.step(Cluster{Tolerance: DefaultTolerance, Nodes: []lb.Node{{Name: "a"}, {Name: "b", Addresses: tunnel}, {Name: "c"}}})
			f.silent = tc.lost
			f.step(Gone{Name: "b"})
			for end := f.now + tc.within; f.now < end; {
				f.pass(100 * time.Millisecond)
				f.silent = append(slices.Clone(tc.lost), c.Addr.Addr())
				f.pass(60 * time.Millisecond)
				f.silent = tc.lost
				f.pass(340 * time.Millisecond)
			}
			if got := f.Status().Silences; len(got) != 1 {
				t.Errorf("reported %v, want b", got)
			}
		})
	}
}

// Node b dies during a gap of 2 s on this node's link.
func TestDoubtEndsBesideANodeThatIsOff(t *testing.T) {
	b, c, d := ip("10.0.0.2"), ip("10.0.0.3"), ip("10.0.0.4")
	f := threeNodes(member("d", "10.0.0.4/16"))
	cluster := pool
	cluster.Nodes = []lb.Node{{Name: "a"}, {Name: "b"}, {Name: "c"}, {Name: "d"}}
	f.silent = []netip.Addr{d}
	f.step(cluster)
	f.pass(time.Second)
	f.step(Gone{Name: "d"})
	f.pass(5 * time.Minute)

	f.silent = []netip.Addr{b, c, d}
	f.pass(time.Second)
	f.step(Gone{Name: "b"}, Gone{Name: "c"})
	f.pass(time.Second)
	f.silent = []netip.Addr{b, d}
	f.step(member("c", "10.0.0.3/16"))
	f.pass(10 * time.Second)
	if got := f.Status().Silences; len(got) != 1 || got[0].Node != "b" {
		t.Errorf("reported %v, want b; notes: %v", got, f.notes)
	}
}
