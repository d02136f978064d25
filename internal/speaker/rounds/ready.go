package rounds

import (
	"errors"
	"net/http"
	"time"
)

// Ready reports whether the first plan is in place. A rolling update continues with the next node
// only when this speaker is ready. The speaker therefore also waits for its BGP sessions, so that
// routers never lose the routes of several nodes at the same time.
func (l *Loop) Ready(*http.Request) error {
	if !l.reporter.Layer2Started() || !l.layer2.Announcer.Ready() {
		return errors.New("the speaker does not announce yet")
	}
	select {
	case <-l.passing.Ready():
		return l.checkSessions()
	default:
		return errors.New("the filter has no rules for the second chance yet")
	}
}

const (
	// sessionsWait bounds how long the first attempt to open the BGP sessions delays a rolling
	// update. The limit is needed because a router may be down.
	sessionsWait = 10 * time.Second
	// permissionWait bounds how long a rolling update waits for the permission to read BGP
	// passwords. After an upgrade, the permission is missing until the new controller runs, and the
	// controller's image may still have to be pulled.
	permissionWait = 5 * time.Minute
)

// checkSessions returns what the sessions still wait for. The first check that finds no permission
// missing starts the time of sessionsWait.
func (l *Loop) checkSessions() error {
	now := time.Now()
	if now.Sub(l.started) < permissionWait && l.inputs.secrets.Denied() {
		l.opening.Store(nil)
		return errors.New("waiting for the controller to grant permission to read a BGP password")
	}
	since := l.opening.Load()
	if since == nil {
		since = &now
		l.opening.Store(since)
	}
	if now.Sub(*since) < sessionsWait && (l.inputs.secrets.Missing() || l.sessions.Opening()) {
		return errors.New("the BGP sessions are being opened")
	}
	return nil
}
