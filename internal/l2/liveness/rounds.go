package liveness

import (
	"cmp"
	"net/netip"
	"slices"
	"time"
)

// Pings go out in rounds. A round lasts a tenth of the interval. While all nodes answer, the next round begins after the pause of pace.go. If a node
// does not answer, the rounds follow each other without a pause, and all other speakers are asked to ping the node, too. Each speaker decides for
// itself. If one of them gets an answer, only some paths are broken, and the others leave the decision to gossip.
//
// Failures are counted in rounds, so a process that gets no CPU time blames nobody. A path that has never answered cannot fail, because a
// firewall may drop the pings.

const (
	// decisive is the number of unanswered pings in a row that a failure needs. With 10% packet loss, a working node misses that many once in ten
	// million checks.
	decisive = 10
	// quietPings is the number of unanswered pings in a row after which a path or a link no longer counts as answering.
	quietPings = 3
	// fewPeers is the largest number of other nodes that gets repeated requests for a check.
	fewPeers = 3
	// spotCheck is the number of rounds between two pings to nodes that this speaker does not watch. A node and its watchers may fail together.
	spotCheck = 5
	// slowInterval is used if Config has no interval. hostInterval is the time between two pings to a host while nodes answer.
	slowInterval = 100 * time.Millisecond
	hostInterval = 5 * time.Second
	// shakyTime is the shortest silence that counts as a failure where short gaps are normal or unclear: in a network of two nodes, across a
	// router, and on a bond, which needs 100 ms to replace a port.
	shakyTime = 240 * time.Millisecond
	// tunnelDelay is how long the program of a tunnel may hold back all answers on a busy node. A
	// tunnel that has failed here must be quiet well before its paths fail.
	tunnelDelay = shakyTime / 2
	// aloneTime replaces the verdict of gossip if gossip does not work and no other node answers.
	aloneTime = 2 * time.Second
	// filteredTime is how long gossip may take to notice a failure. If gossip still lists a silent node after that time, a firewall drops the pings.
	filteredTime = 6 * time.Second
	// returnTime is how long a failed path must answer before it counts again, unless the speaker at its end sends its State.
	returnTime = 3 * time.Second
)

// round is the state of the ping rounds.
type round struct {
	count int
	began Time
	open  bool
	// next is the time at which the round ends, or the next one begins.
	next Time
	// hurry means that the next round follows without a pause.
	hurry bool
}

// silence is what the pings on a path have shown.
type silence struct {
	// known means that the path has answered at some time. "tried" means that it has had a ping.
	known, tried bool
	// filtered means that the path was known until a firewall began to drop the pings to its node.
	filtered bool
	// asked means that the ping of this round has no answer yet.
	asked bool
	// missed counts the unanswered pings in a row. silentSince is the time of the first.
	missed      int
	silentSince Time
	askedAt     Time

	// checks is the number of rounds that are left for the check of a suspected path. askers are the speakers that wait for the result.
	checks int
	askers []*node
	// alerted is the last time that any speaker asked for a check. "reported" means that this speaker did. "refuted" means that another
	// speaker gets answers, since refutedAt.
	alerted           Time
	reported, refuted bool
	refutedAt         Time
	// covered means that nobody was asked about this path, because the gossip path to its node was
	// refuted. When that ends, one more lost ping must not fail this path: its node may work.
	covered bool
	reliability

	failed bool
	// failedAt is the time of the failure, and returnedAt the time of the first answer after it.
	failedAt, returnedAt Time
}

// answers reports whether a path works right now.
func (p *path) answers() bool {
	if p == nil || !p.known {
		return false
	}
	return p.missed < quietPings && p.link.works() && !p.broken()
}

// broken reports whether a path has failed, and has not answered since.
func (p *path) broken() bool { return p.failed && p.returnedAt == 0 }

// canFail reports whether a path has answered at some time, and has not failed yet.
func (p *path) canFail() bool { return p.known && !p.failed }

// isTrusted reports whether missing answers on a path would make its node a suspect.
func (p *path) isTrusted() bool { return p.canFail() && !p.refuted }

func (t *Tracker) interval() time.Duration { return cmp.Or(t.config.Interval, slowInterval) }

// eachLink calls a function for each link that can have paths.
func (t *Tracker) eachLink(do func(*link)) {
	for _, l := range t.own.links {
		do(l)
	}
	do(t.own.routed)
}

