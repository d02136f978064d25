package sessions

import (
	"context"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	gocmp "github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/kube/reporting"
	"github.com/herald-lb/herald/internal/kube/status"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/speaker/speakertest"
)

// testSessions are the Sessions of node-a with their fakes. They are not started.
type testSessions struct {
	*Sessions
	bgp    *speakertest.BGP
	api    client.Client
	events speakertest.Events
}

func newTestSessions(funcs interceptor.Funcs, objects ...client.Object) *testSessions {
	l := log.NewNopLogger()
	c := speakertest.NewCluster(funcs, objects...)
	s := &testSessions{bgp: &speakertest.BGP{}, api: c.API, events: speakertest.Events{}}
	s.Sessions = New(l, Settings{Namespace: "metallb-system", Node: "node-a"}, Dependencies{
		BGP: s.bgp, BFD: &speakertest.BFD{}, Paths: NewPaths(s.bgp),
		Cache: c.API, Events: s.events, States: reporting.NewBGPSessionStates(l, c, status.NewGuard(c.API, nil), "metallb-system", "", "node-a"),
	})
	return s
}

// peer is a router at 10.0.0.1 with a BFD profile.
func peer(name lb.PeerName, change func(*lb.Peer)) lb.Peer {
	p := lb.Peer{
		Name: name, Remote: lb.Remote{Address: netip.MustParseAddr("10.0.0.1")}, ASNumbers: lb.ASNumbers{MyASN: 64512, ASN: 64513}, BFD: &lb.BFDProfile{Name: "fast"},
	}
	change(&p)
	return p
}

func unchanged(*lb.Peer) {}

func sessionsWith(peers ...lb.Peer) []lb.Session {
	var out []lb.Session
	for _, p := range peers {
		out = append(out, lb.Session{Peer: p})
	}
	return out
}

func TestStatesThatDeserveAnEvent(t *testing.T) {
	var reported reportedSession
	down := func(why lb.Reason, text ...string) lb.SessionState {
		return lb.SessionState{Status: lb.Active, DownReason: why, LastError: strings.Join(text, "")}
	}
	up := lb.SessionState{Status: lb.Established}
	for i, step := range []struct {
		state lb.SessionState
		want  bool
	}{
		{down(lb.Connecting), false},
		{down(lb.ConnectionRefused), true},
		{down(lb.ConnectionRefused), false},
		{down(lb.NoAnswer), true},
		{down(lb.ConnectionRefused), false},
		{up, true},
		{up, false},
		{down(lb.ConnectionRefused), true},
		{down(lb.NotificationReceived, "the router is overloaded"), true},
		{down(lb.NotificationReceived, "the router is shut down"), true},
		{down(lb.NotificationReceived, "the router is overloaded"), false},
		{down(lb.NotificationReceived, "1"), true},
		{down(lb.NotificationReceived, "2"), true},
		{down(lb.NotificationReceived, "3"), true},
		{down(lb.NotificationReceived, "4"), true},
		{down(lb.NotificationReceived, "5"), true},
		{down(lb.NotificationReceived, "the ninth reason"), false},
		{up, true},
	} {
		if got := reported.recordIfNew(step.state); got != step.want {
			t.Errorf("step %d: %s %s is new: %t", i, step.state.Status, step.state.DownReason, got)
		}
	}
}

func TestRepeatedFailuresKeepTheReportedState(t *testing.T) {
	start := time.Unix(0, 0)
	state := func(status lb.SessionStatus, at int, why lb.Reason, text string) lb.SessionState {
		return lb.SessionState{Status: status, Since: start.Add(time.Duration(at) * time.Second), DownReason: why, LastError: text}
	}
	refused := func(status lb.SessionStatus, at int) lb.SessionState {
		return state(status, at, lb.ConnectionRefused, "refused")
	}
	var reported reportedSession
	for i, step := range []struct{ now, want lb.SessionState }{
		{state(lb.Idle, 0, lb.Connecting, ""), state(lb.Idle, 0, lb.Connecting, "")},
		{state(lb.Connect, 1, lb.Connecting, ""), state(lb.Connect, 1, lb.Connecting, "")},
		{refused(lb.Active, 2), refused(lb.Active, 2)},
		{refused(lb.Connect, 3), refused(lb.Active, 2)},
		{refused(lb.Active, 4), refused(lb.Active, 2)},
		{state(lb.OpenSent, 5, lb.NoAnswer, "no reply"), state(lb.OpenSent, 5, lb.NoAnswer, "no reply")},
		{state(lb.Active, 6, lb.NoAnswer, "no reply to OPEN"), state(lb.Active, 6, lb.NoAnswer, "no reply to OPEN")},
		{state(lb.Established, 7, "", "no reply to OPEN"), state(lb.Established, 7, "", "no reply to OPEN")},
		{state(lb.Active, 8, lb.NoAnswer, "no reply to OPEN"), state(lb.Active, 8, lb.NoAnswer, "no reply to OPEN")},
	} {
		if got := reported.advance(step.now); got != step.want {
			t.Errorf("step %d: %+v is reported as %+v", i, step.now, got)
		}
	}
}

