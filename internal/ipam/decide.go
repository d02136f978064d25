package ipam

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// decide returns which addresses the Service should have, and what the Service still needs. The
// caller records the addresses.
func (a *Allocator) decide(svc lb.Service) (lb.Decision, need) {
	inStatus := svc
	svc = a.ledger.withCurrent(svc)
	wanted, refusal := neededFamilies(svc)
	if refusal.Reason != "" {
		refusal.ClearMessage = clearMessage(svc, nil, refusal.Message)
		return refusal, need{}
	}
	svc.Request.Addresses = a.pools.withNetworks(svc)
	if svc.OnNodes {
		d, missing := a.decideOnNodes(svc, wanted)
		if len(d.Addresses) > 0 && svc.Request.AsksForSeveral() { // it leaves the nodes
			why := d.ClearMessage
			svc.Pool = d.Pool
			d, missing, _ = a.chooseSeveral(svc, wanted, d.Addresses)
			d.ClearMessage = why
		}
		return a.describeNew(d, inStatus), missing
	}
	if why, wait := a.ledger.awaitPool(svc); why.denies() && svc.Request.InvalidReason == "" {
		d := failure(svc, why)
		d.ValidFor = wait
		return d, need{}
	}
	wanted.hadBoth = a.hadBoth(svc, inStatus.Addresses)
	if lb.HasSeveral(svc.Addresses) { // an address that the status could not show at once comes after the others
		svc.Addresses = inOrderOf(inStatus.Addresses, svc.Addresses)
	}
	moved, whyNotMoved := a.finder.renumber(svc)
	kept, why := a.finder.keep(moved, wanted)
	d, missing, replaced := a.choose(moved, wanted, kept)
	d.ClearMessage = clearMessage(svc, d.Addresses, cmp.Or(why, whyNotMoved, replaced))
	if inStatus.OnNodes { // it has got these addresses while it was waiting
		d.ClearMessage = releasedPorts(inStatus, requestsOther)
	}
	return a.describeNew(d, inStatus), missing
}

// hadBoth reports whether a Service had both families until this decision. The status counts too,
// because [Allocator.Restore] does not record an address that was lost while no controller ran. For
// a Service without addresses, those that it has released recently count.
func (a *Allocator) hadBoth(svc lb.Service, inStatus []netip.Addr) bool {
	both := families{v4: true, v6: true}
	if len(svc.Addresses) == 0 {
		return both.match(a.ledger.reuse.addressesOf(svc.Key))
	}
	return both.match(svc.Addresses) || both.match(inStatus)
}

// decideForeign makes the decision for a Service that another load balancer serves. The status
// stays unchanged if Herald has no address for the Service.
func (a *Allocator) decideForeign(svc lb.Service) (lb.Decision, need) {
	svc.Addresses = nil
	var d lb.Decision
	var missing need
	switch { // do not replace the address yet: it may belong to a pool that is invalid or not created yet
	case len(a.pools.all) > 0 && a.pools.incomplete:
		d = failure(svc, deny(invalidPool))
	case len(a.pools.all) > 0 && a.pools.inGrace:
		d = failure(svc, deny(poolsJustChanged))
	default:
		d, missing = a.decide(svc)
	}
	if !d.Assigned() {
		d.KeepStatus = true
		d.Message += "; the Service keeps the address in its status, which Herald did not assign"
	}
	return d, missing
}

// without returns the addresses in addrs that are not in others.
func without(addrs, others []netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(addrs), func(a netip.Addr) bool { return slices.Contains(others, a) })
}

func clearMessage(svc lb.Service, now []netip.Addr, why string) string {
	lost := without(svc.Addresses, now)
	if why == "" || len(lost) == 0 {
		return ""
	}
	return fmt.Sprintf("released %s: %s", lb.JoinAddresses(lost), why)
}

// describeNew sets Reason and Message if the decision has addresses that the status does not show
// yet. A repeated decision therefore has the same message until the controller writes the status.
func (a *Allocator) describeNew(d lb.Decision, inStatus lb.Service) lb.Decision {
	if d.Reason != lb.IPKept && d.Reason != lb.AdditionalAssignFailed {
		return d
	}
	added := without(d.Addresses, inStatus.Addresses)
	replaced := slices.IndexFunc(inStatus.Addresses, func(old netip.Addr) bool {
		return slices.Contains(added, a.pools.successor(inStatus.RecordedPool(old), old))
	})
	switch {
	case d.OnNodes && (!inStatus.OnNodes || inStatus.Pool != d.Pool):
		d.Message = fmt.Sprintf("Assigned the addresses of the nodes of pool %q", d.Pool)
	case len(added) == 0:
		return d
	case replaced >= 0:
		d.Message = fmt.Sprintf("Assigned IP %q in place of %s, because the network has changed", added, inStatus.Addresses[replaced])
	case len(added) < len(d.Addresses):
		d.Message = fmt.Sprintf("Assigned additional IP %q", added)
	default:
		d.Message = fmt.Sprintf("Assigned IP %q", added)
	}
	d.Reason = lb.IPAllocated
	d.Cause = ""
	return d
}

