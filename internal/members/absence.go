package members

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// absence is a member whose speaker does not announce at the moment, but may soon be back.
type absence struct {
	Member
	since time.Time
	// unconfirmed means that gossip has not noticed the absence yet.
	unconfirmed bool
	// hangs means that the speaker's process still exists, but does not answer pings.
	hangs bool
}

// Absent returns the members that stopped or failed less than [Config.RestartTime] ago, with their last known state, sorted by name. A member that is
// back stays in the list until it announces again. A member that left permanently is not in the list.
func (r *ring) Absent() []Member {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.absent, func(_ string, a absence) bool { return !a.unconfirmed && time.Since(a.since) >= r.restartTime })
	var out []Member
	for _, a := range r.absent {
		if time.Since(a.since) < r.restartTime {
			out = append(out, a.Member)
		}
	}
	slices.SortFunc(out, func(a, b Member) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// recordAbsence records that gossip has removed a member. If a crash was reported earlier, the absence starts at that report. The caller holds the lock.
func (r *ring) recordAbsence(m Member) {
	a := absence{Member: m, since: time.Now()}
	if crashed, known := r.absent[m.Name]; known {
		a.since = crashed.since
	}
	r.absent[m.Name] = a
	time.AfterFunc(r.restartTime-time.Since(a.since), r.changed.Notify)
}

// recordLeave records that a member has sent its leave message. Gossip may have removed the member before the message arrives.
func (r *ring) recordLeave(name string, returns bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	seen, ok := r.lastSeen[name]
	if !ok {
		return
	}
	seen.Left, seen.Returns = true, returns
	r.lastSeen[name] = seen
	if _, absent := r.absent[name]; absent && !returns {
		delete(r.absent, name)
		r.changed.Notify()
	}
}