// beginRound sends the pings and probes of the next round, if that is due.
func (t *Tracker) beginRound() {
	r := &t.round
	switch {
	case len(t.peers) == 0 || t.config.Pings == Nobody:
		r.open = false
		r.next = Never
		return
	case r.open || t.now < r.next && !r.hurry:
		return
	}
	if t.now-aloneTime > r.next { // this process has not run, so gossip has not had its time, either
		t.eachLink(func(l *link) { l.restartClocks() })
	}
	*r = round{count: r.count + 1, began: t.now, open: true, next: t.now + t.interval()/decisive}
	troubled := false
	t.eachLink(func(l *link) {
		if l.state != down && l.quietRounds > 0 {
			troubled = true
		}
	})
	t.eachLink(func(l *link) { t.ping(l, troubled) })
	t.probeSpeakers()
	if t.pace.resting && !t.awaitsAnswer() {
		r.open = false
		r.next = t.now + t.pace.pause
	}
}

func (l *link) restartClocks() {
	for _, p := range l.paths {
		p.silentSince = 0
	}
}

// ping pings the paths of a link that are due. While some link is quiet, all nodes get pings on all links, to show where the fault is.
func (t *Tracker) ping(l *link, troubled bool) {
	l.answered = false
	if l.state == down || len(l.paths) == 0 {
		return
	}
	suspects := slices.ContainsFunc(l.paths, func(p *path) bool { return p.node != nil && p.isTrusted() && p.missed > 0 })
	awaitsReturn := t.awaitsReturn(l)
	var turn *path
	if suspects || t.round.count%spotCheck == 0 { // while a node is suspected, the answer of another node shows that this link works
		l.turn = (l.turn + 1) % len(l.paths)
		turn = l.paths[l.turn]
	}
	rations := t.rationsPings(l)
	var rationed *path
	if rations {
		rationed = t.rationedPath(l)
	}
	if rationed != nil {
		l.rationedAt = t.now
		l.rations++
	}
	for _, p := range l.paths {
		var due bool
		switch {
		case !p.tried:
			due = true
		case t.pace.unneeded:
		case rations && p.usesARP():
			due = p == rationed
		case l.state == blocked:
			due = true
		case p.node == nil:
			due = t.hostIsDue(p, suspects)
		default:
			mayReturn := awaitsReturn && p.failed
			regular := p.needsEveryRound() && !t.spares(p)
			due = troubled || p == turn || regular || mayReturn
		}
		if due {
			p.tried = true
			p.asked = true
			p.askedAt = t.now
			t.out.Pings = append(t.out.Pings, p.Target)
		}
	}
}

// needsEveryRound reports whether the path to a node is watched, is being checked, or has missed its last ping.
func (p *path) needsEveryRound() bool {
	return p.watched || p.checks > 0 || p.missed > 0 && !p.node.dead
}

// hostIsDue reports whether a host gets a ping. Pings are rare, unless the answer of the host would show that the link works.
func (t *Tracker) hostIsDue(p *path, nodeIsSuspected bool) bool {
	l := p.link
	fallsQuiet := l.quietRounds > 0 && !l.quiet()
	switch {
	case p.known && (nodeIsSuspected || fallsQuiet):
		return true
	case p.known && l.quiet():
		return t.now >= p.askedAt+hostInterval/5
	}
	return t.now >= p.askedAt+hostInterval
}

func (replies *Replies) apply(t *Tracker) {
	for _, from := range *replies {
		t.eachLink(func(l *link) {
			for _, p := range l.paths {
				if p.Target == from && l.state != down {
					t.answered(p)
				}
			}
		})
	}
}

// answered handles an answer on a path.
func (t *Tracker) answered(p *path) {
	l, n := p.link, p.node
	if !p.known && n != nil && (p.Link != 0 || n.isOld()) { // its MAC address is known now
		t.own.rewire = true
		if n.isOld() {
			t.own.newNeighbor = true
		}
	}
	if !p.known || p.missed >= quietPings {
		t.changed = true
		t.stirFor(p)
	}
	if l.quiet() || l.state == blocked {
		t.heard(l)
	}
	l.answered = true
	l.quietRounds = 0
	p.known = true
	p.asked = false
	p.missed = 0
	p.silentSince = 0
	if n == nil {
		return
	}
	l.nodeAnswered = t.now
	if p == n.gossipPath && p.filtered {
		n.recallPaths()
	}
	p.gotAnswer(t.now, t.alive(n))
	for _, asker := range p.askers {
		t.sendTo(asker, Notice{Works: p.id})
	}
	if p.reported && !p.failed {
		t.broadcast(Notice{Works: p.id})
	}
	p.checks = 0
	p.askers = nil
	p.reported = false
	p.refuted = false
	if p.broken() {
		t.returned(p)
	}
}

