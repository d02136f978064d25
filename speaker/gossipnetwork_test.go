package main

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/members"
)

func TestGossipTransitions(t *testing.T) {
	type input struct {
		gossipState
		gossipEvent
	}
	cases := map[input]gossipState{}
	for _, tt := range []struct {
		name  string
		state gossipState
		event gossipEvent
		want  gossipState
	}{
		{"the node or the switch has failed", connected, linkFails, silent},
		{"the link of the only remaining speaker fails", connected, lastLinkFails, alone},
		{"the link of the only remaining speaker works again", alone, linkWorks, incomplete},
		{"gossip loses the other speakers", silent, othersLost, separated},
		{"the link was interrupted for a moment", silent, linkWorks, incomplete},
		{"the other nodes work, and take over", separated, addressClaimed, withdrawn},
		{"a switch that had failed for all nodes works again", separated, linkWorks, incomplete},
		{"a speaker that took over answers", withdrawn, speakerAnswers, incomplete},
		{"the other speakers do not return", withdrawn, ringComplete, connected},
		{"the speakers have found each other", incomplete, ringComplete, connected},
		{"the link fails again", incomplete, linkFails, silent},
		{"the link fails again before another speaker answers", incomplete, lastLinkFails, alone},
	} {
		cases[input{tt.state, tt.event}] = tt.want
		if got := gossipTransitions[tt.state][tt.event]; got != tt.want {
			t.Errorf("%s: state %d, want %d", tt.name, got, tt.want)
		}
	}
	for state, next := range gossipTransitions {
		for event := range next {
			if _, tested := cases[input{state, event}]; !tested {
				t.Errorf("state %d has no case for event %d", state, event)
			}
		}
	}
}

// gossipStep is what a speaker sees at one point in time. The speaker's own name is "a".
type gossipStep struct {
	after   time.Duration // the time since the last step; zero means a minute
	links   []lb.Link
	cutOff  bool
	alive   string // the names of the speakers that gossip knows, one letter each
	heard   bool   // another speaker answers now
	claimed bool   // another node claims an address on eth1 now
	want    gossipState
	missing int
}

func TestStateOfTheGossipNetwork(t *testing.T) {
	eth1 := testLink("eth1", "")
	up := []lb.Link{testLink("eth0", "", "192.0.2.1/24"), eth1}
	down := []lb.Link{testLink("eth0", lb.NoCarrier, "192.0.2.1/24"), eth1}
	other := []lb.Link{testLink("eth0", "", "192.0.2.9/24"), eth1}
	removed := []lb.Link{testLink("eth0", lb.NoCarrier), eth1}
	for name, steps := range map[string][]gossipStep{
		"the link works": {{links: up, alive: "abc", heard: true}, {links: up, alive: "a"}},
		"other speakers are alive when the link is lost": {
			{links: up, alive: "abc", heard: true},
			{links: down, alive: "abc", heard: true, want: separated},
			{links: down, alive: "a", want: separated, missing: 2},
			{links: up, alive: "ac", heard: true, want: incomplete, missing: 1},
			{links: up, alive: "abc", heard: true, after: time.Second},
			{links: up, alive: "a"},
		},
		"a speaker stops after a short interruption": {
			{links: up, alive: "abc", heard: true},
			{links: up, alive: "abc", heard: true, cutOff: true, want: silent},
			{links: up, alive: "ab", heard: true},
		},
		"a speaker does not return": {
			{links: up, alive: "ab", heard: true},
			{links: down, alive: "a", heard: true, want: separated, missing: 1},
			{links: up, alive: "a", want: incomplete, missing: 1},
			{links: up, alive: "a", want: incomplete, missing: 1, after: rejoinTime - 1},
			{links: up, alive: "a", after: 1},
		},
		"this is the last speaker":              {{links: up, alive: "a"}, {links: down, alive: "a", want: alone}, {links: down, alive: "ab", heard: true, want: alone}},
		"the address is on no link":             {{alive: "ab", heard: true}, {alive: "a"}},
		"the address is renewed":                {{links: up, alive: "ab", heard: true}, {links: other, alive: "ab", heard: true, want: silent}, {links: up, alive: "ab", heard: true}},
		"the node gets another address":         {{links: up, alive: "ab", heard: true}, {links: other, alive: "ab", heard: true, want: silent}, {links: other, alive: "a", want: separated, missing: 1}},
		"the last speaker gets another address": {{links: up, alive: "a"}, {links: other, alive: "a", want: alone}},
		"a link without carrier has no address": {{links: up, alive: "ab", heard: true}, {links: down, alive: "ab", heard: true, want: separated}, {links: removed, alive: "a", want: separated, missing: 1}},
		"the port is isolated": {
			{links: up, alive: "ab", heard: true},
			{links: up, alive: "ab", heard: true, cutOff: true, want: silent},
			{links: up, alive: "a", cutOff: true, want: separated, missing: 1},
			{links: up, alive: "ab"},
		},
		"a firewall drops pings": {{links: up, alive: "ab", heard: true, cutOff: true, want: silent}, {links: up, alive: "ab", heard: true, cutOff: true}},
		"other nodes took the addresses, and answer again": {
			{links: up, alive: "ab", heard: true},
			{links: down, alive: "ab", heard: true, claimed: true, want: separated},
			{links: down, alive: "a", claimed: true, want: withdrawn, missing: 1},
			{links: up, alive: "a", want: withdrawn, missing: 1},
			{links: up, alive: "a", want: withdrawn, missing: 1, after: rejoinTime - 2}, // the port still drops packets
			{links: up, alive: "a", heard: true, want: incomplete, missing: 1, after: 1},
			{links: up, alive: "ab", heard: true},
		},
		"other nodes took the addresses, and do not return": {
			{links: up, alive: "ab", heard: true},
			{links: down, alive: "ab", heard: true, want: separated},
			{links: down, alive: "a", claimed: true, want: withdrawn, missing: 1},
			{links: up, alive: "a", want: withdrawn, missing: 1},
			{links: up, alive: "a"},
		},
		"an address is claimed before gossip loses the other speakers": {{links: up, alive: "ab", heard: true}, {links: down, alive: "ab", heard: true, want: separated}, {links: down, alive: "ab", claimed: true, want: withdrawn}, {links: up, alive: "ab"}},
	} {
		t.Run(name, func(t *testing.T) { checkGossipStates(t, steps) })
	}
}

