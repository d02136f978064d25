package plan

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// Planner makes the decisions for each Service from one View. It is immutable and safe for
// concurrent use.
type Planner struct {
	view *View
	layer2Planner
	bgpPlanner
	// gradesDiffer means that some node may be other than fit.
	gradesDiffer bool
	// peersOf holds the peers of each node. It is nil unless the grades differ.
	peersOf map[lb.NodeName][]*lb.Peer
}

// ServiceEndpoints is a Service with its endpoints.
type ServiceEndpoints struct {
	Service   lb.Service
	Endpoints []lb.Endpoint
	// Changes says when the Service last outdated the rules of a proxy, in the time of View.Fitness.
	Changes fitness.Changes
	// LocalIgnored is true if [WithEndpoints] has turned off Service.LocalTraffic.
	LocalIgnored bool
}

// WithEndpoints joins a Service and its endpoints. With a placeholder, the policy Local counts as
// Cluster, because the proxy on each node serves the Service itself.
func WithEndpoints(svc lb.Service, endpoints []lb.Endpoint) ServiceEndpoints {
	s := ServiceEndpoints{Service: svc, Endpoints: endpoints}
	if svc.LocalTraffic && lb.HasPlaceholder(endpoints) {
		s.Service.LocalTraffic = false
		s.LocalIgnored = true
	}
	return s
}

// Declared returns the Service as it was passed to [WithEndpoints].
func (s ServiceEndpoints) Declared() lb.Service {
	s.Service.LocalTraffic = s.Service.LocalTraffic || s.LocalIgnored
	return s.Service
}

// ChangesSince adds the step from an earlier state of the Service to its changes. For a new
// Service, "before" is nil.
func (s ServiceEndpoints) ChangesSince(before *ServiceEndpoints, c fitness.Changes, now fitness.Time) fitness.Changes {
	var old fitness.Rules
	if before != nil {
		old = fitness.Rules{Service: before.Service, Endpoints: before.Endpoints}
	}
	return c.After(old, fitness.Rules{Service: s.Service, Endpoints: s.Endpoints}, now)
}

// WhyDeleted is the message of a verdict about a Service that Herald no longer handles.
const WhyDeleted = "the Service was deleted, is not of type LoadBalancer, or has another loadBalancerClass"

// New returns a Planner. The caller must not change the view afterwards.
func New(v View) *Planner {
	p := &Planner{view: &v, layer2Planner: newLayer2Planner(&v), bgpPlanner: newBGPPlanner(&v)}
	p.gradesDiffer = v.Fitness.MayDiffer()
	if p.gradesDiffer {
		p.peersOf = peersByNode(v.Config.Peers)
	}
	return p
}

// PoolOf returns the pool that contains an address of a Service. After a pool was split, the two
// addresses of a Service may be in different pools. If no pool contains the address, PoolOf returns
// its recorded pool, which may be empty. So an address in no pool stays announced if svc.Pool is
// set. This is intended, because the user may be moving its range to another pool. The controller
// decides when the Service loses the address.
func (v *View) PoolOf(svc lb.Service, a netip.Addr) lb.PoolName {
	for _, pool := range v.Config.Pools {
		if slices.ContainsFunc(pool.Ranges, func(r lb.Range) bool { return r.Contains(a) }) {
			return pool.Name
		}
	}
	return svc.RecordedPool(a)
}

// inPool reports whether [View.PoolOf] finds a pool for any address of the Service. If svc.Pool is
// set, the result is true for any Service with an address.
func (v *View) inPool(svc lb.Service) bool {
	return slices.ContainsFunc(svc.Addresses, func(a netip.Addr) bool { return v.PoolOf(svc, a) != "" })
}

// endpointsFor returns the endpoints that have the IP family of an address. Only these endpoints
// get its traffic.
func endpointsFor(a netip.Addr, endpoints []lb.Endpoint) []lb.Endpoint {
	other := func(e lb.Endpoint) bool { return e.IPv6 == a.Is4() }
	if !slices.ContainsFunc(endpoints, other) {
		return endpoints
	}
	return slices.DeleteFunc(slices.Clone(endpoints), other)
}

func anyServing(endpoints []lb.Endpoint) bool {
	return slices.ContainsFunc(endpoints, func(e lb.Endpoint) bool { return e.Serving })
}

// servesOn reports whether a node has a serving endpoint.
func servesOn(node lb.NodeName, endpoints []lb.Endpoint) bool {
	return slices.ContainsFunc(endpoints, func(e lb.Endpoint) bool { return e.Serving && e.Node == node })
}

// readyOn reports whether a node has a serving endpoint that does not terminate.
func readyOn(node lb.NodeName, endpoints []lb.Endpoint) bool {
	return slices.ContainsFunc(endpoints, func(e lb.Endpoint) bool { return e.Serving && !e.Terminating && e.Node == node })
}

// ServingNodes returns the nodes with a serving endpoint, sorted.
func ServingNodes(endpoints []lb.Endpoint) []lb.NodeName {
	var out []lb.NodeName
	for _, e := range endpoints {
		if e.Serving && e.Node != "" {
			out = append(out, e.Node)
		}
	}
	return lb.SortedSet(out)
}
