package ipam

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/lb"
)

// need describes which addresses a Service needs, and which pools may provide them. Services with
// equal needs can get the same addresses.
type need struct {
	// service is the Service whose former addresses are preferred. This field does not affect which
	// addresses are available.
	service lb.ServiceKey
	// remembered holds the addresses that the Service has had last. They are preferred, too.
	remembered []netip.Addr
	// tolerated is the highest demand of other Services that a chosen address may have. Only find
	// sets it.
	tolerated demand
	// addresses are the requested addresses. If there are any, pools is empty.
	addresses []netip.Addr
	// oneByOne means that any of these addresses is better than none.
	oneByOne bool
	// pools holds lists of pools, which are tried in order. Within one list, a pool with both
	// families is preferred.
	pools    [][]*pool
	families families
	sharing  sharing
	// regained holds addresses that the Service may have again, although their pool withholds them.
	regained []netip.Addr
	// The next four fields count only if one of the pools offers the addresses of nodes. "only"
	// holds the requested addresses of nodes. The ports that the Service "holder" has already do
	// not count as used. "granted" lists them if it keeps its claim.
	ports   []lb.Port
	granted []lb.Port
	only    []netip.Addr
	holder  lb.ServiceKey
	// alternative is tried when no address satisfies the fields above. It may be nil.
	alternative *need
	// further holds what the Service needs beyond all that, for its count. The methods of need
	// ignore it.
	further []need
}

func (n need) empty() bool { return len(n.addresses) == 0 && len(n.pools) == 0 }

func (n need) allows(p *pool) bool {
	return slices.ContainsFunc(n.pools, func(list []*pool) bool { return slices.Contains(list, p) })
}

// usesNodes reports whether a pool with the addresses of nodes could satisfy the need.
func (n need) usesNodes() bool {
	return slices.ContainsFunc(slices.Concat(n.pools...), func(p *pool) bool { return p.Nodes != nil }) || n.alternative != nil && n.alternative.usesNodes()
}

// String returns a key for the need: two needs have the same key only if they are equal, apart from
// "service", "remembered" and "hadBoth". These fields affect which addresses are chosen, but not
// whether any are available.
func (n need) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %t %t %q %q %v", n.families, n.families.oneIsEnough, n.families.preferV6, n.sharing.key, n.sharing.podSelector, n.sharing.ports)
	for _, a := range n.addresses {
		fmt.Fprintf(&b, " %s", a)
	}
	if n.oneByOne {
		b.WriteString(" one by one")
	}
	for _, a := range n.regained {
		fmt.Fprintf(&b, " again %s", a)
	}
	if n.usesNodes() {
		fmt.Fprintf(&b, " %v %v %s", n.ports, n.only, n.holder)
	}
	for i, list := range n.pools {
		for _, p := range list {
			fmt.Fprintf(&b, " %d:%s", i, p.Name)
		}
	}
	if n.alternative != nil {
		fmt.Fprintf(&b, " or %s", n.alternative)
	}
	return b.String()
}

func (ps *poolSet) whyNoPools() denial {
	why := deny(noPools)
	if len(ps.leftovers) > 0 {
		why.text += fmt.Sprintf(": replace %s, which Herald does not read", lb.JoinNames(ps.leftovers))
	}
	return why
}

// needOf returns what a Service without addresses needs. If no pool could serve the Service even
// with all addresses free, needOf returns the reason.
func (ps *poolSet) needOf(svc lb.Service, wanted families) (need, denial) {
	n := need{service: svc.Key, remembered: ps.rememberedBy(svc), families: wanted, sharing: sharingOf(svc), ports: svc.Ports}
	var why denial
	switch {
	case len(ps.all) == 0:
		why = ps.whyNoPools()
	case len(svc.Request.Addresses) > 0 && len(ps.nodePoolsFor(svc, svc.Request.Addresses)) > 0:
		n.pools = [][]*pool{ps.nodePoolsFor(svc, svc.Request.Addresses)}
		n.only = svc.Request.Addresses
	case ps.listsSeveral(svc):
		var refusals []denial
		n.addresses, refusals = ps.permitted(svc, nil)
		n.oneByOne = true
		if len(n.addresses) == 0 {
			return need{}, summarize(refusals)
		}
	case len(svc.Request.Addresses) > 0:
		n.addresses, why = ps.requestedAddresses(svc)
	case svc.Request.Pool != "":
		n.pools, why = ps.requestedPool(svc)
	default:
		n.pools, why = ps.automaticPools(svc)
	}
	if why.denies() {
		return need{}, ps.withInvalidPool(why)
	}
	return n, denial{}
}