// returned handles the first answer on a failed path. Both nodes may have taken each other's clients, and have to learn that.
func (t *Tracker) returned(p *path) {
	p.returnedAt = t.now
	p.node.outOfTouch = true
	t.out.Reunited = true
	t.noteReturn(p)
	t.changed = true
	t.note("node answers again", p.node.Name, p.link.Name)
	if p.node.member && t.now < p.failedAt+doubtTolerance {
		t.stats.FalseFailures++
		p.node.nodeDoubt.renew(t.now)
	}
	t.ask(p.node)
}

// awaitsAnswer reports whether a ping of this round has no answer yet.
func (t *Tracker) awaitsAnswer() (awaits bool) {
	t.eachLink(func(l *link) {
		awaits = awaits || slices.ContainsFunc(l.paths, func(p *path) bool { return p.asked })
	})
	return awaits
}

// endRound counts the missing answers, if the round is over. At rest, it is over as soon as all have answered.
func (t *Tracker) endRound() {
	r := &t.round
	endsEarly := t.pace.resting && !t.awaitsAnswer()
	if !r.open || t.now < r.next && !endsEarly {
		return
	}
	if t.now > r.began+3*(r.next-r.began) {
		t.stats.Late++
	}
	r.open = false
	r.next = r.began + t.pace.pause
	t.eachLink(t.judge)
}

// judge counts the missing answers on a link.
func (t *Tracker) judge(l *link) {
	expected := false
	for _, p := range l.paths {
		if p.asked {
			p.silentSince = cmp.Or(p.silentSince, p.askedAt)
		}
		missing := p.asked && (!p.routed || t.now >= p.silentSince+t.interval()) // a distant node may answer late
		p.asked = false
		switch {
		case !missing:
			continue
		case !p.known:
			p.silentSince = 0
			continue
		case p.node == nil && l.answered: // the host was switched off
			p.known = false
			p.silentSince = 0
			continue
		}
		refutedHere := p.refuted && l == t.own.gossip // the refutation has come over this link
		if !p.failed && !refutedHere {
			expected = true
		}
		p.missed++
		if p.node != nil && l.works() {
			t.judgeNode(p)
		}
	}
	staysQuiet := l.quietRounds > 0 && !l.unsent
	l.unsent = false
	if !l.answered && (expected || staysQuiet) {
		t.countQuietRound(l)
	}
}

// countQuietRound records that nobody has answered on a link in this round.
func (t *Tracker) countQuietRound(l *link) {
	mayBeLate := l == t.own.routed && l.quietRounds > 0 && t.now < l.quietSince+tunnelDelay
	if mayBeLate {
		return
	}
	l.quietRounds++
	switch l.quietRounds {
	case 1:
		l.quietSince = t.round.began
	case quietPings:
		t.changed = true
	}
	// This node may be cut off, and may have taken all addresses. It must notice its return before it sends the next frames of its bursts.
	bursting := t.now < t.demand.LastBurstEnds
	if l.state == up && (!l.quiet() || bursting) {
		t.round.hurry = true
	}
}

// judgeNode handles a missing answer of a node.
func (t *Tracker) judgeNode(p *path) {
	n := p.node
	p.checks = max(0, p.checks-1)
	if p.missed == quietPings {
		t.changed = true
		t.stirFor(p)
	}
	if p.refuted {
		p.missedWrongly(t.now)
	}
	gossipHears := t.alive(n) && n.member
	if p == n.gossipPath && gossipHears && t.now >= p.silentSince+filteredTime+n.details.Tolerance {
		t.forgetPaths(n)
		return
	}
	gossipDecides := p.refuted || n.gossipPath.refuted || t.config.Interval == 0
	if p.covered && !gossipDecides { // the other speakers need their time to refute this path, too
		p.missed = min(p.missed, quietPings)
	}
	p.covered = n.gossipPath.refuted && !p.refuted && !p.failed
	justRefuted := p.refuted && t.now < p.refutedAt+doubtTolerance // a speaker that has continued may not be known to run yet
	switch {
	case p.failed && p.missed >= decisive:
		p.returnedAt = 0
	case p.failed, gossipHears && gossipDecides, justRefuted:
	case p.missed < decisive:
		t.suspect(p)
	case t.now-p.silentSince >= t.patience(p):
		t.fail(p)
	}
}

