package allocator

import (
	"net/netip"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/process/wake"
)

// FirstPoolsGrace is the minimum grace period after the first pool appears, because the same
// "kubectl apply" may create more pools.
const FirstPoolsGrace = 10 * time.Second

// Allocator decides which Service has which addresses. It does no I/O: its caller reads and writes
// the Services.
type Allocator struct {
	// wake and usageChanged are set by OnOutdated and OnUsage.
	wake         func(lb.ServiceKey)
	usageChanged func()
	// NeedsProbes signals that Services wait for probes, or that a Service may have requested a
	// quarantined address.
	NeedsProbes wake.Signal
	// grace is the time for which Services keep addresses that were removed from all pools.
	grace time.Duration

	mu sync.Mutex
	// ipam holds the assignments. On a standby, it only remembers which addresses Services had
	// until recently.
	ipam *ipam.Allocator
	// loaded holds the pools from the last call of Load. Before the first call, the field is nil,
	// and the allocator does not know the used addresses.
	loaded    *loadedPools
	keepUntil time.Time // the end of the grace period
	// removed holds the Services that were removed between the calls of Prepare and Load.
	removed map[lb.ServiceKey]bool
}

type loadedPools struct {
	pools []lb.Pool
	// incomplete is lb.Config.PoolsIncomplete. inGrace is true during the grace period.
	incomplete, inGrace bool
}

// Options are the settings of an [Allocator].
type Options struct {
	// Grace is how long Services keep addresses that were removed from all pools. ReuseDelay is how
	// long released addresses stay reserved. Grace also limits how long a Service holds an address
	// that it may no longer share.
	Grace, ReuseDelay time.Duration
	// Quarantine is how long another machine must be silent before its address is assigned.
	Quarantine time.Duration
	// CanProbe reports whether a Service should wait for the probe of an address. If it is nil,
	// none waits.
	CanProbe func(netip.Addr) bool
}

// New returns an Allocator without pools.
func New(o Options) *Allocator {
	assignments := ipam.NewAllocator()
	assignments.SetReuseDelay(o.ReuseDelay)
	assignments.SetQuarantineTime(o.Quarantine)
	assignments.SetPatience(min(o.Grace, ipam.DefaultPatience))
	assignments.SetProbing(o.CanProbe)
	return &Allocator{wake: func(lb.ServiceKey) {}, usageChanged: func() {}, NeedsProbes: wake.New(), grace: o.Grace, ipam: assignments}
}

// OnOutdated sets the function that gets each Service that may need a new status. It must not
// block. Set it before the first use.
func (a *Allocator) OnOutdated(enqueue func(lb.ServiceKey)) { a.wake = enqueue }

// OnUsage sets the function that is called when the number of used addresses may have changed. It
// must not block. Set it before the first use.
func (a *Allocator) OnUsage(changed func()) { a.usageChanged = changed }

// IsLoaded reports whether the allocator knows the used addresses. It does so only on the leader.
func (a *Allocator) IsLoaded() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.loaded != nil
}

// Reset forgets the assignments when this replica stops leading.
func (a *Allocator) Reset() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.ipam.Reset()
	a.loaded = nil
}

// Use calls f, which reads or changes the assignments. It then wakes the Services that can now show
// new addresses in their status.
func (a *Allocator) Use(f func(*ipam.Allocator)) {
	a.Change(f)
	a.usageChanged()
}

// Change is like Use, for a function that does not change the usage of pools.
func (a *Allocator) Change(f func(*ipam.Allocator)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.ipam.SetTime(time.Now())
	f(a.ipam)
	for _, key := range a.ipam.NewlyAssigned() {
		a.wake(key)
	}
}

// Prepare begins to load a configuration. If the result "outdated" is false, the pools are already
// loaded. Otherwise the caller must list all Services and call Load, which skips the Services that
// were removed in the meantime. The second result is the time left in the grace period.
func (a *Allocator) Prepare(c lb.Config, leftovers []string) (outdated bool, grace time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.ipam.SetLeftovers(leftovers)
	a.startGrace(c)
	grace = max(0, time.Until(a.keepUntil))
	if a.loaded != nil && reflect.DeepEqual(*a.loaded, loadedPools{c.Pools, c.PoolsIncomplete, grace > 0}) {
		a.removed = nil // the caller may have given up the last load
		return false, grace
	}
	a.removed = map[lb.ServiceKey]bool{}
	return true, grace
}

// startGrace starts the grace period if an address of the former pools is no longer in any pool, or
// if the configuration adds the first pools. A new leader also starts the period, because it does
// not know the former pools.
func (a *Allocator) startGrace(c lb.Config) {
	switch {
	case a.loaded != nil && len(a.loaded.pools) == 0 && len(c.Pools) > 0:
		a.keepUntil = time.Now().Add(max(a.grace, FirstPoolsGrace))
	case a.loaded == nil || !reflect.DeepEqual(a.loaded.pools, c.Pools) && ipam.Removes(a.loaded.pools, c.Pools):
		a.keepUntil = time.Now().Add(a.grace)
	}
}

