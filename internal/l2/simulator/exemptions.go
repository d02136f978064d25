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
	// kind selects the exemptions that may apply.
	kind findingKind
	// invariant is the number in the comment of this package.
	invariant int
	// service is the address that the finding is about.
	service *service
	// node is the node that the finding is about.
	node *node
	// to is the node that gets the client of a broken connection.
	to *node
}

// exemption is a fact that no speaker can know, or a rule that the manual states. The page
// "Guarantees and limits" lists by symptom what users see of each, so change that table with this one.
type exemption struct {
	// name appears in the story and in the Tally.
	name string
	// kinds has a bit for each kind of finding that the exemption can cover.
	kinds findingKind
	// applies reports whether it covers a finding of such a kind now.
	applies func(*world, finding) bool
}

// exemptions is the only place that lets a failed check pass. The first one that applies is counted.
var exemptions = []exemption{
	// Nothing shows where the fault is: a check fails on all candidates, nobody answers pings on a
	// port that is back, or gossip fails for all nodes while the configuration changes. Clients
	// wait until a witness is back; for a port, at most 37 s. Each of two nodes takes the other for
	// dead if only their gossip fails, and connections can break.
	{"no witness", outage | brokenConnection, (*world).lacksWitness},
	// A speaker that starts during a fault cannot know that a check or a switch port used to work.
	// Clients wait for the repair.
	{"new observer", outage, (*world).missedOnset},
	// All speakers elect as the older one does. It knows no checks and no interface without an
	// address, so these faults move no address. It does not tell which clients it has, so
	// connections can break until 8 s after the last such speaker.
	{"older speaker", outage | twoOwners | brokenConnection | lateRemoval, (*world).olderSpeakerMatters},
	// A node has had no speaker for 30 s, or NetworkUnavailable for 40 s and a failed check of its
	// pod network. Or no node was permitted to announce the address. The node's connections break,
	// although it may still forward.
	{"given up", brokenConnection, (*world).wasGivenUp},
	// Clients have to leave a terminating pod on one node while others still use another node. A
	// gratuitous ARP moves all clients of an address, so the connections through both nodes break.
	{"shared burst", brokenConnection, (*world).sharesBurst},
	// Two nodes of a moving address have no speaker, and another node can answer for only one of
	// them. If no speaker was left, nobody knows which nodes have clients. Connections can break
	// for 8 s, and at a further restart within the drain time. Clients of a pod that has ended
	// meanwhile wait as after several faults, counted from the start of the first speaker.
	{"absent speakers", brokenConnection | wrongEntry, (*world).speakersWereAbsent},
	// A node that was cut off takes the others for dead, and learns of its return only from the
	// next ping. Connections can break for 150 ms, or for 0.7 s on an IPv4 interface without an
	// address.
	{"blind return", brokenConnection, (*world).returnsBlindly},
	// A firewall drops pings, and no third node or speaker can show that the node works. Until
	// pings pass again, two nodes may answer for an address, and the pods of a working node may be
	// marked. A node whose silence was no death is reported up to 32 s late the next time.
	{"unreliable pings", twoOwners | wrongRemoval | lateRemoval, (*world).pingsMislead},
	// With IPv6 in a second network or on an interface without an address, only a node's speaker
	// can tell its MAC address. Until 12 s after it has, the others report no conflict there, or
	// report that node as another machine.
	{"unidentified node", wrongConflict, (*world).nodeIsUnidentified},
	// The switch port of a node fails around the time of its probe. The probe misses a used
	// address, or takes a router with proxy ARP for its user.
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

// noticeTime is how long speakers may go on acting on a fault that is over: a check, gossip, or the
// first frames of a burst.
const noticeTime = 2 * time.Second

// justHit reports whether a fault of this kind lasts, or has just ended.
func (w *world) justHit(n *node, kind int) bool {
	return w.now < w.hitUntil[n.index][kind]-afterTime+noticeTime
}

// wasGivenUp reports whether a working node has lost its clients by a rule: it has had no speaker
// for the restart time, it has had the condition NetworkUnavailable for its grace, or no node was
// permitted to announce the address.
func (w *world) wasGivenUp(f finding) bool {
	wasUnowned := w.now < w.unowned[f.service.index].ended+afterTime
	return w.justHit(f.node, hitExpired) || w.justHit(f.node, hitUnavailable) || wasUnowned
}

// sharesBurst reports whether clients have just had to leave a terminating pod on another node. One
// burst moves the clients of all nodes.
func (w *world) sharesBurst(f finding) bool {
	return f.service.local && slices.ContainsFunc(w.nodes, func(n *node) bool { return w.justHit(n, hitLocal) })
}

// speakersWereAbsent reports whether the client's node and another one have just been without a
// speaker. An owner can stand in for only one node. If no speaker was left, nobody knows who has
// clients.
func (w *world) speakersWereAbsent(f finding) bool {
	forgotWithin := func(d time.Duration) bool { return w.forgotAt > ready && w.now < w.forgotAt+d }
	if f.kind == wrongEntry {
		return forgotWithin(w.refreshTime()) && w.now < w.changedAt+w.refreshTime()
	}
	wasAbsent := func(n *node) bool { return w.now < w.hitUntil[n.index][hitAbsent] }
	anotherWas := slices.ContainsFunc(w.nodes, func(n *node) bool { return n != f.node && wasAbsent(n) })
	return wasAbsent(f.node) && (anotherWas || forgotWithin(w.refreshTime())) || forgotWithin(afterTime)
}

// returnsBlindly reports whether the frames of the node that takes a client have only just begun to
// arrive again. It cannot know that until somebody answers its pings.
func (w *world) returnsBlindly(f finding) bool {
	blind := 3 * interval
	if w.pingsByARP() {
		blind += lb.ARPPingPause
	}
	return w.now < f.to.returnedAt+blind
}

// olderSpeakerMatters reports whether an older speaker runs. It does not tell whose clients it has,
// and elects without the signs of the nodes.
func (w *world) olderSpeakerMatters(f finding) bool {
	if f.kind == brokenConnection {
		return w.now < w.oldSpeakers.ended+afterTime
	}
	return w.oldSpeakerRuns() && (f.kind == lateRemoval || w.olderSpeakerCannotSee(f))
}
