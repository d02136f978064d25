package probe

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/controller/allocator"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/access"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
	"github.com/herald-lb/herald/internal/report"
)

const (
	// The controller waits firstProbeWait for the first speaker, and twice as long for each further
	// one, up to probeAttempts speakers.
	firstProbeWait = time.Second
	probeAttempts  = 3
	// progressWait is how long the controller waits after a speaker has reported that its frames
	// wait for the budget of a link.
	progressWait = 5 * time.Second
	// newPoolWait is how long the Services of a new pool wait for its first advertisement, which is
	// usually next in the same file.
	newPoolWait = 2 * time.Second
)

var (
	errPostponed = errors.New("the request has to be repeated later")
	errSilent    = errors.New("the speaker does not answer")
)

// prober has the speakers probe the addresses that the allocator is about to hand out, and those in
// quarantine. It runs on the leader, and has one request under way at a time.
type prober struct {
	logger log.Logger
	// send passes a request to the speaker of a node.
	send      func(context.Context, lb.NodeName, lb.ProbeRequest) error
	events    kube.Recorder
	survey    *Survey
	allocator *allocator.Allocator
	// answered signals a new result, and "progressed" a sign that a speaker works on the current
	// request.
	answered, progressed wake.Signal

	mu sync.Mutex // guards the fields up to "silent"
	// The current request has the IDs from firstID to lastID. "result" is the newest answer to it.
	firstID, lastID uint64
	result          lb.ProbeResult
	progress        lb.ProbeProgress
	// silent holds the last time at which each speaker has not answered.
	silent map[lb.NodeName]time.Time

	// proxies are those that an event has named.
	proxies map[string]bool
}

// Options are the arguments of [NewProber].
type Options struct {
	Logger log.Logger
	// Client writes the requests into the ConfigurationStates in Namespace.
	Client    client.Client
	Namespace string
	Events    kube.Recorder
	Survey    *Survey
	Allocator *allocator.Allocator
}

// NewProber returns a Prober. The caller passes each ConfigurationState to StateChanged, and calls
// SnapshotTaken after each snapshot.
func NewProber(o Options) *prober {
	id := uint64(time.Now().UnixMilli())
	return &prober{
		logger: o.Logger, events: o.Events, survey: o.Survey, allocator: o.Allocator, answered: wake.New(), progressed: wake.New(),
		firstID: id + 1, lastID: id,
		silent: map[lb.NodeName]time.Time{}, proxies: map[string]bool{},
		send: func(ctx context.Context, node lb.NodeName, request lb.ProbeRequest) error {
			return sendRequest(ctx, o.Client, o.Namespace, node, request)
		},
	}
}

// SnapshotTaken makes the prober look at the waiting addresses again. It does not block.
func (p *prober) SnapshotTaken() { p.allocator.NeedsProbes.Notify() }

// StateChanged takes the results of the speakers. It does not wait for a snapshot.
func (p *prober) StateChanged(state *v1beta1.ConfigurationState) {
	answer := report.Decode(state).Probe
	if answer == nil {
		return
	}
	result := *answer
	p.mu.Lock()
	defer p.mu.Unlock()
	if result.Progress.ID == p.lastID && result.Progress != p.progress {
		p.progress = result.Progress
		p.progressed.Notify()
	}
	result.Progress = lb.ProbeProgress{}
	isForCurrentRequest := p.firstID <= result.ID && result.ID <= p.lastID
	if isForCurrentRequest && !reflect.DeepEqual(result, p.result) {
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
		case <-p.allocator.NeedsProbes:
		case <-timer.C:
		}
		next := p.probeNext(ctx)
		if !next.IsZero() {
			timer.Reset(time.Until(next))
		}
	}
}

// probeNext sends one request and waits for its result. It returns when it has more to do, or the
// zero time.
func (p *prober) probeNext(ctx context.Context) (next time.Time) {
	latest := p.survey.current()
	var awaited, due []netip.Addr
	p.allocator.Change(func(a *ipam.Allocator) {
		due, _ = a.Recheck()
		awaited = a.Awaited()
	})
	request := lb.ProbeRequest{Pace: lb.AtRest}
	batch, speakers, later := p.choose(latest, awaited, 4*lb.MaxProbes) // more than a request, because crowded pools come last
	if batch != nil {
		p.allocator.Change(func(a *ipam.Allocator) { request = a.Request(batch) })
		request.Addresses = slices.DeleteFunc(request.Addresses, func(a netip.Addr) bool {
			return !slices.Contains(batch, a) && !slices.Equal(latest.speakersFor(a, len(latest.probers)), speakers)
		})
	} else {
		var dueLater bool
		request.Addresses, speakers, dueLater = p.choose(latest, due, ipam.SlowProbes)
		later = later || dueLater
	}
	if len(request.Addresses) == 0 && later {
		return time.Now().Add(newPoolWait / 10)
	}
	if len(request.Addresses) == 0 {
		p.allocator.Change(func(a *ipam.Allocator) { _, next = a.Recheck() })
		return next
	}
	result, err := p.ask(ctx, speakers, request)
	switch {
	case ctx.Err() != nil, errors.Is(err, errPostponed):
	case err != nil:
		p.reportSilence(latest, request, speakers)
	default:
		p.record(request.Addresses, result)
	}
	return time.Now()
}

