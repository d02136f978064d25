package holders

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// The model is a cluster with one address, around the real Table of each node. The nodes rank by
// name. A speaker notices each change late, but correctly. Messages take any time, and overtake
// each other. A step of its clock lets all short timers of one speaker expire.

const (
	maxNodes = 3
	tick     = 10 * time.Second
	drain    = time.Hour
)

var (
	theAddress = netip.MustParseAddr("192.0.2.1")
	names      = [maxNodes]lb.NodeName{"a", "b", "c"}
)

func indexOf(name lb.NodeName) int { return slices.Index(names[:], name) }

// health is the state of a node.
type health uint8

const (
	working health = iota
	restarting
	// stale: the speaker has lost the API server, and notices no drain.
	stale
	unfit
	cutOff
	dead
)

var healthNames = [...]string{"works again", "restarts its speaker", "loses the API server", "becomes unfit", "is cut off", "dies"}

// condition is what there is to notice about a node.
type condition struct {
	health  health
	drained bool
}

func (c condition) hasSpeaker() bool { return c.health != restarting && c.health != dead }
func (c condition) reachable() bool  { return c.health < cutOff }
func (c condition) serves() bool     { return c.health < unfit }
func (c condition) talks() bool      { return c.hasSpeaker() && c.reachable() }

// machine is a node. Its table is nil while it has no speaker, and is shared between states until
// one of them changes it.
type machine struct {
	condition
	table *Table
	now   Time
	sees  [maxNodes]condition
	// resyncing means that the node was cut off, and has not noticed all others again.
	resyncing bool
	// missedStart marks the nodes whose speakers have started while this node was cut off. The
	// table still has the claims of their predecessors.
	missedStart [maxNodes]bool
}

// world is a state of the model.
type world struct {
	*bounds
	nodes    [maxNodes]machine
	underWay [maxNodes][maxNodes][]*ClaimSet
	// cached has a bit for each node whose MAC address some client has. Clients ask all the time.
	cached uint8
	// moves and faults count what has happened. "drained" means that a drain time has passed since
	// then.
	moves, faults int
	drained       bool
	// broke means that the last step has taken clients from a node that served them.
	broke bool
}

// bounds say what a search covers.
type bounds struct {
	// size is the number of nodes, and "events" that of moves and faults.
	size, events int
	// inFlight limits the messages from one speaker to another. The oldest one is lost.
	inFlight int
	// calmly means that events and repairs wait for a calm state.
	calmly bool
	// maxStates is the number of states at which the search fails, so that it always ends.
	maxStates int
	// bug changes each ClaimSet on its way. It may be nil.
	bug func(*ClaimSet)
}

// newWorld returns a cluster whose speakers know each other, and whose address is new.
func newWorld(b *bounds) *world {
	w := &world{bounds: b}
	for i := range b.size {
		w.nodes[i] = machine{table: New(names[i], 150*time.Millisecond), now: time.Hour}
		w.nodes[i].table.Start(time.Hour)
		for j := range b.size {
			if j != i {
				w.nodes[i].table.Receive(time.Hour, names[j], &ClaimSet{})
			}
		}
		w.settle(i)
	}
	return w
}

// afterExchange lets the speakers exchange ClaimSets, as a change of another address would.
func (w *world) afterExchange() *world {
	for i := range w.size {
		w.exchange(i)
	}
	for steps := w.reactions(); len(steps) > 0; steps = w.reactions() {
		steps[0].do(w)
	}
	return w
}

// edit returns a Table of a node that no other state shares.
func (w *world) edit(i int) *Table {
	t := *w.nodes[i].table
	a := *t.all[theAddress]
	a.entries = slices.Clone(a.entries)
	t.all = map[netip.Addr]*address{theAddress: &a}
	t.ownClaims = maps.Clone(t.ownClaims)
	t.speakers = maps.Clone(t.speakers)
	for name, s := range t.speakers {
		t.speakers[name] = new(*s)
	}
	t.queue = nil
	t.transitions = nil
	if a.tracked {
		t.transitions = []*address{&a}
	}
	w.nodes[i].table = &t
	return &t
}