func checkGossipStates(t *testing.T, steps []gossipStep) {
	t.Helper()
	var g gossipNetwork
	var heard, claimed time.Time
	now := time.Now()
	for i, s := range steps {
		if s.after == 0 {
			s.after = time.Minute
		}
		if now = now.Add(s.after); s.heard {
			heard = now
		}
		if s.claimed {
			claimed = now
		}
		var alive []members.Member
		for _, name := range s.alive {
			alive = append(alive, members.Member{Name: string(name)})
		}
		claims := func(link string) time.Time { return map[string]time.Time{"eth1": claimed}[link] }
		g.update(gossipView{now, slices.Clone(s.links), netip.MustParseAddr("192.0.2.1"), map[string]bool{"eth0": s.cutOff}, alive, heard, claims})
		if g.state != s.want || len(g.missing) != s.missing {
			t.Errorf("step %d: state %d and %d speakers missing, want state %d and %d", i, g.state, len(g.missing), s.want, s.missing)
		}
	}
}

// When only the gossip network fails, the nodes keep answering in their other networks. The addresses in those networks therefore keep their owners.
func TestANodeKeepsOnlyAddressesOfOtherNetworksWhileGossipFails(t *testing.T) {
	now := time.Now()
	links := []lb.Link{testLink("eth0", "", "192.0.2.1/24"), testLink("eth1", "", "198.51.100.1/24")}
	first, second := netip.MustParseAddr("192.0.2.200"), netip.MustParseAddr("198.51.100.200")
	for name, tc := range map[string]struct {
		network gossipNetwork
		want    bool // for the address in the second network
	}{
		"gossip works again":             {gossipNetwork{link: "eth0", silentAt: now.Add(-time.Hour), worksSince: now.Add(-time.Second)}, true},
		"other nodes took all addresses": {gossipNetwork{link: "eth0", silentAt: now.Add(-time.Hour), worksSince: now.Add(-time.Second), state: withdrawn}, false},
		"this speaker itself hung":       {gossipNetwork{link: "eth0", worksSince: now}, false},
	} {
		if tc.network.kept(first, links, now) || tc.network.kept(second, links, now) != tc.want {
			t.Errorf("%s: kept in the gossip network: %t, want false; kept in the second network: %t, want %t",
				name, tc.network.kept(first, links, now), tc.network.kept(second, links, now), tc.want)
		}
	}
}
