package simulator

import (
	"fmt"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
)

const (
	// settleTime is how long the speakers may take after any mix of faults: gossip, the recovery of a link, and a burst.
	settleTime = 5500 * ms
	// afterTime is how long a fault may still move clients after its repair.
	afterTime = 8 * time.Second
	// calmTime is how long the cluster is left alone at the end.
	calmTime = restartTime + drainTime + 6*time.Second
)

// Violation is a violated invariant.
type Violation struct {
	// Invariant is the number in the comment of this package.
	Invariant int
	At        time.Duration
	What      string
}

func (v *Violation) String() string {
	return fmt.Sprintf("%9.3f  invariant %d is violated: %s", v.At.Seconds(), v.Invariant, v.What)
}

// checker holds what the invariants need to know about the past.
type checker struct {
	violation *Violation
	changedAt time.Duration
	// active counts the faults that are not repaired yet. "failed" means that a node or a network has had a fault, which may have made the
	// speakers more patient.
	active int
	failed bool
	// alone means that one fault has hit a healthy cluster, and nothing else has happened since.
	alone bool
	// hitUntil holds, for each node, until when a fault of that node may move clients.
	hitUntil    [][hitKinds]time.Duration
	pausedUntil time.Duration
	holders     []holders
	// uncertainUntil is the time until which the speakers may not know the holders.
	uncertainUntil time.Duration
	// forgotAt is the last time at which a speaker started, and no other could tell it anything.
	forgotAt time.Duration
	// startedAt is the last time at which any speaker started.
	startedAt time.Duration
	// absentSince holds the time at which each node lost its speaker, by name.
	absentSince map[lb.NodeName]time.Duration
}

// What a fault of a node affects.
const (
	hitAll = iota
	// hitLocal affects only Services with externalTrafficPolicy Local.
	hitLocal
	// hitPause and hitAbsent move no clients themselves.
	hitPause
	hitAbsent
	hitKinds
)

// holders records whose MAC address was given out for a Service.
type holders struct {
	// givenUntil holds the last time for each node, or 0.
	givenUntil []time.Duration
	// drainsSince holds the time for each node at which it began to give out its MAC address, or was last the only one to do so.
	drainsSince []time.Duration
	// drainedAt holds the last time for each node at which its drain time was over. Other speakers learn of a new move a moment later.
	drainedAt [5]time.Duration
	// givers has a bit for each node whose MAC address is given out now, and "own" for those that do it themselves.
	// movedAt is the time of its last change.
	givers, own uint
	movedAt     time.Duration
	// unownedAt is the last time at which no speaker was permitted to announce the Service.
	unownedAt time.Duration
}

func (w *world) violate(invariant int, format string, args ...any) {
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
		w.recordHolders(svc)
	}
}

// speakerStarts records whether a new speaker can learn the holders from all other nodes.
func (w *world) speakerStarts(s *speaker) {
	knows := func(n *node) bool { return n != s.node && w.talks(s, n) && n.speaker.machine.Status().Started }
	w.startedAt = w.now
	if !slices.ContainsFunc(w.nodes, knows) {
		w.forgotAt = w.now
	}
	if w.now > ready && (!slices.ContainsFunc(w.nodes, knows) || w.active > 1) {
		w.uncertainUntil = max(w.uncertainUntil, w.now+drainTime+afterTime)
	}
}

// recordHolders has to be called before and after a speaker changes its answers.
func (w *world) recordHolders(s *service) {
	h := &w.holders[s.index]
	givers, own := w.giversOf(s)
	for i := range h.givenUntil {
		bit := uint(1) << i
		if h.own != bit && w.now >= h.drainsSince[i]+drainTime-2*time.Second {
			h.drainedAt[i] = w.now
		}
		onlyGiver := own == bit || h.own == bit
		beginsItself := own&bit != 0 && h.own&bit == 0
		newHolder := givers&bit != 0 && h.givenUntil[i] == 0
		if onlyGiver || beginsItself || newHolder {
			h.drainsSince[i] = w.now
		}
		if (givers|h.givers)&bit != 0 {
			h.givenUntil[i] = w.now
		} else if w.now > h.movedAt+drainTime+afterTime {
			h.givenUntil[i] = 0
		}
	}
	h.own = own
	if givers != h.givers {
		h.givers = givers
		h.movedAt = w.now
	}
}