// elect returns the first node among the best that a speaker sees.
func (w *world) elect(i int) lb.NodeName {
	for _, wanted := range [...]health{working, stale} {
		for j, c := range w.nodes[i].sees[:w.size] {
			if c.health == wanted && !c.drained || j == i && c.health == cutOff && !c.drained {
				return names[j]
			}
		}
	}
	return ""
}

func (w *world) situation(i int) *Situation {
	n := &w.nodes[i]
	owner := w.elect(i)
	s := &Situation{Exists: true, Owner: owner, ServingNode: owner, Announces: owner == names[i], DrainTime: drain}
	s.LinkSuspect = n.health == cutOff || n.resyncing
	s.Isolated = n.health == cutOff
	s.Resyncing = n.resyncing
	s.Nodes = make([]Node, 0, w.size)
	for j, c := range n.sees[:w.size] {
		if j == i && c.health == cutOff { // it cannot tell that from the failure of all others
			c.health = working
		}
		d := Node{Name: names[j], SpeakerUp: c.talks(), Reachable: c.reachable(), Serves: c.serves(), Stale: c.health == stale}
		if c.health == restarting {
			d.StandInUntil = Never
		}
		s.Nodes = append(s.Nodes, d)
	}
	return s
}

// settle runs the rules on a node, and carries out the result.
func (w *world) settle(i int) {
	n := &w.nodes[i]
	n.table.Queue(theAddress)
	n.table.Due(n.now)
	r := n.table.Reconcile(n.now, theAddress, w.situation(i))
	if r.Burst {
		w.sendGratuitous(i)
	}
	w.askAll()
	if n.table.MustSend(n.now) {
		w.exchange(i)
	}
}

func (w *world) answer(i int) lb.Announcement {
	if t := w.nodes[i].table; t != nil && w.nodes[i].talks() {
		return t.all[theAddress].answer
	}
	return lb.Announcement{}
}

// given returns the node whose MAC address a node gives to clients that ask all nodes, or -1.
func (w *world) given(i int) int {
	switch an := w.answer(i); {
	case !an.Address.IsValid() || an.Role == lb.PreviousOwner:
		return -1
	case an.StandInFor != "":
		return indexOf(an.StandInFor)
	}
	return i
}

func (w *world) askAll() {
	for i := range w.size {
		if j := w.given(i); j >= 0 {
			w.cached |= 1 << j
		}
	}
}

func (w *world) sendGratuitous(i int) {
	to := w.given(i)
	if to < 0 {
		return
	}
	for j := range w.size {
		w.broke = w.broke || j != to && w.cached&(1<<j) != 0 && w.nodes[j].serves()
	}
	w.cached = 1 << to
}

// send leaves out a message that would change nothing.
func (w *world) send(from, to int) {
	if from == to || !w.nodes[from].talks() || !w.nodes[to].talks() {
		return
	}
	s := w.claimSet(from, to)
	waiting := w.underWay[from][to]
	if last := len(waiting) - 1; last >= 0 && waiting[last].Seq == s.Seq && waiting[last].Ack == s.Ack {
		return
	}
	if len(waiting) == w.inFlight {
		waiting = waiting[1:]
	}
	if w.isNews(s, from, to) {
		w.underWay[from][to] = append(slices.Clip(waiting), s)
	}
}

// exchange is what a speaker does after each change of its claims or its node.
func (w *world) exchange(i int) {
	for j := range w.size {
		w.send(i, j)
	}
}

func (w *world) isNews(s *ClaimSet, from, to int) bool {
	if w.nodes[to].missedStart[from] {
		return true
	}
	t := w.nodes[to].table
	heard := t.speakers[names[from]]
	confirmsHold := t.ownClaims[theAddress].Hold != None && s.Ack == t.seq
	return heard == nil || heard.seq != s.Seq || confirmsHold && heard.ack != s.Ack
}

