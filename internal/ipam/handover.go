package ipam

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// handovers records the addresses that Services have lost, but may still show in their status. The
// next Service shows such an address only after the status of the previous Service no longer shows
// it. So, whatever the order of the status writes, two Services show the same address at the same
// time only if they are allowed to share it.
type handovers struct {
	lost map[lb.ServiceKey]loss
	// For each address, shownBy lists the Services that have lost it but may still show it, and
	// awaitedBy lists the Services that wait to show it.
	shownBy, awaitedBy map[netip.Addr][]lb.ServiceKey
}

type loss struct {
	addresses []netip.Addr
	// why says why the Service lost the addresses. After several losses, it holds the first reason
	// until the status is up to date.
	why string
}

func newHandovers() handovers {
	return handovers{lost: map[lb.ServiceKey]loss{}, shownBy: map[netip.Addr][]lb.ServiceKey{}, awaitedBy: map[netip.Addr][]lb.ServiceKey{}}
}

// setLost replaces the list of addresses that a Service has lost and may still show. It returns the
// Services that can then show more.
func (h *handovers) setLost(key lb.ServiceKey, lost []netip.Addr, why string) (unblocked []lb.ServiceKey) {
	before := h.lost[key]
	if len(lost) > 0 {
		h.lost[key] = loss{lost, cmp.Or(before.why, why)}
	} else {
		delete(h.lost, key)
	}
	for _, a := range without(lost, before.addresses) {
		h.shownBy[a] = append(h.shownBy[a], key)
	}
	for _, a := range without(before.addresses, lost) {
		h.shownBy[a] = slices.DeleteFunc(h.shownBy[a], func(k lb.ServiceKey) bool { return k == key })
		if len(h.shownBy[a]) == 0 {
			unblocked = append(unblocked, h.awaitedBy[a]...)
			delete(h.shownBy, a)
			delete(h.awaitedBy, a)
		}
	}
	return unblocked
}

// whyLost returns why a Service has lost the addresses that it may still show, or "".
func (h *handovers) whyLost(key lb.ServiceKey) string { return h.lost[key].why }

// addLost adds addresses that a Service has lost and may still show.
func (h *handovers) addLost(key lb.ServiceKey, lost []netip.Addr, why string) {
	known := h.lost[key].addresses
	h.setLost(key, append(without(lost, known), known...), why) // the list only grows, so it unblocks nobody
}

// released returns the part of a decision that no previous Service shows.
func (h *handovers) released(svc lb.Service, d lb.Decision) lb.Decision {
	var free []netip.Addr
	for _, a := range d.Addresses {
		if slices.Contains(svc.Addresses, a) || len(h.shownBy[a]) == 0 {
			free = append(free, a)
		} else if !slices.Contains(h.awaitedBy[a], svc.Key) {
			h.awaitedBy[a] = append(h.awaitedBy[a], svc.Key)
		}
	}
	if len(free) == len(d.Addresses) {
		return d
	}
	return narrowed(lb.Decision{Pool: d.Pool, OtherPools: d.OtherPools, Reason: lb.IPKept, ClearMessage: d.ClearMessage}, free)
}
