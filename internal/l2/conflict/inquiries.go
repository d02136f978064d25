package conflict

import (
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

const (
	// An inquiry sends each query up to queryRounds times, and ends answerTime after the last one.
	// RFC 5227 waits for seconds, but a new Service must not.
	queryRounds = 3
	queryPause  = 50 * time.Millisecond
	answerTime  = 60 * time.Millisecond
	// lateTime is how long answers still count after an inquiry. Machines that save power on a
	// wireless network need several beacons.
	lateTime = 2 * time.Second
	// sendTime is how long a round may wait. After that, the inquiry ends without a result.
	sendTime = time.Minute
)

// An inquiry finds out which machines use some addresses. Only one runs at a time. Its queries may
// wait for the budget of their link, so its times count from the event [Asked].
type inquiry struct {
	// id is that of the controller's request, or 0 if the inquiry is about suspects.
	id uint64
	// pace says how urgent the queries are. It drops from Prompt to Measured when an unknown
	// machine answers for a single Service.
	pace lb.Pace
	// addresses are those that the inquiry is about. They never change.
	addresses []netip.Addr
	// questions has one element for each address and link. Those for control addresses are added
	// later.
	questions []*question
	// controls maps the control addresses to their nodes, and a decoy to "". They are added when an
	// unknown machine answers.
	controls map[netip.Addr]lb.NodeName
	// samples holds one query for each link and IP family that has controls, so they are added only
	// once.
	samples []lb.Query
	// sending holds the questions of the round that has not left the node yet, or is nil.
	sending []*question
	// roundBegan is when the last round was handed out. The inquiry is abandoned if the round has
	// not left after the sendTime.
	roundBegan Time
	// askedAt is the time at which the last round left the node.
	askedAt Time
	// ended means that the inquiry has its result. A late answer of an unknown machine may reopen
	// it.
	ended bool
}

// question is a query with its state.
type question struct {
	// Query names the address, and the link on which to ask.
	lb.Query
	// sent counts how often the query has left the node, up to queryRounds.
	sent int
	// next is the earliest time to repeat the query.
	next Time
	// answers holds up to two unknown and two known machines: a proxy and nodes may answer besides
	// the real user.
	answers []Sighting
}

// runInquiries continues the inquiry, or begins the most urgent one. A new Service does not wait
// for an inquiry about suspects, which begins again later.
func (d *Detector) runInquiries() {
	request := d.probes.waiting
	running := d.inquiry != nil && !d.inquiry.ended
	suspectsGoFirst := running && d.inquiry.id == 0 && request.Pace == lb.AtRest
	switch {
	case request.ID != 0 && !suspectsGoFirst:
		d.beginRequest()
	case !running:
		d.askAboutSuspects()
	}
	q := d.inquiry
	if q == nil {
		return
	}
	lateAnswersEnd := q.askedAt + answerTime + lateTime
	switch {
	case !q.ended:
		next := d.inquire(q)
		d.due = min(d.due, next)
	case d.now < lateAnswersEnd:
		d.wakeAt(lateAnswersEnd)
	default:
		d.setInquiry(nil)
	}
}

func (d *Detector) setInquiry(q *inquiry) {
	d.inquiry = q
	d.relisten = true
}

func (d *Detector) beginInquiry(id uint64, pace lb.Pace, addresses []netip.Addr) {
	q := &inquiry{id: id, pace: pace, addresses: addresses, controls: map[netip.Addr]lb.NodeName{}}
	for _, a := range addresses {
		for _, query := range d.queriesFor(a, id == 0) {
			q.add(query)
		}
	}
	d.setInquiry(q)
}

// queriesFor returns a query for each working link on which another machine may have an address.
func (d *Detector) queriesFor(a netip.Addr, inUse bool) (out []lb.Query) {
	for _, name := range d.cluster.ProbeLinks(a) {
		if d.cluster.CanAsk(a, name) {
			out = append(out, lb.Query{Address: a, Link: name, InUse: inUse})
		}
	}
	return out
}

// add adds a question, unless the inquiry has it.
func (q *inquiry) add(query lb.Query) {
	if q.find(query.Address, query.Link) == nil {
		q.questions = append(q.questions, &question{Query: query})
	}
}

func (q *inquiry) find(a netip.Addr, link string) *question {
	for _, o := range q.questions {
		if o.Address == a && o.Link == link {
			return o
		}
	}
	return nil
}

// heard reports whether the machine of a sighting has answered for its address.
func (q *inquiry) heard(s Sighting) bool {
	o := q.find(s.Address, s.Link)
	return o != nil && slices.ContainsFunc(o.answers, func(a Sighting) bool { return a.MAC == s.MAC })
}

// hasAnswerOf reports whether the result of an inquiry depends on what a machine is. The inquiry
// may be nil.
func (q *inquiry) hasAnswerOf(mac lb.MAC) bool {
	isOfMachine := func(s Sighting) bool { return s.MAC == mac }
	return q != nil && slices.ContainsFunc(q.questions, func(o *question) bool { return slices.ContainsFunc(o.answers, isOfMachine) })
}

// inquire sends the queries that are due, or ends the inquiry. It returns the time of the next step
// of the inquiry.
func (d *Detector) inquire(q *inquiry) Time {
	for _, o := range q.questions {
		if !d.cluster.CanAsk(o.Address, o.Link) {
			d.abandon(q, o.Link)
			return d.now
		}
	}
	if q.sending != nil && d.now < q.roundBegan+sendTime {
		return q.roundBegan + sendTime
	}
	if q.sending != nil {
		d.abandon(q, q.sending[0].Link)
		return d.now
	}
	due, next := d.openQuestions(q)
	switch {
	case due != nil:
		d.beginRound(q, due)
		return d.now + sendTime
	case next != Never:
		return next
	case d.now < q.askedAt+answerTime:
		return q.askedAt + answerTime
	}
	q.ended = true
	if q.id != 0 {
		d.answerRequest(q)
	} else {
		d.judgeSuspects(q)
	}
	return d.now
}

// openQuestions returns the questions that have to be sent now, and the first time at which another
// one has to be sent.
func (d *Detector) openQuestions(q *inquiry) (due []*question, next Time) {
	next = Never
	for _, o := range q.questions {
		switch {
		case d.isSettled(q, o):
		case d.now < o.next:
			next = min(next, o.next)
		default:
			due = append(due, o)
		}
	}
	return due, next
}

// isSettled reports whether another query could not change the result. Only a stranger settles an
// address of the inquiry: next to a node or a proxy, its answer may have been lost.
func (d *Detector) isSettled(q *inquiry, o *question) bool {
	node, isControl := q.controls[o.Address]
	switch {
	case o.sent == queryRounds:
		return true
	case !isControl:
		return slices.ContainsFunc(o.answers, d.isUnknown)
	case node == "": // a decoy
		return len(o.answers) > 0
	}
	return slices.ContainsFunc(o.answers, func(s Sighting) bool {
		_, proxy := d.machineOf(s)
		return !proxy
	})
}

func (d *Detector) beginRound(q *inquiry, questions []*question) {
	q.sending = questions
	q.roundBegan = d.now
	d.round++
	round := &lb.Round{ID: d.round, Pace: q.pace, Newcomers: d.probes.newcomers}
	for _, o := range questions {
		round.Queries = append(round.Queries, o.Query)
	}
	d.out.Round = round
}

func (e Asked) apply(d *Detector) {
	q := d.inquiry
	if q == nil || q.sending == nil || uint64(e) != d.round {
		return
	}
	for _, o := range q.sending {
		o.sent++
		o.next = d.now + queryPause
	}
	q.sending = nil
	q.askedAt = d.now
	d.due = d.now
}

// abandon ends an inquiry whose queries may not have reached anybody. That is no silence, so there
// is no result.
func (d *Detector) abandon(q *inquiry, link string) {
	d.endRequest(q.id)
	d.note("cannot send probes", link)
	d.setInquiry(nil)
}

// hear records an answer to an inquiry.
func (d *Detector) hear(q *inquiry, s Sighting) {
	node, isControl := q.controls[s.Address]
	if isControl {
		d.identify(s.MAC, node)
	}
	o := q.find(s.Address, s.Link)
	if o == nil || !d.isNews(o, s) {
		return
	}
	o.answers = append(o.answers, s)
	if isControl {
		return
	}
	if d.isUnknown(s) {
		d.askWhoAnswers(q, o.Query)
	}
	if q.ended && q.id != 0 {
		d.answerRequest(q)
	}
}

// isNews reports whether a question has room for an answer, and does not have it yet.
func (d *Detector) isNews(o *question, s Sighting) bool {
	unknown := d.isUnknown(s)
	alike := 0
	for _, other := range o.answers {
		if other.MAC == s.MAC {
			return false
		}
		if d.isUnknown(other) == unknown {
			alike++
		}
	}
	return alike < 2
}
