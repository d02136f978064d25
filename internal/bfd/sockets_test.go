package bfd

import (
	"errors"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

func TestSocketsAreRetriedUntilTheyOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(1)
		left, right := n.start(t, "192.0.2.1", 1), n.start(t, "192.0.2.2", 2)
		taken := errors.New("listen on UDP port 3784: it is taken")
		left.node.set(func(n *node) { n.openError = taken })
		left.Set(sessionTo(right.node, profileOf(100*ms, 3)))
		right.Set(sessionTo(left.node, profileOf(100*ms, 3)))
		time.Sleep(time.Minute)
		if got := left.state(t); got.Problem != taken.Error() || got.Status != lb.BFDDown {
			t.Errorf("got %+v", got)
		}
		left.node.set(func(n *node) { n.openError = nil })
		time.Sleep(5 * time.Second)
		if got := left.state(t); got.Problem != "" || got.Status != lb.BFDUp {
			t.Errorf("after the port became free, got %+v", got)
		}
	})
}

// The kernel returns different errors for a deleted link, depending on the address family and the
// route.
func TestSocketsOfADeletedLinkAreReplaced(t *testing.T) {
	for _, errno := range []syscall.Errno{syscall.ENODEV, syscall.ENXIO, syscall.ENETUNREACH, syscall.EHOSTUNREACH, syscall.EINVAL, syscall.EADDRNOTAVAIL} {
		t.Run(errno.Error(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				echo := profileOf(100*ms, 3)
				echo.EchoMode = true
				left, right := startUpPair(t, newNetwork(1), echo, echo)
				left.node.set(func(n *node) { n.links, n.sendError, n.openError = 1, errno, errors.New("no such link") })
				time.Sleep(500 * ms)
				if got := left.state(t); got.Status != lb.BFDDown || got.Problem == "" {
					t.Errorf("after the link was deleted, got %+v", got)
				}
				left.node.set(func(n *node) { n.openError = nil })
				time.Sleep(5 * time.Second)
				for _, r := range []*runner{left, right} {
					if got := r.state(t); got.Status != lb.BFDUp || got.Problem != "" {
						t.Errorf("after the link was created again, got %+v", got)
					}
				}
			})
		})
	}
}

// After a VRF was deleted and created again, its old receiving socket gets no packets. No error
// shows that the socket is broken.
func TestSocketsThatReceiveNothingAreReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		left, right := startUpPair(t, newNetwork(1), profileOf(100*ms, 3), profileOf(100*ms, 3))
		left.node.set(func(n *node) { n.links++ })
		time.Sleep(renewAfter + 5*time.Second)
		if changes := left.newChanges(); len(changes) == 0 || changes[0].state.Status != lb.BFDDown {
			t.Errorf("while the node received nothing, the changes were %v", changes)
		}
		for _, r := range []*runner{left, right} {
			if got := r.state(t); got.Status != lb.BFDUp {
				t.Errorf("got %+v", got)
			}
		}
	})
}

// A lasting problem must not cause repeated state changes, because each change is logged and
// written to Kubernetes.
func TestProblemThatRemainsIsReportedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		left, _ := startUpPair(t, newNetwork(1), profileOf(100*ms, 3), profileOf(100*ms, 3))
		left.node.set(func(n *node) { n.noRoute = syscall.ENETUNREACH })
		time.Sleep(time.Minute)
		synctest.Wait()
		<-left.Changed()
		time.Sleep(time.Minute)
		synctest.Wait()
		select {
		case <-left.Changed():
			t.Errorf("the state changed again: %+v", left.state(t))
		default:
		}
		if got := left.state(t); got.Problem != syscall.ENETUNREACH.Error() {
			t.Errorf("the problem is %q", got.Problem)
		}
		left.node.set(func(n *node) { n.noRoute = nil })
		time.Sleep(5 * time.Second)
		if got := left.state(t); got.Problem != "" || got.Status != lb.BFDUp {
			t.Errorf("after the route came back, got %+v", got)
		}
	})
}

func TestSessionWithoutEchoSocketsKeepsItsControlSocket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(1)
		left, right := n.start(t, "192.0.2.1", 1), n.start(t, "192.0.2.2", 2)
		left.node.set(func(n *node) { n.echoError = errors.New("the peer is not directly connected") })
		echo := profileOf(100*ms, 3)
		echo.EchoMode = true
		left.Set(sessionTo(right.node, echo))
		right.Set(sessionTo(left.node, echo))
		time.Sleep(time.Minute)
		if got := left.state(t); got.Status != lb.BFDUp || got.Problem != left.node.echoError.Error() {
			t.Errorf("got %+v", got)
		}
		if left.node.opened != 1 {
			t.Errorf("opened %d control sockets, want 1", left.node.opened)
		}
	})
}

// While a link is missing, the route to the peer may use another link. An echo socket from that
// time sends its packets the wrong way.
func TestEchoSocketsAreReplacedWhenASessionComesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(1)
		left, right := n.start(t, "192.0.2.1", 1), n.start(t, "192.0.2.2", 2)
		echo := profileOf(100*ms, 3)
		echo.EchoMode = true
		left.Set(sessionTo(right.node, echo))
		time.Sleep(time.Second)
		left.node.set(func(n *node) { n.echoes = 0 })
		right.Set(sessionTo(left.node, echo))
		time.Sleep(time.Minute)
		if got := left.state(t); got.Status != lb.BFDUp || left.node.echoes != 1 {
			t.Errorf("got %+v with %d new echo sockets, want 1", got, left.node.echoes)
		}
	})
}

func TestEchoIntervalZeroOpensNoEchoSocket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(1)
		left, right := n.start(t, "192.0.2.1", 1), n.start(t, "192.0.2.2", 2)
		none, echo := profileOf(100*ms, 3), profileOf(100*ms, 3)
		none.EchoInterval, echo.EchoMode = 0, true
		left.Set(sessionTo(right.node, none))
		right.Set(sessionTo(left.node, echo))
		time.Sleep(time.Minute)
		if got := left.state(t); got.Status != lb.BFDUp || left.node.echoes != 0 {
			t.Errorf("got %+v with %d echo sockets, want none", got, left.node.echoes)
		}
	})
}
