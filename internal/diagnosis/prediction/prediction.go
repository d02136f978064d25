// Package prediction says what a change would do, for "kubectl herald plan" and "drain".
//
// [Predict] takes the cluster before and after the change. It runs the decision code of the
// controller and the speakers on both (settle.go), and compares the results: addresses, owners,
// routes and BGP sessions. The package is pure.
//
// # Rare cases: kubectl herald plan
//
//   - The tables of plan also list a Service that would lose layer 2 or BGP, or whose next nodes
//     would fail connections, for example because they lack the route to its pods. If some
//     connections fail already, it is listed only if all would. The tables show the state after the
//     pools' grace period and the drain time. New addresses can differ if somebody creates a
//     Service first.
//   - After about 150 objects, plan no longer checks their order.
package prediction

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

// Prediction describes the effects of a change on Services.
type Prediction struct {
	Verdict string `json:"verdict"`
	// Lost means that a Service loses an address or its announcement, or that the change is denied.
	Lost     bool     `json:"lost"`
	Denials  []string `json:"denials,omitempty"`
	Warnings []string `json:"warnings,omitempty"`

	Services []ServiceChange `json:"services"`
	Owners   []OwnerChange   `json:"owners"`
	Routes   []RouteChange   `json:"routes"`
	// Sessions has only the sessions of BGPPeers with defaultGateway or myASNFrom.
	Sessions []SessionChange `json:"sessions,omitempty"`
	// Restarts are the sessions that need a new connection. They do not count as Lost.
	Restarts []config.Restart `json:"restarts,omitempty"`
	// Connections covers the Services whose clients get other nodes. It does not count as Lost.
	Connections []Connections `json:"openConnections,omitempty"`
	// Uncertain counts the addresses whose future owner cannot be predicted, because the current
	// owner is not the node that the election would choose.
	Uncertain int `json:"uncertain,omitempty"`

	Unreadable []diagnosis.Unreadable `json:"unreadable,omitempty"`
}

// ServiceChange is a Service that gets, loses or changes addresses, or that becomes less reachable
// for clients.
type ServiceChange struct {
	Service string       `json:"service"`
	Before  []netip.Addr `json:"before,omitempty"`
	After   []netip.Addr `json:"after,omitempty"`
	// Why explains why the Service loses an address or becomes less reachable.
	Why string `json:"why,omitempty"`
}

// OwnerChange is an address that gets another layer 2 owner. Before or After is empty if no node
// announces the address.
type OwnerChange struct {
	Address netip.Addr  `json:"address"`
	Service string      `json:"service"`
	Before  lb.NodeName `json:"before"`
	After   lb.NodeName `json:"after"`
}

// RouteChange is a route that is new or withdrawn. A route whose attributes or nodes change appears
// twice: as withdrawn and as new.
type RouteChange struct {
	diagnosis.Route
	Withdrawn bool `json:"withdrawn"`
}

