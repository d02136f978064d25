package main

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// decisions keeps this node's verdicts about all Services, and what layer 2 and BGP have to announce. It stores the results
// separately for each Service, so that a change of one Service does not require new decisions about all Services.
type decisions struct {
	view    plan.View
	planner *plan.Planner

	addresses     *plan.AddressIndex
	verdicts      map[lb.ServiceKey]verdicts
	announcements *plan.Announcements
	routes        *plan.Routes
	moves         *plan.Moves
	// knowsOwners is true once learnOwners has run.
	knowsOwners bool
	weights     *plan.Weights
	// decideLater schedules another decision about a Service after a delay.
	decideLater func(lb.ServiceKey, time.Duration)
	// rulesMissing reports whether kube-proxy still lacks the rules for the new endpoint of a Service on this node.
	rulesMissing func(lb.ServiceKey) bool
}

// verdicts are this node's decisions about one Service.
type verdicts struct {
	layer2 lb.Layer2Verdict
	bgp    lb.BGPVerdict
	// drops means that kube-proxy on this node drops packets for the Service: externalTrafficPolicy is Local, and no endpoint here is serving.
	drops bool
}

// observed is a Service in the informer cache. The field "exists" is false if the Service was deleted or Herald does not handle it.
type observed struct {
	exists bool
	plan.ServiceEndpoints
}

// reference names the Service in an event.
func (o observed) reference() *corev1.ObjectReference { return serviceReference(o.Service) }

func serviceReference(s lb.Service) *corev1.ObjectReference {
	return &corev1.ObjectReference{APIVersion: "v1", Kind: "Service", Namespace: s.Key.Namespace, Name: s.Key.Name, UID: types.UID(s.UID)}
}

// change is a Service with new verdicts.
type change struct {
	key         lb.ServiceKey
	service     observed
	before, now verdicts
	// layer2 and bgp say which of the verdicts changed.
	layer2, bgp bool
}

func newDecisions(decideLater func(lb.ServiceKey, time.Duration), rulesMissing func(lb.ServiceKey) bool) *decisions {
	return &decisions{
		addresses:     plan.NewAddressIndex(),
		verdicts:      map[lb.ServiceKey]verdicts{},
		announcements: plan.NewAnnouncements(),
		routes:        plan.NewRoutes(),
		moves:         plan.NewMoves("", map[netip.Addr]lb.NodeName{}),
		weights:       plan.NewWeights(),
		decideLater:   decideLater,
		rulesMissing:  rulesMissing,
	}
}

// setView replaces the view that all verdicts depend on. Call decide for all Services afterwards.
func (d *decisions) setView(v plan.View) { d.view, d.planner = v, plan.New(v) }

// learnOwners computes which node would own each address if this node were absent. Call it before the first decision, because this node may be
// returning from an outage. Also call it when this node learns that other nodes had taken over its addresses. The parameter "kept" reports whether an
// address stayed with this node. No other node can have taken such an address.
func (d *decisions) learnOwners(services map[lb.ServiceKey]observed, kept func(netip.Addr) bool) {
	view, owners := d.view, map[netip.Addr]lb.NodeName{}
	view.Speakers = slices.DeleteFunc(slices.Clone(view.Speakers), func(n lb.NodeName) bool { return n == view.Node })
	others, changes := d.decideWith(view, services)
	for a, o := range others.ownerships(services, changes) {
		owners[a] = o.Node
	}
	if d.knowsOwners {
		maps.DeleteFunc(owners, func(a netip.Addr, _ lb.NodeName) bool { return kept(a) })
		d.moves.Replaced(owners)
		return
	}
	d.moves, d.knowsOwners = plan.NewMoves(view.Node, owners), true
	view.Speakers, view.IgnoreExcludeLabel = []lb.NodeName{view.Node}, true // a drained node still serves its clients
	alone, _ := d.decideWith(view, services)
	d.moves.Restarted(alone.announcements.List(), time.Now())
}

// decideWith decides about Services with the given view instead of the current view. It does not change d.
func (d *decisions) decideWith(view plan.View, services map[lb.ServiceKey]observed) (*decisions, []*change) {
	other := newDecisions(d.decideLater, d.rulesMissing)
	other.setView(view)
	other.setAddresses(services)
	return other, other.decide(services)
}

// ownerships returns the current owner of each address of these Services. If the given changes leave an address without an owner, its entry is empty.
func (d *decisions) ownerships(services map[lb.ServiceKey]observed, changes []*change) map[netip.Addr]plan.Ownership {
	out := map[netip.Addr]plan.Ownership{}
	for _, c := range changes {
		for _, o := range c.before.layer2.Owners {
			out[o.Address] = plan.Ownership{}
		}
	}
	for key, svc := range services {
		for _, o := range d.verdicts[key].layer2.Owners {
			out[o.Address] = plan.Ownership{Node: o.Node, Services: append(out[o.Address].Services, svc.ServiceEndpoints)}
		}
	}
	return out
}

// addDeleted adds an empty entry to the map "services" for each deleted Service that still has verdicts.
func (d *decisions) addDeleted(services map[lb.ServiceKey]observed) {
	for key := range d.verdicts {
		if _, ok := services[key]; !ok {
			services[key] = observed{}
		}
	}
}

