package neighbors

import (
	"cmp"
	"net/netip"
	"slices"
	"time"
)

const (
	// decisive is how many rounds a failed node leaves unanswered while another node answers. With a tenth of all packets lost, that
	// happens to a working node once in ten million times.
	decisive = 10
	// decisiveInPair is the same in a network of two nodes, where no third node can answer. When the switch fails for a moment, each
	// of the two would take the addresses of the other one, so this takes longer.
	decisiveInPair = 5 * decisive
	// checkRounds is for how many rounds a suspected node gets a request in every round.
	checkRounds = 2 * decisive
	// spotCheck is after how many rounds one of the nodes that this speaker does not watch gets a request. The speakers that watch it may
	// have failed together with it.
	spotCheck = 5
	// This node is cut off from a network if the nodes there do not answer for cutOffTime and cutOffRounds.
	cutOffTime   = 300 * time.Millisecond
	cutOffRounds = 3
	// returnTime is how long a node that answers again still counts as failed. During this time its speaker learns that others have
	// taken its addresses.
	returnTime = 3 * time.Second
	// confirmTime is how long gossip may take to notice that a node has failed. If gossip still has the node then, the node works, and
	// only pings to it get lost, for example because of a new firewall rule.
	confirmTime = 6 * time.Second
	// interruption is how long a working node may be silent, for example a virtual machine while a snapshot is taken. A longer silence is
	// a failure, even if gossip did not notice it.
	interruption = time.Second
	// After a wrong failure, a node may be silent for an interruption before it fails again. Otherwise it would lose its addresses at
	// each snapshot. This tolerance lasts for firstDoubt. Each further wrong failure doubles that time, up to longestDoubt.
	firstDoubt   = time.Minute
	longestDoubt = time.Hour
	// hostInterval is the time between two requests to a host while the nodes answer.
	hostInterval = 5 * time.Second
	// suspectInterval limits how often the other speakers are asked to check a node that leaves only some requests unanswered. After lastCall
	// unanswered requests in a row, the speakers are asked anyway. They need time to refute the suspicion before the node fails.
	suspectInterval = time.Second
	lastCall        = decisive / 2
)

// networks are the networks of this node, without host bits.
type networks map[netip.Prefix]*network

// pings returns whether the node with this address has ever answered, and whether it still does.
func (ns networks) pings(a netip.Addr) (answered, answers bool) {
	for _, n := range ns {
		if o := n.nodes[a]; o != nil && !o.answered.IsZero() {
			answered, answers = true, answers || !o.failed && o.unanswered < cutOffRounds
		}
	}
	return answered, answers
}

// lastAnswerOutside returns when a node in another network last answered, or the given time if that is later.
func (ns networks) lastAnswerOutside(network netip.Prefix, last time.Time) time.Time {
	for key, n := range ns {
		for _, o := range n.nodes {
			if key != network && !o.Host && o.answered.After(last) {
				last = o.answered
			}
		}
	}
	return last
}

// haveNobodyBehind reports whether no node or host is left that could answer through the port. The link may get its addresses only some time
// after its carrier.
func (ns networks) haveNobodyBehind(p *port) bool {
	watched := func(a netip.Prefix) bool { return ns[a.Masked()] != nil }
	return len(p.addrs) > 0 && !slices.ContainsFunc(p.addrs, watched)
}

// network is what this speaker knows about the nodes in one network. It has no clock and sends nothing.
type network struct {
	nodes map[netip.Addr]*node
	// unwatched are the nodes that take turns. The first one is next.
	unwatched []netip.Addr
	// round counts the rounds.
	round int
	// suspects means that a node is suspected.
	suspects bool
	// detects means that nodes can fail. Otherwise, only gossip notices that.
	detects bool
	// quiet means that no node answered in the last round. All nodes get a request in the next one.
	quiet  bool
	cutOff bool
	// interrupted is when this node was last interrupted: no node answered although all got a request, or this process did not run.
	interrupted time.Time
	// alone is the end of the last round in which all nodes were silent. See isolation.go.
	alone time.Time
}

// node is what this speaker knows about another node or a host.
type node struct {
	Node
	// answered is the time of the last answer. It is zero if the node has never answered.
	answered time.Time
	// asked is the time of the last request, and silent that of the first request after the last answer.
	asked, silent time.Time
	// unanswered counts the requests since the last answer, and missed those of them that show a failure, because another node answered.
	unanswered, missed int
	suspicion
	isolation
	// failed means that the node counts as failed. failedAt is when it failed, and returned when it answered again, or zero.
	failed             bool
	failedAt, returned time.Time
	doubt              doubt
}

