package ownership

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// watching returns a fixture that watches one address.
func watching() (*fixture, netip.Addr) {
	f, _ := manyServices(10)
	f.pass(time.Second)
	return f, f.conflicts.watched[0]
}

func TestTheMACAddressesOfABondAreNoStrangers(t *testing.T) {
	port := lb.MAC{2, 5: 77}
	for mac, want := range map[lb.MAC]int{port: 0, {2, 5: 78}: 1} {
		f, a := watching()
		f.peers[0].details.Ports = []lb.MAC{port}
		f.step(Sighting{Address: a, Link: "eth0", MAC: mac, Source: mac, Broadcast: true})
		if f.pass(time.Second); len(f.Status().Conflicts) != want {
			t.Errorf("%s: got the conflicts %v, want %d", mac, f.Status().Conflicts, want)
		}
	}
}

func TestAFloodOfMACAddressesIsOneConflict(t *testing.T) {
	f, a := watching()
	reported := map[lb.Conflict]bool{}
	for i := range 1000 {
		mac := lb.MAC{6, 4: byte(i >> 8), 5: byte(i)}
		f.step(Sighting{Address: a, Link: "eth0", MAC: mac, Source: mac, Broadcast: true})
		f.pass(10 * time.Millisecond)
		for _, c := range f.Status().Conflicts {
			reported[c] = true
		}
	}
	if f.pass(conflictTime); len(reported) != 1 || f.Status().Conflicts != nil || f.addresses.all[a].answer.Role != lb.Owner {
		t.Errorf("reported %v, and now %v", reported, f.Status().Conflicts)
	}
}

func TestALateAnswerIsAddedToTheResult(t *testing.T) {
	f, _ := watching()
	free, mac := ip("10.0.2.1"), lb.MAC{6}
	f.step(Probe{ID: 7, Addresses: []netip.Addr{free}})
	if f.pass(time.Second); f.Status().Probed.String() != "request 7" {
		t.Errorf("before the answer: %s", f.Status().Probed)
	}
	f.step(Sighting{Address: free, Link: "eth0", MAC: mac, Source: mac})
	if f.pass(time.Second); len(f.Status().Probed.Used) != 1 {
		t.Errorf("after the answer: %s", f.Status().Probed)
	}
}

// queries returns the addresses of all queries so far.
func (f *fixture) queries() (all []netip.Addr) {
	for _, r := range f.rounds {
		for _, q := range r.Queries {
			all = append(all, q.Address)
		}
	}
	return all
}

func TestAFreeAddressNeedsThreeFrames(t *testing.T) {
	f, _ := watching()
	f.step(Probe{ID: 7, Addresses: []netip.Addr{ip("10.0.2.1")}})
	if f.pass(160 * time.Millisecond); len(f.queries()) != 3 || f.Status().Probed.ID != 7 {
		t.Errorf("the result %q after the queries %s", f.Status().Probed, f.queries())
	}
}

func TestAfterAnAnswerTheQueriesAreMeasured(t *testing.T) {
	f, _ := watching()
	used, mac := ip("10.0.2.1"), lb.MAC{6}
	f.step(Probe{ID: 7, Addresses: []netip.Addr{used}})
	f.step(Sighting{Address: used, Link: "eth0", MAC: mac, Source: mac})
	f.pass(time.Second)
	for _, r := range f.rounds[1:] {
		if r.Pace != lb.Measured || slices.ContainsFunc(r.Queries, func(q lb.Query) bool { return q.Address == used }) {
			t.Errorf("a later round is %+v", r)
		}
	}
	if !slices.Contains(f.queries(), unusedIPv4) || len(f.Status().Probed.Used) != 1 {
		t.Errorf("the result %q after the queries %s", f.Status().Probed, f.queries())
	}
}

func TestAProbeThatWasNotSentIsNoSilence(t *testing.T) {
	f, _ := watching()
	f.stuck = true
	f.step(Probe{ID: 7, Addresses: []netip.Addr{ip("10.0.2.1")}})
	if f.pass(5 * time.Second); f.Status().Probed.String() != "no request yet\nworking on request 7, report 3" {
		t.Errorf("while the probe waits: %s", f.Status().Probed)
	}
	f.pass(sendTime)
	before := f.Status().Probed
	if f.pass(time.Minute); before.ID != 0 || f.Status().Probed.Progress != before.Progress {
		t.Errorf("after the speaker has given up: %s", f.Status().Probed)
	}
}

func TestAProbeOnALinkThatFailsIsNoSilence(t *testing.T) {
	f, _ := watching()
	f.step(Probe{ID: 7, Addresses: []netip.Addr{ip("10.0.2.1")}})
	down := eth(0, "10.0.0.1/16")
	down.ARP, down.UnusableReason = false, lb.NoCarrier
	f.step(Links{down})
	if f.pass(time.Second); f.Status().Probed.ID != 0 {
		t.Errorf("got %s", f.Status().Probed)
	}
}

func TestAStrangerCountsEvenIfNodesAnswerFirst(t *testing.T) {
	f, _ := watching()
	used, stranger := ip("10.0.2.1"), lb.MAC{6}
	f.peers[0].details.Ports, f.peers[1].details.Ports = []lb.MAC{{2, 1}}, []lb.MAC{{2, 2}}
	f.step(Probe{ID: 7, Addresses: []netip.Addr{used}})
	for _, mac := range []lb.MAC{{2, 1}, {2, 2}, stranger} {
		f.step(Sighting{Address: used, Link: "eth0", MAC: mac, Source: mac})
	}
	if f.pass(time.Second); !slices.Equal(f.Status().Probed.Used, []lb.Conflict{{Address: used, MAC: stranger.String()}}) {
		t.Errorf("got %s", f.Status().Probed)
	}
}

func TestAConflictLastsWhileItsQueriesWait(t *testing.T) {
	f, a := watching()
	f.step(Sighting{Address: a, Link: "eth0", MAC: lb.MAC{6}, Source: lb.MAC{6}, Broadcast: true})
	f.pass(time.Second)
	f.stuck = true
	if f.pass(10 * conflictTime); len(f.Status().Conflicts) != 1 {
		t.Errorf("got %v", f.Status().Conflicts)
	}
}

func TestAProxyThatMissesTheFirstInquiryIsNoConflict(t *testing.T) {
	f, a := watching()
	answer := Sighting{Address: a, Link: "eth0", MAC: lb.MAC{6}, Source: lb.MAC{6}}
	f.step(answer)
	for f.pass(time.Second); f.conflicts.inquiry == nil || f.conflicts.inquiry.ended; {
		f.pass(10 * time.Millisecond)
	}
	f.step(answer)
	early := f.Status().Conflicts
	answer.Address = unusedIPv4
	f.step(answer)
	if f.pass(time.Second); early != nil || f.Status().Conflicts != nil {
		t.Errorf("before the answer for the decoy: %v, and after it: %v", early, f.Status().Conflicts)
	}
}
