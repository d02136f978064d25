package responder

import (
	"net/netip"
	"slices"
	"sync/atomic"

	"github.com/herald-lb/herald/internal/lb"
)

// table lists the addresses that this node answers for, sorted by address. A table is never
// changed, so that readers need no lock. [Announcer.Set] makes a new table. Its cost grows with the
// number of addresses: see BenchmarkSetChangingOne.
type table []*entry

// entry is one announced address. If the links or the role of the address change, the address gets
// a new entry with the same counters. If this node loses the address and gains it again, the
// address gets new counters.
type entry struct {
	// Announcement says on which links and in which role this node answers. It never changes.
	lb.Announcement
	// counters is shared with the earlier entries of the address, since this node gained it.
	*counters
}

// counters count the frames of an address since this node gained it.
type counters struct {
	// requests counts the requests that were to be answered.
	requests atomic.Uint64
	// responses counts the replies that were sent.
	responses atomic.Uint64
	// gratuitous counts the gratuitous frames that were sent. The first one causes a call of
	// Config.Gained.
	gratuitous atomic.Uint64
}

// continues reports whether two entries belong to the same burst.
func (e *entry) continues(o *entry) bool {
	return e.counters == o.counters && e.StandInFor == o.StandInFor && e.Bursts == o.Bursts
}

// with returns the table for these announcements, which may be in any order. It keeps the entries that
// did not change.
func (t table) with(announcements []lb.Announcement) table {
	byAddress := func(a, b lb.Announcement) int { return a.Address.Compare(b.Address) }
	if !slices.IsSortedFunc(announcements, byAddress) {
		announcements = slices.SortedFunc(slices.Values(announcements), byAddress)
	}
	next := make(table, 0, len(announcements))
	for _, a := range announcements {
		t = t.from(a.Address)
		switch {
		case len(t) == 0 || t[0].Address != a.Address || t[0].Role == lb.PreviousOwner && a.Role != lb.PreviousOwner:
			next = append(next, &entry{Announcement: a, counters: &counters{}})
		case t[0].Equal(a):
			next = append(next, t[0])
		default:
			next = append(next, &entry{Announcement: a, counters: t[0].counters})
		}
	}
	return next
}

// from returns the entries whose address is addr or higher.
func (t table) from(addr netip.Addr) table {
	for len(t) > 0 && t[0].Address.Less(addr) {
		t = t[1:]
	}
	return t
}

// find returns the entry of an address, or nil.
func (t table) find(addr netip.Addr) *entry {
	i, found := slices.BinarySearchFunc(t, addr, func(e *entry, addr netip.Addr) int { return e.Address.Compare(addr) })
	if !found {
		return nil
	}
	return t[i]
}

// notIn returns the entries that are announced in t, but need a burst that the other table has not
// had. An entry counts as announced if announces(entry) is true.
func (t table) notIn(other table, announces func(*entry) bool) []*entry {
	var out []*entry
	for _, e := range t {
		other = other.from(e.Address)
		if len(other) > 0 && (other[0] == e || other[0].continues(e) && announces(other[0])) {
			continue
		}
		if announces(e) {
			out = append(out, e)
		}
	}
	return out
}

// changedSince returns the entries that are new or changed compared with the earlier table.
func (t table) changedSince(earlier table) []*entry {
	var out []*entry
	for _, e := range t {
		earlier = earlier.from(e.Address)
		if len(earlier) == 0 || earlier[0] != e {
			out = append(out, e)
		}
	}
	return out
}
