package plan

import (
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// Moves decides in which role this node answers for an address that moves between two working nodes. An address moves,
// for example, when the first-ranked node is back. Only the last (previous) owner knows the open connections. It therefore keeps
// serving the clients that know its MAC address. The new owner sends no gratuitous frames, because they would redirect
// these clients. The move ends after the drain time, or as soon as the previous owner can no longer serve the address.
//
// Moves is not safe for concurrent use.
type Moves struct {
	node lb.NodeName
	// owners has the present owner of each address.
	owners map[netip.Addr]lb.NodeName
	// moves holds the current moves from and to this node.
	moves map[netip.Addr]move
	// gains has the addresses whose clients this node has redirected to itself, because the previous owner failed or the drain time ended.
	gains map[netip.Addr]gain
	// taken has the addresses that this node took over in the last Update, with their previous owners.
	taken map[netip.Addr]lb.NodeName
	// replaced holds the argument of Replaced. The next Update clears it.
	replaced map[netip.Addr]lb.NodeName
	// announced is the last result of Announcements.
	announced []lb.Announcement
}

// move is the move of an address whose previous owner still serves clients.
type move struct {
	from   lb.NodeName
	began  time.Time
	ends   time.Time
	recall recall
	// answers is the time until which the previous owner answers all requests, because the new owner may not forward packets yet.
	answers time.Time
	// absent means that the previous owner has no speaker at the moment. The new owner then answers with the previous owner's MAC
	// address. Otherwise, clients would get no reply when they check that MAC address, and would switch to the new owner.
	absent bool
}

// recall is a period in which the previous owner redirects all clients to itself. If an address moves from node A to B and soon afterwards to C,
// some clients may still use A. The new owner C may not know about A, so the previous owner B has to redirect these clients.
type recall struct {
	until time.Time
	// failed is node A in the example above, if B was still redirecting the clients of A when the address moved to C (see gain).
	// It is "" if the recall has another cause.
	failed lb.NodeName
}

// gain records when this node began to redirect the clients of another node to itself.
type gain struct {
	from  lb.NodeName
	began time.Time
}

// gainTime is the time for which a node sends gratuitous frames for an address that it gained. Some clients ignore the first frames.
const gainTime = 5 * time.Second

// ProxyTime is the longest time that kube-proxy may take to start forwarding to a new endpoint.
const ProxyTime = 15 * time.Second

// recallTime is long enough for the first two gratuitous frames.
const recallTime = 300 * time.Millisecond

// NewMoves returns the Moves of a node. The map holds the current owner of each address.
func NewMoves(node lb.NodeName, owners map[netip.Addr]lb.NodeName) *Moves {
	return &Moves{node: node, owners: owners, moves: map[netip.Addr]move{}, gains: map[netip.Addr]gain{}, taken: map[netip.Addr]lb.NodeName{}}
}

// Restarted must be called when a speaker has just started, because its node may have owned addresses before the restart.
// This node becomes the previous owner of each address in "announceable" that another node owns. This role affects only clients
// that know the MAC address of this node. The list must be sorted.
func (m *Moves) Restarted(announceable []lb.Announcement, now time.Time) {
	m.announced = announceable
	for _, an := range announceable {
		if owner := m.owners[an.Address]; owner != "" && owner != m.node {
			m.moves[an.Address] = move{from: m.node, began: now}
		}
	}
}

// Replaced records which other nodes briefly owned the addresses of this node while the speakers did not see each
// other. If this node still owns such an address in the next Update, the other node counts as its previous owner.
func (m *Moves) Replaced(by map[netip.Addr]lb.NodeName) { m.replaced = by }

// Ownership holds the owner of an address and the Services that the owner announces at that address. Node is "" if there is no owner.
type Ownership struct {
	Node     lb.NodeName
	Services []ServiceEndpoints
}

// EndedMove is a move from or to this node that ended early, because the previous owner failed.
type EndedMove struct {
	Address       netip.Addr
	PreviousOwner lb.NodeName
	Reason        lb.Reason
}

// Update sets the owners of the given addresses. When the view has changed or a move ends, the caller must pass all addresses.
func (m *Moves) Update(p *Planner, addresses map[netip.Addr]Ownership, now time.Time) []EndedMove {
	var ended []EndedMove
	clear(m.taken)
	for a, o := range addresses {
		last, current := m.owners[a], m.moves[a]
		// If this node only answers on behalf of an absent owner, the clients still use that owner.
		if by := m.replaced[a]; by != "" && last == m.node && o.Node == m.node && !current.absent {
			last = by
		}
		// Suppose the address is moving from this node to the node "last", and the speaker of "last" becomes absent. A third node, o.Node,
		// then answers on behalf of "last": it is only a proxy. No new move starts, and this node keeps its clients.
		isProxy := o.Node != m.node && current.from == m.node && p.isAbsent(last)
		if !isProxy {
			m.owners[a] = o.Node
		}
		switch {
		case o.Node == "":
			delete(m.owners, a)
			delete(m.moves, a)
			delete(m.gains, a)
		case o.Node != last && !isProxy:
			delete(m.moves, a)
			if o.Node == m.node && last != "" {
				m.taken[a] = last
			}
			drain := p.drainTime(a, last, o)
			if involved := last == m.node || o.Node == m.node; involved && drain > 0 {
				m.moves[a] = move{last, now, now.Add(drain), m.recall(a, o.Node, current, now).needed(p, a, o), o.answersUntil(now), p.isAbsent(last)}
			}
			delete(m.gains, a)
			if drain == 0 {
				m.gain(a, o.Node, last, now)
			}
		case current.from == "":
		default:
			if why := p.failure(a, current.from, o); why != "" {
				delete(m.moves, a)
				m.gain(a, o.Node, current.from, now)
				ended = append(ended, EndedMove{a, current.from, why})
				continue
			}
			current.ends = current.began.Add(p.drainTime(a, current.from, o)) // the L2Advertisement may have changed
			current.absent, current.recall = p.isAbsent(current.from), current.recall.needed(p, a, o)
			if m.moves[a] = current; !now.Before(current.ends) {
				delete(m.moves, a)
				m.gain(a, o.Node, current.from, now)
			}
		}
	}
	m.replaced = nil
	return ended
}

// answersUntil returns the time until which the previous owner answers all requests.
func (o Ownership) answersUntil(now time.Time) time.Time {
	for _, s := range o.Services {
		if slices.ContainsFunc(s.Endpoints, func(e lb.Endpoint) bool { return e.New && e.Node == o.Node }) {
			return now.Add(ProxyTime)
		}
	}
	return time.Time{}
}

// gain records that this node begins to redirect the clients of another node to itself. It does nothing if this node is not the owner.
func (m *Moves) gain(a netip.Addr, owner, from lb.NodeName, now time.Time) {
	if owner == m.node && from != "" {
		m.gains[a] = gain{from, now}
	}
}

// recall returns how long the previous owner of an address redirects all clients to itself. The parameter "before" is the previous move of the
// address. A node that only answered on behalf of an absent owner has no clients to redirect.
func (m *Moves) recall(a netip.Addr, owner lb.NodeName, before move, now time.Time) recall {
	var r recall
	if before.from != "" && before.from != owner && !before.absent {
		r.until = now.Add(recallTime)
	}
	if g, gained := m.gains[a]; gained && g.from != owner && g.began.Add(gainTime).After(r.until) {
		r = recall{g.began.Add(gainTime), g.from}
	}
	return r
}

// needed returns r if the recall is still needed, and otherwise an empty recall. It is not needed if the node r.failed can serve clients again.
// That node may only have seemed to fail because this node was cut off. The clients then already use the present owner, and must not be redirected.
func (r recall) needed(p *Planner, a netip.Addr, o Ownership) recall {
	if r.failed != "" && p.failure(a, r.failed, o) == "" {
		return recall{}
	}
	return r
}

// DefaultDrainTime is the default of View.DrainTime.
const DefaultDrainTime = 10 * time.Minute

// drainTime returns how long the previous owner of an address serves its clients. It returns 0 if the previous owner has failed.
// It also returns 0 if gossip is off, because no speaker would notice if the previous owner failed during the drain time.
func (p *Planner) drainTime(a netip.Addr, last lb.NodeName, o Ownership) time.Duration {
	if last == "" || p.view.Speakers == nil || p.failure(a, last, o) != "" {
		return 0
	}
	drain := p.DrainTime(o.Services...)
	if p.isAbsent(last) { // the previous owner keeps its clients until its speaker is back, or until it no longer counts as absent
		drain = max(drain, DefaultDrainTime)
	}
	return drain
}

// DrainTime returns how long a working node serves the clients of an address that has moved to another node. The result
// is the shortest drain time of all L2Advertisements for the Services at the address.
func (p *Planner) DrainTime(services ...ServiceEndpoints) time.Duration {
	var times []time.Duration
	for _, s := range services {
		for _, ad := range p.selecting(s.Service, s.Service.Addresses...) {
			if ad.DrainTime == nil {
				times = append(times, p.view.DrainTime)
			} else {
				times = append(times, *ad.DrainTime)
			}
		}
	}
	if len(times) == 0 {
		return 0
	}
	return slices.Min(times)
}

// failure returns why the previous owner of an address cannot serve clients any more, or "" if it can.
func (p *Planner) failure(a netip.Addr, last lb.NodeName, o Ownership) lb.Reason {
	works, forwards := p.view.Forwarding[last]
	for _, s := range o.Services {
		why := p.LossReason
		if forwards && (works || !s.Service.LocalTraffic) {
			why = p.forwardingFailure
		}
		if why := why(last, o.Node, s, a); why != "" && why != lb.NodeLabeledExcludeBalancers {
			return why
		}
	}
	return ""
}

// isAbsent reports whether the speaker of a node is gone, while the node still forwards packets.
func (p *Planner) isAbsent(node lb.NodeName) bool {
	_, forwards := p.view.Forwarding[node]
	return forwards
}

// Quiet reports whether this node owns an address whose previous owner still serves clients.
func (m *Moves) Quiet(a netip.Addr) bool {
	_, moved := m.moves[a]
	return moved && m.owners[a] == m.node
}

// TakenFrom returns the previous owner of an address that this node took over in the last Update, or "".
func (m *Moves) TakenFrom(a netip.Addr) lb.NodeName { return m.taken[a] }

// Next returns the next time at which this node has to change its role for an address, or the zero time if there is no move.
func (m *Moves) Next(now time.Time) time.Time {
	var next time.Time
	add := func(at time.Time) {
		if next.IsZero() || at.Before(next) {
			next = at
		}
	}
	for _, moved := range m.moves {
		add(moved.ends)
		for _, at := range []time.Time{moved.recall.until, moved.answers} {
			if moved.from == m.node && now.Before(at) {
				add(at)
			}
		}
	}
	return next
}

// Announcements returns the addresses for which this node is the owner or the previous owner, sorted. The given list must be sorted, too.
func (m *Moves) Announcements(owned []lb.Announcement, now time.Time) []lb.Announcement {
	before := m.announced
	if m.announced = owned; len(m.moves) == 0 {
		return owned
	}
	out := slices.Clone(owned)
	for i := range out {
		if !m.Quiet(out[i].Address) {
			continue
		}
		out[i].Role = lb.QuietOwner
		if moved := m.moves[out[i].Address]; moved.absent {
			out[i].Absent = moved.from
		}
	}
	for a, moved := range m.moves {
		i, answered := slices.BinarySearchFunc(before, a, compareAddress)
		if moved.from != m.node || !answered {
			continue
		}
		last := before[i]
		last.Role, last.Absent = lb.PreviousOwner, ""
		if now.Before(moved.answers) {
			last.Role = lb.QuietOwner
		}
		if now.Before(moved.recall.until) {
			last.Role = lb.Owner
		}
		out = append(out, last)
	}
	slices.SortFunc(out, func(a, b lb.Announcement) int { return a.Address.Compare(b.Address) })
	m.announced = out
	return out
}

func compareAddress(an lb.Announcement, a netip.Addr) int { return an.Address.Compare(a) }
