package conflict

import (
	"iter"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

var (
	// owned and alsoOwned belong to Services of this node. No Service has the address "candidate".
	owned     = netip.MustParseAddr("10.0.1.1")
	alsoOwned = netip.MustParseAddr("10.0.1.2")
	candidate = netip.MustParseAddr("10.0.2.1")
	ownPrefix = netip.MustParsePrefix("10.0.0.1/16")

	stranger = lb.MAC{6}
	macOfA   = lb.MAC{2, 0}
	macOfB   = lb.MAC{2, 1}
	macOfC   = lb.MAC{2, 2}
	// Node d has no speaker, so the cluster does not know its MAC address.
	macOfD     = lb.MAC{2, 3}
	addressOfD = netip.MustParseAddr("10.0.0.4")
)

// cluster is seen from node a. The nodes b and c have speakers.
type cluster struct {
	owned, reserved []netip.Addr
	linkDown        bool
}

func (c *cluster) Watched() (owned, reserved []netip.Addr) { return c.owned, c.reserved }
func (c *cluster) ProbeLinks(netip.Addr) []string          { return []string{"eth0"} }
func (c *cluster) CanAsk(netip.Addr, string) bool          { return !c.linkDown }
func (c *cluster) Networks() []lb.Network                  { return nil }
func (c *cluster) HasSpeaker(node lb.NodeName) bool        { return node != "" && node != "d" }

func (c *cluster) HasService(a netip.Addr) bool {
	return slices.Contains(c.owned, a) || slices.Contains(c.reserved, a)
}

func (c *cluster) Links() []lb.Link {
	return []lb.Link{{Name: "eth0", MAC: macOfA[:], Addrs: []netip.Prefix{ownPrefix}}}
}

func (c *cluster) NodeWith(mac, _ lb.MAC) lb.NodeName {
	return map[lb.MAC]lb.NodeName{macOfA: "a", macOfB: "b", macOfC: "c"}[mac]
}

func (c *cluster) UnidentifiedNodes() iter.Seq[lb.Node] {
	return slices.Values([]lb.Node{{Name: "d", Addresses: []netip.Addr{addressOfD}}})
}

// fixture runs a Detector, and collects its actions.
type fixture struct {
	cluster
	detector  *Detector
	now, next Time
	// stuck means that no round leaves the node.
	stuck bool
	// answers returns the machines that answer a query. It may be nil.
	answers func(netip.Addr) []lb.MAC

	listening *lb.Listening
	rounds    []*lb.Round
	swept     []lb.Query
	defenses  []Time
}

func newFixture() *fixture {
	f := &fixture{cluster: cluster{owned: []netip.Addr{owned, alsoOwned}}, now: time.Hour}
	f.detector = New(&f.cluster)
	f.step(OwnersChanged{})
	f.pass(time.Second)
	return f
}

func (f *fixture) step(events ...Event) {
	for _, e := range events {
		f.detector.Handle(f.now, e)
	}
	a := f.detector.Step(f.now)
	f.next = a.Next
	f.swept = append(f.swept, a.Queries...)
	if a.Listen != nil {
		f.listening = a.Listen
	}
	for range a.Defend {
		f.defenses = append(f.defenses, f.now)
	}
	if a.Round == nil {
		return
	}
	f.rounds = append(f.rounds, a.Round)
	if !f.stuck {
		f.step(f.send(a.Round)...)
	}
}

// send returns the events that follow from a round.
func (f *fixture) send(r *lb.Round) []Event {
	events := []Event{Asked(r.ID)}
	if f.answers == nil {
		return events
	}
	for _, q := range r.Queries {
		for _, mac := range f.answers(q.Address) {
			events = append(events, reply(q.Address, mac))
		}
	}
	return events
}

func (f *fixture) pass(d time.Duration) {
	end := f.now + d
	for f.now < end {
		f.now = min(max(f.now, f.next), end)
		f.step()
	}
}

func (f *fixture) conflicts() []lb.Conflict { return f.detector.Status().Conflicts }
func (f *fixture) probed() lb.ProbeResult   { return f.detector.Status().Probed }

// queries returns the addresses in all rounds so far.
func (f *fixture) queries() (all []netip.Addr) {
	for _, r := range f.rounds {
		for _, q := range r.Queries {
			all = append(all, q.Address)
		}
	}
	return all
}

func probe(a netip.Addr) Probe { return Probe{ID: 7, Addresses: []netip.Addr{a}} }

func reply(a netip.Addr, mac lb.MAC) Sighting {
	return Sighting{Address: a, Link: "eth0", MAC: mac, Source: mac}
}

func claim(a netip.Addr, mac lb.MAC) Sighting {
	s := reply(a, mac)
	s.Broadcast = true
	return s
}

// machine returns a value for fixture.answers: one machine has all these addresses.
func machine(mac lb.MAC, addresses ...netip.Addr) func(netip.Addr) []lb.MAC {
	return func(a netip.Addr) []lb.MAC {
		if slices.Contains(addresses, a) {
			return []lb.MAC{mac}
		}
		return nil
	}
}

func TestAProbeSaysWhoUsesAnAddress(t *testing.T) {
	usedBy := func(mac lb.MAC, node lb.NodeName) []lb.Conflict {
		return []lb.Conflict{{Address: candidate, MAC: mac.String(), Node: node}}
	}
	for name, tc := range map[string]struct {
		answers  func(netip.Addr) []lb.MAC
		released bool
		used     []lb.Conflict
		proxies  []string
	}{
		"nobody":                        {},
		"a stranger":                    {answers: machine(stranger, candidate), used: usedBy(stranger, "")},
		"a proxy":                       {answers: machine(stranger, candidate, unusedIPv4, addressOfD), proxies: []string{stranger.String()}},
		"a node":                        {answers: machine(macOfB, candidate), used: usedBy(macOfB, "b")},
		"a node without a speaker":      {answers: machine(macOfD, candidate, addressOfD), used: usedBy(macOfD, "d")},
		"a node, for a deleted Service": {answers: machine(macOfB, candidate), released: true},
	} {
		f := newFixture()
		f.answers = tc.answers
		if tc.released {
			f.step(Released(candidate))
		}
		f.step(probe(candidate))
		f.pass(time.Second)
		if got := f.probed(); got.ID != 7 || !slices.Equal(got.Used, tc.used) || !slices.Equal(got.Proxies, tc.proxies) {
			t.Errorf("%s: got %+v, want the users %v and the proxies %v", name, got, tc.used, tc.proxies)
		}
	}
}

func TestAProbeFindsTheAddressOfThisNode(t *testing.T) {
	f := newFixture()
	f.step(probe(ownPrefix.Addr()))
	f.pass(time.Second)
	want := []lb.Conflict{{Address: ownPrefix.Addr(), MAC: macOfA.String(), Node: "a"}}
	if !slices.Equal(f.probed().Used, want) {
		t.Errorf("got %+v, want %v", f.probed(), want)
	}
}

func TestALateAnswerIsAddedToTheResult(t *testing.T) {
	f := newFixture()
	f.step(probe(candidate))
	f.pass(time.Second)
	if got := f.probed(); got.ID != 7 || len(got.Used)+len(got.Proxies) > 0 || got.Progress.ID != 0 {
		t.Errorf("before the answer: %+v", got)
	}
	f.step(reply(candidate, stranger))
	f.pass(time.Second)
	if len(f.probed().Used) != 1 {
		t.Errorf("after the answer: %+v", f.probed())
	}
}

func TestAFreeAddressNeedsThreeFrames(t *testing.T) {
	f := newFixture()
	f.step(probe(candidate))
	f.pass(160 * time.Millisecond)
	if len(f.queries()) != 3 || f.probed().ID != 7 {
		t.Errorf("the result %+v after the queries %s", f.probed(), f.queries())
	}
}

func TestAfterAnAnswerTheQueriesAreMeasured(t *testing.T) {
	f := newFixture()
	f.step(probe(candidate))
	f.step(reply(candidate, stranger))
	f.pass(time.Second)
	for _, r := range f.rounds[1:] {
		if r.Pace != lb.Measured || slices.ContainsFunc(r.Queries, func(q lb.Query) bool { return q.Address == candidate }) {
			t.Errorf("a later round is %+v", r)
		}
	}
	if !slices.Contains(f.queries(), unusedIPv4) || len(f.probed().Used) != 1 {
		t.Errorf("the result %+v after the queries %s", f.probed(), f.queries())
	}
}

func TestAProbeThatWasNotSentIsNoSilence(t *testing.T) {
	f := newFixture()
	f.stuck = true
	f.step(probe(candidate))
	f.pass(5 * time.Second)
	if got := f.probed(); got.ID != 0 || got.Progress != (lb.ProbeProgress{ID: 7, Count: 3}) {
		t.Errorf("while the probe waits: %+v", got)
	}
	f.pass(sendTime)
	before := f.probed()
	f.pass(time.Minute)
	if before.ID != 0 || f.probed().Progress != before.Progress {
		t.Errorf("after the speaker has given up: %+v", f.probed())
	}
}

func TestANodeWithoutALinkLeavesAProbeToOthers(t *testing.T) {
	f := newFixture()
	f.linkDown = true
	f.step(probe(candidate))
	f.pass(5 * time.Second)
	if got := f.probed(); got.ID != 0 || got.Progress.ID != 0 {
		t.Errorf("got %+v", got)
	}
}

func TestAStrangerCountsEvenIfNodesAnswerFirst(t *testing.T) {
	f := newFixture()
	f.step(probe(candidate))
	for _, mac := range []lb.MAC{macOfB, macOfC, stranger} {
		f.step(reply(candidate, mac))
	}
	f.pass(time.Second)
	if !slices.Equal(f.probed().Used, []lb.Conflict{{Address: candidate, MAC: stranger.String()}}) {
		t.Errorf("got %+v", f.probed())
	}
}

func TestAnAddressIsAskedForWhenItIsNewAndWhenItGetsAnOwner(t *testing.T) {
	f := newFixture()
	once := []lb.Query{{Address: candidate, Link: "eth0", InUse: true}}
	change := func(owned, reserved []netip.Addr, want []lb.Query) {
		t.Helper()
		f.cluster = cluster{owned: owned, reserved: reserved}
		f.swept = nil
		f.step(OwnersChanged{})
		f.pass(time.Second)
		listens := slices.Equal(f.listening.Addresses, slices.Concat(owned, reserved)) && slices.Equal(f.listening.Reserved, reserved)
		if !listens || !slices.Equal(f.swept, want) {
			t.Errorf("owned %v, reserved %v: listens for %v, and asks for %v", owned, reserved, f.listening, f.swept)
		}
	}
	change(nil, []netip.Addr{candidate}, once)
	change([]netip.Addr{candidate}, nil, once)
	change([]netip.Addr{candidate}, nil, nil)
	f.pass(sweepInterval)
	if !slices.Equal(f.swept, once) {
		t.Errorf("the sweep asks for %v", f.swept)
	}
}

func TestAnAddressIsDefendedOnceInTheDefenseInterval(t *testing.T) {
	f := newFixture()
	for range 25 {
		f.step(claim(owned, stranger))
		f.pass(time.Second)
	}
	if len(f.defenses) != 3 || f.defenses[1]-f.defenses[0] != defenseInterval {
		t.Errorf("defenses at %v", f.defenses)
	}
}

func TestAConflictEndsWhenTheStrangerIsSilent(t *testing.T) {
	f := newFixture()
	f.answers = machine(stranger, owned)
	f.step(reply(owned, stranger))
	f.pass(2 * conflictTime)
	if !slices.Equal(f.conflicts(), []lb.Conflict{{Address: owned, MAC: stranger.String()}}) || f.defenses != nil {
		t.Errorf("while the stranger answers: the conflicts %v, and defenses at %v", f.conflicts(), f.defenses)
	}
	f.answers = nil
	f.pass(conflictTime)
	if f.conflicts() != nil {
		t.Errorf("afterwards: %v", f.conflicts())
	}
}

func TestANodeIsOneConflictAtMost(t *testing.T) {
	for mac, want := range map[lb.MAC][]lb.Conflict{
		macOfB: nil,
		macOfD: {{Address: owned, MAC: macOfD.String(), Node: "d"}},
	} {
		f := newFixture()
		f.answers = machine(mac, owned, alsoOwned, addressOfD)
		f.step(claim(owned, mac), claim(alsoOwned, mac))
		f.pass(time.Second)
		if !slices.Equal(f.conflicts(), want) || f.defenses != nil {
			t.Errorf("%s: the conflicts %v and defenses at %v, want %v and no defense", mac, f.conflicts(), f.defenses, want)
		}
	}
}

func TestAConflictLastsWhileItsQueriesWait(t *testing.T) {
	f := newFixture()
	f.step(claim(owned, stranger))
	f.pass(time.Second)
	f.stuck = true
	f.pass(10 * conflictTime)
	if len(f.conflicts()) != 1 {
		t.Errorf("got %v", f.conflicts())
	}
}

func TestAProxyThatMissesTheFirstInquiryIsNoConflict(t *testing.T) {
	f := newFixture()
	f.step(reply(owned, stranger))
	f.pass(time.Second)
	for f.detector.inquiry == nil || f.detector.inquiry.ended {
		f.pass(10 * time.Millisecond)
	}
	f.step(reply(owned, stranger))
	early := f.conflicts()
	f.step(reply(unusedIPv4, stranger))
	f.pass(time.Second)
	if early != nil || f.conflicts() != nil {
		t.Errorf("before the answer for the decoy: %v, and after it: %v", early, f.conflicts())
	}
}
