package main

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/go-kit/log/level"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/wake"
)

const (
	// The controller waits firstProbeWait for the first speaker, and twice as long for each further one, up to probeAttempts speakers.
	firstProbeWait = time.Second
	probeAttempts  = 3
	// probeHoliday is how long no Service waits for speakers that have not answered.
	probeHoliday = 30 * time.Second
	// lookAhead is the number of further addresses in a request. They find slow machines before a Service needs their addresses.
	lookAhead = 8
	// newPoolWait is how long the Services of a new pool wait for its first advertisement, which is usually next in the same file.
	newPoolWait = 2 * time.Second
)

// prober has the speakers probe the addresses that the allocator is about to hand out, and those in quarantine. It runs on the leader, and
// has one request under way at a time.
type prober struct {
	logger    logger
	client    client.Client
	events    kube.Recorder
	snapshots *snapshots
	allocator *allocator
	// answered signals a new result.
	answered wake.Signal

	mu sync.Mutex // guards the next three fields
	// The current request has the IDs from firstID to lastID. "result" is the newest answer to it.
	firstID, lastID uint64
	result          lb.ProbeResult
	// silent holds the last time at which each speaker has not answered, and "failed" the last time at which no other speaker did, either.
	silent, failed map[lb.NodeName]time.Time

	// crowded means that the last request has found another machine. "proxies" are those that an event has named.
	crowded bool
	proxies map[string]bool
}

func newProber(l logger, c client.Client, events kube.Recorder, s *snapshots, a *allocator) *prober {
	p := &prober{
		logger: l, client: c, events: events, snapshots: s, allocator: a, answered: wake.New(), lastID: uint64(time.Now().UnixMilli()),
		silent: map[lb.NodeName]time.Time{}, failed: map[lb.NodeName]time.Time{}, proxies: map[string]bool{},
	}
	p.firstID = p.lastID + 1
	a.ipam.SetProbing(p.possible)
	s.subscribers, s.reported = append(s.subscribers, a.needsProbes.Notify), p.stateChanged
	return p
}

// possible reports whether a Service should wait for the probe of an address.
func (p *prober) possible(a netip.Addr) bool {
	latest := p.snapshots.latest.Load()
	return latest.awaitsAdvertisement(a) || len(p.speakersFor(latest, a, 1)) > 0
}

// awaitsAdvertisement reports whether an address is in a new pool that no advertisement selects yet, or whose ranges the speakers do not know yet.
func (s *snapshot) awaitsAdvertisement(a netip.Addr) bool {
	pool := s.view.PoolOf(lb.Service{}, a)
	if len(s.probers) == 0 || time.Since(s.poolsSeen[pool]) >= newPoolWait {
		return false
	}
	return hasUnstoredNetwork(*s.config.Pool(pool)) ||
		!slices.ContainsFunc(s.config.L2Advertisements, func(ad lb.L2Advertisement) bool { return slices.Contains(ad.Pools, pool) }) &&
			!slices.ContainsFunc(s.config.BGPAdvertisements, func(ad lb.BGPAdvertisement) bool { return slices.Contains(ad.Pools, pool) })
}

// speakersFor returns up to "limit" speakers that can probe an address, sorted by name.
func (p *prober) speakersFor(latest *snapshot, a netip.Addr, limit int) (nodes []lb.NodeName) {
	if len(latest.probers) == 0 {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for node := range latest.planner.Probers(a) {
		if latest.probers[node] && time.Since(p.failed[node]) >= probeHoliday {
			if nodes = append(nodes, node); len(nodes) == limit {
				break
			}
		}
	}
	return nodes
}

// stateChanged takes the results of the speakers. It does not wait for a snapshot.
func (p *prober) stateChanged(state *v1beta1.ConfigurationState) {
	result := lb.ParseProbeResult(kube.Message(state.Status, lb.Probed))
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.firstID <= result.ID && result.ID <= p.lastID && result.String() != p.result.String() {
		p.result = result
		p.answered.Notify()
	}
}

func (p *prober) lastResult() lb.ProbeResult {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.result
}

// Start runs until this replica stops leading.
func (p *prober) Start(ctx context.Context) error {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-p.answered: // a machine has answered late
			p.record(nil, p.lastResult())
		case <-p.allocator.needsProbes:
		case <-timer.C:
		}
		if next := p.probeNext(ctx); !next.IsZero() {
			timer.Reset(time.Until(next))
		}
	}
}

