package ipam

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// DefaultQuarantineTime is the default of the controller's flag --quarantine-time.
const DefaultQuarantineTime = 10 * time.Minute

// maxQuarantine limits the quarantined addresses of one family in a pool. At the limit, the pool
// assigns no new address of that family. Otherwise, a machine that answers all probes would keep
// the controller probing a /64 forever.
const maxQuarantine = 4096

// publications limits how often a new LastSeen is written within the quarantine time. A requested
// address is probed far more often.
const publications = 30

const (
	// A quarantined address gets this many probes within the quarantine time.
	rechecks = 3
	// An address that a Service requests needs only this silence, or the quarantine time divided by
	// "impatience" if that is shorter: its user wants it as soon as the other machine is gone.
	requestedSilence = 5 * time.Second
	impatience       = 10
	// retryPause is the time after which a quarantined address is probed again if no speaker could
	// do that.
	retryPause = 30 * time.Second
)

// quarantine holds the free addresses that other machines use, and knows when each needs a probe.
// It knows no Service.
type quarantine struct {
	pools *poolSet
	// length is how long the other machine must be silent.
	length  time.Duration
	entries map[netip.Addr]*quarantined
	counts  map[*pool]familyCount
}

type quarantined struct {
	lb.Quarantined
	// probed is the time of the last probe. No probe is due before "retry".
	probed, retry time.Time
	// published is LastSeen as the status of the pool has it.
	published time.Time
}

func newQuarantine(pools *poolSet) *quarantine {
	return &quarantine{pools: pools, length: DefaultQuarantineTime, entries: map[netip.Addr]*quarantined{}, counts: map[*pool]familyCount{}}
}

func (q *quarantine) has(addr netip.Addr) bool { return q.entries[addr] != nil }

func (q *quarantine) countIn(p *pool) familyCount { return q.counts[p] }

// isFull reports whether a pool has reached maxQuarantine in a family.
func (q *quarantine) isFull(p *pool, v4 bool) bool {
	count := q.counts[p]
	return *count.of(v4) >= maxQuarantine
}

// add records that another machine has answered for an address of a pool.
func (q *quarantine) add(c lb.Conflict, now time.Time) {
	e := q.entries[c.Address]
	if e == nil {
		q.entries[c.Address] = &quarantined{Quarantined: lb.Quarantined{Conflict: c, Since: now, LastSeen: now}, probed: now, published: now}
		q.count(c.Address, +1)
		return
	}
	e.Conflict = c
	e.LastSeen = now
	if now.Sub(e.published) >= q.length/publications {
		e.published = now
	}
}

// remove takes an address that is in quarantine.
func (q *quarantine) remove(addr netip.Addr) {
	delete(q.entries, addr)
	q.count(addr, -1)
}

func (q *quarantine) count(addr netip.Addr, n int64) {
	p := q.pools.poolOf(addr)
	count := q.counts[p]
	*count.of(addr.Is4()) += n
	q.counts[p] = count
}

// countAgain counts the addresses after the pools were replaced, and forgets those that the new
// pools do not check.
func (q *quarantine) countAgain() {
	clear(q.counts)
	for addr := range q.entries {
		if q.pools.detectsConflicts(addr) {
			q.count(addr, +1)
		} else {
			delete(q.entries, addr)
		}
	}
}

// restore adds what the statuses of the pools list. These addresses count from the next call of
// countAgain.
func (q *quarantine) restore(all []lb.Quarantined, now time.Time) {
	for _, e := range all {
		if !now.IsZero() { // like reservations, the entry needs a monotonic time that is not in the future
			e.LastSeen = now.Add(min(0, e.LastSeen.Sub(now)))
		}
		q.entries[e.Address] = &quarantined{Quarantined: e, probed: e.LastSeen, published: e.LastSeen}
	}
}

