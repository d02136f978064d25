package main

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/speaker/speakertest"
)

// fakeBGP only remembers the sessions and the calls from BFD.
type fakeBGP struct {
	mu       sync.Mutex
	sessions []lb.Session
	states   []lb.SessionState
	calls    []string
}

func (r *fakeBGP) Set(sessions []lb.Session) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sessions = sessions
}

func (r *fakeBGP) States() []lb.SessionState {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.states)
}
func (r *fakeBGP) Changed() <-chan struct{}              { return nil }
func (r *fakeBGP) PathDown(peer lb.PeerName, why string) { r.call("down " + string(peer) + ": " + why) }
func (r *fakeBGP) PathUp(peer lb.PeerName)               { r.call("up " + string(peer)) }

func (r *fakeBGP) call(text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls = append(r.calls, text)
}

// takeCalls returns the recorded calls and clears the list.
func (r *fakeBGP) takeCalls() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := r.calls
	r.calls = nil
	return out
}

type fakeBFD struct {
	sessions []lb.BFDSession
	states   map[lb.BFDKey]lb.BFDState
}

func (w *fakeBFD) Set(sessions []lb.BFDSession)      { w.sessions = sessions }
func (w *fakeBFD) States() map[lb.BFDKey]lb.BFDState { return w.states }
func (w *fakeBFD) Changed() <-chan struct{}          { return nil }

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
		if got := reported.withoutRepeats(step.now); got != step.want {
			t.Errorf("step %d: %+v is reported as %+v", i, step.now, got)
		}
	}
}

func TestEventsAboutSessions(t *testing.T) {
	tor := &v1beta2.BGPPeer{ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "tor"}}
	s := newTestSpeaker(t, interceptor.Funcs{}, tor)
	s.sessions.set(nil, nil)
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
		s.bgp.states = []lb.SessionState{step.state, {Peer: "deleted", Status: lb.Established}}
		s.sessions.update(t.Context())
		s.sessions.update(t.Context())
		if diff := gocmp.Diff([]string{step.want}, s.events.Take("tor")); diff != "" {
			t.Errorf("events (-want +got):\n%s", diff)
		}
	}
}

// routed returns the objects from [ordinary], a BGPPeer, and a BGPAdvertisement for all addresses.
func routed() []client.Object {
	return append(ordinary(),
		&v1beta2.BGPPeer{
			ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "tor"},
			Spec:       v1beta2.BGPPeerSpec{MyASN: 64512, PeerASN: 64513, PeerAddress: "10.0.0.1"},
		},
		&v1beta1.BGPAdvertisement{ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "wan"}},
	)
}

// offered returns the routes for each peer.
func (r *fakeBGP) offered() map[lb.PeerName][]string {
	out := map[lb.PeerName][]string{}
	for _, session := range r.sessions {
		out[session.Peer.Name] = []string{}
		for _, route := range session.Routes {
			text := route.Prefix.String()
			if slices.Contains(route.Communities, lb.GracefulShutdown) {
				text += " to be withdrawn"
			}
			out[session.Peer.Name] = append(out[session.Peer.Name], text)
		}
	}
	return out
}

