package ownership

import (
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// An inquiry finds out which machines use some addresses. If an unknown machine answers, it also asks for addresses whose owners are known, to find
// out what that machine is: a machine that answers for the address of a node is that node, unless it answers for a decoy, too. Only one inquiry
// runs at a time. Its queries may wait for the budget of their link, so its times count from the event [Asked].

const (
	// An inquiry sends each query up to queryRounds times, and ends answerTime after the last one. RFC 5227 waits for seconds, but a new Service must not.
	queryRounds = 3
	queryPause  = 50 * time.Millisecond
	answerTime  = 60 * time.Millisecond
	// lateTime is how long answers still count after an inquiry. Machines that save power on a wireless network need several beacons.
	lateTime = 2 * time.Second
	// sendTime is how long a round may wait. After that, the inquiry ends without a result.
	sendTime = time.Minute
	// If a request is not answered after firstProgress, the speaker reports that it works on it, and again after each progressPause.
	firstProgress = 500 * time.Millisecond
	progressPause = 2 * time.Second
	// identityTime is how long this speaker remembers what a machine is. maxIdentities limits these machines.
	identityTime  = 5 * time.Minute
	maxIdentities = 1024
	// maxStrangers limits the nodes with unknown MAC addresses that an inquiry asks for.
	maxStrangers = 64
	// maxNewcomers limits [lb.Round.Newcomers].
	maxNewcomers = 64
)

// Probe is a request of the controller. It replaces the previous one.
type Probe lb.ProbeRequest

// Asked is the ID of a round whose queries have all left the node.
type Asked uint64

type inquiry struct {
	// id is that of the controller's request, or 0.
	id        uint64
	pace      lb.Pace
	addresses []netip.Addr
	// owners maps the further addresses to their nodes. A decoy has none.
	owners    map[netip.Addr]lb.NodeName
	questions []*question
	// identifies holds a query for each link and family on which the inquiry asks for further addresses.
	identifies []lb.Query
	// sending holds the questions of the round that has not left the node yet. It began at roundBegan.
	sending    []*question
	roundBegan Time
	// began is the time of the start, and askedAt the time at which the last round left the node.
	began, askedAt Time
	ended          bool
}

// question is a query with its state.
type question struct {
	lb.Query
	sent int
	next Time
	// answers holds up to two unknown and two known machines: a proxy and nodes may answer besides the real user.
	answers []Sighting
}

// identity is what an inquiry has found out about a machine. If node is empty, the machine is a proxy.
type identity struct {
	node  lb.NodeName
	until Time
}

func (e Probe) apply(m *Machine) {
	c := &m.conflicts
	c.request, c.due = e, m.now
	c.pending, c.progressAt = lb.ProbeProgress{ID: e.ID}, m.now+firstProgress
	if e.Pace == lb.AtRest {
		c.progressAt = m.now + progressPause
	}
}

func (e Asked) apply(m *Machine) {
	q := m.conflicts.inquiry
	if q == nil || q.sending == nil || uint64(e) != m.conflicts.round {
		return
	}
	for _, o := range q.sending {
		o.sent, o.next = o.sent+1, m.now+queryPause
	}
	q.sending, q.askedAt, m.conflicts.due = nil, m.now, m.now
}

// beginRequest begins the inquiry for a request, unless this node could not hear the answers for one of the addresses. The controller then asks
// another speaker.
func (m *Machine) beginRequest(r Probe) {
	c := &m.conflicts
	if slices.ContainsFunc(r.Addresses, func(a netip.Addr) bool { return len(m.queriesFor(a, false)) == 0 }) {
		m.endRequest(r.ID)
		return
	}
	switch {
	case r.Pace == lb.AtRest:
	case r.Pace == lb.Measured: // the search for the addresses of a Service goes on
		all := slices.Concat(c.newcomers, r.Addresses)
		c.newcomers = all[max(0, len(all)-maxNewcomers):]
	case len(r.Addresses) <= lb.SingleService:
		c.newcomers = r.Addresses
	default:
		c.newcomers = nil
	}
	m.beginInquiry(r.ID, r.Pace, r.Addresses)
}

// endRequest stops the reports of progress for a request.
func (m *Machine) endRequest(id uint64) {
	if m.conflicts.pending.ID == id {
		m.conflicts.pending = lb.ProbeProgress{}
	}
}

// reportProgress keeps the controller from giving up on a request that takes long.
func (m *Machine) reportProgress() {
	c := &m.conflicts
	if c.pending.ID == 0 || !c.reached(m.now, c.progressAt) {
		return
	}
	c.pending.Count++
	c.progressAt = m.now + progressPause
	c.due = min(c.due, c.progressAt)
	c.result.Progress, m.out.StatusChanged = c.pending, true
}

func (m *Machine) beginInquiry(id uint64, pace lb.Pace, addresses []netip.Addr) {
	q := &inquiry{id: id, pace: pace, addresses: addresses, owners: map[netip.Addr]lb.NodeName{}, began: m.now}
	for _, a := range addresses {
		for _, query := range m.queriesFor(a, id == 0) {
			q.add(query)
		}
	}
	m.conflicts.inquiry, m.conflicts.relisten = q, true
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

// askWhoAnswers adds the questions that show what the machine is that has answered a query.
func (m *Machine) askWhoAnswers(q *inquiry, sample lb.Query) {
	alike := func(o lb.Query) bool { return o.Link == sample.Link && o.Address.Is4() == sample.Address.Is4() }
	if slices.ContainsFunc(q.identifies, alike) {
		return
	}
	q.identifies = append(q.identifies, sample)
	m.askForDecoys(q, sample)
	m.askForNodes(q, sample)
	if q.pace == lb.Prompt && len(q.addresses) <= lb.SingleService {
		q.pace = lb.Measured
	}
	q.ended, m.conflicts.relisten, m.conflicts.due = false, true, m.now
}

// queriesFor returns a query for each working link on which another machine may have an address.
func (m *Machine) queriesFor(a netip.Addr, inUse bool) (out []lb.Query) {
	for _, name := range m.planner.ProbeLinks(a) {
		if m.canAsk(a, name) {
			out = append(out, lb.Query{Address: a, Link: name, InUse: inUse})
		}
	}
	return out
}

// unusedIPv4 is an address for documentation (RFC 5737). A router with proxy ARP and a default route answers for it.
var unusedIPv4 = netip.AddrFrom4([4]byte{203, 0, 113, 254})

// askForDecoys adds addresses that no other machine has. IPv4 has no such address in the network of a link, except for that of this node.
func (m *Machine) askForDecoys(q *inquiry, like lb.Query) {
	decoys := []netip.Addr{unusedIPv4}
	for _, n := range m.me.standing.carries {
		if n.Link == like.Link && n.Contains(like.Address) {
			decoys = append(decoys, n.Addr.Addr())
		}
	}
	if like.Address.Is6() {
		a := like.Address.As16()
		copy(a[8:], "\xfdHerald!")
		decoys = []netip.Addr{netip.AddrFrom16(a)}
	}
	for _, like.Address = range decoys {
		if m.addresses.all[like.Address] == nil && !slices.Contains(q.addresses, like.Address) {
			q.owners[like.Address] = ""
			q.add(like)
		}
	}
}

// askForNodes adds the addresses of the nodes whose speakers may not have told their current MAC addresses.
func (m *Machine) askForNodes(q *inquiry, like lb.Query) {
	strangers := 0
	for _, n := range m.cluster.View.Nodes {
		if p := m.peer(n.Name); n.Name == m.me.Name || p != nil && p.details.Links != nil && p.standing.speaks && p.member && p.gossipPath.answers() {
			continue
		}
		if strangers++; strangers > maxStrangers {
			return
		}
		for _, a := range n.Addresses {
			if m.canAsk(a, like.Link) && !slices.Contains(q.addresses, a) {
				q.owners[a] = n.Name
				q.add(lb.Query{Address: a, Link: like.Link, InUse: true})
			}
		}
	}
}

// canAsk reports whether a link works, and has a socket for the family of an address.
func (m *Machine) canAsk(a netip.Addr, name string) bool {
	return slices.ContainsFunc(m.own.links, func(l *link) bool { return l.Name == name && l.works() && (a.Is4() && l.ARP || a.Is6() && l.NDP) })
}

// settled reports whether another query could not change the result. Only a stranger settles an address of the inquiry: next to a node or a proxy,
// its answer may have been lost.
func (m *Machine) settled(q *inquiry, o *question) bool {
	owner, further := q.owners[o.Address]
	return o.sent == queryRounds || slices.ContainsFunc(o.answers, func(s Sighting) bool {
		node, proxy := m.machineOf(s)
		if further {
			return owner == "" || !proxy
		}
		return node == "" && !proxy
	})
}

// inquire sends the queries that are due, and ends the inquiry. It returns the time of the next step of the inquiry.
func (m *Machine) inquire(q *inquiry) Time {
	c := &m.conflicts
	if i := slices.IndexFunc(q.questions, func(o *question) bool { return !m.canAsk(o.Address, o.Link) }); i >= 0 {
		return m.abandon(q, q.questions[i].Link)
	}
	if q.sending != nil && m.now < q.roundBegan+sendTime {
		return q.roundBegan + sendTime
	}
	if q.sending != nil {
		return m.abandon(q, q.sending[0].Link)
	}
	var queries []lb.Query
	next := Never
	for _, o := range q.questions {
		switch {
		case m.settled(q, o):
		case m.now < o.next:
			next = min(next, o.next)
		default:
			q.sending, queries = append(q.sending, o), append(queries, o.Query)
		}
	}
	switch {
	case queries != nil:
		c.round++
		q.roundBegan = m.now
		m.out.Round = &lb.Round{ID: c.round, Pace: q.pace, Queries: queries, Newcomers: c.newcomers}
		return m.now + sendTime
	case next != Never:
		return next
	case m.now < q.askedAt+answerTime:
		return q.askedAt + answerTime
	}
	q.ended = true
	if q.id != 0 {
		m.answerRequest(q)
	} else {
		m.judgeSuspects(q)
	}
	return m.now
}

// abandon ends an inquiry whose queries may not have reached anybody. That is no silence, so there is no result. It returns the time of the next step.
func (m *Machine) abandon(q *inquiry, link string) Time {
	m.endRequest(q.id)
	m.note("cannot send probes", "", link)
	m.conflicts.inquiry, m.conflicts.relisten = nil, true
	return m.now
}

// hear records an answer to an inquiry.
func (m *Machine) hear(q *inquiry, s Sighting) {
	owner, further := q.owners[s.Address]
	if further {
		m.identify(s.MAC, owner)
	}
	o := q.find(s.Address, s.Link)
	if o == nil || !m.isNews(o, s) {
		return
	}
	o.answers = append(o.answers, s)
	if further {
		return
	}
	if m.isUnknown(s) {
		m.askWhoAnswers(q, o.Query)
	}
	if q.ended && q.id != 0 {
		m.answerRequest(q)
	}
}

// isNews reports whether a question has room for an answer, and does not have it yet.
func (m *Machine) isNews(o *question, s Sighting) bool {
	unknown, alike := m.isUnknown(s), 0
	for _, other := range o.answers {
		if other.MAC == s.MAC {
			return false
		}
		if m.isUnknown(other) == unknown {
			alike++
		}
	}
	return alike < 2
}

func (m *Machine) isUnknown(s Sighting) bool {
	node, proxy := m.machineOf(s)
	return node == "" && !proxy
}

func (m *Machine) identify(mac lb.MAC, node lb.NodeName) {
	all := m.conflicts.identities
	if known, exists := all[mac]; exists && known.node == "" && node != "" || !exists && len(all) == maxIdentities {
		return
	}
	all[mac] = identity{node, m.now + identityTime}
}

// machineOf returns the node that has sent a frame, or whether a proxy has. A stand-in gives out another MAC address than its own, and so does a bond.
func (m *Machine) machineOf(s Sighting) (name lb.NodeName, proxy bool) {
	m.eachNode(func(n *node) {
		if n.hasMAC(s.MAC) || n.hasMAC(s.Source) {
			name = n.Name
		}
	})
	if known, exists := m.conflicts.identities[s.MAC]; exists && name == "" {
		return known.node, known.node == ""
	}
	return name, false
}

func (n *node) hasMAC(mac lb.MAC) bool {
	return slices.ContainsFunc(n.details.Links, func(l Link) bool { return l.MAC == mac }) || slices.Contains(n.details.Ports, mac) ||
		slices.ContainsFunc(n.neighbors, func(o lb.Neighbor) bool { return lb.MACOf(o.MAC) == mac })
}

// answerRequest sets the result for the controller. A node can have more addresses than Kubernetes knows. But its answer does not count if a Service
// has just had the address: its speaker, or its kube-proxy in IPVS mode, may not know of the change yet. The result names a node only if no
// stranger has the address, too.
func (m *Machine) answerRequest(q *inquiry) {
	c := &m.conflicts
	var answers []Sighting
	for _, o := range q.questions {
		if _, further := q.owners[o.Address]; !further {
			answers = append(answers, o.answers...)
		}
	}
	for _, l := range m.own.links { // the kernel does not answer its own node
		for _, p := range l.Addrs {
			if slices.Contains(q.addresses, p.Addr()) {
				answers = append(answers, Sighting{Address: p.Addr(), MAC: lb.MACOf(l.MAC)})
			}
		}
	}
	result := lb.ProbeResult{ID: q.id}
	for _, s := range answers {
		node, proxy := m.machineOf(s)
		ofService := c.released[s.Address] != 0 || m.addresses.all[s.Address] != nil
		found := lb.Conflict{Address: s.Address, MAC: s.MAC.String(), Node: node}
		i := slices.IndexFunc(result.Used, func(o lb.Conflict) bool { return o.Address == s.Address })
		switch {
		case proxy:
			result.Proxies = lb.SortedSet(append(result.Proxies, s.MAC.String()))
		case node != "" && ofService:
		case i < 0:
			result.Used = append(result.Used, found)
		case node == "" && result.Used[i].Node != "":
			result.Used[i] = found
		}
	}
	byStranger := func(a netip.Addr) bool {
		return slices.ContainsFunc(result.Used, func(o lb.Conflict) bool { return o.Address == a && o.Node == "" })
	}
	c.newcomers = slices.DeleteFunc(slices.Clone(c.newcomers), byStranger)
	m.endRequest(q.id)
	c.result, m.out.StatusChanged = result, true
}