// setAddresses updates the addresses of the Services. It returns the other Services that share an address with them, before or after the update. The
// verdicts about those other Services may change, too.
func (d *decisions) setAddresses(services map[lb.ServiceKey]observed) map[lb.ServiceKey]struct{} {
	sharing := map[lb.ServiceKey]struct{}{}
	addGroups := func() {
		for key := range services {
			for _, k := range d.addresses.Group(key) {
				if _, ok := services[k]; !ok {
					sharing[k] = struct{}{}
				}
			}
		}
	}
	addGroups()
	for key, svc := range services {
		d.addresses.Set(key, svc.Service.Addresses)
	}
	addGroups()
	return sharing
}

// decide updates the verdicts about these Services and returns what changed. If Services share an address, the caller must pass all of them.
func (d *decisions) decide(services map[lb.ServiceKey]observed) []*change {
	var changes []*change
	decided := map[lb.ServiceKey]lb.Layer2Verdict{}
	for key, svc := range services {
		c := change{key: key, service: svc, before: d.verdicts[key]}
		if !svc.exists {
			c.now = verdicts{layer2: deleted, bgp: deletedFromBGP}
		} else {
			c.now = verdicts{d.layer2(key, services, decided), d.planner.BGP(svc.Service, d.forwarded(svc)), d.drops(svc)}
		}
		if postponed := d.weights.Damp(key, c.now.bgp.Routes, time.Now()); postponed > 0 {
			d.decideLater(key, postponed)
		}
		c.layer2, c.bgp = !c.now.layer2.Equal(c.before.layer2), !c.now.bgp.Equal(c.before.bgp)
		if c.layer2 || c.bgp || c.now.drops != c.before.drops {
			d.store(c)
		}
		if c.layer2 || c.bgp {
			changes = append(changes, new(c))
		}
	}
	return changes
}

// forwarded returns the endpoints of a Service. If another node has a serving endpoint, the result leaves out the endpoints on this node until
// kube-proxy forwards to them.
func (d *decisions) forwarded(svc observed) []lb.Endpoint {
	others := slices.ContainsFunc(svc.Endpoints, func(e lb.Endpoint) bool { return e.Serving && e.Node != d.view.Node })
	if !others || !d.rulesMissing(svc.Service.Key) {
		return svc.Endpoints
	}
	return slices.DeleteFunc(slices.Clone(svc.Endpoints), func(e lb.Endpoint) bool { return e.Node == d.view.Node })
}

// answered returns the addresses for which this node currently answers. holdsBack means that the node leaves some addresses to their previous owner,
// because kube-proxy on this node does not forward their packets yet.
func (d *decisions) answered(now time.Time) (out []lb.Announcement, holdsBack bool) {
	all := d.moves.Announcements(d.announcements.List(), now)
	out = slices.DeleteFunc(slices.Clone(all), func(an lb.Announcement) bool {
		return an.Role == lb.QuietOwner && an.Absent == "" && d.moves.Quiet(an.Address) && slices.ContainsFunc(d.addresses.At(an.Address), d.rulesMissing)
	})
	return out, len(out) < len(all)
}

func (d *decisions) drops(svc observed) bool {
	return svc.Service.LocalTraffic && !slices.ContainsFunc(svc.Endpoints, func(e lb.Endpoint) bool { return e.Serving && e.Node == d.view.Node })
}

const whyDeleted = "the Service was deleted, is not of type LoadBalancer, or has another loadBalancerClass"

var (
	deleted        = lb.Layer2Verdict{Reason: lb.NotLoadBalancer, Message: whyDeleted}
	deletedFromBGP = lb.BGPVerdict{Reason: lb.NotLoadBalancer, Message: whyDeleted}
)

// layer2 decides about a Service and the Services that share its addresses. The map "decided" caches the verdicts about Services that share an address.
func (d *decisions) layer2(key lb.ServiceKey, services map[lb.ServiceKey]observed, decided map[lb.ServiceKey]lb.Layer2Verdict) lb.Layer2Verdict {
	if v, ok := decided[key]; ok {
		return v
	}
	keys := d.addresses.Group(key)
	group := make([]plan.ServiceEndpoints, len(keys))
	for i, k := range keys {
		group[i] = services[k].ServiceEndpoints
	}
	all := d.planner.Layer2(group)
	if len(all) == 1 {
		return all[0]
	}
	for i, v := range all {
		decided[keys[i]] = v
	}
	return decided[key]
}

func (d *decisions) store(c change) {
	if !c.service.exists {
		delete(d.verdicts, c.key)
	} else {
		d.verdicts[c.key] = c.now
	}
	if c.layer2 {
		d.announcements.Set(c.key, c.now.layer2.Announcements)
	}
	if c.bgp {
		d.routes.Set(c.key, c.now.bgp.Routes)
	}
}

// serviceAddresses returns the addresses of all Services, with the links on which this node announces them.
func (d *decisions) serviceAddresses(links []lb.Link) []serviceAddress {
	out := make([]serviceAddress, 0, len(d.verdicts))
	for key, addrs := range d.addresses.All() {
		for _, a := range addrs {
			v := d.verdicts[key]
			h := serviceAddress{service: key, addr: a, dropped: v.drops && v.layer2.Owner(a) != "" && v.layer2.Owner(a) != d.view.Node}
			if i := slices.IndexFunc(v.layer2.Announcements, func(an lb.Announcement) bool { return an.Address == a }); i >= 0 {
				h.links = usable(v.layer2.Announcements[i], links)
			}
			out = append(out, h)
		}
	}
	return out
}
