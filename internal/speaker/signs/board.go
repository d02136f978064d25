package signs

import (
	"sync"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/fitness"
)

// Board collects the evidence of all checks. It is safe for concurrent use.
type Board struct {
	logger  log.Logger
	changed func(fitness.Signs)

	mu    sync.Mutex
	signs fitness.Signs
}

// NewBoard returns a Board that calls "changed" for each change. That function must not block.
func NewBoard(l log.Logger, changed func(fitness.Signs)) *Board {
	return &Board{logger: l, changed: changed}
}

// SetProxy takes the evidence about kube-proxy, and the IP families for which it calls itself stalled.
func (b *Board) SetProxy(e fitness.Evidence, stalled fitness.ByFamily[bool]) {
	b.set("kube-proxy", e, func(s *fitness.Signs) {
		s.Proxy = e
		s.ProxyStalled = stalled
	})
}

// SetRules takes the evidence about the translation of the addresses of Services.
func (b *Board) SetRules(e fitness.ByFamily[fitness.Evidence]) {
	b.set("rules of kube-proxy, IPv4", e.IPv4, func(s *fitness.Signs) { s.Rules.IPv4 = e.IPv4 })
	b.set("rules of kube-proxy, IPv6", e.IPv6, func(s *fitness.Signs) { s.Rules.IPv6 = e.IPv6 })
}

// SetAPI takes the evidence about the connection to the API server.
func (b *Board) SetAPI(e fitness.Evidence) {
	b.set("API server", e, func(s *fitness.Signs) { s.API = e })
}

// SetPodNetwork takes the evidence about the way to the pods of other nodes.
func (b *Board) SetPodNetwork(e fitness.ByFamily[fitness.Evidence]) {
	b.set("pod network, IPv4", e.IPv4, func(s *fitness.Signs) { s.PodNetwork.IPv4 = e.IPv4 })
	b.set("pod network, IPv6", e.IPv6, func(s *fitness.Signs) { s.PodNetwork.IPv6 = e.IPv6 })
}

// SetRoutes takes what the routes to the pods of other nodes show.
func (b *Board) SetRoutes(r fitness.ByFamily[fitness.Routes]) {
	b.set("routes to pods, IPv4", r.IPv4, func(s *fitness.Signs) { s.Routes.IPv4 = r.IPv4 })
	b.set("routes to pods, IPv6", r.IPv6, func(s *fitness.Signs) { s.Routes.IPv6 = r.IPv6 })
}

func (b *Board) set(check string, result any, change func(*fitness.Signs)) {
	b.mu.Lock()
	before := b.signs
	change(&b.signs)
	isNew := b.signs != before
	if isNew {
		b.changed(b.signs)
	}
	b.mu.Unlock()
	if isNew {
		level.Info(b.logger).Log("msg", "a check of this node has a new result", "check", check, "result", result)
	}
}
