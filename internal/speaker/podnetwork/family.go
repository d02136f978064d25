package podnetwork

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
)

const (
	// restInterval is the time between two pings while they are answered. An answer is read when
	// the next ping is due, so a fault shows after up to two intervals.
	restInterval = 2 * time.Second
	// patience is longer than restInterval, by which the moments differ at which two nodes notice a
	// common fault.
	patience = 3 * time.Second
	// answerTime is how long a round waits for its answers. The first round is shorter, because a
	// speaker that starts needs a result.
	answerTime      = 250 * time.Millisecond
	firstAnswerTime = 20 * time.Millisecond
	// longestPause limits the pause between two rounds on a node that gets no answers.
	longestPause = 15 * time.Second
)

// phase says what a family waits for.
type phase int

const (
	// pausing waits for the next round.
	pausing phase = iota
	// asking waits for the answers of a round, which has pinged all peers on both of their addresses.
	asking
	// resting waits for the answer of one peer.
	resting
)

// family checks one IP family. It has no clock: the caller calls step when it is due, and adds the
// answers before.
type family struct {
	surveyor
	nodes func() []Node
	// ping and knock send an echo request, and begin a TCP connection.
	ping, knock func(netip.Addr)

	sensor fitness.Sensor
	phase  phase
	due    fitness.Time
	// newsAt is the time of the last answer through the pod network, or of the last change of the
	// evidence.
	newsAt fitness.Time
	found  survey
	// partner is the address that is pinged at rest.
	partner netip.Addr
	// answered has a key for each address that has been asked in this phase.
	answered map[netip.Addr]bool
	// proven has the peers that have answered through the pod network, and have not been away
	// since. After a boot, a peer may lack its own end.
	proven map[peer]bool
}

func newFamily(s surveyor, nodes func() []Node, ping, knock func(netip.Addr)) *family {
	return &family{
		surveyor: s, nodes: nodes, ping: ping, knock: knock, sensor: fitness.Sensor{Patience: patience},
		answered: map[netip.Addr]bool{}, proven: map[peer]bool{},
	}
}

// evidence returns what the answers and the routes show.
func (f *family) evidence() fitness.Evidence {
	answers := f.sensor.Evidence()
	switch {
	case answers == fitness.Silent && f.found.unrouted:
		return fitness.LacksPodRoutes
	case answers == fitness.Unchecked && f.found.routed && len(f.found.peers) == 0:
		return fitness.HasPodRoutes
	}
	return answers
}

func (f *family) addAnswer(from netip.Addr) {
	if _, asked := f.answered[from]; asked {
		f.answered[from] = true
	}
}

func (f *family) step(now fitness.Time) {
	switch {
	case f.phase == asking:
		f.endRound(now)
	case f.phase == resting && f.answered[f.partner]:
		f.rest(now)
	default:
		f.beginRound(now)
	}
}

func (f *family) ask(addr netip.Addr, send func(netip.Addr)) {
	if _, asked := f.answered[addr]; !asked {
		f.answered[addr] = false
	}
	send(addr)
}

// rest follows an answer of the partner. Both families rest until the same moment, so that the
// process wakes only once.
func (f *family) rest(now fitness.Time) {
	f.sensor.Record(true, now)
	f.newsAt = now
	f.phase = resting
	f.due = (now + answerTime + restInterval).Truncate(restInterval)
	clear(f.answered)
	f.ask(f.partner, f.ping)
}

func (f *family) beginRound(now fitness.Time) {
	f.found = f.survey(f.nodes(), f.found.peers)
	maps.DeleteFunc(f.proven, func(p peer, _ bool) bool { return !slices.Contains(f.found.peers, p) })
	clear(f.answered)
	if len(f.found.peers) == 0 {
		f.endRound(now)
		return
	}
	for _, p := range f.found.peers {
		f.ask(p.inside, f.ping)
		f.ask(p.ordinary, f.ping)
		for _, door := range f.found.doors[p] {
			f.ask(door, f.knock)
		}
	}
	wait := answerTime
	if f.due == 0 {
		wait = firstAnswerTime
	}
	f.phase = asking
	f.due = now + wait
}

func (f *family) endRound(now fitness.Time) {
	var reached, missed []peer
	hasAnswered := func(a netip.Addr) bool { return f.answered[a] }
	for _, p := range f.found.peers {
		switch {
		case f.answered[p.inside], slices.ContainsFunc(f.found.doors[p], hasAnswered):
			reached = append(reached, p)
			f.proven[p] = true
		case f.answered[p.ordinary]:
			missed = append(missed, p)
		default:
			delete(f.proven, p)
		}
	}
	if len(reached) > 0 {
		f.partner = reached[0].inside
		f.rest(now)
		return
	}
	before := f.sensor.Evidence()
	f.judge(missed, now)
	if f.sensor.Evidence() != before {
		f.newsAt = now
	}
	f.phase = pausing
	f.due = now + f.pause(now)
}

// judge takes a round in which no peer has answered through the pod network. The missed peers have
// answered on their ordinary addresses.
func (f *family) judge(missed []peer, now fitness.Time) {
	evidence := f.sensor.Evidence()
	neverWorked := evidence == fitness.Unchecked || evidence == fitness.Silent
	// One peer that has never answered may have a firewall, or no pod network yet.
	peersAgree := len(missed) > 1 || len(missed) == 1 && f.proven[missed[0]]
	notStarted := f.found.unrouted && (len(missed) > 0 || !f.found.joined)
	// Without a peer that is up, nothing shows any more which end has failed.
	blameIsStale := evidence == fitness.Failed && len(missed) == 0 && !f.found.anyReady
	switch {
	case peersAgree, neverWorked && notStarted:
		f.sensor.Record(false, now)
	case neverWorked, len(f.found.peers) == 0, blameIsStale:
		f.sensor = fitness.Sensor{Patience: patience}
	}
}

// pause grows with the time for which nothing has happened.
func (f *family) pause(now fitness.Time) time.Duration {
	limit := longestPause
	if f.sensor.Evidence().IsGood() {
		limit = restInterval
	}
	return min(max((now-f.newsAt)/20, answerTime), limit)
}
