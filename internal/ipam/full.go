package ipam

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/lb"
)

// whyFull returns why none of the pools has addresses for a Service that requests none.
func (f *finder) whyFull(pools []*pool, n need) denial {
	var names []string
	for _, p := range pools {
		names = append(names, fmt.Sprintf("%q", p.Name))
	}
	word := "pool"
	if len(names) > 1 {
		word = "pools"
	}
	full := deny(poolsFull, word+" "+strings.Join(names, ", "), n.families)
	noRange := whyNoRange(pools, n.families)
	if lacking := f.describeLackingFamily(pools, n); lacking != "" { // it says the same as noRange, and more
		full.text += lacking
		if noRange.denies() {
			full.cause = familyMissing
		}
		noRange = denial{}
	}
	withheld := f.ledger.whyWithheld(pools, n)
	if withheld.cause == apiAddress { // no setting frees that address, and the Service does not request it
		withheld.cause = poolsFull
	}
	shown := f.ledger.whyShownIn(pools, n)
	quarantined := f.quarantine.whyMany(pools, n.families)
	return joinDenials(full, noRange, f.whyNotShared(pools, n), quarantined, withheld, shown)
}

// describeLackingFamily names the first pool that has only one of the two families that a Service
// needs, or returns "".
func (f *finder) describeLackingFamily(pools []*pool, n need) string {
	if !n.families.dual() {
		return ""
	}
	n.tolerated = inRequest
	for _, p := range pools {
		for _, v4 := range []bool{true, false} {
			if f.findIn(p, onlyFamily(v4), n, true) != nil {
				return fmt.Sprintf(": both must be in one pool, and pool %q lacks only %s", p.Name, onlyFamily(!v4))
			}
		}
	}
	return ""
}

// whyNoRange names what the first pool lacks if no pool could serve the Service even with all
// addresses free.
func whyNoRange(pools []*pool, wanted families) denial {
	for _, p := range pools {
		hasAll := func(f families) bool { return (!f.v4 || p.hasRange(true)) && (!f.v6 || p.hasRange(false)) }
		if slices.ContainsFunc(wanted.alternatives(), hasAll) {
			return denial{}
		}
	}
	first := pools[0]
	if len(first.Ranges) == 0 {
		return deny(noNetwork, first.Name)
	}
	return deny(familyMissing, first.Name, onlyFamily(!first.hasRange(true)))
}

func (p *pool) hasRange(v4 bool) bool {
	return slices.ContainsFunc(p.Ranges, func(r lb.Range) bool { return r.First.Is4() == v4 })
}

// maxSharedToExplain limits the search of whyNotShared. A key on more addresses is no wish to share
// with one particular Service.
const maxSharedToExplain = 64

// whyNotShared names a Service with the same sharing key whose address the Service could have, if
// their settings agreed.
func (f *finder) whyNotShared(pools []*pool, n need) denial {
	shared := f.ledger.shared[n.sharing.key]
	if shared == nil || len(shared.addrs) > maxSharedToExplain {
		return denial{}
	}
	n.tolerated = inRequest
	for _, addr := range slices.SortedFunc(maps.Keys(shared.addrs), netip.Addr.Compare) {
		p := f.pools.poolOf(addr)
		isNeeded := slices.Contains(pools, p) && n.families.contains(addr) && f.findIn(p, onlyFamily(addr.Is4()), n, true) == nil
		if !isNeeded {
			continue
		}
		other, why := f.ledger.users[addr].conflict(n.service, n.sharing)
		if why != "" {
			return deny(sharingRefused, other, addr, why)
		}
	}
	return denial{}
}