// suspicion is what the speakers have told each other about a node that does not answer.
type suspicion struct {
	// checks is for how many more rounds the node gets a request in every round, because a speaker suspects it.
	checks int
	// alerted is when the speakers were last asked to check the node, by this speaker or by another one.
	alerted time.Time
	// reported means that this speaker has asked the others since the last answer. refuted means that the node answers one of them.
	reported, refuted bool
	// refute tells the speakers that suspect the node that it answers.
	refute []func()
}

// doubt is the time after a wrong failure in which a node may be silent for an interruption.
type doubt struct {
	until  time.Time
	length time.Duration
}

// event is a change of a node.
type event struct {
	addr netip.Addr
	kind eventKind
	// wasFalse means that the node had not really failed.
	wasFalse bool
}

type eventKind int

const (
	// suspected: the node did not answer, and the other speakers should check it.
	suspected eventKind = iota + 1
	// failed: the node has failed.
	failed
	// returned: the node answers again, but still counts as failed.
	returned
	// restored: the node no longer counts as failed, or as reconnected.
	restored
	// reconnected: gossip has lost the node while all nodes were silent, and it answers again. It no longer counts as failed.
	reconnected
)

// set replaces the nodes.
func (n *network) set(nodes []Node) {
	before := n.nodes
	n.nodes, n.unwatched = map[netip.Addr]*node{}, nil
	for _, o := range nodes {
		if n.nodes[o.Addr] = before[o.Addr]; before[o.Addr] == nil {
			n.nodes[o.Addr] = &node{}
		}
		n.nodes[o.Addr].setSpeakerGone(o.SpeakerGone)
		n.nodes[o.Addr].Node = o
		if !o.Watched && !o.Host {
			n.unwatched = append(n.unwatched, o.Addr)
		}
	}
	for a, o := range before {
		if o.Host && n.cutOff && len(nodes) > 0 && n.nodes[a] == nil { // the kernel has forgotten the host, because it does not answer
			n.nodes[a] = o
		}
	}
}

// next begins a round and returns who gets a request: all nodes that are new, watched, suspected or failed. From time to time, one of the
// other nodes gets a request as well. While a node is suspected, that happens in every round: an answer shows that the link of this node works.
// If no node answered in the last round, all get a request that have ever answered.
func (n *network) next(now time.Time) []netip.Addr {
	var out []netip.Addr
	var turn netip.Addr
	if n.round++; len(n.unwatched) > 0 && (n.suspects || n.round%spotCheck == 0) {
		turn, n.unwatched = n.unwatched[0], append(n.unwatched[1:], n.unwatched[0])
	}
	for a, o := range n.nodes {
		due := o.asked.IsZero() || o.Watched || o.checks > 0 || o.failed || a == turn || o.Host && now.Sub(o.asked) >= hostInterval
		if !due && (!n.quiet || o.answered.IsZero()) {
			continue
		}
		if o.asked = now; o.silent.IsZero() {
			o.silent = now
		}
		out = append(out, a)
	}
	return out
}

// isAnswered reports whether all requests of a round have been answered.
func (n *network) isAnswered(began time.Time) bool {
	for _, o := range n.nodes {
		if o.asked.Equal(began) && o.answered.Before(began) {
			return false
		}
	}
	return true
}

// isQuiet reports whether no node answered in a round, although a node that usually answers got a request.
func (n *network) isQuiet(began time.Time) bool {
	expected := false
	for _, o := range n.nodes {
		if !o.answered.Before(began) {
			return false
		}
		expected = expected || o.asked.Equal(began) && !o.answered.IsZero() && !o.failed && !o.refuted
	}
	return expected
}

// answer records an answer.
func (o *node) answer(now time.Time) {
	o.answered, o.silent = now, time.Time{}
	o.unanswered, o.missed, o.checks = 0, 0, 0
	for _, refute := range o.refute {
		refute()
	}
	o.reported, o.refuted, o.refute = false, false, nil
}

// failedSince returns when a node stopped answering. This speaker may not have pinged it for seconds before another speaker suspected
// it. That speaker pings it once in each interval, so the last answer is no older than that.
func (o *node) failedSince(interval time.Duration) time.Time {
	if earliest := o.silent.Add(-interval); earliest.After(o.answered) {
		return earliest
	}
	return o.answered
}