func TestRoundsOfferRoutes(t *testing.T) {
	s := newTestSpeaker(t, interceptor.Funcs{}, routed()...)
	s.inputs.drain.time = time.Hour
	update := func(change func(*corev1.Node)) {
		t.Helper()
		if err := s.api.Update(t.Context(), speakertest.Node(change)); err != nil {
			t.Fatal(err)
		}
	}
	nodeAssigned := `Normal nodeAssigned announcing from node "node-a" with protocol "bgp"`
	for _, step := range []struct {
		name    string
		do      func()
		changed []string // the changed Services; nil means that everything changed
		want    []string
		events  []string
	}{
		{"at the start", func() {}, nil, []string{"192.0.2.1/32"}, []string{nodeAssigned}},
		{"without a change", func() {}, nil, []string{"192.0.2.1/32"}, nil},
		{"after an endpoint was added", func() {
			if err := s.api.Create(t.Context(), speakertest.Endpoints("dark")); err != nil {
				t.Fatal(err)
			}
		}, []string{"dark"}, []string{"192.0.2.1/32", "192.0.2.2/32"}, nil},
		{"after a Service was deleted", func() {
			if err := s.api.Delete(t.Context(), speakertest.Service("dark")); err != nil {
				t.Fatal(err)
			}
		}, []string{"dark"}, []string{"192.0.2.1/32"}, nil},
		{"after the node was excluded", func() {
			update(func(n *corev1.Node) {
				n.Labels = map[string]string{corev1.LabelNodeExcludeBalancers: ""}
			})
		}, nil, []string{"192.0.2.1/32 to be withdrawn"}, nil},
		{"after the drain time has ended", func() { s.inputs.drain.until = time.Time{} }, nil, []string{}, nil},
		{"after the exclude label was removed", func() {
			update(func(n *corev1.Node) { n.Labels = nil })
		}, nil, []string{"192.0.2.1/32"}, []string{nodeAssigned}},
		{"after the address has changed", func() {
			var web corev1.Service
			if err := s.api.Get(t.Context(), client.ObjectKeyFromObject(speakertest.Service("web")), &web); err != nil {
				t.Fatal(err)
			}
			web.Status.LoadBalancer.Ingress[0].IP = "192.0.2.3"
			if err := s.api.Status().Update(t.Context(), &web); err != nil {
				t.Fatal(err)
			}
		}, []string{"web"}, []string{"192.0.2.3/32"}, []string{nodeAssigned}},
	} {
		step.do()
		s.mustRound(t, step.changed...)
		if diff := gocmp.Diff(map[lb.PeerName][]string{"tor": step.want}, s.bgp.offered()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", step.name, diff)
		}
		events := slices.DeleteFunc(s.events.Take("web"), func(text string) bool { return !strings.Contains(text, "bgp") })
		if diff := gocmp.Diff(step.events, events, cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("%s, events (-want +got):\n%s", step.name, diff)
		}
	}
	want := []metrics.Announced{{Service: "default/web", Protocol: "bgp", Node: "node-a", IP: "192.0.2.3"}}
	if diff := gocmp.Diff(want, s.reporter.Announced()); diff != "" {
		t.Errorf("metrics (-want +got):\n%s", diff)
	}
}

func TestBGPMetricsNameTheRouter(t *testing.T) {
	s := newTestSpeaker(t, interceptor.Funcs{})
	s.bgp.states = []lb.SessionState{
		{Peer: "tor", Remote: lb.Remote{Address: netip.MustParseAddr("fd00::1"), Port: 179, VRF: "red"}, Status: lb.Established, Advertised: 2, Messages: lb.SessionMessages{UpdatesSent: 3}},
		{Peer: "spine", Remote: lb.Remote{Interface: "eth1", Port: 179}, Status: lb.Active, Pending: 2},
	}
	want := []metrics.Session{{Peer: "fd00::1:179", VRF: "red", Up: true, Announced: 2, UpdatesSent: 3}, {Peer: "eth1:179", Pending: 2}}
	if diff := gocmp.Diff(want, s.sessions.metrics()); diff != "" {
		t.Errorf("metrics (-want +got):\n%s", diff)
	}
}

// The CRD, or the permission to use it, may be added long after the sessions are established.
func TestSessionStatesAreWrittenOnceTheClusterAllowsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var defined atomic.Bool
		s := newTestSpeaker(t, interceptor.Funcs{List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
			if list.GetObjectKind().GroupVersionKind().Kind == "BGPSessionStateList" && !defined.Load() {
				return &meta.NoKindMatchError{}
			}
			return c.List(ctx, list, opts...)
		}})
		s.bgp.states = []lb.SessionState{{Peer: "tor", Status: lb.Established}}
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
		// The test does not use layer2Statuses and bgpStatuses. It starts them because their queues shut down only when Start returns.
		for _, part := range append(s.reporter.Writers(), s.sessions, s.sessions.reporter.objects) {
			start(part)
		}
		s.sessions.set(sessionsWith(peer("tor", func(p *lb.Peer) { p.BFD = nil })), nil)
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
