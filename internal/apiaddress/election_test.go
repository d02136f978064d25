package apiaddress

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
)

func participants(states ...State) (all []ownership.Participant) {
	for i, s := range states {
		s.Permit = Free
		all = append(all, ownership.Participant{Name: lb.NodeName(rune('a' + i)), Payload: s.Payload(), SpeakerUp: true})
	}
	return all
}

// endpoints returns the nodes among which package plan elects.
func endpoints(all []ownership.Participant) (nodes string) {
	for _, e := range Inputs(netip.MustParseAddr("192.0.2.1"), 0)(all)[1].(ownership.Service).Endpoints {
		nodes += string(e.Node)
	}
	return nodes
}

func TestCandidates(t *testing.T) {
	ready := State{Health: Ready}
	steady := State{Health: Ready, Steady: true}
	down := State{Health: Down}
	owner := func(h Health, steady bool, term uint32) State {
		return State{Health: h, Steady: steady, Owns: true, Term: term}
	}
	for name, test := range map[string]struct {
		states []State
		want   string
	}{
		"at the first start, any node":                   {[]State{down, down}, "ab"},
		"only ready nodes":                               {[]State{down, ready, {Health: NotReady}, ready}, "bd"},
		"a running API server is better than none":       {[]State{owner(Down, true, 1), {Health: NotReady}}, "b"},
		"the owner stays":                                {[]State{steady, owner(Ready, false, 1)}, "b"},
		"an owner that is down goes at once":             {[]State{ready, owner(Down, false, 1)}, "a"},
		"an owner that leaves goes, even to a down node": {[]State{down, owner(Leaving, false, 1)}, "a"},
		"an owner that has just lost etcd stays":         {[]State{steady, owner(NotReady, false, 1)}, "b"},
		"an owner that is not ready for long goes":       {[]State{steady, owner(NotReady, true, 1)}, "a"},
		"but not to a node that has only just recovered": {[]State{ready, owner(NotReady, true, 1)}, "b"},
		"without a quorum, the owner stays":              {[]State{{Health: NotReady, Steady: true}, owner(NotReady, true, 1)}, "b"},
		"of two owners, the later one":                   {[]State{owner(Ready, true, 1), owner(Ready, true, 2)}, "b"},
		"of two owners in one term, one":                 {[]State{owner(Ready, true, 2), owner(Ready, true, 2)}, "a"},
		"the node on which keepalived has the address":   {[]State{owner(Ready, true, 1), {Health: Ready, Assigned: true}}, "b"},
		"but not if the API server of that node is down": {[]State{ready, {Health: Down, Assigned: true}}, "a"},
	} {
		if got := endpoints(participants(test.states...)); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

// All members must come to the same result, although each lists itself first.
func TestEveryCombinationHasTheSameCandidatesForAllMembers(t *testing.T) {
	var states []State
	for i := range 64 {
		states = append(states, State{Health: Health(i & 3), Steady: i&4 > 0, Assigned: i&8 > 0, Owns: i&16 > 0, Term: uint32(i >> 5)})
	}
	for _, a := range states {
		for _, b := range states {
			all := participants(a, b, State{Health: Ready, Steady: true, Owns: true, Term: 9})
			all[2].SpeakerUp = false
			got := []byte(endpoints(all))
			slices.Reverse(all)
			reversed := []byte(endpoints(all))
			slices.Reverse(reversed)
			if len(got) == 0 || !slices.Equal(got, reversed) || slices.Contains(got, 'c') {
				t.Fatalf("%+v and %+v: got %q and %q, want the same nodes that answer", a, b, got, reversed)
			}
		}
	}
}

func TestTerms(t *testing.T) {
	lost := Members(participants(State{Owns: true, Term: 4}))
	lost[0].SpeakerUp = false
	rival := Members(participants(State{Owns: true, Term: 4}))
	follower := Members(participants(State{Health: Ready, Term: 4, HearsTerm: true}))
	accepting := Members(participants(State{Health: Ready, Term: 4}))
	unknown := Members([]ownership.Participant{{Name: "a", SpeakerUp: true}})
	termless := Members(participants(State{Owns: true}))
	twoOwners := Members(participants(State{Owns: true}, State{Owns: true, Term: 4}))
	for name, test := range map[string]struct {
		before          State
		wins, connected bool
		others          []Member
		want            State
	}{
		"a takeover":                           {State{Term: 1}, true, true, lost, State{Owns: true, Term: 5}},
		"a takeover by a node that is cut off": {State{Term: 1}, true, false, lost, State{Owns: true}},
		"that node hears the network again":    {State{Owns: true}, true, true, lost, State{Owns: true}},
		"that node meets the owner":            {State{Owns: true}, true, true, rival, State{Owns: true, HearsTerm: true}},
		"that node awaits a member's state":    {State{Owns: true}, true, true, unknown, State{Owns: true}},
		"that node meets a follower first":     {State{Owns: true}, true, true, follower, State{Owns: true}},
		"a follower hears both owners":         {State{}, false, true, twoOwners, State{HearsTerm: true}},
		"a follower hears only that node":      {State{}, false, true, termless, State{}},
		"a follower hears no owner":            {State{HearsTerm: true}, false, true, lost, State{}},
		"the others accept that node":          {State{Owns: true}, true, true, accepting, State{Owns: true, Term: 5}},
		"the owner stays":                      {State{Owns: true, Term: 5}, true, true, follower, State{Owns: true, Term: 5}},
		"the owner loses":                      {State{Owns: true, Term: 3}, false, true, rival, State{Term: 3, HearsTerm: true}},
	} {
		if got := test.before.Elected(test.wins, test.connected, test.others); got != test.want {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
	}
}

func FuzzPayload(f *testing.F) {
	f.Add(string(State{Health: Ready, Owns: true, Term: 3}.Payload()))
	f.Add(`{"health":200}`)
	f.Fuzz(func(t *testing.T, payload string) {
		all := []ownership.Participant{{Name: "b", Payload: ownership.Payload(payload), SpeakerUp: true}}
		if h := Members(all)[0].Health; h > Ready || endpoints(append(participants(State{Health: Ready}), all...)) == "" {
			t.Errorf("got the health %d, or no candidate", h)
		}
	})
}
