package simulator

import (
	"fmt"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// afterTime is how long a fault may still move clients after its repair.
const afterTime = 8 * time.Second

// Violation is a violated invariant.
type Violation struct {
	// Invariant is the number in the comment of this package.
	Invariant int
	// At is the time since the cluster became ready.
	At time.Duration
	// What describes the violation for people.
	What string
}

func (v *Violation) String() string {
	return fmt.Sprintf("%9.3f  invariant %d is violated: %s", v.At.Seconds(), v.Invariant, v.What)
}

// checker holds what the invariants need to know about the past.
type checker struct {
	// violation is the first violation, or nil.
	violation *Violation
	// measures means that the scenario goes on after a violation, so that its prices are complete.
	measures bool
	// hopeless means that a speaker floods the others or never sleeps. That ends the scenario
	// anyway.
	hopeless bool
	// tally gets the counts and prices. It may be shared with earlier scenarios.
	tally *Tally
	// exempted holds the names of the exemptions that were needed.
	exempted map[string]bool
	// episode decides which situation's promises apply. It starts again with a fault in a calm
	// cluster.
	episode episode
	// dark counts the clients that have had no service since the last measurement.
	dark darkness
	// drains tracks for each address when the drain time of each node is over.
	drains [maxAddresses]drains
	// changedAt is the time of the last change of the world. The promised times count from it.
	changedAt time.Duration
	// evidenceAt is when the signs of any speaker last changed.
	evidenceAt time.Duration
	// oldSpeakers is the last period in which an older speaker ran.
	oldSpeakers period
	// active counts the faults that are not repaired yet.
	active int
	// alone means that one fault has hit a healthy cluster, and nothing else has happened since.
	alone bool
	// hitUntil holds, for each node, until when a fault of that node may move clients.
	hitUntil [][hitKinds]time.Duration
	// pausedUntil is the end of the last pause of any node. A pause within a second of it is not
	// tolerated.
	pausedUntil time.Duration
	// degraded says for each address and node whether the node was degraded after the last change
	// of the world.
	degraded [maxAddresses][maxNodes]bool
	// unowned is the last period for each address in which no speaker was permitted to announce it.
	unowned [maxAddresses]period
	// forgotAt is the last time at which a speaker started, and no other could tell it anything.
	forgotAt time.Duration
	// absentSince holds the time at which each node lost its speaker, by name.
	absentSince map[lb.NodeName]time.Duration
}

// What a fault of a node affects.
const (
	hitAll = iota
	// hitLocal affects only Services with externalTrafficPolicy Local.
	hitLocal
	// hitCluster affects only the other Services.
	hitCluster
	// The node works, but has been without a speaker for the restart time, drops pings, or has had
	// NetworkUnavailable for its grace.
	hitExpired
	hitFiltered
	hitUnavailable
	// hitAbsent moves no clients itself.
	hitAbsent
	hitKinds
)

func (w *world) violate(invariant int, format string, args ...any) {
	w.hopeless = w.hopeless || invariant == 0
	if w.violation == nil {
		w.violation = &Violation{invariant, w.now - ready, fmt.Sprintf(format, args...)}
	}
}

func (w *world) hit(n *node, kind int, lasts time.Duration) {
	w.hitUntil[n.index][kind] = max(w.hitUntil[n.index][kind], w.now+lasts+afterTime)
}

func (w *world) speakerEnds(s *speaker) {
	if w.absentSince == nil {
		w.absentSince = map[lb.NodeName]time.Duration{}
	}
	if s.machine.Status().Started && !s.leaving && !s.hangs {
		w.absentSince[s.node.name] = w.now
	}
	for _, svc := range w.services {
		w.recordDrains(svc)
	}
}

// speakerStarts records whether a new speaker can learn the holders from all other nodes.
func (w *world) speakerStarts(s *speaker) {
	knows := func(n *node) bool { return n != s.node && w.talks(s, n) && n.speaker.machine.Status().Started }
	if !slices.ContainsFunc(w.nodes, knows) {
		w.forgotAt = w.now
	}
}

// recordFacts records what has to be known later about the present state of the world.
func (w *world) recordFacts() {
	if len(w.filtered) > 0 && (w.active > 1 || len(w.absentSince) > 0) { // without a third node or a speaker, dropped pings look like a failure
		w.hit(w.filtered[0][0], hitFiltered, 0)
		w.hit(w.filtered[0][1], hitFiltered, 0)
	}
	w.oldSpeakers.record(w.oldSpeakerRuns(), w.now)
	for _, n := range w.nodes {
		since, absent := w.absentSince[n.name]
		if !absent {
			continue
		}
		w.hit(n, hitAbsent, 0)
		if w.now >= since+restartTime-500*ms {
			w.hit(n, hitExpired, 0)
		}
		if n.speaker.hasStarted() && w.now > since {
			delete(w.absentSince, n.name)
		}
	}
	for _, s := range w.services {
		w.recordDrains(s)
		for _, n := range w.nodes {
			degraded := w.isDegraded(n, s) && w.now >= ready
			if degraded || w.degraded[s.index][n.index] {
				w.hit(n, s.hitKind(), 0)
			}
			w.degraded[s.index][n.index] = degraded
		}
		mayOwn := func(n *node) bool { return n.speaker.runs() && w.permitted(n, s) }
		w.unowned[s.index].record(!slices.ContainsFunc(w.nodes, mayOwn), w.now)
	}
}

func (w *world) isCandidate(n *node, s *service) bool {
	graceEnded := w.objects[n.index].NetworkUnavailable && w.now >= n.unavailableSince+fitness.NetworkGrace
	speaks := n.speaker.runs() && w.reachesHosts(n, 0)
	return speaks && w.forwards(n, s) && w.permitted(n, s) && !graceEnded
}

func (w *world) hasCandidate(s *service) bool {
	return slices.ContainsFunc(w.nodes, func(n *node) bool { return w.isCandidate(n, s) })
}

func (w *world) oldSpeakerRuns() bool {
	return slices.ContainsFunc(w.nodes, func(n *node) bool { return n.speaker != nil && n.speaker.old })
}

// hitKind returns the kind of the faults that affect only Services like this one.
func (s *service) hitKind() int {
	if s.local {
		return hitLocal
	}
	return hitCluster
}

// hasFailed reports whether a node has just been silent beyond its pause tolerance, or has failed
// the clients of a Service.
func (w *world) hasFailed(n *node, s *service) bool {
	until := &w.hitUntil[n.index]
	return w.now < max(until[hitAll], until[s.hitKind()])
}

// checkConditionIsRefuted checks that a node whose pod network shows no fault keeps its clients
// beyond the grace of the condition NetworkUnavailable, if nothing else happens.
func (w *world) checkConditionIsRefuted(n *node) {
	since := w.now
	w.after(fitness.NetworkGrace-time.Second, func() {
		served := slices.DeleteFunc(slices.Clone(w.services), func(s *service) bool { return !w.hasClients(n, s) })
		w.after(time.Second+noticeTime, func() {
			undisturbed := w.alone && w.changedAt == since && !w.oldSpeakerRuns() && w.now < since+w.drainTime
			for _, s := range served {
				if undisturbed && !n.speaker.signs.AnyPodNetwork().IsBad() && !w.hasClients(n, s) {
					w.violate(4, "clients have left %s for %s, although its pod network shows no fault", n.name, s.address)
				}
			}
		})
	})
}

// checkBlockedPort checks invariant 6 for a node whose cable is back, while spanning tree blocks
// its port.
func (w *world) checkBlockedPort(n *node) {
	back := w.now
	w.after(2*time.Second, func() {
		if w.changedAt == back && !w.oldSpeakerRuns() && n.speaker.began < back-25*time.Second && slices.Contains(n.speaker.announces[:], true) {
			w.violate(6, "%s says that it announces, although its switch port is still blocked", n.name)
		}
	})
}

// checkTermination checks that the clients leave a pod that terminates, if nothing else happens.
func (w *world) checkTermination(s *service, from, to *node) {
	if w.active > 0 || w.oldSpeakerRuns() || w.Lossy || w.now < w.changedAt+settleTime {
		return
	}
	w.after(time.Second, func() {
		for _, c := range w.clients {
			undisturbed := w.alone && w.now > w.changedAt+500*ms
			mustMove := s.pods[from.index].terminating && w.isCandidate(to, s)
			if undisturbed && mustMove && w.nodeWith(c.cache[s.index].mac) == from {
				w.violate(1, "%s still uses the terminating pod on %s for %s", c.name, from.name, s.address)
			}
		}
	})
}

// mustKnowItIsCutOff reports whether a node that has lost only the link to the clients has had the
// time and the witnesses to notice that.
func (w *world) mustKnowItIsCutOff(n *node) bool {
	lostOnlyClients := w.reachesHosts(n, 0) && !w.reachesHosts(n, w.clientLink())
	hadTime := w.alone && w.now > w.changedAt+2*time.Second
	hasWitnesses := !w.oldSpeakerRuns() && len(w.nodes) > 2
	return lostOnlyClients && hadTime && hasWitnesses && !n.startedWhileCut()
}

// checkServices checks invariants 1, 2, 6 and 10 now.
func (w *world) checkServices() {
	for _, s := range w.services {
		w.tally.Checks++
		w.checkOneOwner(s)
		w.checkStatus(s)
		if w.hasCandidate(s) {
			w.checkClients(s)
		}
	}
}

// handoverTime is how long the previous owner and the next one may both answer, with a late timer.
// A check can cause a move at any time.
const handoverTime = 2500 * ms

func (w *world) checkOneOwner(s *service) {
	owns := func(n *node) bool {
		return n.speaker.runs() && w.reachesHosts(n, w.clientLink()) && answersAll(n.speaker.table[s.index])
	}
	for i, n := range w.nodes {
		for _, o := range w.nodes[i+1:] {
			both := func() bool { return owns(n) && owns(o) && w.talks(n.speaker, o) }
			if !both() {
				continue
			}
			w.ifUnchanged(handoverTime, func() {
				if both() {
					w.report(finding{kind: twoOwners, invariant: 10, service: s}, "%s and %s both answer for %s", n.name, o.name, s.address)
				}
			})
		}
	}
}

func (w *world) checkClients(s *service) {
	for _, c := range w.clients {
		if mac := c.cache[s.index].mac; mac != (lb.MAC{}) && !w.leadsToPod(mac, s) {
			n := w.nodes[mac[5]]
			w.reportOutage(finding{kind: wrongEntry, invariant: 1, service: s, node: n}, "%s sends its packets for %s to %s in vain", c.name, s.address, n.name)
		}
	}
	answers := w.askAll(s)
	if len(answers) == 0 {
		w.reportOutage(finding{kind: noAnswer, invariant: 2, service: s}, "a request for %s gets no answer", s.address)
	}
	for _, mac := range answers {
		if n := w.nodes[mac[5]]; !w.leadsToPod(mac, s) {
			w.reportOutage(finding{kind: wrongAnswer, invariant: 2, service: s, node: n}, "an answer for %s leads to %s in vain", s.address, n.name)
		}
	}
}

// mustKnowSwitchFailed reports whether only the switch of the clients has failed, and all speakers
// can notice that.
func (w *world) mustKnowSwitchFailed() bool {
	link := w.clientLink()
	if link == 0 || !w.alone || w.oldSpeakerRuns() {
		return false
	}
	// A new speaker cannot know that its paths used to answer.
	allRestarted := w.forgotAt > ready && w.now < w.forgotAt+time.Minute
	if allRestarted || slices.ContainsFunc(w.nodes, (*node).startedWhileCut) {
		return false
	}
	if w.switchOff[link] != 0 { // the links have lost their carrier
		return true
	}
	// Two nodes cannot tell which of them is cut off, unless a host answered.
	hostAnswered := w.Gateway && w.hasAddress(link)
	return w.switchStuck[link] != 0 && (len(w.nodes) != 2 || hostAnswered)
}

// checkStatus checks invariant 6 after one fault.
func (w *world) checkStatus(s *service) {
	if w.situation() == severalFaults {
		return
	}
	for _, n := range w.nodes {
		mustKnow := w.mustKnowSwitchFailed() || w.mustKnowItIsCutOff(n)
		if mustKnow && n.speaker.runs() && n.speaker.announces[s.index] {
			w.violate(6, "%s says that it announces %s", n.name, s.address)
		}
	}
}

// checkEnd checks invariant 5.
func (w *world) checkEnd() {
	if w.violation != nil {
		return
	}
	defer w.checkSpread()
	for _, s := range w.services {
		first := w.firstRanked(s)
		for _, c := range w.clients {
			if mac := c.cache[s.index].mac; mac != first.ports[w.clientLink()].mac {
				w.violate(5, "%s uses %s for %s, but %s ranks first", c.name, w.nodes[mac[5]].name, s.address, first.name)
			}
		}
		for _, n := range w.nodes {
			an := n.speaker.table[s.index]
			announces := n.speaker.announces[s.index]
			correct := !announces && !an.Address.IsValid()
			if n == first {
				correct = announces && draws(an)
			}
			if !correct {
				w.violate(5, "%s ranks first for %s, but %s answers for %v, and says that it announces: %t", first.name, s.address, n.name, an, announces)
			}
		}
	}
}