// withInvalidPool names an invalid pool as the cause if the Service misses a pool, which may be
// that one.
func (ps *poolSet) withInvalidPool(why denial) denial {
	missesPool := slices.Contains([]lb.Cause{noPools, unknownPool, outsidePools, noAutomaticPool}, why.cause)
	switch {
	case !ps.invalid || !missesPool:
		return why
	case why.cause == noPools:
		return deny(invalidPool)
	}
	return denial{invalidPool, joinDenials(why, deny(invalidPool)).text}
}

// requestedAddresses returns the addresses of a request for one of each family, unless the pools
// refuse them.
func (ps *poolSet) requestedAddresses(svc lb.Service) ([]netip.Addr, denial) {
	var first *pool
	for _, addr := range svc.Request.Addresses {
		p, why := ps.poolForRequest(svc, addr)
		switch {
		case first != nil && p != nil && p != first:
			return nil, deny(inTwoPools, lb.JoinAddresses(svc.Request.Addresses), first.Name, p.Name)
		case why.denies():
			return nil, why
		}
		first = p
	}
	return slices.Clone(svc.Request.Addresses), denial{}
}

// poolForRequest returns the pool that can assign a requested address, or nil. It also returns why
// the Service may not have the address, if so.
func (ps *poolSet) poolForRequest(svc lb.Service, addr netip.Addr) (*pool, denial) {
	r := ps.rangeOf(addr)
	switch {
	case r == nil && addr.IsUnspecified():
		return nil, deny(noDHCP, addr)
	case r == nil && lb.IsHostPart(addr):
		return nil, deny(unknownHostPart, addr)
	case r == nil && slices.ContainsFunc(ps.all, func(p *pool) bool { return p.Nodes.Has(addr) }):
		return nil, deny(unusableNode, addr)
	case r == nil:
		return nil, deny(outsidePools, addr)
	case r.pool.Excludes(addr):
		return nil, deny(buggyAddress, addr, r.pool.Name)
	case svc.Request.Pool != "" && svc.Request.Pool != r.pool.Name:
		return r.pool, deny(inOtherPool, addr, r.pool.Name, svc.Request.Pool)
	case !r.pool.ServiceAllocation.Allows(svc.Key.Namespace, svc.Labels):
		return r.pool, r.pool.notForService()
	}
	return r.pool, denial{}
}

func (ps *poolSet) requestedPool(svc lb.Service) ([][]*pool, denial) {
	p := ps.poolNamed(svc.Request.Pool)
	if p == nil {
		return nil, deny(unknownPool, svc.Request.Pool)
	}
	if !p.ServiceAllocation.Allows(svc.Key.Namespace, svc.Labels) {
		return nil, p.notForService()
	}
	return [][]*pool{{p}}, denial{}
}

// automaticPools returns two lists: the pools that are reserved for the Service by
// serviceAllocation, and then the general pools. A reserved pool with one family is preferred to a
// general pool with both.
func (ps *poolSet) automaticPools(svc lb.Service) ([][]*pool, denial) {
	var reserved, general []*pool
	for _, p := range ps.all {
		switch {
		case !p.AutoAssign || !p.ServiceAllocation.Allows(svc.Key.Namespace, svc.Labels):
		case p.ServiceAllocation != nil:
			reserved = append(reserved, p)
		default:
			general = append(general, p)
		}
	}
	if len(reserved)+len(general) == 0 {
		return nil, deny(noAutomaticPool)
	}
	return [][]*pool{reserved, general}, denial{}
}
