package signs

import (
	"context"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/process/wake"
)

const (
	// proxyPatience covers an ordinary restart of kube-proxy. Its rules stay in the kernel meanwhile.
	proxyPatience = 5 * time.Second
	// shortestProxyPause and longestProxyPause limit the pause between two requests. The longest
	// one applies at rest. With rulesPatience, it lets a loss of the rules show within 15 s.
	shortestProxyPause = 250 * time.Millisecond
	longestProxyPause  = 5 * time.Second
	// A proxy that worked falters if it does not answer within promptAnswer. From then on, a slow
	// answer is good enough.
	promptAnswer = 500 * time.Millisecond
	slowAnswer   = 3 * time.Second
)

// Proxy checks kube-proxy, or a replacement that has its health port.
//
// It keeps a connection open, whose end shows at once that the proxy has stopped. A proxy that
// hangs does harm only when a Service changes, so each change leads to a request. In both cases,
// the check falters within a second of the first change that the proxy misses. A proxy that runs
// but cannot write its rules says so only a minute later.
type Proxy struct {
	client proxyClient
	rules  *Rules
	report func(fitness.Evidence, fitness.ByFamily[bool])
	doubt  wake.Signal
}

// proxyClient is [httpProxy], except in tests.
type proxyClient interface {
	health(ctx context.Context) health
	lacksRules(ctx context.Context) bool
	close()
}

// NewProxy returns a Proxy that passes on the evidence after each request, with the IP families for
// which the proxy calls itself stalled. It checks the rules at the same moments.
func NewProxy(report func(fitness.Evidence, fitness.ByFamily[bool]), rules *Rules) *Proxy {
	doubt := wake.New()
	client := newHTTPProxy(healthAddresses, metricsServer, doubt.Notify)
	return &Proxy{client: client, rules: rules, report: report, doubt: doubt}
}

// ServiceChanged says that the proxy has rules to write. It does not block.
func (p *Proxy) ServiceChanged() {
	p.rules.changed.Store(true)
	p.doubt.Notify()
}

// Start checks until ctx ends.
func (p *Proxy) Start(ctx context.Context) error {
	defer p.client.close()
	sensor := fitness.Sensor{Patience: proxyPatience}
	started := time.Now()
	lastWorked := started
	for {
		answer := p.ask(ctx, sensor.Evidence())
		if ctx.Err() != nil {
			return nil
		}
		sensor.Record(answer.works, time.Since(started))
		p.report(sensor.Evidence(), answer.stalled)
		pause := longestProxyPause
		if answer.works {
			lastWorked = time.Now()
		} else { // a proxy that has been away for long has probably been removed
			pause = min(time.Since(lastWorked)/20, longestProxyPause)
		}
		rulesFalter := p.rules.check(ctx, time.Since(started))
		if rulesFalter {
			pause = shortestProxyPause
		}
		p.wait(ctx, pause)
	}
}

// ask asks the proxy. The first request needs no look at the rules: after a boot, they are what
// leads the speaker to the API server.
func (p *Proxy) ask(ctx context.Context, before fitness.Evidence) health {
	limit := slowAnswer
	if before.IsGood() {
		limit = promptAnswer
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	answer := p.client.health(ctx)
	comesBack := before != fitness.Unchecked && !before.IsGood()
	if answer.works && comesBack {
		answer.works = !p.client.lacksRules(ctx)
	}
	return answer
}

// wait returns after the pause, or earlier if there is a doubt.
func (p *Proxy) wait(ctx context.Context, pause time.Duration) {
	earliest := time.Now().Add(shortestProxyPause)
	select {
	case <-ctx.Done():
	case <-p.doubt:
	case <-time.After(pause):
	}
	wake.Pause(ctx, time.Until(earliest))
}