// Load replaces the pools, and assigns all Services again. "stored" are the pools with their statuses.
func (a *Allocator) Load(c lb.Config, stored []v1beta1.IPAddressPool, all []lb.Service) {
	defer a.NeedsProbes.Notify()
	a.Use(func(assignments *ipam.Allocator) {
		if a.loaded == nil {
			assignments.RestoreQuarantine(config.Quarantine(stored))
		}
		all = slices.DeleteFunc(all, func(svc lb.Service) bool { return a.removed[svc.Key] })
		a.loaded = &loadedPools{c.Pools, c.PoolsIncomplete, time.Now().Before(a.keepUntil)}
		a.removed = nil
		assignments.SetGrace(a.loaded.inGrace)
		assignments.RestoreReservations(config.Reservations(stored))
		for i, d := range assignments.Load(c.Pools, c.PoolsIncomplete, all) {
			svc := all[i]
			isShown := d.Pool == svc.Pool && d.OnNodes == svc.OnNodes && slices.Equal(d.Addresses, svc.Addresses)
			if d.Reason != lb.IPKept || !isShown {
				a.wake(svc.Key)
			}
		}
	})
}

// Decide returns the decision that the status of a Service should show now.
func (a *Allocator) Decide(svc lb.Service) (d lb.Decision) {
	a.Use(func(assignments *ipam.Allocator) {
		d = assignments.Showable(svc, assignments.Assign(svc))
		d.Displaced = assignments.Displaced(svc, d.Addresses)
	})
	if d.Probing || Failed(d) && len(svc.Request.Addresses) > 0 {
		a.NeedsProbes.Notify()
	}
	return d
}

// Expect makes other Services avoid the addresses that a Service requests or remembers. The caller
// must queue that Service afterwards.
func (a *Allocator) Expect(svc lb.Service) {
	a.Change(func(assignments *ipam.Allocator) { assignments.Expect(svc) })
}

// Failed reports whether a Service lacks an address that it requests.
func Failed(d lb.Decision) bool { return d.Reason != lb.IPKept && d.Reason != lb.IPAllocated }

// Addresses returns the assigned addresses of a Service.
func (a *Allocator) Addresses(key lb.ServiceKey) (out []netip.Addr) {
	a.Use(func(assignments *ipam.Allocator) { out = assignments.Addresses(key) })
	return out
}

// Remove frees and returns the addresses of a Service that Herald does not handle. Other Services
// go on avoiding those that it still shows or lists. Of a deleted Service, pass only the key.
func (a *Allocator) Remove(svc lb.Service) (held []netip.Addr) {
	a.Use(func(assignments *ipam.Allocator) {
		held = assignments.Addresses(svc.Key)
		assignments.Abandon(svc)
		if a.removed != nil {
			a.removed[svc.Key] = true
		}
	})
	return held
}

// Usage returns the usage of all pools, and the reserved addresses. It also returns the time at
// which the next reservation ends, or the zero time.
func (a *Allocator) Usage() (_ map[string]v1beta1.IPAddressPoolStatus, reserved map[lb.PoolName][]lb.Reservation, until time.Time) {
	var usage []ipam.Usage
	a.Change(func(assignments *ipam.Allocator) { // the end of a reservation can give a Service a further address
		reserved, until = assignments.Reservations()
		usage = assignments.Usage()
	})
	out := map[string]v1beta1.IPAddressPoolStatus{}
	for _, u := range usage {
		out[string(u.Pool)] = v1beta1.IPAddressPoolStatus{
			AssignedIPv4: u.AssignedIPv4, AssignedIPv6: u.AssignedIPv6, AvailableIPv4: u.AvailableIPv4, AvailableIPv6: u.AvailableIPv6,
		}
	}
	return out, reserved, until
}

// Quarantine returns the addresses that other machines use, by pool.
func (a *Allocator) Quarantine() (out map[lb.PoolName][]lb.Quarantined) {
	a.Change(func(assignments *ipam.Allocator) { out = assignments.Quarantine() })
	return out
}

// PoolMetrics returns the usage of all pools for the metrics.
func (a *Allocator) PoolMetrics() []metrics.Pool {
	a.mu.Lock()
	defer a.mu.Unlock()
	services := a.ipam.ServiceCounts()
	var out []metrics.Pool
	for _, u := range a.ipam.Usage() {
		out = append(out, metrics.Pool{
			Name: string(u.Pool), Services: services[u.Pool], Quarantined: u.Quarantined,
			AssignedIPv4: u.AssignedIPv4, AssignedIPv6: u.AssignedIPv6, AvailableIPv4: u.AvailableIPv4, AvailableIPv6: u.AvailableIPv6,
		})
	}
	return out
}
