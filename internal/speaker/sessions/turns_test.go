package sessions

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/lb"
)

func withPassword(password lb.Secret) []lb.Session {
	return sessionsWith(peer("tor", func(p *lb.Peer) { p.Password = password }))
}

// withTurn runs a test with started Sessions. The node has one of three turns, and an established
// session with the password "old".
func withTurn(t *testing.T, index int, test func(*testing.T, *testSessions)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := newTestSessions(interceptor.Funcs{}, &v1beta2.BGPPeer{ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "tor"}})
		s.SetTurns(map[lb.PeerName]lb.Turn{"tor": {Index: index, Count: 3}})
		s.Set(withPassword("old"), nil)
		s.setStatus(lb.Established)
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go func() { _ = s.Start(ctx) }() // neither part fails
		go func() { _ = s.reporter.objects.Start(ctx) }()
		synctest.Wait()
		test(t, s)
	})
}

func (s *testSessions) setStatus(status lb.SessionStatus) {
	s.bgp.SetStates([]lb.SessionState{{Peer: "tor", Remote: peer("tor", unchanged).Remote, Status: status, Since: time.Now()}})
	s.changed.Notify()
}

// checkAfter waits, and then checks which password the session uses.
func (s *testSessions) checkAfter(t *testing.T, wait time.Duration, want string) {
	t.Helper()
	time.Sleep(wait)
	synctest.Wait()
	if got := string(s.bgp.Sessions()[0].Peer.Password); got != want {
		t.Errorf("the session has the password %q, want %q", got, want)
	}
}

func TestAnEstablishedSessionWaitsForItsTurnButItsRoutesDoNot(t *testing.T) {
	withTurn(t, 2, func(t *testing.T, s *testSessions) {
		edited := withPassword("new")
		edited[0].Routes = []lb.Route{{Prefix: netip.MustParsePrefix("198.51.100.1/32")}}
		s.Set(edited, nil)
		s.checkAfter(t, 2*lb.TurnTime-time.Millisecond, "old")
		if len(s.bgp.Sessions()[0].Routes) != 1 {
			t.Error("the new route waits, too")
		}
		s.checkAfter(t, time.Millisecond, "new")
	})
}

func TestASessionThatIsDownDoesNotWait(t *testing.T) {
	withTurn(t, 2, func(t *testing.T, s *testSessions) {
		s.Set(withPassword("new"), nil)
		s.checkAfter(t, time.Second, "old")
		s.setStatus(lb.Active) // the router gets the new password
		s.checkAfter(t, 0, "new")
		s.Set(withPassword("newer"), nil)
		s.checkAfter(t, 0, "newer")
	})
}

func TestADeletedPeerDoesNotWait(t *testing.T) {
	withTurn(t, 2, func(t *testing.T, s *testSessions) {
		s.Set(withPassword("new"), nil)
		s.Set(nil, nil)
		if got := s.bgp.Sessions(); len(got) > 0 {
			t.Errorf("the sessions are %+v", got)
		}
	})
}

func TestASessionLeavesItsRouterToAnotherPeerAtOnce(t *testing.T) {
	withTurn(t, 2, func(t *testing.T, s *testSessions) {
		moved := withPassword("new")
		moved[0].Peer.Address = netip.MustParseAddr("10.0.0.2")
		s.Set(append(moved, sessionsWith(peer("other", unchanged))...), nil)
		s.checkAfter(t, 0, "new")
	})
}

func TestAnUndoneEditRestartsNothing(t *testing.T) {
	withTurn(t, 1, func(t *testing.T, s *testSessions) {
		s.events.Take("tor")
		s.Set(withPassword("new"), nil)
		s.checkAfter(t, time.Second, "old")
		s.Set(withPassword("old"), nil)
		s.checkAfter(t, time.Minute, "old")
		if got := s.events.Take("tor"); len(got) > 0 {
			t.Errorf("the events are %q", got)
		}
	})
}

func TestFurtherEditsDoNotPostponeATurn(t *testing.T) {
	withTurn(t, 2, func(t *testing.T, s *testSessions) {
		s.Set(withPassword("new"), nil)
		s.checkAfter(t, lb.TurnTime, "old")
		s.Set(withPassword("newer"), nil)
		s.checkAfter(t, lb.TurnTime, "newer")
	})
}

func TestTheFirstNodeDoesNotRestartAgainInTheTurnOfAnother(t *testing.T) {
	withTurn(t, 0, func(t *testing.T, s *testSessions) {
		s.Set(withPassword("new"), nil)
		s.checkAfter(t, lb.TurnTime, "new")
		s.Set(withPassword("newer"), nil)
		s.checkAfter(t, 2*lb.TurnTime-time.Millisecond, "new")
		s.checkAfter(t, time.Millisecond, "newer")
		time.Sleep(time.Minute)
		s.Set(withPassword("much later"), nil)
		s.checkAfter(t, 0, "much later")
	})
}

// The reporter sees no state but Established.
func TestAQuickRestartIsReported(t *testing.T) {
	withTurn(t, 0, func(t *testing.T, s *testSessions) {
		s.events.Take("tor")
		s.Set(withPassword("new"), nil)
		synctest.Wait()
		want := []string{
			`Normal peerChanged session of node "node-a" with 10.0.0.1 restarts after a change of password`,
			`Normal sessionEstablished session of node "node-a" with 10.0.0.1 is established again after 0s: peerChanged`,
		}
		if diff := gocmp.Diff(want, s.events.Take("tor")); diff != "" {
			t.Errorf("events (-want +got):\n%s", diff)
		}
	})
}