// choose returns the addresses for a Service. The argument "kept" lists the current addresses that
// the Service may keep. choose replaces them only to satisfy the request of the Service, or to give
// the Service more addresses. If choose replaces them, it also returns the reason.
func (a *Allocator) choose(svc lb.Service, wanted families, kept []netip.Addr) (_ lb.Decision, _ need, why string) {
	if invalid := checkRequest(svc, wanted); invalid.Reason != "" {
		return withFailure(a.pools.withPools(svc, lb.Decision{Addresses: kept}), invalid), need{}, ""
	}
	if svc.Request.AsksForSeveral() || lb.HasSeveral(kept) {
		return a.chooseSeveral(svc, wanted, kept)
	}
	return a.chooseFirst(svc, wanted, kept)
}

// chooseFirst is like choose, for a valid request and at most one address of each family.
func (a *Allocator) chooseFirst(svc lb.Service, wanted families, kept []netip.Addr) (_ lb.Decision, _ need, why string) {
	held := lb.Decision{Addresses: kept, Pool: a.pools.poolName(svc, kept), Reason: lb.IPKept}
	var missing need
	requested := a.pools.whyNotRequested(svc, kept)
	if len(kept) > 0 && requested == "" {
		held, missing = a.finder.addSecondFamily(svc, wanted, kept)
		// With PreferDualStack, a Service moves to another pool to get a lost family back, but not
		// to get a family that it did not have. So does MetalLB.
		if held.Reason != lb.AdditionalAssignFailed || wanted.oneIsEnough && !wanted.hadBoth {
			return held, missing, ""
		}
	}

	a.ledger.free(svc.Key) // the new addresses may include the current ones
	other, n := a.allocate(svc, wanted)
	if !other.Assigned() && len(n.addresses) > 0 {
		a.swap(svc, kept)
		other, n = a.allocate(svc, wanted)
	}
	if len(kept) > 0 && other.OnNodes && a.pools.poolNamed(other.Pool).Nodes.Unchecked { // the Service would list no node
		other = failure(svc, deny(nodesNotYetChecked, other.Pool))
	}
	getsRequested := requested != "" && other.Assigned()
	getsMoreFamilies := len(other.Addresses) > len(kept) || other.OnNodes && a.pools.poolNamed(other.Pool).hasNodesFor(wanted)
	switch {
	case len(kept) == 0, getsRequested, getsMoreFamilies:
		return other, n, cmp.Or(requested, held.Message)
	case requested != "":
		n.addresses = without(n.addresses, kept)
		return withFailure(held, other), n, ""
	case !wanted.oneIsEnough && !n.empty():
		missing.alternative = &n
	}
	return held, missing, ""
}

// checkRequest returns a Decision with a Reason if the request of the Service is invalid. The
// Service keeps its addresses until the request is corrected.
func checkRequest(svc lb.Service, wanted families) lb.Decision {
	if svc.Request.InvalidReason != "" {
		return lb.Decision{Reason: lb.LoadBalancerFailed, Message: svc.Request.InvalidReason}
	}
	if requested := svc.Request.Addresses; len(requested) > 0 && !wanted.match(requested) {
		why := deny(wrongFamilies, lb.JoinAddresses(requested), lb.JoinAddresses(svc.ClusterIPs))
		return lb.Decision{Reason: lb.AllocationFailed, Cause: why.cause, Message: why.text}
	}
	return lb.Decision{}
}

// allocate finds addresses for a Service that has none. It uses the requested addresses or the
// requested pool. Without a request, it uses the first pool with free addresses. allocate also
// returns what the Service still needs. On success, Reason is IPKept. Later, describeNew changes
// Reason to IPAllocated if the status does not show the addresses yet.
func (a *Allocator) allocate(svc lb.Service, wanted families) (lb.Decision, need) {
	n, why := a.pools.needOf(svc, wanted)
	if _, holds := a.ledger.ports.claims[svc.Key]; holds {
		n.holder = svc.Key
	}
	if !why.denies() {
		n.regained = a.ledger.regainedBy(svc.Key)
		switch p, addrs := a.finder.find(n); {
		case p != nil && p.Nodes != nil:
			return lb.Decision{OnNodes: true, Only: n.only, Pool: p.Name, Reason: lb.IPKept}, need{}
		case p != nil:
			return lb.Decision{Addresses: addrs, Pool: p.Name, Reason: lb.IPKept}, a.pools.secondFamily(svc, wanted, addrs)
		}
		why = a.finder.whyNotFound(n)
	}
	return failure(svc, why), n
}
