package apiaddress

import (
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
)

// machine is a member, or another machine that answers for the address.
type machine struct {
	State
	watch Watch
	// fixed means that the machine always answers. A proxy also answers for decoys. An isolated
	// machine neither sends nor receives.
	fixed, proxy, isolated bool
	// company is whom the member hears by gossip.
	company []Member
	// moves counts how often the member has taken or lost the address, and "announced" its orders
	// to announce.
	moves, announced int
}

// network holds machines that do not hear each other's gossip.
type network struct {
	now      ownership.Time
	machines []*machine
}

func (n *network) add(m *machine) *machine {
	n.machines = append(n.machines, m)
	return m
}

func (n *network) run(length time.Duration) {
	for end := n.now + length; n.now < end; {
		n.now += firstPause
		for i, m := range n.machines {
			if !m.fixed {
				n.step(m, lb.MAC{byte(i)})
			}
		}
	}
}

func (n *network) step(m *machine, mac lb.MAC) {
	self := Member{ownership.Participant{Name: "a", Payload: m.Payload(), SpeakerUp: true}, m.State}
	all := []ownership.Participant{self.Participant}
	for _, o := range m.company {
		all = append(all, o.Participant)
	}
	elected := endpoints(all)
	if wins := elected == "a"; wins != m.Owns {
		m.Owns = wins
		self.Owns = wins
		m.moves++
	}
	orders := m.watch.Step(n.now, Situation{Self: self, Others: m.company, MAC: mac, Elected: elected != ""})
	m.Permit = orders.Permit
	if orders.Announce {
		m.announced++
	}
	if orders.Query {
		m.watch.Asked(n.now)
	}
	for i, other := range n.machines {
		answers := other != m && (other.Owns || other.fixed) && !other.isolated && !m.isolated
		if answers && orders.Query {
			m.watch.Heard(n.now, lb.MAC{byte(i)})
		}
		if answers && orders.Decoy && other.proxy {
			m.watch.HeardDecoy(lb.MAC{byte(i)})
		}
		if answers && orders.Check {
			m.watch.Checked(n.now, other.Health)
		}
	}
}

func member(name lb.NodeName, s State, answers, unheard bool) Member {
	return Member{ownership.Participant{Name: name, Payload: s.Payload(), SpeakerUp: answers, SpeakerSilent: unheard}, s}
}

func TestWhoTakesTheAddressFromAnOutsider(t *testing.T) {
	for name, test := range map[string]struct {
		own, theirs    Health
		company, proxy bool
		takes          bool
	}{
		"a node that joins":                         {own: Down, theirs: Ready},
		"a node that has joined":                    {own: Ready, theirs: Ready},
		"two nodes that have joined":                {own: Ready, theirs: Ready, company: true},
		"no API server runs yet":                    {own: Down, theirs: Down},
		"a firewall drops everything":               {own: Ready, theirs: Unknown},
		"the outsider has no API server":            {own: NotReady, theirs: Down, takes: true},
		"the outsider has lost etcd":                {own: Ready, theirs: NotReady, takes: true},
		"several members, and a laptop":             {own: Ready, theirs: Unknown, company: true, takes: true},
		"a router answers for the complete network": {own: Down, theirs: Unknown, proxy: true, takes: true},
	} {
		var n network
		n.add(&machine{State: State{Health: test.theirs}, fixed: true, proxy: test.proxy})
		m := n.add(&machine{State: State{Health: test.own}})
		if test.company {
			m.company = []Member{member("b", State{Health: Down}, true, false)}
		}
		n.run(20 * time.Second)
		if m.Owns != test.takes || m.moves > 1 {
			t.Errorf("%s: the member owns the address: %t, after %d moves; want %t", name, m.Owns, m.moves, test.takes)
		}
	}
}

func TestALoneMemberTakesOnlyASilentAddress(t *testing.T) {
	var n network
	owner := n.add(&machine{State: State{Health: Ready}})
	n.run(420 * time.Millisecond)
	if !owner.Owns {
		t.Fatal("the first member has not taken the address")
	}
	m := n.add(&machine{State: State{Health: Down}})
	n.run(10 * time.Second)
	owner.isolated = true
	n.run(time.Second)
	owner.isolated = false
	n.run(10 * time.Second)
	if m.moves != 0 {
		t.Error("a pause of the owner has moved the address")
	}
	owner.isolated = true
	n.run(3 * time.Second)
	if !m.Owns {
		t.Error("nobody replaces the owner")
	}
}

func TestLoneOwnersLeaveTheAddressToTheHealthiest(t *testing.T) {
	for i := range 27 {
		var n network
		best := Down
		for _, h := range []Health{Down + Health(i%3), Down + Health(i/3%3), Down + Health(i/9)} {
			n.add(&machine{State: State{Health: h}, isolated: true})
			n.run(420 * time.Millisecond)
			best = max(best, h)
		}
		for _, m := range n.machines {
			m.isolated = false
		}
		n.run(20 * time.Second)
		owners := 0
		for _, m := range n.machines {
			if m.Owns && m.Health == best && m.moves == 1 && m.announced > 0 {
				owners++
			} else if m.Owns || m.moves != 2 {
				t.Errorf("case %d: a member that is %s owns the address: %t, after %d moves", i, m.Health, m.Owns, m.moves)
			}
		}
		if owners != 1 {
			t.Errorf("case %d: %d of the healthiest members have kept and announced the address, want 1", i, owners)
		}
	}
}

// Anybody can answer ARP requests.
func TestARunningOwnerGivesWayOnlyToAnAPIServer(t *testing.T) {
	for theirs, stays := range map[Health]bool{Unknown: true, Down: true, NotReady: true, Ready: false} {
		var n network
		m := n.add(&machine{State: State{Health: Ready}})
		n.run(time.Second)
		n.add(&machine{State: State{Health: theirs}, fixed: true})
		n.run(20 * time.Second)
		if m.Owns != stays || m.moves > 2 {
			t.Errorf("the outsider's health is %d: the member owns the address: %t, after %d moves", theirs, m.Owns, m.moves)
		}
	}
}

func TestWhoReplacesALostOwnerWithoutAsking(t *testing.T) {
	for name, test := range map[string]struct {
		health           Health
		company, unheard bool
		atOnce           bool
	}{
		"one of two survivors":               {health: NotReady, company: true, atOnce: true},
		"the last node":                      {health: Ready, atOnce: true},
		"a lone node that has lost etcd too": {health: NotReady},
		"the owner's node answers pings":     {health: Ready, company: true, unheard: true},
	} {
		var n network
		owner := State{Health: Ready, Owns: true, Term: 1}
		m := n.add(&machine{State: State{Health: test.health}, company: []Member{member("b", owner, true, false), member("c", State{Health: Down}, test.company, false)}})
		n.run(time.Second)
		m.company[0] = member("b", owner, false, test.unheard)
		n.run(firstPause)
		if m.Owns != test.atOnce {
			t.Errorf("%s: the member owns the address at once: %t", name, m.Owns)
		}
		n.run(420 * time.Millisecond)
		if !m.Owns {
			t.Errorf("%s: the member has not taken the address", name)
		}
	}
}