func TestEventsAboutSessions(t *testing.T) {
	tor := &v1beta2.BGPPeer{ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "tor"}}
	s := newTestSessions(interceptor.Funcs{}, tor)
	s.Set(nil, nil)
	addr, lost := netip.MustParseAddr("10.0.0.1"), time.Date(2026, 7, 20, 10, 0, 0, 0, time.UTC)
	for _, step := range []struct {
		state lb.SessionState
		want  string
	}{
		{
			lb.SessionState{Remote: lb.Remote{Address: addr}, Status: lb.Active, DownReason: lb.WrongASN, LastError: "the router's ASN is 64514, not 64513"},
			`Warning wrongASN session of node "node-a" with 10.0.0.1 is down: the router's ASN is 64514, not 64513`,
		},
		{lb.SessionState{Remote: lb.Remote{Address: addr}, Status: lb.Established}, `Normal sessionEstablished session of node "node-a" with 10.0.0.1 is established`},
		{
			lb.SessionState{Remote: lb.Remote{Address: addr}, Status: lb.Idle, Since: lost, DownReason: lb.HoldTimerExpired, LastError: "the router sent nothing for 9s"},
			`Warning holdTimerExpired session of node "node-a" with 10.0.0.1 went down: the router sent nothing for 9s`,
		},
		{
			lb.SessionState{Remote: lb.Remote{Address: addr}, Status: lb.Active, Since: lost.Add(time.Second), DownReason: lb.NoAnswer, LastError: "timeout"},
			`Warning noAnswer session of node "node-a" with 10.0.0.1 is down: timeout`,
		},
		{
			lb.SessionState{Remote: lb.Remote{Address: addr}, Status: lb.Established, Since: lost.Add(12345 * time.Millisecond)},
			`Normal sessionEstablished session of node "node-a" with 10.0.0.1 is established again after 12.345s: holdTimerExpired`,
		},
		{
			lb.SessionState{Remote: lb.Remote{Interface: "eth1"}, Status: lb.Idle, DownReason: lb.NoRouterLearned, LastError: "no router"},
			`Warning noRouterLearned session of node "node-a" with eth1 went down: no router`,
		},
		{
			lb.SessionState{Remote: lb.Remote{Interface: "eth1"}, Status: lb.Idle, DownReason: lb.NoRouterLearned, LastError: "no router", BFD: &lb.BFDState{Problem: "port 3784 is taken"}},
			`Warning bfdProblem BFD session of node "node-a" with eth1 has a problem: port 3784 is taken`,
		},
		{
			lb.SessionState{Remote: lb.Remote{Interface: "eth1"}, Status: lb.Idle, DownReason: lb.NoRouterLearned, LastError: "no router", ListenProblem: "port 179 is taken"},
			`Warning listenProblem node "node-a" cannot accept connections from eth1: port 179 is taken`,
		},
	} {
		step.state.Peer = "tor"
		s.bgp.SetStates([]lb.SessionState{step.state, {Peer: "deleted", Status: lb.Established}})
		s.update(t.Context())
		s.update(t.Context())
		if diff := gocmp.Diff([]string{step.want}, s.events.Take("tor")); diff != "" {
			t.Errorf("events (-want +got):\n%s", diff)
		}
	}
}

func TestBGPMetricsNameTheRouter(t *testing.T) {
	s := newTestSessions(interceptor.Funcs{})
	s.bgp.SetStates([]lb.SessionState{
		{Peer: "tor", Remote: lb.Remote{Address: netip.MustParseAddr("fd00::1"), Port: 179, VRF: "red"}, Status: lb.Established, Advertised: 2, Messages: lb.SessionMessages{UpdatesSent: 3}},
		{Peer: "spine", Remote: lb.Remote{Interface: "eth1", Port: 179}, Status: lb.Active, Pending: 2},
	})
	want := []metrics.Session{{Peer: "fd00::1:179", VRF: "red", Up: true, Announced: 2, UpdatesSent: 3}, {Peer: "eth1:179", Pending: 2}}
	if diff := gocmp.Diff(want, s.Metrics()); diff != "" {
		t.Errorf("metrics (-want +got):\n%s", diff)
	}
}

// The CRD, or the permission to use it, may be added long after the sessions are established.
func TestSessionStatesAreWrittenOnceTheClusterAllowsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var defined atomic.Bool
		s := newTestSessions(interceptor.Funcs{List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
			if list.GetObjectKind().GroupVersionKind().Kind == "BGPSessionStateList" && !defined.Load() {
				return &meta.NoKindMatchError{}
			}
			return c.List(ctx, list, opts...)
		}})
		s.bgp.SetStates([]lb.SessionState{{Peer: "tor", Status: lb.Established}})
		stored := func() (out []string) {
			var list v1beta1.BGPSessionStateList
			if err := s.api.List(t.Context(), &list); err != nil {
				t.Fatal(err)
			}
			for _, o := range list.Items {
				out = append(out, o.Status.BGPPeer+" "+o.Status.BGPStatus)
			}
			return out
		}
		ctx, stop := context.WithCancel(t.Context())
		start := func(r manager.Runnable) {
			go func() {
				if err := r.Start(ctx); err != nil {
					t.Error(err)
				}
			}()
		}
		for _, part := range []manager.Runnable{s.Sessions, s.reporter.objects} {
			start(part)
		}
		s.Set(sessionsWith(peer("tor", func(p *lb.Peer) { p.BFD = nil })), nil)
		time.Sleep(time.Second)
		if got := stored(); len(got) > 0 {
			t.Errorf("stored too early: %q", got)
		}
		defined.Store(true)
		time.Sleep(2 * time.Minute)
		if diff := gocmp.Diff([]string{"tor Established"}, stored()); diff != "" {
			t.Errorf("stored (-want +got):\n%s", diff)
		}
		stop()
		synctest.Wait()
	})
}