// CheckPredictable returns an error if the user cannot read some of the objects that a prediction
// needs.
func CheckPredictable(c diagnosis.Cluster) error {
	var missing []string
	for _, u := range c.Unreadable {
		if slices.Contains(append(config.Kinds(), "Node", "Namespace", "Service", "EndpointSlice"), u.Kind) {
			missing = append(missing, u.Kind)
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("a prediction needs objects that you cannot read: %s", strings.Join(missing, ", "))
	}
	return nil
}

// Predict returns what changes from one state of a cluster to another. It runs the code of the
// controller and the speakers on both states, so that the results differ only by the effects of the
// change.
func Predict(before, after diagnosis.Cluster) Prediction {
	allocator := ipam.NewAllocator()
	allocator.SetReuseDelay(before.DurationFlag(diagnosis.Controller, "address-reuse-delay", ipam.DefaultReuseDelay))
	allocator.RestoreReservations(config.Reservations(before.Objects.Pools))
	allocator.RestoreQuarantine(config.Quarantine(before.Objects.Pools))
	for _, s := range before.Unhandled {
		allocator.Avoid(s.Service)
	}
	now := settle(allocator, before)
	known := sets.New(shortfalls(allocator, now.Services)...)
	known.Insert(fullPools(allocator, now)...)
	after.Services = keepAddresses(allocator, now.Services, after.Services)
	then := settle(allocator, after)

	p := Prediction{Services: serviceChanges(now, then), Routes: routeChanges(now.routes, then.routes), Unreadable: before.Unreadable}
	p.Sessions = sessionChanges(now.found, then.found)
	p.Owners, p.Uncertain = ownerChanges(now, then)
	p.Lost = slices.ContainsFunc(p.Services, func(c ServiceChange) bool { return c.Why != "" })
	p.Warnings = slices.DeleteFunc(slices.Concat(shortfalls(allocator, then.Services), fullPools(allocator, then)), known.Has)
	p.Warnings = append(p.Warnings, stillPending(now, then)...)
	p.Restarts = restarts(now, then)
	p.Connections = connections(now, then, p.Restarts)
	for _, r := range p.Restarts {
		p.Warnings = append(p.Warnings, r.String())
	}
	return p
}

// fullPools describes the pools with autoAssign that have no free address. The allocator has
// assigned the Services of that state.
func fullPools(a *ipam.Allocator, s settled) (out []string) {
	for i, u := range a.Usage() {
		configured := s.View.Config.Pools[i]
		pool := diagnosis.Pool{
			OnNodes:      configured.Nodes != nil,
			AssignedIPv4: u.AssignedIPv4, AvailableIPv4: u.AvailableIPv4, AssignedIPv6: u.AssignedIPv6, AvailableIPv6: u.AvailableIPv6,
		}
		if full := pool.FullFamilies(); len(full) > 0 && configured.AutoAssign {
			out = append(out, "after this change, "+diagnosis.DescribeFull(u.Pool, full))
		}
	}
	return out
}

// stillPending describes the Services that have no address before the change and after it.
func stillPending(now, then settled) (out []string) {
	waited := map[lb.ServiceKey]bool{}
	for _, s := range now.Services {
		waited[s.Key] = len(s.PublishedAddresses()) == 0
	}
	for _, s := range then.Services {
		if waited[s.Key] && len(s.PublishedAddresses()) == 0 {
			out = append(out, fmt.Sprintf("Service %s still has no address: %s", s.Key, cmp.Or(then.refusals[s.Key], "no node can serve it")))
		}
	}
	return lb.FirstWarnings(out)
}

// shortfalls describes the Services that get only some of several addresses. The allocator has
// assigned these Services.
func shortfalls(a *ipam.Allocator, services []diagnosis.Service) (out []string) {
	for _, s := range services {
		if !s.Request.AsksForSeveral() || len(s.Addresses) == 0 {
			continue
		}
		d := a.Assign(s.Service)
		if d.Cause != "" {
			out = append(out, fmt.Sprintf("Service %s does not get all addresses that it asks for: %s", s.Key, ipam.WithoutPrefix(s.Key, d.Message)))
		}
	}
	return out
}

// serviceChanges returns the Services that get other addresses or become less reachable. "now" is
// the state before the change, "then" the state after it.
func serviceChanges(now, then settled) []ServiceChange {
	before := map[lb.ServiceKey]diagnosis.Service{}
	for _, s := range now.Services {
		before[s.Key] = s
	}
	out := []ServiceChange{}
	for _, s := range then.Services {
		old, existed := before[s.Key]
		delete(before, s.Key)
		c := ServiceChange{Service: s.Key.String(), Before: old.PublishedAddresses(), After: s.PublishedAddresses(), Why: announcementLoss(now, then, s, existed)}
		lost := slices.ContainsFunc(c.Before, func(a netip.Addr) bool { return !slices.Contains(c.After, a) })
		if lost && !staysOnNodes(old, s) || !existed && len(c.After) == 0 {
			c.Why = cmp.Or(then.refusals[s.Key], "it gets no address")
		}
		if c.Why != "" || !slices.Equal(c.Before, c.After) {
			out = append(out, c)
		}
	}
	for key, s := range before {
		if len(s.PublishedAddresses()) > 0 {
			out = append(out, ServiceChange{Service: key.String(), Before: s.PublishedAddresses(), Why: cmp.Or(then.Ignored[key], "it is deleted")})
		}
	}
	slices.SortFunc(out, func(a, b ServiceChange) int { return cmp.Compare(a.Service, b.Service) })
	return out
}

// staysOnNodes reports whether a Service on the addresses of nodes keeps some address in each of
// its families.
func staysOnNodes(before, after diagnosis.Service) bool {
	return before.OnNodes && after.OnNodes && !slices.ContainsFunc(before.NodeAddresses, func(a netip.Addr) bool {
		return !slices.ContainsFunc(after.NodeAddresses, func(b netip.Addr) bool { return a.Is4() == b.Is4() })
	})
}

// announcementLoss describes how a change makes a Service less reachable, or returns "". For a new
// Service, each unannounced address counts as a loss.
func announcementLoss(now, then settled, s diagnosis.Service, existed bool) string {
	var unannounced []netip.Addr
	var losses []string
	for _, a := range s.Addresses {
		at := diagnosis.ServiceAddress{Service: s.Key, Address: a}
		before, after := now.owners[at], then.owners[at]
		switch {
		case !then.announces(s.Key, a) && !then.Planner.IsAnnouncedExternally(s.Service, a):
			if !existed || now.announces(s.Key, a) || now.Planner.IsAnnouncedExternally(s.Service, a) {
				unannounced = append(unannounced, a)
			}
		case after.node == "" && before.node != "":
			losses = append(losses, fmt.Sprintf("%s is no longer announced over layer 2", a))
		case len(now.advertised[at]) > 0 && len(then.advertised[at]) == 0:
			losses = append(losses, fmt.Sprintf("%s is no longer announced over BGP", a))
		case after.score < before.score:
			losses = append(losses, after.problem)
		default:
			losses = append(losses, newFailures(now, then, s.Service, at)...)
		}
	}
	if len(unannounced) > 0 {
		losses = append(losses, fmt.Sprintf("no node announces %s: %s", lb.JoinAddresses(unannounced), then.whyUnannounced(s, unannounced)))
	}
	return strings.Join(slices.Compact(losses), "; ")
}

// newFailures describes for each protocol why the next nodes of an address fail more connections
// than the present ones.
func newFailures(now, then settled, svc lb.Service, at diagnosis.ServiceAddress) (out []string) {
	compare := func(before, after []lb.NodeName) {
		_, was := now.Foresee(svc, at.Address, before)
		why, is := then.Foresee(svc, at.Address, after)
		if len(before) > 0 && is > was {
			out = append(out, why)
		}
	}
	if owner := now.owners[at].node; owner != "" {
		compare([]lb.NodeName{owner}, []lb.NodeName{then.owners[at].node})
	}
	compare(now.advertised[at], then.advertised[at])
	return out
}

// ownerChanges compares the layer 2 owners. It also counts the addresses that it cannot compare,
// because the reported owner differs from the elected owner.
func ownerChanges(now, then settled) (out []OwnerChange, uncertain int) {
	reported := map[diagnosis.ServiceAddress]lb.NodeName{}
	for _, s := range now.Services {
		for _, a := range now.AddressesOf(s) {
			reported[diagnosis.ServiceAddress{Service: s.Key, Address: a.Address}] = a.Layer2
		}
	}
	out = []OwnerChange{}
	for _, s := range then.Services {
		for _, a := range s.Addresses {
			at := diagnosis.ServiceAddress{Service: s.Key, Address: a}
			before, after := now.owners[at].node, then.owners[at].node
			switch {
			case reported[at] != "" && reported[at] != before:
				uncertain++
			case before != after:
				out = append(out, OwnerChange{Address: a, Service: s.Key.String(), Before: before, After: after})
			}
		}
	}
	slices.SortFunc(out, func(a, b OwnerChange) int {
		return cmp.Or(a.Address.Compare(b.Address), cmp.Compare(a.Service, b.Service))
	})
	return out, uncertain
}

func routeChanges(before, after []diagnosis.Route) []RouteChange {
	out := []RouteChange{}
	add := func(routes, others []diagnosis.Route, withdrawn bool) {
		type key struct {
			peer               lb.PeerName
			prefix, attributes string
		}
		nodes := map[key][]lb.NodeName{}
		for _, r := range others {
			nodes[key{r.Peer, r.Prefix, r.Attributes}] = r.Nodes
		}
		for _, r := range routes {
			if !slices.Equal(nodes[key{r.Peer, r.Prefix, r.Attributes}], r.Nodes) {
				out = append(out, RouteChange{r, withdrawn})
			}
		}
	}
	add(before, after, true)
	add(after, before, false)
	slices.SortStableFunc(out, func(a, b RouteChange) int {
		return cmp.Or(cmp.Compare(a.Peer, b.Peer), cmp.Compare(a.Prefix, b.Prefix))
	})
	return out
}

// Summarize sets the verdict. Call it after adding denials and warnings.
func (p *Prediction) Summarize() {
	lost := len(lb.Filter(p.Services, func(c ServiceChange) bool { return c.Why != "" }))
	affectsServices := len(p.Services)+len(p.Owners)+len(p.Routes) > 0
	switch {
	case len(p.Denials) > 0:
		p.Lost = true
		p.Verdict = "The webhook would deny this change."
		return
	case lost > 0:
		p.Verdict = fmt.Sprintf("This change disrupts %s.", diagnosis.Count(lost, "Service", "Services"))
	case !affectsServices && len(p.Restarts) > 0:
		p.Verdict = describeRestarts(p.Restarts, p.Connections)
		return
	case !affectsServices:
		p.Verdict = "This change affects no Service."
	case slices.ContainsFunc(p.Services, func(c ServiceChange) bool {
		return slices.ContainsFunc(c.Before, func(a netip.Addr) bool { return !slices.Contains(c.After, a) })
	}):
		p.Verdict = "All Services stay reachable, but some no longer on the addresses of the same nodes."
	default:
		p.Verdict = "No Service loses an address."
	}
	if len(p.Restarts) > 0 {
		p.Verdict += " " + describeRestarts(p.Restarts, p.Connections)
	}
}
