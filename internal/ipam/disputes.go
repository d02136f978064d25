package ipam

import (
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// Services that share an address are changed one after another, even by one "kubectl apply". In
// between, they break the rules for sharing. The Service that was changed first is then in a
// dispute: it holds the address for a while, and the others ignore it.

// DefaultPatience is how long a Service in a dispute waits for the others to follow.
const DefaultPatience = 15 * time.Second

type disputes struct {
	patience time.Duration
	// ends holds the time at which each Service in a dispute leaves its address.
	ends map[lb.ServiceKey]time.Time
}

// SetPatience sets how long a Service holds a shared address after a change that breaks the rules
// for sharing. It is 0 at first.
func (a *Allocator) SetPatience(d time.Duration) { a.ledger.disputes.patience = d }

func (l *ledger) isInDispute(key lb.ServiceKey) bool {
	_, exists := l.disputes.ends[key]
	return exists
}

// patienceLeft returns how long a Service still holds its address in a dispute, or 0.
func (l *ledger) patienceLeft(key lb.ServiceKey) time.Duration {
	if !l.isInDispute(key) {
		return 0
	}
	return max(0, l.disputes.ends[key].Sub(l.now()))
}

// opponent returns a Service with which this one may not keep an address, and the reason.
func (l *ledger) opponent(svc lb.Service, addr netip.Addr) (other lb.ServiceKey, why string) {
	others := l.users[addr]
	if len(l.disputes.ends) > 0 && l.isRecordedWith(svc, addr) {
		others = slices.DeleteFunc(slices.Clone(others), func(u user) bool { return l.isInDispute(u.key) })
	}
	return others.conflict(svc.Key, sharingOf(svc))
}

func (l *ledger) isRecordedWith(svc lb.Service, addr netip.Addr) bool {
	recorded := l.assignments[svc.Key]
	return recorded.uid == svc.UID && slices.Contains(recorded.addresses, addr)
}

// whyDisputed returns why a Service may not share one of its recorded addresses, if there is a cause.
func (l *ledger) whyDisputed(svc lb.Service) denial {
	for _, addr := range l.assignments[svc.Key].addresses {
		other, why := l.opponent(svc, addr)
		if why != "" && l.isRecordedWith(svc, addr) {
			return deny(notShareable, addr, other, why)
		}
	}
	return denial{}
}

// updateDispute begins or ends the dispute of a Service.
func (l *ledger) updateDispute(svc lb.Service) {
	switch {
	case l.disputes.patience == 0:
	case !l.whyDisputed(svc).denies():
		delete(l.disputes.ends, svc.Key)
	case !l.isInDispute(svc.Key):
		l.disputes.ends[svc.Key] = l.now().Add(l.disputes.patience)
	}
}

// affectedDisputants returns the other Services in a dispute if a Service has changed how it shares
// their addresses, or has left them.
func (l *ledger) affectedDisputants(key lb.ServiceKey, before assignment) (keys []lb.ServiceKey) {
	now := l.assignments[key]
	isSame := now.sharing.equal(before.sharing) && slices.Equal(now.ports, before.ports) && slices.Equal(now.addresses, before.addresses)
	if isSame || len(l.disputes.ends) == 0 {
		return nil
	}
	for _, addr := range before.addresses {
		for _, u := range l.users[addr] {
			if u.key != key && l.isInDispute(u.key) {
				keys = append(keys, u.key)
			}
		}
	}
	return keys
}

// withDispute adds to a decision what a Service in a dispute waits for.
func (l *ledger) withDispute(svc lb.Service, d lb.Decision) lb.Decision {
	if !l.isInDispute(svc.Key) {
		return d
	}
	d.ValidFor = l.patienceLeft(svc.Key)
	if d.Reason == lb.IPKept {
		d.Message = l.whyDisputed(svc).text + "; the Service leaves the address unless that changes within " + l.disputes.patience.String()
	}
	return d
}

// hidden returns the addresses that a Service in a dispute holds, but may not show. It must not get
// the clients of another Service's port.
func (l *ledger) hidden(svc lb.Service, addrs []netip.Addr) []netip.Addr {
	if !l.isInDispute(svc.Key) {
		return nil
	}
	hasSamePort := func(u user) bool {
		return u.key != svc.Key && slices.ContainsFunc(l.assignments[u.key].ports, func(p lb.Port) bool { return slices.Contains(svc.Ports, p) })
	}
	return slices.DeleteFunc(slices.Clone(addrs), func(addr netip.Addr) bool {
		return slices.Contains(svc.Addresses, addr) && !slices.ContainsFunc(l.users[addr], hasSamePort)
	})
}

// whileHiding returns the decision for such a Service. It shows its other addresses only if it asks
// for several.
func (l *ledger) whileHiding(svc lb.Service, whole lb.Decision, hidden []netip.Addr) lb.Decision {
	why := l.whyDisputed(svc)
	d := failure(svc, why)
	if rest := without(whole.Addresses, hidden); len(rest) > 0 && svc.Request.AsksForSeveral() {
		d = lacking(narrowed(whole, rest), why)
	}
	d.ClearMessage = clearMessage(svc, d.Addresses, why.text)
	d.ValidFor = l.patienceLeft(svc.Key)
	return d
}
