package simulator

import (
	"fmt"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// findingKind says what a check has found.
type findingKind uint

const (
	// wrongEntry: a client's cache leads to a node that fails it.
	wrongEntry findingKind = 1 << iota
	wrongAnswer
	noAnswer
	twoOwners
	lateFailover
	brokenConnection
	wrongRemoval
	lateRemoval
	wrongProbe
	wrongConflict

	outage = wrongEntry | wrongAnswer | noAnswer | lateFailover
)

// finding is a violation, unless an exemption covers it. A field is nil if it does not apply.
type finding struct {
	kind      findingKind
	invariant int
	service   *service
	// node is the node that the finding is about, and "to" the node that gets the client of a broken connection.
	node, to *node
}

// exemption is a fact that no speaker can know, or a rule that the manual states. The page "Guarantees and limits" has a row for each.
type exemption struct {
	name    string
	kinds   findingKind
	applies func(*world, finding) bool
}

// exemptions is the only place that lets a failed check pass. The first one that applies is counted.
var exemptions = []exemption{
	{"no witness", outage | brokenConnection, (*world).lacksWitness},
	{"new observer", outage, (*world).missedOnset},
	{"older speaker", outage | twoOwners | brokenConnection | lateRemoval, (*world).olderSpeakerMatters},
	{"given up", brokenConnection, (*world).wasGivenUp},
	{"shared burst", brokenConnection, (*world).sharesBurst},
	{"absent speakers", brokenConnection | wrongEntry, (*world).speakersWereAbsent},
	{"blind return", brokenConnection, (*world).returnsBlindly},
	{"unreliable pings", twoOwners | wrongRemoval | lateRemoval, (*world).pingsMislead},
	{"unidentified node", wrongConflict, (*world).nodeIsUnidentified},
	{"interrupted probe", wrongProbe, (*world).probeWasInterrupted},
}

// report records a violation, unless an exemption covers the finding.
func (w *world) report(f finding, format string, args ...any) {
	what := fmt.Sprintf(format, args...)
	for _, e := range exemptions {
		if e.kinds&f.kind != 0 && !w.Strict && e.applies(w, f) {
			w.tell("exemption %q: %s", e.name, what)
			w.exempted[e.name] = true
			return
		}
	}
	w.violate(f.invariant, "%s", what)
}

// noticeTime is how long speakers may go on acting on a fault that is over: a check, gossip, or the first frames of a burst.
const noticeTime = 2 * time.Second

// justHit reports whether a fault of this kind lasts, or has just ended.
func (w *world) justHit(n *node, kind int) bool {
	return w.now < w.hitUntil[n.index][kind]-afterTime+noticeTime
}

// wasGivenUp reports whether a working node has lost its clients by a rule: it has had no speaker for the restart time, it has had the condition
// NetworkUnavailable for its grace, or no node was permitted to announce the address.
func (w *world) wasGivenUp(f finding) bool {
	wasUnowned := w.now < w.unowned[f.service.index].ended+afterTime
	return w.justHit(f.node, hitExpired) || w.justHit(f.node, hitUnavailable) || wasUnowned
}

// sharesBurst reports whether clients have just had to leave a terminating pod on another node. One burst moves the clients of all nodes.
func (w *world) sharesBurst(f finding) bool {
	return f.service.local && slices.ContainsFunc(w.nodes, func(n *node) bool { return w.justHit(n, hitLocal) })
}

// speakersWereAbsent reports whether the client's node and another one have just been without a speaker. An owner can stand in for only one node.
// If no speaker was left, nobody knows who has clients.
func (w *world) speakersWereAbsent(f finding) bool {
	if f.kind == wrongEntry {
		return w.forgotAt > ready && w.now < w.changedAt+w.refreshTime()
	}
	wasAbsent := func(n *node) bool { return w.now < w.hitUntil[n.index][hitAbsent] }
	anotherWas := slices.ContainsFunc(w.nodes, func(n *node) bool { return n != f.node && wasAbsent(n) })
	forgotWithin := func(d time.Duration) bool { return w.forgotAt > ready && w.now < w.forgotAt+d }
	return wasAbsent(f.node) && (anotherWas || forgotWithin(w.refreshTime())) || forgotWithin(afterTime)
}

// returnsBlindly reports whether the frames of the node that takes a client have only just begun to arrive again. It cannot know that until
// somebody answers its pings.
func (w *world) returnsBlindly(f finding) bool {
	blind := 3 * interval
	if w.pingsByARP() {
		blind += lb.ARPPingPause
	}
	return w.now < f.to.returnedAt+blind
}

// olderSpeakerMatters reports whether an older speaker runs. It does not tell whose clients it has, and elects without the signs of the nodes.
func (w *world) olderSpeakerMatters(f finding) bool {
	if f.kind == brokenConnection {
		return w.now < w.oldSpeakers.ended+afterTime
	}
	return w.oldSpeakerRuns() && (f.kind == lateRemoval || w.olderSpeakerCannotSee(f))
}
