package neighbors

import (
	"cmp"
	"net/netip"
	"slices"
	"time"
)

const (
	// decisive is the failure threshold: a node counts as failed if it misses this many rounds in a row while another node answers.
	// With 10% packet loss, a working node misses that many rounds once in ten million checks.
	decisive = 10
	// decisiveInPair replaces [decisive] in a network of two nodes, where no third node can answer. It is larger, so that
	// the two nodes do not take each other's addresses when the switch fails for a moment.
	decisiveInPair = 5 * decisive
	// decisiveOnBond replaces [decisive] for a node with a bond, because a bond may drop packets for 100 ms or more when one of its ports fails.
	decisiveOnBond = 5 * decisive
	// checkRounds is the number of consecutive rounds in which a suspected node gets a request.
	checkRounds = 2 * decisive
	// spotCheck is the number of rounds between two requests to nodes that this speaker does not watch. These requests
	// are needed because a node and its watchers may fail together.
	spotCheck = 5
	// This node is cut off from a network if the nodes there are silent for at least cutOffTime and at least cutOffRounds requests.
	cutOffTime   = 300 * time.Millisecond
	cutOffRounds = 3
	// returnTime is how long a node still counts as failed after it answers again. During this time, the node's
	// speaker learns that other nodes have taken its addresses.
	returnTime = 3 * time.Second
	// confirmTime is how long gossip may take to notice that a node has failed. If gossip still lists the node after
	// that time, the node works. Only the pings are lost, for example because of a new firewall rule.
	confirmTime = 6 * time.Second
	// interruption is the longest time for which a working node may be silent, for example during a snapshot of its
	// virtual machine. A longer silence is a failure, even if gossip did not notice it.
	interruption = time.Second
	// After a false failure, a node counts as failed again only if its silence is longer than [interruption]. Without this tolerance, the node
	// would lose its addresses at each snapshot. The tolerance lasts for firstDoubt. Each further false failure doubles that time, up to longestDoubt.
	firstDoubt   = time.Minute
	longestDoubt = time.Hour
	// hostInterval is the time between two requests to a host while the nodes answer.
	hostInterval = 5 * time.Second
	// suspectInterval limits how often this speaker asks the others to check a node that misses only some requests. When the node has missed
	// lastCall requests in a row, this speaker ignores the limit. The others then have time to refute the suspicion before the node counts as failed.
	suspectInterval = time.Second
	lastCall        = decisive / 2
)

// networks are the networks of this node, without host bits.
type networks map[netip.Prefix]*network

// pings reports whether the node with this address has ever answered, and whether it still does.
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

// haveNobodyBehind reports whether the port's networks have no node or host that could answer. It returns false while
// the link has no address, because addresses may appear some time after the carrier.
func (ns networks) haveNobodyBehind(p *port) bool {
	watched := func(a netip.Prefix) bool { return ns[a.Masked()] != nil }
	return len(p.addrs) > 0 && !slices.ContainsFunc(p.addrs, watched)
}

// network holds what this speaker knows about the nodes in one network. It has no clock and sends nothing.
type network struct {
	nodes map[netip.Addr]*node
	// unwatched lists the nodes that get requests one after another, in different rounds. The first node in the list is next.
	unwatched []netip.Addr
	// round counts the rounds.
	round int
	// suspects is true while at least one node is suspected.
	suspects bool
	// detects is true if pings detect failed nodes. Otherwise, only gossip detects them.
	detects bool
	// quiet means that no node answered in the last round. All nodes get a request in the next round.
	quiet  bool
	cutOff bool
	// interrupted is the time of the last interruption: no node answered although all nodes got a request, or this process did not run.
	interrupted time.Time
	// alone is the end time of the last round in which all nodes were silent. See isolation.go.
	alone time.Time
}

// node holds what this speaker knows about another node or a host.
type node struct {
	Node
	// answered is the time of the last answer. It is zero if the node has never answered.
	answered time.Time
	// asked is the time of the last request. "silent" is the time of the first request after the last answer.
	asked, silent time.Time
	// unanswered counts the requests since the last answer. "missed" counts only the requests that indicate a failure,
	// usually because another node answered in the same round.
	unanswered, missed int
	suspicion
	isolation
	// failed means that the node counts as failed. failedAt is the time of the failure.
	// "returned" is the time of the first answer after the failure, or zero.
	failed             bool
	failedAt, returned time.Time
	doubt              doubt
}