// probeNext sends one request and waits for its result. It returns when it has more to do, or the zero time.
func (p *prober) probeNext(ctx context.Context) (next time.Time) {
	latest := p.snapshots.latest.Load()
	var awaited, due []netip.Addr
	p.allocator.change(func(a *ipam.Allocator) {
		due, next = a.Recheck()
		awaited = a.Awaited()
	})
	var batch, impossible []netip.Addr
	var speakers []lb.NodeName
	for _, a := range slices.Concat(awaited, due) {
		if len(batch) == lb.MaxProbes {
			break
		}
		switch nodes := p.speakersFor(latest, a, len(latest.probers)); {
		case latest.awaitsAdvertisement(a):
			next = time.Now().Add(newPoolWait / 10)
		case nodes == nil:
			impossible = append(impossible, a)
		case speakers == nil || slices.Equal(nodes, speakers):
			batch, speakers = append(batch, a), nodes
		}
	}
	if impossible != nil {
		p.record(impossible, lb.ProbeResult{})
		next = time.Now()
	}
	if batch == nil {
		return next
	}
	if last := batch[len(batch)-1]; slices.Contains(awaited, last) {
		batch = append(batch, p.following(latest, last, speakers, lb.MaxProbes-len(batch))...)
	}
	if result, err := p.ask(ctx, speakers, batch); ctx.Err() == nil {
		p.reportFailure(latest, batch[0], err)
		p.record(batch, result)
	}
	return time.Now()
}

// following returns the free addresses to probe ahead. After a hit, it returns as many as fit, because machines tend to be next to each other.
func (p *prober) following(latest *snapshot, last netip.Addr, speakers []lb.NodeName, room int) (out []netip.Addr) {
	if !p.crowded {
		room = min(room, lookAhead)
	}
	p.allocator.change(func(a *ipam.Allocator) { out = a.Following(last, room) })
	return slices.DeleteFunc(out, func(a netip.Addr) bool { return !slices.Equal(p.speakersFor(latest, a, len(latest.probers)), speakers) })
}

// ask asks the speakers in turn until one of them answers. The late answer of an earlier speaker counts, too.
func (p *prober) ask(ctx context.Context, speakers []lb.NodeName, addresses []netip.Addr) (_ lb.ProbeResult, err error) {
	p.mu.Lock()
	p.firstID, p.result = p.lastID+1, lb.ProbeResult{}
	slices.SortStableFunc(speakers, func(a, b lb.NodeName) int { return p.silent[a].Compare(p.silent[b]) })
	p.mu.Unlock()
	for attempt := range probeAttempts {
		node := speakers[attempt%len(speakers)]
		if result := p.askOne(ctx, node, addresses, firstProbeWait<<attempt); result.ID != 0 || ctx.Err() != nil {
			return result, nil
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	speakers = speakers[:min(len(speakers), probeAttempts)]
	for _, node := range speakers {
		p.failed[node] = time.Now()
	}
	return lb.ProbeResult{}, fmt.Errorf("the speakers on %s do not answer, so addresses are assigned without a probe", lb.JoinNames(speakers))
}

// askOne returns the zero result if no answer arrives in time.
func (p *prober) askOne(ctx context.Context, node lb.NodeName, addresses []netip.Addr, timeout time.Duration) lb.ProbeResult {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	p.mu.Lock()
	p.lastID++
	request := lb.ProbeRequest{ID: p.lastID, Addresses: addresses}
	p.mu.Unlock()
	err := kube.RequestProbe(ctx, p.client, p.snapshots.namespace, node, request)
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-p.answered:
		}
		if result := p.lastResult(); result.ID != 0 {
			return result
		}
	}
	level.Info(p.logger).Log("msg", "the speaker has not answered a probe request", "node", node, "after", timeout, "error", err)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.silent[node] = time.Now()
	return lb.ProbeResult{}
}

// record passes a result to the allocator, and reports what is new in it.
func (p *prober) record(probed []netip.Addr, result lb.ProbeResult) {
	var added []lb.Conflict
	p.allocator.use(func(a *ipam.Allocator) { added = a.Probed(probed, result.Used) })
	latest := p.snapshots.latest.Load()
	if p.crowded = len(added) > 0; p.crowded {
		level.Info(p.logger).Log("msg", "addresses quarantined", "detail", lb.JoinNames(added))
		p.warn(latest, added[0].Address, lb.Quarantine, "other machines use addresses, so Herald does not assign them: "+lb.JoinNames(added))
	}
	for _, mac := range result.Proxies {
		if len(probed) > 0 && !p.proxies[mac] && len(p.proxies) < lb.MaxProbes {
			p.proxies[mac] = true
			p.warn(latest, probed[0], lb.ProxyARP, mac+" answers for every address, like a router with proxy ARP, so Herald ignores its answers")
		}
	}
}

func (p *prober) reportFailure(latest *snapshot, a netip.Addr, err error) {
	if err != nil {
		level.Error(p.logger).Log("msg", "cannot probe addresses", "error", err)
		p.warn(latest, a, lb.ProbeFailed, err.Error())
	}
}

// warn records an event on the pool of an address.
func (p *prober) warn(latest *snapshot, a netip.Addr, reason lb.Reason, message string) {
	name := latest.view.PoolOf(lb.Service{}, a)
	if i := slices.IndexFunc(latest.objects.Pools, func(o v1beta1.IPAddressPool) bool { return o.Name == string(name) }); i >= 0 {
		p.events.Warning(&latest.objects.Pools[i], reason, message)
	}
}