// choose returns up to "limit" addresses that the same speakers can probe. "later" means that other
// addresses wait for an advertisement. It settles the addresses that no speaker can probe.
func (p *prober) choose(latest *findings, addresses []netip.Addr, limit int) (batch []netip.Addr, speakers []lb.NodeName, later bool) {
	var unprobed, withoutLayer2 []netip.Addr
	for _, a := range addresses {
		if len(batch) == limit {
			break
		}
		switch nodes := latest.speakersFor(a, len(latest.probers)); {
		case latest.awaitsAdvertisement(a):
			later = true
		case nodes == nil && len(latest.advertisements[latest.View.PoolOf(lb.Service{}, a)].Layer2) > 0:
			unprobed = append(unprobed, a)
		case nodes == nil:
			withoutLayer2 = append(withoutLayer2, a)
		case speakers == nil || slices.Equal(nodes, speakers):
			batch = append(batch, a)
			speakers = nodes
		}
	}
	if unprobed != nil {
		p.allocator.Use(func(a *ipam.Allocator) { a.Unprobed(unprobed) })
	}
	if withoutLayer2 != nil {
		p.record(withoutLayer2, lb.ProbeResult{})
	}
	return batch, speakers, later
}

// ask asks the speakers in turn until one of them answers. The late answer of an earlier speaker
// counts, too. It sorts the speakers in that order.
func (p *prober) ask(ctx context.Context, speakers []lb.NodeName, request lb.ProbeRequest) (lb.ProbeResult, error) {
	p.mu.Lock()
	p.firstID = p.lastID + 1
	p.result = lb.ProbeResult{}
	p.progress = lb.ProbeProgress{}
	slices.SortStableFunc(speakers, func(a, b lb.NodeName) int { return p.silent[a].Compare(p.silent[b]) })
	p.mu.Unlock()
	for attempt := range probeAttempts {
		timeout := firstProbeWait << attempt
		if request.Pace == lb.AtRest {
			timeout = progressWait
		}
		result, err := p.askOne(ctx, speakers[attempt%len(speakers)], request, timeout)
		if !errors.Is(err, errSilent) {
			return result, err
		}
		if request.Pace == lb.Prompt && len(request.Addresses) <= lb.SingleService {
			request.Pace = lb.Measured // the same speaker may be asked again
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.progress.ID != 0 { // a speaker works, but has not sent its probes
		return lb.ProbeResult{}, errPostponed
	}
	return lb.ProbeResult{}, errSilent
}

// askOne waits until the speaker answers or falls silent. A request at rest yields to a Service.
func (p *prober) askOne(ctx context.Context, node lb.NodeName, request lb.ProbeRequest, timeout time.Duration) (lb.ProbeResult, error) {
	p.mu.Lock()
	p.lastID++
	request.ID = p.lastID
	p.mu.Unlock()
	writing, cancel := context.WithTimeout(ctx, access.RequestTimeout)
	defer cancel()
	began := time.Now()
	err := p.send(writing, node, request)
	writeTime := time.Since(began) // the speaker's answer is a write, too
	deadline := time.NewTimer(timeout + writeTime)
	defer deadline.Stop()
	for {
		select {
		case <-ctx.Done():
			return lb.ProbeResult{}, ctx.Err()
		case <-p.answered:
			if result := p.lastResult(); result.ID != 0 {
				return result, nil
			}
		case <-p.progressed:
			deadline.Reset(progressWait + writeTime)
		case <-p.allocator.NeedsProbes:
			if request.Pace == lb.AtRest && p.servicesWait() {
				return lb.ProbeResult{}, errPostponed
			}
		case <-deadline.C:
			level.Info(p.logger).Log("msg", "the speaker has not answered a probe request", "node", node, "error", err)
			p.mu.Lock()
			p.silent[node] = time.Now()
			p.mu.Unlock()
			return lb.ProbeResult{}, errSilent
		}
	}
}

func (p *prober) servicesWait() (waits bool) {
	p.allocator.Change(func(a *ipam.Allocator) { waits = len(a.Awaited()) > 0 })
	return waits
}

// reportSilence handles a request that no speaker has answered. The next round repeats it.
func (p *prober) reportSilence(latest *findings, request lb.ProbeRequest, speakers []lb.NodeName) {
	var isNew bool
	p.allocator.Use(func(a *ipam.Allocator) { isNew = a.Unanswered(request.Addresses) })
	if !isNew {
		return
	}
	asked := speakers[:min(len(speakers), probeAttempts)]
	message := fmt.Sprintf("the speakers on %s do not answer, so new Services wait for their addresses", lb.JoinNames(asked))
	level.Error(p.logger).Log("msg", "cannot probe addresses", "error", message)
	p.warn(latest, request.Addresses[0], lb.ProbeFailed, message)
}

// record passes a result to the allocator, and reports what is new in it.
func (p *prober) record(probed []netip.Addr, result lb.ProbeResult) {
	var added []lb.Conflict
	p.allocator.Use(func(a *ipam.Allocator) { added = a.Probed(probed, result.Used) })
	latest := p.survey.current()
	if len(added) > 0 {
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

// warn records an event on the pool of an address.
func (p *prober) warn(latest *findings, a netip.Addr, reason lb.Reason, message string) {
	name := latest.View.PoolOf(lb.Service{}, a)
	if i := slices.IndexFunc(latest.Objects.Pools, func(o v1beta1.IPAddressPool) bool { return o.Name == string(name) }); i >= 0 {
		p.events.Warning(&latest.Objects.Pools[i], reason, message)
	}
}
