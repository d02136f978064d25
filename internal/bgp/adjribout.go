package bgp

import (
	"iter"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// adjRIBOut holds the routes that this speaker has advertised to the router (Adj-RIB-Out of RFC
// 4271, section 3.2). Its methods return the UPDATEs to send to the router.
type adjRIBOut struct {
	encoder encoder
	routes  []lb.Route // sorted by prefix
	// outdated lists the address families whose next hop has changed. The next call to
	// adjRIBOut.set advertises their routes again.
	outdated []bgp.Family
}

// updates are encoded UPDATE messages.
type updates = iter.Seq2[[]byte, error]

// set replaces the routes, and omits routes that cannot be sent. The result "pending" counts the
// routes that are omitted although their address family was negotiated. Such a route has no next
// hop yet, or too many communities.
func (a *adjRIBOut) set(routes []lb.Route) (changes updates, pending int) {
	unsupported := func(r lb.Route) bool { return !a.encoder.supports(r) }
	if slices.ContainsFunc(routes, unsupported) {
		for _, r := range routes {
			if unsupported(r) && a.encoder.negotiated.has(family(r.Prefix)) {
				pending++
			}
		}
		routes = slices.DeleteFunc(slices.Clone(routes), unsupported)
	}
	withdrawn, changed := diff(a.routes, routes)
	if len(a.outdated) > 0 {
		_, changed = diff(slices.DeleteFunc(slices.Clone(a.routes), func(r lb.Route) bool { return slices.Contains(a.outdated, family(r.Prefix)) }), routes)
	}
	a.routes, a.outdated = routes, nil
	return a.encoder.updates(withdrawn, changed), pending
}

// omittedFamily returns an IP family that has wanted routes but no advertised route, or "".
func (a *adjRIBOut) omittedFamily(wanted []lb.Route) string {
	for _, f := range []netip.Addr{netip.IPv4Unspecified(), netip.IPv6Unspecified()} {
		hasFamily := func(r lb.Route) bool { return r.Prefix.Addr().Is4() == f.Is4() }
		if slices.ContainsFunc(wanted, hasFamily) && !slices.ContainsFunc(a.routes, hasFamily) {
			return lb.FamilyOf(f)
		}
	}
	return ""
}

// diff compares routes that are sorted by prefix.
func diff(before, after []lb.Route) (withdrawn []netip.Prefix, changed []lb.Route) {
	for len(before) > 0 || len(after) > 0 {
		switch {
		case len(after) == 0 || len(before) > 0 && before[0].Prefix.Compare(after[0].Prefix) < 0:
			withdrawn = append(withdrawn, before[0].Prefix)
			before = before[1:]
		case len(before) == 0 || before[0].Prefix.Compare(after[0].Prefix) > 0:
			changed = append(changed, after[0])
			after = after[1:]
		default:
			if !before[0].Equal(after[0]) {
				changed = append(changed, after[0])
			}
			before, after = before[1:], after[1:]
		}
	}
	return withdrawn, changed
}

// replaceNextHops replaces each next hop that is not a stable address of this node anymore, and
// reports whether it replaced any. The next call to adjRIBOut.set then advertises the routes again,
// or withdraws them if there is no other next hop.
func (a *adjRIBOut) replaceNextHops(current nextHops, isStable func(netip.Addr) bool) (replaced bool) {
	for _, f := range a.encoder.negotiated.families {
		hop := a.encoder.nextHops.of(f)
		if *hop == *current.of(f) || isStable(*hop) {
			continue
		}
		*hop = *current.of(f)
		a.outdated = append(a.outdated, f)
		replaced = true
	}
	if own := &a.encoder.nextHops.linkLocal; own.IsValid() && *own != current.linkLocal && !isStable(*own) {
		*own = current.linkLocal
		a.outdated = append(a.outdated, bgp.RF_IPv6_UC)
		replaced = true
	}
	return replaced
}

// refresh returns the UPDATEs that advertise all routes of these address families again (RFC 2918).
func (a *adjRIBOut) refresh(families map[bgp.Family]bool) updates {
	return a.encoder.updates(nil, slices.DeleteFunc(slices.Clone(a.routes), func(r lb.Route) bool { return !families[family(r.Prefix)] }))
}

// endOfRIB marks the end of the initial routes. If the router kept our routes while this speaker
// restarted, it then removes the routes that were not advertised again (RFC 4724, section 2).
func (a *adjRIBOut) endOfRIB() updates {
	return func(yield func([]byte, error) bool) {
		if !a.encoder.negotiated.endOfRIB {
			return
		}
		for _, f := range a.encoder.negotiated.families {
			if !yield(bgp.NewEndOfRib(f).Serialize()) {
				return
			}
		}
	}
}

// refreshRequests collects the router's requests to send routes again. It limits their rate,
// because a small request can cause a lot of traffic.
type refreshRequests struct {
	ready wake.Signal // signals that refreshRequests.take has requests to return

	mu       sync.Mutex
	families map[bgp.Family]bool
	last     time.Time
}

const refreshInterval = time.Second

func (r *refreshRequests) add(f bgp.Family) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.families == nil {
		r.families = map[bgp.Family]bool{}
		time.AfterFunc(refreshInterval-time.Since(r.last), r.ready.Notify)
	}
	r.families[f] = true
}

func (r *refreshRequests) take() map[bgp.Family]bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	families := r.families
	r.families, r.last = nil, time.Now()
	return families
}