// giversOf returns the present values for the fields of the same names in holders.
func (w *world) giversOf(s *service) (givers, own uint) {
	for _, n := range w.nodes {
		if !n.speaker.answers() || !answersAll(n.speaker.table[s.index]) {
			continue
		}
		if absent := n.speaker.table[s.index].Absent; absent != "" {
			givers |= 1 << w.named(absent).index
			continue
		}
		givers |= 1 << n.index
		if w.now > n.speaker.hungUntil+time.Second { // a speaker that has hung still has its old answers
			own |= 1 << n.index
		}
	}
	return givers, own
}

// recordElection counts an elected node as a holder. The speaker cannot know whether that node has begun to answer.
func (w *world) recordElection(v ownership.Verdict) {
	for _, o := range slices.Concat(v.Before.Owners, v.Now.Owners) {
		s := w.serviceAt(o.Address)
		w.recordHolders(s)
		w.holders[s.index].givenUntil[w.named(o.Node).index] = w.now
		w.holders[s.index].movedAt = w.now
	}
}

// recordFacts records what has to be known later about the present state of the world.
func (w *world) recordFacts() {
	if len(w.filtered) > 0 && (w.active > 1 || len(w.absentSince) > 0) { // without a third node or a speaker, dropped pings look like a failure
		w.hit(w.filtered[0][0], hitAll, 0)
		w.hit(w.filtered[0][1], hitAll, 0)
	}
	for _, n := range w.nodes {
		since, absent := w.absentSince[n.name]
		if !absent {
			continue
		}
		w.hit(n, hitAbsent, 0)
		if w.now >= since+restartTime-500*ms {
			w.hit(n, hitAll, 0)
		}
		if n.speaker.hasStarted() && w.now > since {
			delete(w.absentSince, n.name)
		}
	}
	for _, s := range w.services {
		w.recordHolders(s)
		h := &w.holders[s.index]
		mayOwn := func(n *node) bool { return w.isCandidate(n, s) || w.permitted(n, s) && h.givers == 1<<n.index }
		if slices.ContainsFunc(w.nodes, mayOwn) {
			h.unownedAt = min(h.unownedAt, w.now)
		} else {
			h.unownedAt = ownership.Never
		}
	}
}

func (w *world) isCandidate(n *node, s *service) bool {
	return w.forwards(n, s) && w.permitted(n, s) && n.speaker.runs() && w.reachesHosts(n, 0)
}

// checkBreak checks invariants 3 and 4, when the connection of a client through a node breaks.
func (w *world) checkBreak(c *client, s *service, from *node) {
	w.recordFacts()
	w.recordHolders(s)
	h := &w.holders[s.index]
	if from == nil || !w.forwards(from, s) { // the connection was broken already
		return
	}
	drained := w.now < h.drainedAt[from.index]+200*ms
	wasUnowned := w.now-afterTime < h.unownedAt
	if drained || wasUnowned || w.Old > 0 {
		return
	}
	uncertain := w.now < w.uncertainUntil
	count := 0
	absent := 0
	failure := false
	for i, until := range w.hitUntil {
		holds := h.givenUntil[i] != 0
		hit := w.now < until[hitAll] || s.local && w.now < until[hitLocal]
		failure = failure || hit
		if hit && (holds || uncertain) {
			return
		}
		if holds {
			count++
		}
		if holds && w.now < max(until[hitAbsent], until[hitPause]) {
			absent++
		}
	}
	// A node can answer with only one MAC address, even if several holders cannot answer for themselves.
	if absent > 1 || uncertain && count > 1 {
		return
	}
	invariant := 3
	if failure {
		invariant = 4
	}
	w.violate(invariant, "the connection of %s to %s through %s breaks", c.name, s.address, from.name)
}

// checkLater checks invariants 1, 2 and 6 if the world stays as it is.
func (w *world) checkLater() {
	w.recordFacts()
	w.recordLimits()
	w.checkAfter(settleTime + w.Tolerance)
}

func (w *world) checkAfter(delay time.Duration) {
	changedAt := w.changedAt
	w.after(delay, func() {
		if w.changedAt == changedAt {
			for _, s := range w.services {
				w.checkService(s)
			}
		}
	})
}

