package ownership

import (
	"net/netip"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// On a busy machine, the states of the other speakers can arrive a second after their pings. Here, they never do.
func TestANodeThatWasAloneSendsNoGratuitousFrameWhenTheOthersReturn(t *testing.T) {
	b, c := ip("10.0.0.2"), ip("10.0.0.3")
	for name, tc := range map[string]struct {
		silent, staysSilent []netip.Addr
		want                lb.Role
	}{
		"it was cut off":                       {[]netip.Addr{b, c}, nil, lb.QuietOwner},
		"it was cut off, and the owner failed": {[]netip.Addr{b, c}, []netip.Addr{b}, lb.QuietOwner},
		"only the owner was cut off":           {[]netip.Addr{b}, nil, lb.Owner},
	} {
		t.Run(name, func(t *testing.T) {
			f := threeNodes(web("web", ofB))
			f.silent = tc.silent
			f.pass(time.Second)
			for _, node := range []lb.NodeName{"b", "c"}[:len(tc.silent)] {
				f.step(Gone{Name: node})
			}
			f.pass(3 * time.Second)
			if got := f.answers[ofB].Role; got != lb.Owner {
				t.Fatalf("after the failure, the role is %v, want %v", got, lb.Owner)
			}

			f.silent = tc.staysSilent
			f.pass(2 * usual.Interval)
			if got := f.answers[ofB].Role; got != tc.want {
				t.Errorf("after the first answers, the role is %v, want %v", got, tc.want)
			}

			f.pass(returnTime)
			if f.own.rejoins {
				t.Errorf("the node still keeps quiet after %v", returnTime)
			}
		})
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
		f := threeNodes(web("web", ofB))
		f.reunions = 0
		tc.fault(f)
		f.pass(5 * time.Second)
		if got := f.reunions > 0; got != tc.want {
			t.Errorf("%s: reunited is %t, want %t", name, got, tc.want)
		}
	}
}
