package bgp

import (
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/go-kit/log"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// Operators still see why the router ended the session, even after the router has refused further
// connections.
func TestVagueErrorsDoNotReplaceTheRoutersReason(t *testing.T) {
	c := connection{session: &session{status: newStatus(log.NewNopLogger(), wake.New(), lb.Session{})}}
	const maxPrefixes, rejected = 1, 5
	cause := c.notificationReceived([]byte{6, maxPrefixes})
	wrongASN := c.notificationReceived([]byte{2, 2})
	rejection := c.notificationReceived([]byte{6, rejected})
	const reset = "; now: read: the router reset the connection"
	var external lb.Peer
	external.MyASN = 64512
	external.ASN = 64513
	refused := dialError(syscall.ECONNREFUSED, lb.Peer{}, true)
	for _, step := range []struct {
		what   string
		err    *sessionError // nil: the session is established
		reason lb.Reason
		text   string
	}{
		{"the router refuses the first connection", refused, lb.ConnectionRefused, "connection refused"},
		{"too many prefixes", cause, lb.NotificationReceived, cause.text},
		{"the router closes the next connection", connectionError("read", io.EOF), lb.NotificationReceived, cause.text},
		{"the router rejects a connection with a NOTIFICATION", rejection, lb.NotificationReceived, cause.text},
		{"the router's port is closed", refused, lb.NotificationReceived, cause.text + "; the router now refuses connections"},
		{"the router's port is still closed", refused, lb.NotificationReceived, cause.text + "; the router now refuses connections"},
		{"the router's port is open again", connectionError("read", syscall.ECONNRESET), lb.NotificationReceived, cause.text + reset},
		{"the router demands TTL security", suspectTTLSecurity(connectionError("read", syscall.ECONNRESET), external), lb.NotificationReceived, cause.text + reset + "; the router may expect ttlSecurity"},
		{"the router is gone", dialError(syscall.EHOSTUNREACH, lb.Peer{}, true), lb.NoRoute, "no route to host"},
		{"the router expects another ASN", wrongASN, lb.WrongASN, wrongASN.text},
		{"the router resets the next connection", connectionError("read", syscall.ECONNRESET), lb.WrongASN, wrongASN.text},
		{"too many prefixes again", cause, lb.NotificationReceived, cause.text},
		{"established", nil, "", cause.text},
		{"a new failure", connectionError("read", errors.New("new")), lb.ConnectionLost, "read: new"},
	} {
		if step.err == nil {
			c.session.status.establish(lb.Negotiated{})
		} else {
			c.session.status.fail(step.err)
		}
		if got := c.session.status.snapshot(); got.DownReason != step.reason || got.LastError != step.text {
			t.Errorf("%s: %s: %q, want %s: %q", step.what, got.DownReason, got.LastError, step.reason, step.text)
		}
	}
}

func TestTheStateShowsWhatTheRouterOffers(t *testing.T) {
	for name, c := range map[string]struct {
		capability []byte
		want       lb.Negotiated
	}{
		"no graceful restart": {nil, lb.Negotiated{}},
		// A helper lists no address family (RFC 4724, section 3).
		"only as a helper": {[]byte{2, 4, 64, 2, 0, 0}, lb.Negotiated{RouterOffersRestart: true}},
		"with the N bit": {
			[]byte{2, 4, 64, 2, 0x40, 120}, lb.Negotiated{RouterOffersRestart: true, RestartNotification: true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			const lengthAt, parametersLengthAt = 17, 28
			open := encodeOpen(routerOpenWith(func(o *openParams) { o.holdTime = time.Minute }))
			open = append(open, c.capability...)
			open[lengthAt] += byte(len(c.capability))
			open[parametersLengthAt] += byte(len(c.capability))
			peer := peerAt("tor", startFakeRouter(t, "127.0.0.1", func(conn net.Conn) {
				_, _ = conn.Write(append(open, keepalive...))
				_, _ = io.Copy(io.Discard, conn)
			}))
			peer.Restart = lb.Restart{GracefulRestart: true, RestartNotification: true}
			s, _ := start(t, lb.Session{Peer: peer})
			got := awaitState(t, s, "tor", func(s lb.SessionState) bool { return s.Status == lb.Established })
			c.want.HoldTime = time.Minute
			if got.Negotiated != c.want {
				t.Errorf("got %+v, want %+v", got.Negotiated, c.want)
			}
		})
	}
}