// checkFailover checks the time of a failover in a healthy cluster.
func (w *world) checkFailover(f Fault) {
	limit := 130 * ms
	switch {
	case w.Lossy || w.Old > 0 || f.Kind != PowerCut && w.linkOf(f) != w.clientLink():
		return
	case w.Tolerance > 0 || w.failed:
		limit = 1400 * ms
	case len(w.nodes) == 2:
		limit = 400 * ms
	}
	if f.Kind != PowerCut && !w.hasAddress(w.clientLink()) { // the node's next ping by ARP is missed, and after 300 ms it reports that it is cut off
		limit += lb.ARPPingPause + 300*ms
	}
	w.checkAfter(limit)
}

// checkBlockedPort checks invariant 6 for a node whose cable is back, while spanning tree blocks its port.
func (w *world) checkBlockedPort(n *node) {
	back := w.now
	w.after(2*time.Second, func() {
		if w.changedAt == back && w.Old == 0 && n.speaker.began < back-25*time.Second && slices.Contains(n.speaker.announces[:], true) {
			w.violate(6, "%s says that it announces, although its switch port is still blocked", n.name)
		}
	})
}

// checkTermination checks that the clients leave a pod that terminates, if nothing else happens.
func (w *world) checkTermination(s *service, from, to *node) {
	if w.active > 0 || w.Old > 0 || w.Lossy || w.now < w.changedAt+settleTime {
		return
	}
	w.after(time.Second, func() {
		for _, c := range w.clients {
			undisturbed := w.active == 1 && w.now > w.changedAt+500*ms
			mustMove := s.pods[from.index].terminating && w.isCandidate(to, s)
			if undisturbed && mustMove && w.nodeWith(c.cache[s.index].mac) == from {
				w.violate(1, "%s still uses the terminating pod on %s for %s", c.name, from.name, s.address)
			}
		}
	})
}

// mustKnowItIsCutOff reports whether a node that has lost only the link to the clients has had the time and the witnesses to notice that.
func (w *world) mustKnowItIsCutOff(n *node) bool {
	lostOnlyClients := w.reachesHosts(n, 0) && !w.reachesHosts(n, w.clientLink())
	hadTime := w.alone && w.now > w.changedAt+2*time.Second
	hasWitnesses := w.Old == 0 && len(w.nodes) > 2
	return lostOnlyClients && hadTime && hasWitnesses && !n.startedWhileCut()
}

// checkService checks invariants 1, 2 and 6 now.
func (w *world) checkService(s *service) {
	if w.beyondLimits(s) {
		return
	}
	if !slices.ContainsFunc(w.nodes, func(n *node) bool { return w.isCandidate(n, s) }) {
		w.checkStatus(s)
		return
	}
	for _, n := range w.nodes {
		if w.mustKnowItIsCutOff(n) && n.speaker.announces[s.index] {
			w.violate(6, "%s says that it announces %s", n.name, s.address)
		}
	}
	works := func(mac lb.MAC) bool {
		n := w.nodeWith(mac)
		return n != nil && w.forwards(n, s)
	}
	for _, c := range w.clients {
		if mac := c.cache[s.index].mac; mac != (lb.MAC{}) && !works(mac) && !w.mayWaitForRefresh(&c.cache[s.index]) && !w.macMayBeUnknown() {
			w.violate(1, "%s sends its packets for %s to %s in vain", c.name, s.address, w.nodes[mac[5]].name)
		}
	}
	answers := w.askAll(s)
	unanswered := len(answers) == 0 && !w.macMayBeUnknown()
	misleads := slices.ContainsFunc(answers, func(mac lb.MAC) bool { return !works(mac) })
	if unanswered || misleads {
		w.violate(2, "a request for %s gets the answers %v", s.address, answers)
	}
}

// mustKnowSwitchFailed reports whether only the switch of the clients has failed, and all speakers can notice that.
func (w *world) mustKnowSwitchFailed() bool {
	link := w.clientLink()
	if link == 0 || !w.alone || w.Old > 0 {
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

// checkStatus checks invariant 6 for a Service without candidates.
func (w *world) checkStatus(s *service) {
	if !w.mustKnowSwitchFailed() {
		return
	}
	for _, n := range w.nodes {
		if n.speaker.runs() && n.speaker.announces[s.index] {
			w.violate(6, "%s says that it announces %s", n.name, s.address)
		}
	}
}

// checkEnd checks invariant 5.
func (w *world) checkEnd() {
	for _, s := range w.services {
		first := w.firstRanked(s)
		for _, c := range w.clients {
			if mac := c.cache[s.index].mac; mac != first.ports[w.clientLink()].mac && !w.mayWaitForRefresh(&c.cache[s.index]) {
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