// evaluate evaluates the round that began at the given time. It returns what has changed, and whether the next round has to follow
// immediately. If this process was late, missing answers do not count: they may not have been read yet. heard returns when this node last
// heard from another one outside of this network.
func (n *network) evaluate(began, now time.Time, late bool, heard func() time.Time) (events []event, urgent bool) {
	wasQuiet, working := n.quiet, 0
	for _, o := range n.nodes {
		if !o.failed && !o.Host {
			working++
		}
	}
	if n.quiet = n.isQuiet(began); n.quiet && wasQuiet || late {
		n.interrupted = now
	}
	n.suspects = false
	for a, o := range n.nodes {
		if o.Host {
			o.evaluateHost(began, late, n.quiet)
			continue
		}
		pair := working == 0 || working == 1 && !o.failed // there is no third node that could answer
		if o.asked.Equal(began) && !late {
			o.count(began, (n.detects || o.SpeakerGone) && !o.refuted && (!n.quiet || o.SpeakerGone || pair))
		}
		before := o.doubt
		kind := o.update(began, now, pair && !o.SpeakerGone)
		if kind = cmp.Or(o.reconnect(began, n.alone), kind); kind != 0 {
			events = append(events, event{a, kind, o.doubt != before})
		}
		n.suspects = n.suspects || !o.failed && o.checks > 0
	}
	n.cutOff = n.isCutOff(now, heard)
	n.checkAlone(now)
	return events, n.suspects || n.quiet && !wasQuiet || n.mayReconnect(now)
}

// count counts the request of this round if it got no answer. conclusive means that the missing answer counts towards a failure of the node.
func (o *node) count(began time.Time, conclusive bool) {
	if o.checks = max(0, o.checks-1); o.checks == 0 {
		o.refute = nil
	}
	if o.answered.IsZero() || !o.answered.Before(began) {
		return
	}
	o.unanswered++
	if conclusive {
		o.missed++
		o.checks = checkRounds
	}
}

// evaluateHost ignores a host from now on if it does not answer while nodes do. It may have been switched off.
func (o *node) evaluateHost(began time.Time, late, quiet bool) {
	if !o.asked.Equal(began) || late {
		return
	}
	if o.count(began, false); o.unanswered > 0 && !quiet {
		o.answered, o.silent, o.unanswered = time.Time{}, time.Time{}, 0
	}
}

// update updates the state of the node after a round, and returns what has changed, or 0. pair means that there is no third node that works.
func (o *node) update(began, now time.Time, pair bool) eventKind {
	answers, enough := !o.answered.Before(began), decisive
	if pair {
		enough = decisiveInPair
	}
	interrupted := now.Before(o.doubt.until) && !o.SpeakerGone && now.Sub(o.answered) < interruption
	switch {
	case !o.failed && o.missed >= enough && !interrupted:
		o.failed, o.failedAt, o.returned = true, now, time.Time{}
		return failed
	case !o.failed && o.missed > 0 && (now.Sub(o.alerted) >= suspectInterval || o.missed == lastCall && o.refute == nil):
		o.alerted, o.reported = now, true
		return suspected
	case o.failed && answers && pair: // each node took the addresses of the other one, and has to give them back
		o.failed = false
		if now.Sub(o.failedAt) < interruption {
			o.doubt.start(now)
		}
		return restored
	case o.failed && answers && o.returned.IsZero():
		if o.returned = now; !o.SpeakerGone && now.Sub(o.failedAt) < interruption {
			o.doubt.start(now)
		}
		return returned
	case o.failed && !answers && !o.SpeakerGone && o.returned.IsZero() && now.Sub(o.failedAt) >= confirmTime: // gossip still has the node
		o.doubt.start(now)
		o.failed, o.answered, o.silent = false, time.Time{}, time.Time{}
		o.unanswered, o.missed, o.checks = 0, 0, 0
		return restored
	case o.failed && !o.returned.IsZero() && o.missed >= enough: // it has failed again
		o.failedAt, o.returned = now, time.Time{}
	case o.failed && !o.returned.IsZero() && now.Sub(o.returned) >= returnTime:
		o.failed = false
		return restored
	}
	return 0
}

// start begins a doubt, which lasts longer each time.
func (d *doubt) start(now time.Time) {
	d.length = min(max(2*d.length, firstDoubt), longestDoubt)
	d.until = now.Add(d.length)
}
