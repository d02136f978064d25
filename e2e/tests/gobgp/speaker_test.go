package gobgp

import (
	"context"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/go-kit/log"
	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/internal/bgp"
	"github.com/herald-lb/herald/internal/lb"
)

// startSpeaker runs a speaker with the sessions until the test ends.
func startSpeaker(t testing.TB, sessions ...lb.Session) *bgp.Speaker {
	t.Helper()
	s := bgp.New(log.NewNopLogger(), bgp.Config{Node: "node1"})
	s.Set(sessions)
	ctx, stop := context.WithCancel(context.Background())
	stopped := make(chan error, 1)
	go func() { stopped <- s.Start(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-stopped; err != nil {
			t.Error(err)
		}
	})
	return s
}

const timeout = time.Minute

// awaitState waits until the state of a session meets the condition, and returns the state.
func awaitState(t testing.TB, s *bgp.Speaker, peer lb.PeerName, condition func(lb.SessionState) bool) (state lb.SessionState) {
	t.Helper()
	await(t, "the session with "+string(peer), func() bool {
		states := s.States()
		i := slices.IndexFunc(states, func(st lb.SessionState) bool { return st.Peer == peer })
		if i < 0 {
			return false
		}
		state = states[i]
		return condition(state)
	})
	return state
}

func established(routes int) func(lb.SessionState) bool {
	return func(st lb.SessionState) bool { return st.Status == lb.Established && st.Advertised == routes }
}

func await(t testing.TB, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(timeout); !condition(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timeout waiting for %s", what)
		}
	}
}

func route(prefix string, a lb.Attributes) lb.Route {
	return lb.Route{Prefix: netip.MustParsePrefix(prefix), Attributes: a}
}

func TestRouterReceivesRoutesWithAttributes(t *testing.T) {
	r := startRouter(t, "127.0.0.2", routerASN, neighbor("127.0.0.1", speakerASN))
	med := uint32(7)
	s := startSpeaker(t, lb.Session{Peer: r.peer("tor"), Routes: []lb.Route{
		route("198.51.100.1/32", lb.Attributes{}),
		route("198.51.100.2/32", lb.Attributes{
			LocalPref: 300, MED: &med, Prepend: 2, Communities: []lb.Community{64500<<16 | 1, 0xffffff01},
			LargeCommunities: []lb.LargeCommunity{{Global: 64500, Local1: 2, Local2: 3}},
		}),
	}})
	awaitState(t, s, "tor", established(2))
	want := []string{
		"198.51.100.1/32 [{Origin: i} {AsPath: 64500} {Nexthop: 127.0.0.1}]",
		"198.51.100.2/32 [{Origin: i} {AsPath: 64500 64500 64500} {Nexthop: 127.0.0.1} {Med: 7} {Communities: 64500:1, no-export} {LargeCommunity: [ 64500:2:3]}]",
	}
	await(t, "both routes at the router", func() bool { return len(r.routes()) == 2 })
	if diff := cmp.Diff(want, r.routes()); diff != "" {
		t.Error("the router's routes (-want +got):\n", diff)
	}
}

func TestOnlyChangedRoutesAreSent(t *testing.T) {
	r := startRouter(t, "127.0.0.2", routerASN, neighbor("127.0.0.1", speakerASN))
	a, b, c := route("198.51.100.1/32", lb.Attributes{}), route("198.51.100.2/32", lb.Attributes{}), route("198.51.100.3/32", lb.Attributes{})
	bWithCommunity := route("198.51.100.2/32", lb.Attributes{Communities: []lb.Community{64500<<16 | 9}})
	s := startSpeaker(t, lb.Session{Peer: r.peer("tor"), Routes: []lb.Route{a, b}})
	first := awaitState(t, s, "tor", established(2))
	await(t, "the first UPDATEs at the router", func() bool { return len(r.routes()) == 2 && r.updatesReceived() == s.States()[0].Messages.UpdatesSent })
	updates := r.updatesReceived()

	for _, step := range []struct {
		name    string
		routes  []lb.Route
		updates uint64
	}{
		{"unchanged routes", []lb.Route{a, b}, 0},
		{"unchanged routes in a different order", []lb.Route{b, a}, 0},
		{"a community added to one route", []lb.Route{a, bWithCommunity}, 1},
		{"a third route added", []lb.Route{a, bWithCommunity, c}, 1},
		{"the first route removed", []lb.Route{bWithCommunity, c}, 1},
		{"all routes removed", nil, 1},
		{"three new routes", []lb.Route{a, b, c}, 1},
	} {
		s.Set([]lb.Session{{Peer: r.peer("tor"), Routes: step.routes}})
		awaitState(t, s, "tor", established(len(step.routes)))
		updates += step.updates
		await(t, step.name, func() bool { return r.updatesReceived() >= updates && len(r.routes()) == len(step.routes) })
		if got := r.updatesReceived(); got != updates {
			t.Errorf("%s: the router received %d UPDATEs in total, want %d", step.name, got, updates)
		}
	}
	checkSameSession(t, first, s.States()[0])
}

func checkSameSession(t *testing.T, before, now lb.SessionState) {
	t.Helper()
	if now.Since != before.Since || now.Messages.OpensSent != before.Messages.OpensSent {
		t.Errorf("the session was reset: %+v", now)
	}
}

