package ipam

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// keep returns the current addresses that the Service may keep, and why the Service loses the
// others. keep ignores the Service's request. It drops the addresses of a family that the Service
// no longer needs, without checking them: another Service may already have those addresses.
func (f *finder) keep(svc lb.Service, wanted families) (kept []netip.Addr, why string) {
	needed := slices.DeleteFunc(slices.Clone(svc.Addresses), func(addr netip.Addr) bool { return !wanted.contains(addr) })
	switch {
	case len(svc.Addresses) == 0:
		return nil, ""
	case len(needed) == 0:
		return nil, fmt.Sprintf("the address has a different IP family than the cluster IP %s", lb.JoinAddresses(svc.ClusterIPs))
	case len(needed) < len(svc.Addresses):
		why = fmt.Sprintf("the Service has only the cluster IP %s, so it needs one address", lb.JoinAddresses(svc.ClusterIPs))
	}
	for _, addr := range needed {
		lost := f.whyLost(svc, addr)
		switch {
		case slices.Contains(kept, addr):
		case lost != "":
			why = lost
		case len(kept) >= lb.MaxAddresses && len(lb.OfFamily(kept, addr.Is4())) == lb.MaxAddresses:
			why = fmt.Sprintf("a Service can have only %d addresses of each family", lb.MaxAddresses)
		default:
			kept = append(kept, addr)
		}
	}
	return kept, why
}

// whyLost returns why the Service may not keep an address, or "".
func (f *finder) whyLost(svc lb.Service, addr netip.Addr) string {
	if other, why := f.ledger.opponent(svc, addr); why != "" && f.ledger.patienceLeft(svc.Key) == 0 {
		return fmt.Sprintf("%s also has %s: %s", other, addr, why)
	}
	if f.pools.inGrace {
		return ""
	}
	return f.pools.whyNotAllowed(svc, addr)
}

// whyAtRisk returns why a Service keeps its addresses only for now, or "".
func (f *finder) whyAtRisk(svc lb.Service, kept []netip.Addr) string {
	switch {
	case len(f.pools.all) == 0:
		return f.pools.whyNoPools().text
	case f.pools.inGrace:
		return f.pools.whyLostLater(svc, kept)
	}
	return ""
}

// addSecondFamily adds a second address to a dual-stack Service that has only one. The second
// address must be available in the same pool.
func (f *finder) addSecondFamily(svc lb.Service, wanted families, kept []netip.Addr) (lb.Decision, need) {
	d := lb.Decision{Addresses: kept, Pool: f.pools.poolName(svc, kept), Reason: lb.IPKept, Message: f.whyAtRisk(svc, kept)}
	missing := f.pools.secondFamily(svc, wanted, kept)
	if missing.empty() {
		return d, need{}
	}
	_, second := f.find(missing)
	if second == nil {
		d.Reason = lb.AdditionalAssignFailed
		d.Message = fmt.Sprintf("pool %q has no free %s address to add to %s", f.pools.poolOf(kept[0]).Name, missing.families, kept[0])
		return d, missing
	}
	d.Addresses = []netip.Addr{kept[0], second[0]}
	slices.SortFunc(d.Addresses, netip.Addr.Compare) // IPv4 first
	return d, need{}
}
