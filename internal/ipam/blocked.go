package ipam

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// An address that no Service has may still be blocked: another machine uses it, a Service shows it,
// or its pool withholds it for the cluster.

// isBlocked reports whether something else than a Service has an address, so that no Service may
// get it now.
func (l *ledger) isBlocked(a netip.Addr) bool { return l.isUsedByMachine(a) || l.isShown(a) }

// isUsedByMachine reports whether an address is in quarantine, or the cluster needs it.
func (l *ledger) isUsedByMachine(a netip.Addr) bool {
	p := l.pools.poolOf(a)
	return l.quarantine.has(a) || p != nil && p.Withholds(a)
}

// isBlockedFor is like isBlocked, but knows that Services may have the address of a node from
// another load balancer, or from the time before the node. Such a Service gets it again when it is
// recreated, and others may share it on ports that the node does not need.
func (l *ledger) isBlockedFor(a netip.Addr, n need) bool {
	if l.whyShown(a, noService, n.sharing).denies() {
		return true
	}
	if !l.isWithheldForNode(a) {
		return l.isUsedByMachine(a)
	}
	shares := len(l.users[a]) > 0 && !slices.ContainsFunc(n.sharing.ports, isCommonPort)
	return !shares && !slices.Contains(n.regained, a)
}

// isWithheldForNode is false if the service proxy rules the address out: that has no exception.
func (l *ledger) isWithheldForNode(a netip.Addr) bool {
	p := l.pools.poolOf(a)
	if p == nil || !p.Withholds(a) {
		return false
	}
	use := p.ClusterAddresses[a]
	return use.Kind == lb.UsedByNode && use.Refusal == ""
}

// regainedBy returns the withheld addresses of nodes that a Service has had until recently.
func (l *ledger) regainedBy(key lb.ServiceKey) []netip.Addr {
	return slices.DeleteFunc(l.reuse.addressesOf(key), func(a netip.Addr) bool { return !l.isWithheldForNode(a) })
}

// whyBlocked returns why an address is blocked for a Service, if there is a cause.
func (l *ledger) whyBlocked(a netip.Addr, key lb.ServiceKey, s sharing) denial {
	if why := l.whyShown(a, key, s); why.denies() {
		return why
	}
	if why := l.quarantine.whyHeld(a); why.denies() {
		return why
	}
	p := l.pools.poolOf(a)
	if p == nil || !p.Withholds(a) {
		return denial{}
	}
	use := p.ClusterAddresses[a]
	switch {
	case use.Kind == lb.ProvidedForAPIServer:
		return deny(apiAddress, a)
	case use.Refusal != "":
		return deny(proxyMode, fmt.Sprintf("%s is %s, and %s", a, use, use.Refusal))
	}
	return deny(neededByCluster, a, use, p.Name)
}

// ConflictOf returns why an address that a Service has or requests is not meant for it. The reason
// is empty if nothing is wrong.
func (a *Allocator) ConflictOf(svc lb.Service) (reason lb.Reason, message string) {
	for _, addr := range slices.Concat(svc.Addresses, a.pools.withNetworks(svc)) {
		why := a.ledger.whyBlocked(addr, svc.Key, sharingOf(svc))
		switch {
		case why.cause == usedByMachine, why.cause == shownByOther:
			return lb.AddressInUse, why.text
		case why.denies():
			return lb.ClusterAddress, why.text
		}
	}
	return "", ""
}

// whyWithheld explains the lowest address of some pools that a Service could have if the cluster
// did not need it, if any.
func (l *ledger) whyWithheld(pools []*pool, n need) denial {
	for _, p := range pools {
		for _, a := range slices.SortedFunc(maps.Keys(p.ClusterAddresses), netip.Addr.Compare) {
			if l.isBlockedFor(a, n) && n.families.contains(a) && l.users[a].accept(n.sharing) {
				return l.whyBlocked(a, noService, n.sharing)
			}
		}
	}
	return denial{}
}