func TestRouteWithTooManyCommunitiesDoesNotAffectOthers(t *testing.T) {
	r := startRouter(t, "127.0.0.2", routerASN, neighbor("127.0.0.1", speakerASN))
	communities := func(n uint32) (all []lb.LargeCommunity) {
		for i := range n {
			all = append(all, lb.LargeCommunity{Global: 64500, Local2: i})
		}
		return all
	}
	// A message has at most 4096 bytes, and a large community takes 12 bytes.
	fits := lb.Attributes{Prepend: 10, LargeCommunities: communities(298)}
	tooMany := lb.Attributes{LargeCommunities: communities(340)}
	s := startSpeaker(t, lb.Session{Peer: r.peer("tor"), Routes: []lb.Route{
		route("198.51.100.1/32", fits), route("198.51.100.2/32", tooMany), route("198.51.100.3/32", lb.Attributes{}),
	}})
	if st := awaitState(t, s, "tor", established(2)); st.Pending != 1 {
		t.Errorf("%d routes are pending, want 1", st.Pending)
	}
	await(t, "the other routes at the router", func() bool { return len(r.routes()) == 2 })
}

func TestChangedTimersDoNotResetTheSession(t *testing.T) {
	r := startRouter(t, "127.0.0.2", routerASN, neighbor("127.0.0.1", speakerASN))
	p := r.peer("tor")
	s := startSpeaker(t, lb.Session{Peer: p})
	first := awaitState(t, s, "tor", established(0))
	p.Nodes, p.BFD, p.ConnectTime, p.KeepaliveTime = []lb.NodeName{"node1"}, &lb.BFDProfile{}, 5*time.Second, 100*time.Millisecond
	s.Set([]lb.Session{{Peer: p}})
	// Wait for more than 10 KEEPALIVEs. With the previous keepalive time of 30 s, the wait would
	// time out.
	checkSameSession(t, first, awaitState(t, s, "tor", func(st lb.SessionState) bool { return st.Messages.KeepalivesSent > 10 }))

	p.RouterID = netip.MustParseAddr("192.0.2.98")
	s.Set([]lb.Session{{Peer: p}})
	awaitState(t, s, "tor", func(st lb.SessionState) bool { return st.Status == lb.Established && st.Since.After(first.Since) })
}

func TestPeersWithDifferentIdentitiesOfTheNode(t *testing.T) {
	one := startRouter(t, "127.0.0.2", routerASN, neighbor("127.0.0.1", speakerASN))
	two := startRouter(t, "127.0.0.3", 64513, neighbor("127.0.0.4", 4200000000))
	peer1, peer2 := one.peer("one"), two.peer("two")
	peer2.MyASN, peer2.LocalASN = 64501, 4200000000
	peer2.SourceAddress, peer2.RouterID = netip.MustParseAddr("127.0.0.4"), netip.MustParseAddr("192.0.2.98")
	s := startSpeaker(t, lb.Session{Peer: peer2, Routes: []lb.Route{route("198.51.100.2/32", lb.Attributes{})}},
		lb.Session{Peer: peer1, Routes: []lb.Route{route("198.51.100.1/32", lb.Attributes{})}})
	first := awaitState(t, s, "one", established(1))
	awaitState(t, s, "two", established(1))
	for r, want := range map[*testRouter]string{
		one: "198.51.100.1/32 [{Origin: i} {AsPath: 64500} {Nexthop: 127.0.0.1}]",
		two: "198.51.100.2/32 [{Origin: i} {AsPath: 4200000000} {Nexthop: 127.0.0.4}]",
	} {
		await(t, want, func() bool { return slices.Equal(r.routes(), []string{want}) })
	}
	if peers := []lb.PeerName{s.States()[0].Peer, s.States()[1].Peer}; !slices.IsSorted(peers) {
		t.Errorf("the states are in the order %v, want them sorted", peers)
	}

	s.Set([]lb.Session{{Peer: peer1}})
	await(t, "the withdrawal of all routes", func() bool { return len(one.routes()) == 0 && len(two.routes()) == 0 })
	states := s.States()
	if len(states) != 1 {
		t.Fatalf("the states are %+v, want one", states)
	}
	checkSameSession(t, first, states[0])
}

func TestSessionIsDownWhileBFDIsDown(t *testing.T) {
	r := startRouter(t, "127.0.0.2", routerASN, neighbor("127.0.0.1", speakerASN))
	p := r.peer("tor")
	s := startSpeaker(t, lb.Session{Peer: p, Routes: []lb.Route{route("198.51.100.1/32", lb.Attributes{})}})
	awaitState(t, s, "tor", established(1))
	s.PathDown("unknown", "no such peer")
	s.PathDown("tor", "control detection time expired")
	st := s.States()[0]
	if st.Status != lb.Idle || st.DownReason != lb.BFDSessionDown || st.LastError != "BFD: control detection time expired" || st.Advertised != 0 || st.Pending != 1 {
		t.Errorf("the state after PathDown is %+v", st)
	}
	await(t, "the withdrawal of the route", func() bool { return len(r.routes()) == 0 })

	p.RouterID = netip.MustParseAddr("192.0.2.98")
	s.Set([]lb.Session{{Peer: p}})
	if st := s.States()[0]; st.DownReason != lb.BFDSessionDown {
		t.Errorf("after a change of the configuration, the state is %+v, want it to stay down", st)
	}
	s.PathUp("tor")
	awaitState(t, s, "tor", established(0))
}
