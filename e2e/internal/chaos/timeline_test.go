package chaos

import (
	"net/netip"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
)

var (
	origin  = time.Unix(1000, 0)
	address = netip.MustParseAddr("192.0.2.1")
)

func at(ms int) time.Time { return origin.Add(time.Duration(ms) * time.Millisecond) }

func ms(n int) time.Duration { return time.Duration(n) * time.Millisecond }

// takeovers is a timeline with two takeovers: one with a gap, and one in which both hosts answer
// for a while.
func takeovers() *timeline {
	t := newTimeline()
	for _, s := range []struct {
		at    int
		hosts []lab.Host
	}{
		{0, []lab.Host{"a"}},
		{1000, nil},
		{1400, []lab.Host{"b"}},
		{2000, []lab.Host{"a", "b"}},
		{2100, []lab.Host{"b"}},
		{2200, []lab.Host{"a", "b"}},
		{2250, []lab.Host{"a"}},
		{3000, nil},
		{3050, []lab.Host{"a"}},
	} {
		t.add(at(s.at), map[netip.Addr][]lab.Host{address: s.hosts})
	}
	t.add(at(4000), nil)
	return t
}

func TestOutagesAndDuplicates(t *testing.T) {
	for _, c := range []struct {
		since                 int
		unanswered, duplicate time.Duration
	}{
		{0, ms(400), ms(150)},
		{1200, ms(200), ms(150)},
		{1400, 0, ms(150)}, // the gap at 3000 is within the tolerance
		{2050, 0, ms(100)},
		{2300, 0, 0},
		{5000, 0, 0},
	} {
		line := takeovers()
		line.discard(at(c.since))
		if got := line.longestUnanswered(address, at(c.since), nil); got != c.unanswered {
			t.Errorf("since %d: unanswered for %v, want %v", c.since, got, c.unanswered)
		}
		if got := line.timeWithDuplicates(address, at(c.since)); got != c.duplicate {
			t.Errorf("since %d: several responders for %v, want %v", c.since, got, c.duplicate)
		}
	}
}

func TestCurrentResponders(t *testing.T) {
	line := takeovers()
	if hosts, since := line.current(address); len(hosts) != 1 || hosts[0] != "a" || since != at(3050) {
		t.Errorf("got %v since %v, want host a since 3.05s", hosts, since.Sub(origin))
	}
	if hosts, since := line.current(netip.MustParseAddr("192.0.2.2")); hosts != nil || since != at(4000) {
		t.Errorf("address without probes: got %v since %v", hosts, since)
	}
}

func TestOutageWithoutEnd(t *testing.T) {
	line := newTimeline()
	line.add(at(0), map[netip.Addr][]lab.Host{address: nil})
	line.add(at(700), nil)
	if got := line.longestUnanswered(address, at(0), nil); got != ms(700) {
		t.Errorf("got %v, want 700ms", got)
	}
}