// suspicion holds what the speakers have told each other about a node that does not answer.
type suspicion struct {
	// checks is the number of remaining rounds in which the node gets a request, because a speaker suspects it.
	checks int
	// alerted is the last time that any speaker asked the others to check the node.
	alerted time.Time
	// reported means that this speaker has requested a check since the last answer. "refuted" means that the node answers another speaker.
	reported, refuted bool
	// refute holds one function for each speaker that suspects the node. The function tells that speaker that the node answers.
	refute []func()
}

// doubt is the period after a false failure. During this period, a silence shorter than [interruption] does not count as a failure.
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
	// restored has two uses. Usually it means that the node no longer counts as failed. It is also sent when a node stops counting as
	// reconnected, because gossip did not find its speaker again within rejoinTime.
	restored
	// reconnected: gossip lost the node while all nodes were silent, and the node now answers again. It no longer counts as failed.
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
		if o.Host && n.cutOff && len(nodes) > 0 && n.nodes[a] == nil { // the kernel has forgotten the host, which no longer answers
			n.nodes[a] = o
		}
	}
}

// next begins a round and returns the addresses to ping: all nodes that are new, watched, suspected or failed. From time to time, one unwatched
// node gets a request as well. While a node is suspected, every round includes an unwatched node: its answer shows that the local link works.
// If no node answered in the last round, every node that has ever answered gets a request.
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

// failedSince estimates when a node stopped answering. If this speaker does not watch the node, the last answer may be seconds old. But the
// node's watchers ping it in each interval, so it still worked about one interval before this speaker's first unanswered request.
func (o *node) failedSince(interval time.Duration) time.Time {
	if earliest := o.silent.Add(-interval); earliest.After(o.answered) {
		return earliest
	}
	return o.answered
}

// evaluate evaluates the round that began at the given time. It returns what has changed, and whether the next round has to follow
// immediately. If this process was late, missing answers do not count: they may not have been read yet. heard() returns when this node last
// heard from another node by gossip or in another network.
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

// count counts this round's request if the request got no answer. If conclusive is true, the missing answer counts towards a failure of the node.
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

// evaluateHost resets a host to "never answered" if it is silent while others answer, because the host may have been switched off.
func (o *node) evaluateHost(began time.Time, late, quiet bool) {
	if !o.asked.Equal(began) || late {
		return
	}
	if o.count(began, false); o.unanswered > 0 && !quiet {
		o.answered, o.silent, o.unanswered = time.Time{}, time.Time{}, 0
	}
}

// update sets the state of the node after a round, and returns what has changed, or 0. The argument "pair" is true if no working third node exists.
func (o *node) update(began, now time.Time, pair bool) eventKind {
	answers, enough := !o.answered.Before(began), decisive
	if pair {
		enough = decisiveInPair
	} else if o.Bonded && !o.SpeakerGone {
		enough = decisiveOnBond
	}
	interrupted := now.Before(o.doubt.until) && !o.SpeakerGone && now.Sub(o.answered) < interruption
	switch {
	case !o.failed && o.missed >= enough && !interrupted:
		o.failed, o.failedAt, o.returned = true, now, time.Time{}
		return failed
	case !o.failed && o.missed > 0 && (now.Sub(o.alerted) >= suspectInterval || o.missed == lastCall && o.refute == nil):
		o.alerted, o.reported = now, true
		return suspected
	case o.failed && answers && pair: // both nodes took each other's addresses, and have to give them back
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
	case o.failed && !answers && !o.SpeakerGone && o.returned.IsZero() && now.Sub(o.failedAt) >= confirmTime: // gossip still lists the node
		o.doubt.start(now)
		o.failed, o.answered, o.silent = false, time.Time{}, time.Time{}
		o.unanswered, o.missed, o.checks = 0, 0, 0
		return restored
	case o.failed && !o.returned.IsZero() && o.missed >= enough: // the node has failed again
		o.failedAt, o.returned = now, time.Time{}
	case o.failed && !o.returned.IsZero() && now.Sub(o.returned) >= returnTime:
		o.failed = false
		return restored
	}
	return 0
}

// start begins a period of doubt. Each period is twice as long as the previous period, up to longestDoubt.
func (d *doubt) start(now time.Time) {
	d.length = min(max(2*d.length, firstDoubt), longestDoubt)
	d.until = now.Add(d.length)
}
