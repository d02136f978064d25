package responder

import (
	"hash/maphash"
	"math/rand/v2"
	"slices"
	"time"
)

// rounds lists the pause before each frame of a burst. The frames go out at 0, 0.1, 1.1, 2.2, 3.5
// and 5 seconds. The first frame ends an outage. The second frame helps if the switch lost the
// first frame during the failover. The later frames help if a host locks its neighbor entry for a
// second (Linux's locktime), or if the old owner was late to stop answering. RFC 5227 section 2.3
// and RFC 4861 section 7.2.6 ask for two or three frames, one or two seconds apart.
var rounds = [...]time.Duration{
	0,
	100 * time.Millisecond,
	1000 * time.Millisecond,
	1100 * time.Millisecond,
	1300 * time.Millisecond,
	1500 * time.Millisecond,
}

// schedule tracks when a responder has to send gratuitous frames.
type schedule struct {
	// bursts holds the bursts that have frames left, oldest first.
	bursts []burst

	// refreshPart is the interval between two parts of the periodic refresh, or 0 if that is off.
	refreshPart time.Duration
	// nextRefresh is when its next part is due.
	nextRefresh time.Time
	// slot is the part of the addresses that it has announced last.
	slot uint64
	// passes are additional refreshes.
	passes []pass
}

// pass is a refresh of all addresses within a third of a second.
type pass struct {
	// due is when the next part is announced.
	due time.Time
	// slot is that part. The pass ends when it reaches refreshSlots.
	slot uint64
}

const (
	// passPause is the pause between two parts of a pass.
	passPause = 20 * time.Millisecond
	// maxPasses limits the passes that wait.
	maxPasses = 4
)

// addPasses schedules a pass after each of the delays. If too many wait, they replace the last ones.
func (s *schedule) addPasses(delays []time.Duration, now time.Time) {
	s.passes = s.passes[:min(len(s.passes), max(0, maxPasses-len(delays)))]
	for _, delay := range delays {
		s.passes = append(s.passes, pass{due: now.Add(delay)})
	}
}

// burst is a set of entries that were gained together.
type burst struct {
	// entries are as of the start of the burst. One that has been withdrawn since gets no more
	// frames.
	entries []*entry
	// round is the index in rounds of the next frame.
	round int
	// due is the time of that frame.
	due time.Time
}

func newSchedule(refresh time.Duration, now time.Time) schedule {
	s := schedule{refreshPart: refresh / refreshSlots}
	s.planRefresh(now)
	return s
}

// add starts a burst for entries that were gained now.
func (s *schedule) add(entries []*entry, now time.Time) {
	if len(entries) > 0 {
		s.bursts = append(s.bursts, burst{entries: entries, due: now})
	}
}

// due returns the entries that need a frame now, the most recently gained entries first. "first"
// are those whose burst begins. The pause before the next round starts now, so that a process that
// was stopped for a while does not send all missed rounds at once.
func (s *schedule) due(now time.Time) (first, repeats []*entry) {
	for i := range slices.Backward(s.bursts) {
		b := &s.bursts[i]
		if b.due.After(now) {
			continue
		}
		if b.round == 0 {
			first = append(first, b.entries...)
		} else {
			repeats = append(repeats, b.entries...)
		}
		b.round++
		if b.round < len(rounds) {
			b.due = now.Add(rounds[b.round])
		}
	}
	s.bursts = slices.DeleteFunc(s.bursts, func(b burst) bool { return b.round == len(rounds) })
	return first, repeats
}

// next returns the time at which the next frames are due.
func (s *schedule) next(now time.Time) time.Time {
	next := now.Add(time.Hour)
	if s.refreshPart > 0 {
		next = s.nextRefresh
	}
	for _, b := range s.bursts {
		if b.due.Before(next) {
			next = b.due
		}
	}
	for _, p := range s.passes {
		if p.due.Before(next) {
			next = p.due
		}
	}
	return next
}

// refreshSlots is the number of parts that the refresh interval is divided into, so that thousands of
// addresses are not announced all at once.
const refreshSlots = 16

// refreshSeed distributes the addresses differently in each process.
var refreshSeed = maphash.MakeSeed()

// slots is a set of parts of the addresses.
type slots [refreshSlots]bool

// refresh returns the entries to announce again now, if it is time for a part of the refresh.
func (s *schedule) refresh(t table, now time.Time) []*entry {
	if s.refreshPart == 0 || now.Before(s.nextRefresh) {
		return nil
	}
	s.planRefresh(now)
	s.slot = (s.slot + 1) % refreshSlots
	var due slots
	due[s.slot] = true
	return due.entries(t)
}

// pass returns the entries to announce again now, if it is time for a part of a pass.
func (s *schedule) pass(t table, now time.Time) []*entry {
	var due slots
	for i, p := range s.passes {
		if !now.Before(p.due) {
			due[p.slot], s.passes[i] = true, pass{now.Add(passPause), p.slot + 1}
		}
	}
	s.passes = slices.DeleteFunc(s.passes, func(p pass) bool { return p.slot == refreshSlots })
	return due.entries(t)
}

func (due slots) entries(t table) (out []*entry) {
	if due == (slots{}) {
		return nil
	}
	for _, e := range t {
		if due[maphash.Comparable(refreshSeed, e.Address)%refreshSlots] {
			out = append(out, e)
		}
	}
	return out
}

// planRefresh sets the time of the next part of the refresh. The pause varies by up to 25 %, so
// that nodes do not all send at the same time.
func (s *schedule) planRefresh(now time.Time) {
	s.nextRefresh = now.Add(s.refreshPart - s.refreshPart/4 + rand.N(s.refreshPart/2+1))
}
