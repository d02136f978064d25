package plan

import (
	"cmp"
	"net/netip"

	"github.com/herald-lb/herald/internal/lb"
)

// Announcements holds this node's layer 2 announcements for all Services. It is not safe for concurrent use.
type Announcements struct {
	byService map[lb.ServiceKey][]lb.Announcement
	byAddress *mergedList[netip.Addr, lb.Announcement]
}

// NewAnnouncements returns empty Announcements.
func NewAnnouncements() *Announcements {
	return &Announcements{
		byService: map[lb.ServiceKey][]lb.Announcement{},
		byAddress: newMergedList(func(a lb.Announcement) netip.Addr { return a.Address }, netip.Addr.Compare, mergeAnnouncements),
	}
}

// Set replaces the announcements of a Service. The caller must not change them afterwards.
func (a *Announcements) Set(service lb.ServiceKey, announcements []lb.Announcement) {
	for _, o := range a.byService[service] {
		a.byAddress.remove(service, o.Address)
	}
	delete(a.byService, service)
	if len(announcements) == 0 {
		return
	}
	a.byService[service] = announcements
	for i := range announcements {
		a.byAddress.add(service, &announcements[i])
	}
}

// List returns one announcement for each address, sorted. Later calls do not change the returned slice.
func (a *Announcements) List() []lb.Announcement { return a.byAddress.sorted() }

// mergeAnnouncements returns the announcement of an address that two Services share. The result has the links of both Services.
func mergeAnnouncements(a, b lb.Announcement) lb.Announcement {
	if a.Links == nil || b.Links == nil {
		return lb.Announcement{Address: a.Address}
	}
	return lb.Announcement{Address: a.Address, Links: union(a.Links, b.Links, cmp.Compare)}
}