// byPool returns what the statuses of the pools should list.
func (q *quarantine) byPool() map[lb.PoolName][]lb.Quarantined {
	out := map[lb.PoolName][]lb.Quarantined{}
	for _, addr := range slices.SortedFunc(maps.Keys(q.entries), netip.Addr.Compare) {
		if p := q.pools.poolOf(addr); p != nil {
			e := *q.entries[addr]
			e.LastSeen = e.published
			out[p.Name] = append(out[p.Name], e.Quarantined)
		}
	}
	return out
}

// silence returns how long the machine with an address must be silent.
func (q *quarantine) silence(isRequested bool) time.Duration {
	if isRequested {
		return min(requestedSilence, q.length/impatience)
	}
	return q.length
}

// due returns the addresses that need a probe, and the time at which the next one does. That time
// is zero if the quarantine is empty. Requested addresses come first, and then those that have
// waited longest, because a large quarantine has more than a link may send. While one is requested,
// only one of the others is returned at a time, so that no long request holds up its probes.
func (q *quarantine) due(now time.Time, requested map[netip.Addr]bool) (due []netip.Addr, next time.Time) {
	silenceOf := func(addr netip.Addr) time.Duration { return q.silence(requested[addr]) }
	isUrgent := func(addr netip.Addr) bool { return silenceOf(addr) < q.length }
	hasUrgent := false
	for addr, e := range q.entries {
		hasUrgent = hasUrgent || isUrgent(addr)
		probe := e.nextProbe(silenceOf(addr))
		if !now.Before(probe) {
			due = append(due, addr)
		}
		if next.IsZero() || probe.Before(next) {
			next = probe
		}
	}
	slices.SortFunc(due, func(x, y netip.Addr) int {
		return cmp.Or(cmp.Compare(silenceOf(x), silenceOf(y)), q.entries[x].probed.Compare(q.entries[y].probed), x.Compare(y))
	})
	firstOther := slices.IndexFunc(due, func(addr netip.Addr) bool { return !isUrgent(addr) })
	if hasUrgent && firstOther >= 0 {
		due = due[:firstOther+1]
	}
	return due, next
}

func (e *quarantined) nextProbe(silence time.Duration) time.Time {
	probe := e.probed.Add(silence / rechecks)
	if end := e.LastSeen.Add(silence); end.Before(probe) {
		probe = end
	}
	if probe.Before(e.retry) {
		return e.retry
	}
	return probe
}

// recordProbe records that an address was probed. It reports whether the address is in quarantine,
// and its machine has been silent for long enough.
func (q *quarantine) recordProbe(addr netip.Addr, now time.Time, isRequested bool) (mayEnd bool) {
	e := q.entries[addr]
	if e == nil {
		return false
	}
	e.probed = now
	return now.Sub(e.LastSeen) >= q.silence(isRequested)
}

// postpone records that no speaker could probe these addresses.
func (q *quarantine) postpone(addrs []netip.Addr, now time.Time) {
	for _, addr := range addrs {
		if e := q.entries[addr]; e != nil {
			e.retry = now.Add(retryPause)
		}
	}
}

// whyHeld names the machine that uses an address, if any.
func (q *quarantine) whyHeld(addr netip.Addr) denial {
	if e := q.entries[addr]; e != nil {
		return deny(usedByMachine, addr, e.Machine())
	}
	return denial{}
}

// whyMany names the machine that uses most of the quarantined addresses of some pools, if any.
func (q *quarantine) whyMany(pools []*pool, wanted families) denial {
	if !slices.ContainsFunc(pools, func(p *pool) bool { return q.counts[p] != familyCount{} }) {
		return denial{}
	}
	total := 0
	byMachine := map[string]int{}
	for addr, e := range q.entries {
		if wanted.contains(addr) && slices.Contains(pools, q.pools.poolOf(addr)) {
			total++
			byMachine[e.Machine()]++
		}
	}
	if total == 0 {
		return denial{}
	}
	most := slices.MinFunc(slices.Collect(maps.Keys(byMachine)), func(a, b string) int { return cmp.Or(byMachine[b]-byMachine[a], cmp.Compare(a, b)) })
	return deny(manyQuarantined, total, most, byMachine[most])
}
