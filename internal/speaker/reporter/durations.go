package reporter

import (
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/l2/driver"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
)

// lossReasons are the reasons for which a node loses an address to another node.
var lossReasons = []lb.Reason{
	lb.MemberDead, lb.MemberLeft, lb.NoUsableLink, lb.ProxyFailed, lb.NodeLabeledExcludeBalancers, lb.NodeNetworkUnavailable, lb.NoLocalEndpoints,
	lb.APIServerLost, lb.PodNetworkFailed, lb.NodeFrozen, lb.NoSpeaker, lb.LinkWasDown,
}

// durations measures how long it takes to announce an address: after a failover, and after its Service
// was created.
type durations struct {
	metrics *metrics.Durations

	mu sync.Mutex
	// created holds the Services that were created while this speaker runs.
	created map[lb.ServiceKey]creation
	// unsent holds the measurements that end with the first frame for an address.
	unsent map[netip.Addr]measurement
	// tookOver reports a failover when its measurement ends. It must not block.
	tookOver func(takeover)
}

// creation holds the time at which a Service was created, and the time of its first announcement by
// any node, as far as this node knows.
type creation struct{ at, announced time.Time }

// bothProtocols is how long the second protocol may announce after the first, and still count as a
// first announcement.
const bothProtocols = time.Second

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
	// reason is the cause of the takeover. It is empty if the other node can still announce, but
	// the election prefers this node.
	reason lb.Reason
	// after is the time from when the other node lost the addresses until this node sent its first
	// frame. It is 0 if the other node still serves its clients.
	after time.Duration
	// several means that the Service has several addresses of one family.
	several bool
}

// isSameMove reports whether two takeovers differ only in their addresses, so that one event can
// describe both.
func (t takeover) isSameMove(other takeover) bool {
	return *t.service == *other.service && t.from == other.from && t.reason == other.reason
}

// isFailover reports whether the previous owner has lost the address, and this node draws all its
// clients at once.
func isFailover(t ownership.Takeover) bool { return t.Burst && t.Reason != "" }

func newDurations(r prometheus.Registerer, tookOver func(takeover)) *durations {
	var reasons []string
	for _, reason := range lossReasons {
		reasons = append(reasons, string(reason))
	}
	return &durations{
		metrics:  metrics.NewDurations(r, reasons, []string{layer2Protocol, bgpProtocol}),
		created:  map[lb.ServiceKey]creation{},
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
	d.created[kube.Key(svc)] = creation{at: kube.Created(svc, now)}
}

// markAnnounced records the time of the first announcement of a new Service. The caller holds the lock.
func (d *durations) markAnnounced(key lb.ServiceKey, now time.Time) {
	if c, known := d.created[key]; known && c.announced.IsZero() {
		c.announced = now
		d.created[key] = c
	}
}

// isFirst reports whether a marked announcement is the first of a new Service, and when the Service
// was created. The caller holds the lock.
func (d *durations) isFirst(key lb.ServiceKey, now time.Time) (created time.Time, first bool) {
	c, known := d.created[key]
	return c.at, known && now.Sub(c.announced) < bothProtocols
}

// bgpChanged measures the first advertisements of new Services.
func (d *durations) bgpChanged(changes []BGPChange) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, c := range changes {
		if !c.Now.Advertises() || c.Before.Advertises() {
			continue
		}
		d.markAnnounced(c.Key, time.Now())
		if created, first := d.isFirst(c.Key, time.Now()); first {
			d.metrics.FirstAnnouncement(bgpProtocol).Observe(time.Since(created).Seconds())
		}
	}
}

// layer2Changed begins the measurements that end with the first frame for an address. It returns
// the takeovers without such a frame.
func (d *durations) layer2Changed(r driver.Result) (quiet []takeover) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, v := range r.Verdicts {
		d.verdictChanged(v)
	}
	for _, t := range r.Takeovers {
		reported := takeover{ServiceReference(t.Service), []netip.Addr{t.Address}, t.From, t.Reason, 0, t.Service.HasSeveral()}
		last := len(quiet) - 1
		switch {
		case isFailover(t) && t.Gained:
			d.unsent[t.Address] = measurement{d.metrics.Failover(string(t.Reason)), r.Zero.Add(t.Since), reported}
		case isFailover(t):
			d.unsent[t.Address] = measurement{duration: d.metrics.Failover(string(t.Reason)), since: r.Zero.Add(t.Since)}
		case last >= 0 && quiet[last].isSameMove(reported):
			quiet[last].addresses = append(quiet[last].addresses, t.Address)
		default:
			quiet = append(quiet, reported)
		}
	}
	return quiet
}

func (d *durations) verdictChanged(v ownership.Verdict) {
	now := addressesOf(v.Now)
	for _, a := range addressesOf(v.Before) {
		if !slices.Contains(now, a) {
			delete(d.unsent, a)
		}
	}
	if v.Service == nil {
		delete(d.created, v.Key)
	}
	if len(v.Now.Owners) == 0 || len(v.Before.Owners) > 0 {
		return
	}
	d.markAnnounced(v.Key, time.Now())
	if created, first := d.isFirst(v.Key, time.Now()); first {
		for _, a := range now {
			d.unsent[a] = measurement{duration: d.metrics.FirstAnnouncement(layer2Protocol), since: created}
		}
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
