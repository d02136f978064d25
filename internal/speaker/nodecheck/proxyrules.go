package nodecheck

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/link"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/process/wake"
)

// rulesInterval is the pause between two requests to kube-proxy.
const rulesInterval = 50 * time.Millisecond

// ProxyRules tracks each Service with externalTrafficPolicy Local that has a new endpoint on this
// node, until kube-proxy forwards to that endpoint. kube-proxy may need a second to write its
// rules. Meanwhile, other nodes serve the clients, because this node would drop the packets.
//
// kube-proxy answers at the healthCheckNodePort of such a Service. The status is 503 until
// kube-proxy forwards to a local endpoint.
// https://kubernetes.io/docs/tutorials/services/source-ip/#source-ip-for-services-with-type-loadbalancer
type ProxyRules struct {
	node lb.NodeName
	// address returns where kube-proxy listens for the IP family of an address.
	address func(context.Context, netip.Addr) netip.Addr
	// changed is called when the result of IsMissing has changed for a Service.
	changed func(lb.ServiceKey)
	added   wake.Signal

	mu     sync.Mutex
	checks map[lb.ServiceKey]rulesCheck
}

// rulesCheck is a pending check of the kube-proxy rules for one Service.
type rulesCheck struct {
	// addresses has one address of each IP family of the Service, because kube-proxy writes their
	// rules separately. An unused element is invalid.
	addresses [2]netip.Addr
	port      uint16
	until     time.Time
	missing   bool
}

// NewProxyRules returns the ProxyRules of a node. "host" is the node's address, and may be invalid.
// "changed" is called when the result of IsMissing has changed for a Service.
func NewProxyRules(node lb.NodeName, host netip.Addr, nodes client.Reader, links *link.Watcher, changed func(lb.ServiceKey)) *ProxyRules {
	address := func(ctx context.Context, like netip.Addr) netip.Addr {
		return proxyAddress(host, registeredAddresses(ctx, nodes, node), links.Links(), like)
	}
	return &ProxyRules{node: node, address: address, changed: changed, added: wake.New(), checks: map[lb.ServiceKey]rulesCheck{}}
}

// ServiceFound takes a Service that exists when the speaker starts. kube-proxy may not have written
// its rules yet.
func (r *ProxyRules) ServiceFound(s plan.ServiceEndpoints) {
	if s.Service.LocalTraffic {
		r.add(servedOn(r.node, s), false)
	}
}

// ServiceChanged takes a change of a Service or its endpoints.
func (r *ProxyRules) ServiceChanged(before, now plan.ServiceEndpoints) {
	if hasNewEndpoint(before, now, r.node) {
		r.add(servedOn(r.node, now), true)
	}
}

// add adds a Service that has an endpoint on this node. If the endpoint is new, the rules count as
// missing while kube-proxy answers with status 503 or hangs, and at most until the check expires.
func (r *ProxyRules) add(s lb.Service, isNew bool) {
	if s.HealthCheckPort == 0 || len(s.Addresses) == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	c := rulesCheck{port: s.HealthCheckPort, until: time.Now().Add(ownership.ProxyTime), missing: isNew}
	for _, a := range s.Addresses {
		if a.Is4() {
			c.addresses[0] = a
		} else {
			c.addresses[1] = a
		}
	}
	r.checks[s.Key] = c
	r.added.Notify()
}

// servedOn returns a Service with only those addresses whose IP family has a serving endpoint on
// the node.
func servedOn(node lb.NodeName, s plan.ServiceEndpoints) lb.Service {
	unserved := func(a netip.Addr) bool { return !serves(s, lb.Endpoint{Node: node, IPv6: a.Is6()}) }
	s.Service.Addresses = slices.DeleteFunc(slices.Clone(s.Service.Addresses), unserved)
	return s.Service
}

// IsMissing reports whether kube-proxy still lacks the rules for the new endpoint of a Service.
func (r *ProxyRules) IsMissing(key lb.ServiceKey) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.checks[key].missing
}

// Start asks kube-proxy until ctx ends.
func (r *ProxyRules) Start(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-r.added:
		}
		for {
			stillMissing := r.askAll(ctx)
			if !stillMissing || !wake.Pause(ctx, rulesInterval) {
				break
			}
		}
	}
}

// askAll asks kube-proxy about all tracked Services, and reports whether rules are still missing.
func (r *ProxyRules) askAll(ctx context.Context) bool {
	r.mu.Lock()
	checks := maps.Clone(r.checks)
	r.mu.Unlock()
	left := false
	for key, c := range checks {
		lacks := func(a netip.Addr) bool {
			return a.IsValid() && lacksRules(ctx, netip.AddrPortFrom(r.address(ctx, a), c.port))
		}
		missing := time.Now().Before(c.until) && slices.ContainsFunc(c.addresses[:], lacks)
		r.mu.Lock()
		switch added := r.checks[key] != c; {
		case added: // an endpoint was added during the request
			missing = c.missing
			left = true
		case missing:
			r.checks[key] = rulesCheck{c.addresses, c.port, c.until, true}
			left = true
		default:
			delete(r.checks, key)
		}
		r.mu.Unlock()
		if missing != c.missing {
			r.changed(key)
		}
	}
	return left
}

// hasNewEndpoint reports whether a node has just begun to serve a Service with
// externalTrafficPolicy Local, and another node still serves it. A ready endpoint that follows
// terminating ones is new, too, if another node has had a ready endpoint meanwhile. Each IP family
// is checked separately, because it has its own EndpointSlice.
func hasNewEndpoint(before, now plan.ServiceEndpoints, node lb.NodeName) bool {
	if !now.Service.LocalTraffic || before.Service.UID != now.Service.UID {
		return false
	}
	return beginsToServe(before, now, node) || beginsToServe(withoutTerminating(before), withoutTerminating(now), node)
}

func withoutTerminating(s plan.ServiceEndpoints) plan.ServiceEndpoints {
	s.Endpoints = slices.DeleteFunc(slices.Clone(s.Endpoints), func(e lb.Endpoint) bool { return e.Terminating })
	return s
}

func beginsToServe(before, now plan.ServiceEndpoints, node lb.NodeName) bool {
	return slices.ContainsFunc(now.Endpoints, func(e lb.Endpoint) bool {
		stays := func(o lb.Endpoint) bool { return o.Serving && o.IPv6 == e.IPv6 && serves(now, o) }
		return e.Node == node && e.Serving && !serves(before, e) && slices.ContainsFunc(before.Endpoints, stays)
	})
}

// serves reports whether a Service has a serving endpoint with the same node and IP family as the
// given endpoint.
func serves(s plan.ServiceEndpoints, like lb.Endpoint) bool {
	return slices.ContainsFunc(s.Endpoints, func(e lb.Endpoint) bool { return e.Serving && e.Node == like.Node && e.IPv6 == like.IPv6 })
}