// suspect speeds up the rounds, and asks the other speakers to check a path. A second request leaves them enough time to refute the suspicion.
// If there are few of them, it asks in every second round: on a lossy network, two lost messages
// would otherwise let one of two working nodes fail, and break its connections.
func (t *Tracker) suspect(p *path) {
	t.round.hurry = true
	first := t.now >= p.alerted+doubtTolerance
	second := p.missed == decisive/2 && p.askers == nil
	if first || second {
		p.alerted = t.now
		p.reported = true
		t.stats.Suspicions++
	}
	repeats := p.missed >= quietPings && p.missed%2 == 1 && len(t.peers) <= fewPeers
	if first || second || repeats {
		t.broadcast(Notice{Check: p.id, From: t.me.Name})
	}
}

// fail records the failure of a path.
func (t *Tracker) fail(p *path) {
	n := p.node
	p.failed = true
	p.failedAt = t.now
	p.returnedAt = 0
	p.checks = 0
	p.askers = nil
	n.failedSince = p.silentSince - t.interval()/2
	t.stats.Failed.add(t.now - n.failedSince)
	t.note("node does not answer", n.Name, p.link.Name)
	t.changed = true
	if p != n.gossipPath && n.gossipPath.answers() {
		t.ask(n) // a new speaker there cannot know that the path used to work
	}
}

// patience returns how long a path must be silent to fail. That depends on whether anything shows that the fault is not at this node.
func (t *Tracker) patience(p *path) time.Duration {
	l, n := p.link, p.node
	wait := t.tolerance(n)
	if l.Bonded || p.routed {
		wait = max(wait, shakyTime)
	}
	if p == n.gossipPath && t.lacksOnlyTunnel(n) {
		wait = max(wait, t.config.RestartTime)
	}
	switch {
	case !t.alive(n), l.nodeAnswered >= t.now-t.interval()/2:
		return wait
	case !slices.ContainsFunc(l.paths, func(o *path) bool { return o.node != nil && o.node != n && o.canFail() }):
		return max(wait, shakyTime)
	case n.member:
		return Never
	}
	return max(wait, aloneTime)
}

// forgetPaths treats the silent paths to a node as if they had never answered.
func (t *Tracker) forgetPaths(n *node) {
	for _, p := range n.paths {
		if p.failed {
			t.stats.FalseFailures++
		}
		if p.missed > 0 {
			p.silence = silence{tried: true, filtered: p.known || p.filtered}
		}
	}
	t.note("node drops pings", n.Name, "")
	t.ask(n)
	t.own.rewire = true
	t.changed = true
}

// recallPaths undoes forgetPaths when the firewall is gone. A path that stays silent has failed in the meantime.
func (n *node) recallPaths() {
	for _, p := range n.paths {
		p.known = p.known || p.filtered
		p.filtered = false
	}
}

// check checks a path that another speaker suspects. If that path leads to the gossip address of this node, the request itself shows that only
// pings are lost. If it leads to a former address, the other speaker soon learns the new one.
func (t *Tracker) check(id netip.Addr, asker *node) {
	if asker == nil {
		return
	}
	if id == t.me.Addr.Addr() || t.now < t.own.removed[id] {
		t.sendTo(asker, Notice{Works: id})
	}
	t.eachPath(id, func(p *path) {
		p.checks = decisive
		p.alerted = t.now
		t.round.hurry = true
		if p.refuted { // the node may have failed after the refutation, so this speaker asks the others again
			p.refuted = false
			p.askers = nil
			p.missed = 0
			p.silentSince = 0
		} else if !slices.Contains(p.askers, asker) {
			p.askers = append(p.askers, asker)
		}
	})
}

// refute records that a suspected node answers another speaker. The speaker that has asked for the check tells all others: their pings may be
// lost, too.
func (t *Tracker) refute(id netip.Addr) {
	t.eachPath(id, func(p *path) {
		if p.missed+p.checks > 0 && !p.refuted {
			if p.link == t.own.gossip { // the message has come over this link
				p.link.quietRounds = 0
			}
			p.refuted = true
			p.refutedAt = t.now
			p.checks = 0
			t.changed = true
			if p.reported {
				t.broadcast(Notice{Works: id})
			}
		}
	})
}

// eachPath calls a function for the working paths with this id.
func (t *Tracker) eachPath(id netip.Addr, do func(*path)) {
	t.eachLink(func(l *link) {
		for _, p := range l.paths {
			if p.id == id && p.canFail() && l.works() && t.config.Interval > 0 {
				do(p)
			}
		}
	})
}