func (w *world) claimSet(from, to int) *ClaimSet {
	s := w.nodes[from].table.ClaimsFor(names[to])
	if w.nodes[to].health == restarting || w.nodes[to].health == dead {
		s.Snapshot = w.nodes[from].table.Snapshot()
	}
	if w.bug != nil {
		w.bug(s)
	}
	return s
}

// hear passes a ClaimSet to a table that no other state shares. Each message names the incarnation
// of its speaker, so the receiver first forgets the previous speaker, as in package ownership.
func (w *world) hear(from, to int, s *ClaimSet) {
	n := &w.nodes[to]
	if n.missedStart[from] {
		n.missedStart[from] = false
		n.table.Forget(names[from])
	}
	n.table.Receive(n.now, names[from], s)
}

// deliver delivers a message, which gets an answer. The Table ignores those that it has overtaken,
// so they are dropped.
func (w *world) deliver(from, to, position int) {
	waiting := w.underWay[from][to]
	w.underWay[from][to] = waiting[position+1:]
	w.edit(to)
	w.hear(from, to, waiting[position])
	if seen := &w.nodes[to].sees[from]; seen.health == restarting { // the new speaker's metadata
		seen.health = working
	}
	w.settle(to)
	w.send(to, from)
}

// toNotice returns what a speaker will see of a node.
func (w *world) toNotice(i, j int) condition {
	n := &w.nodes[i]
	c := w.nodes[j].condition
	if n.health == cutOff && i != j {
		c.health = dead
	}
	if n.health == stale || n.health == cutOff {
		c.drained = n.sees[j].drained
	}
	return c
}

// notice updates what a speaker sees of a node. One that was unreachable counts again only with its
// ClaimSet.
func (w *world) notice(i, j int) {
	n := &w.nodes[i]
	w.edit(i)
	returns := !n.sees[j].reachable() && w.toNotice(i, j).talks()
	n.sees[j] = w.toNotice(i, j)
	for k := range w.size { // one watch brings all drains, in their order
		n.sees[k].drained = w.toNotice(i, k).drained
	}
	if returns {
		w.underWay[j][i] = nil
		w.hear(j, i, w.claimSet(j, i))
	}
	w.settle(i)
	if returns {
		w.send(i, j)
	}
}

// change changes a node. It knows its own health at once.
func (w *world) change(i int, h health) {
	n := &w.nodes[i]
	before := n.condition
	if h == working && !before.hasSpeaker() {
		w.startSpeaker(i)
		return
	}
	n.health = h
	n.sees[i].health = h
	n.resyncing = before.health == cutOff
	if !n.talks() {
		for j := range w.size {
			w.underWay[i][j] = nil
			w.underWay[j][i] = nil
		}
	}
	if !n.hasSpeaker() {
		*n = machine{condition: n.condition}
		return
	}
	w.edit(i)
	w.settle(i)
	w.exchange(i)
}

func (w *world) startSpeaker(i int) {
	n := &w.nodes[i]
	rebooted := n.health == dead
	n.table = New(names[i], 150*time.Millisecond)
	n.now = time.Hour
	for j := range w.size {
		n.sees[j] = w.nodes[j].condition
		w.nodes[j].missedStart[i] = w.nodes[j].health == cutOff
		if j != i && w.nodes[j].talks() {
			w.edit(j).Forget(names[i])
			w.nodes[j].sees[i].health = restarting
			w.settle(j)
			n.table.Receive(n.now, names[j], w.claimSet(j, i))
		}
	}
	n.health = working
	n.sees[i].health = working
	if remembered := n.table.Start(n.now); !remembered && !rebooted {
		for j := range w.size {
			n.table.Assume(n.now, theAddress, names[j], Maybe)
		}
	}
	w.settle(i)
	w.exchange(i)
}

func (w *world) advance(i int, by time.Duration) {
	w.edit(i)
	w.nodes[i].now += by
	w.settle(i)
}
