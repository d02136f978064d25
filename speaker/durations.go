package main

import (
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/metrics"
	"github.com/herald-lb/herald/internal/plan"
)

// lossReasons are the reasons for which a node loses an address to another node.
var lossReasons = []lb.Reason{
	lb.MemberDead, lb.MemberLeft, lb.NoUsableLink, lb.ProxyFailed, lb.NodeLabeledExcludeBalancers, lb.NodeNetworkUnavailable, lb.NoLocalEndpoints,
}

// durations measures how long it takes to announce an address: after a failover, and after its Service
// was created.
type durations struct {
	metrics *metrics.Durations

	mu sync.Mutex
	// created holds the creation time of each Service that has not been announced yet, as far as this node knows.
	created map[lb.ServiceKey]time.Time
	// unsent holds the measurements that end with the first frame for an address.
	unsent map[netip.Addr]measurement
	// tookOver reports a failover when its measurement ends. It must not block.
	tookOver func(takeover)
}

type measurement struct {
	duration prometheus.Observer
	since    time.Time
	// takeover is reported when the measurement ends, unless takeover.service is nil.
	takeover takeover
}

// takeover describes addresses that this node took over from another node.
type takeover struct {
	service   *corev1.ObjectReference
	addresses []netip.Addr
	from      lb.NodeName
	// reason is the cause of the takeover. It is empty if the other node can still announce, but the election prefers this node.
	reason lb.Reason
	// after is the time from when the other node lost the addresses until this node sent its first frame. It is 0 if the other node still serves its clients.
	after time.Duration
}

func newDurations(r prometheus.Registerer, tookOver func(takeover)) *durations {
	var reasons []string
	for _, reason := range lossReasons {
		reasons = append(reasons, string(reason))
	}
	return &durations{
		metrics:  metrics.NewDurations(r, reasons, []string{layer2Protocol, bgpProtocol}),
		created:  map[lb.ServiceKey]time.Time{},
		unsent:   map[netip.Addr]measurement{},
		tookOver: tookOver,
	}
}

// serviceAdded records a Service that this node sees for the first time.
func (d *durations) serviceAdded(svc *corev1.Service, now time.Time) {
	if len(svc.Status.LoadBalancer.Ingress) > 0 {
		return // it may have been announced long ago
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.created[kube.Key(svc)] = kube.Created(svc, now)
}

// loss holds why and when an owner lost an address. The reason is empty if the owner can still announce, but the election prefers another node.
type loss struct {
	reason lb.Reason
	since  time.Time
}

// verdictsChanged begins and ends measurements for a Service with new verdicts. Call it before the announcer gets the
// announcements: the announcer may send the first frame immediately.
func (d *durations) verdictsChanged(c change, lossOf func(netip.Addr) loss) {
	d.mu.Lock()
	defer d.mu.Unlock()
	created, isNew := d.created[c.key]
	before, now := addressesOf(c.before.layer2), addressesOf(c.now.layer2)
	for _, a := range before {
		if !slices.Contains(now, a) {
			delete(d.unsent, a)
		}
	}
	for _, a := range now {
		if slices.Contains(before, a) {
			continue
		}
		if isNew {
			d.unsent[a] = measurement{duration: d.metrics.FirstAnnouncement(layer2Protocol), since: created}
		} else if l := lossOf(a); l.reason != "" {
			d.unsent[a] = measurement{d.metrics.Failover(string(l.reason)), l.since, takeover{c.service.reference(), []netip.Addr{a}, c.before.layer2.Owner(a), l.reason, 0}}
		}
	}
	if isNew && c.now.bgp.Advertises() {
		d.metrics.FirstAnnouncement(bgpProtocol).Observe(time.Since(created).Seconds())
	}
	if len(c.now.layer2.Owners) > 0 || c.now.bgp.Advertises() || c.now.layer2.Reason == lb.NotLoadBalancer {
		delete(d.created, c.key)
	}
}

// frameSent records that the first frame for an address was sent.
func (d *durations) frameSent(addr netip.Addr) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if m, ok := d.unsent[addr]; ok {
		delete(d.unsent, addr)
		m.takeover.after = time.Since(m.since)
		m.duration.Observe(m.takeover.after.Seconds())
		if m.takeover.service != nil {
			d.tookOver(m.takeover)
		}
	}
}

// ownerLost begins the measurement of a failover for an address that has already moved to this node. Call it when the previous owner can no longer
// serve the clients that stayed with it after the move.
func (d *durations) ownerLost(a netip.Addr, l loss) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.unsent[a] = measurement{duration: d.metrics.Failover(string(l.reason)), since: l.since}
}

// beginMeasurements passes the new verdicts and the ended moves of a round to [durations]. The parameter "since" is the time of the change that caused
// the round.
func (s *speaker) beginMeasurements(verdicts []*change, ended []plan.EndedMove, since time.Time) {
	for _, c := range verdicts {
		s.inputs.durations.verdictsChanged(*c, func(a netip.Addr) loss { return s.lossOf(*c, a, since) })
	}
	for _, e := range ended {
		if e.PreviousOwner != s.inputs.options.node {
			s.inputs.durations.ownerLost(e.Address, loss{e.Reason, since})
		}
	}
}

// lossOf returns why the previous owner of an address cannot announce it any more. The reason is empty if that owner can still serve its clients.
func (s *speaker) lossOf(c change, a netip.Addr, since time.Time) loss {
	owner := c.before.layer2.Owner(a)
	if owner == "" || owner == s.inputs.options.node || !c.service.exists || s.decisions.moves.Quiet(a) {
		return loss{}
	}
	return s.lossBy(owner, c, a, since)
}

// lossBy returns why a node cannot announce an address any more. The reason is empty if the node still can.
func (s *speaker) lossBy(node lb.NodeName, c change, a netip.Addr, since time.Time) loss {
	reason := s.decisions.planner.LossReason(node, s.inputs.options.node, c.service.ServiceEndpoints, a)
	return s.inputs.gossip.completeLoss(node, loss{reason, since}, s.inputs.neighbors.Failed)
}

// moves returns the addresses that this node took over from other nodes in a round. It skips failovers, because [durations] measures and reports them.
func (s *speaker) moves(verdicts []*change, since time.Time) (out []takeover) {
	type loser struct {
		node   lb.NodeName
		reason lb.Reason
	}
	for _, c := range verdicts {
		moved := map[loser][]netip.Addr{}
		for _, a := range addressesOf(c.now.layer2) {
			if from := s.decisions.moves.TakenFrom(a); from != "" && s.lossOf(*c, a, since).reason == "" {
				l := loser{from, s.lossBy(from, *c, a, since).reason}
				moved[l] = append(moved[l], a)
			}
		}
		for from, addresses := range moved {
			out = append(out, takeover{c.service.reference(), addresses, from.node, from.reason, 0})
		}
	}
	return out
}
