package adoption

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

// check runs the controller's allocator on the cluster after the change, and records each wanted
// address that a Service does not get.
func (p *proposer) check(adopted []*candidate, others []lb.Service) error {
	configuration, problems := new(config.Keeper).Parse(p.objects)
	for _, problem := range problems {
		isProposed := slices.ContainsFunc(p.Pools, func(pool v1beta1.IPAddressPool) bool { return pool.Name == problem.Object.Name })
		if isProposed && problem.Object.Kind == "IPAddressPool" {
			return fmt.Errorf("the addresses of the Services give no valid pool: %s", problem.Detail())
		}
	}
	services := slices.Clone(others)
	for _, c := range adopted {
		services = append(services, c.Service)
	}
	decisions := decide(configuration, services)
	for _, c := range adopted {
		d := decisions[c.Key]
		_, lost := split(c.wanted, func(a netip.Addr) bool { return gives(d, a, configuration.Pools) })
		p.lose(c.Key, lost, whyLost(c.Key, d))
	}
	slices.SortStableFunc(p.Losses, func(a, b Loss) int { return cmp.Compare(a.Service, b.Service) })
	return nil
}

// decide returns the last decision for each Service.
func decide(c lb.Config, services []lb.Service) map[lb.ServiceKey]lb.Decision {
	a := ipam.NewAllocator()
	decisions := map[lb.ServiceKey]lb.Decision{}
	byKey := map[lb.ServiceKey]lb.Service{}
	for i, d := range a.Load(c.Pools, c.PoolsIncomplete, services) {
		decisions[services[i].Key] = d
		byKey[services[i].Key] = services[i]
	}
	for keys := a.NewlyAssigned(); len(keys) > 0; keys = a.NewlyAssigned() {
		for _, key := range keys {
			decisions[key] = a.Assign(byKey[key])
		}
	}
	return decisions
}

// gives reports whether a Service has an address after a decision.
func gives(d lb.Decision, a netip.Addr, pools []lb.Pool) bool {
	if !d.OnNodes {
		return slices.Contains(d.Addresses, a)
	}
	inPool := slices.ContainsFunc(pools, func(pool lb.Pool) bool { return pool.Name == d.Pool && pool.Nodes.Has(a) })
	return inPool && (len(d.Only) == 0 || slices.Contains(d.Only, a))
}

func whyLost(key lb.ServiceKey, d lb.Decision) string {
	if d.OnNodes {
		return fmt.Sprintf("pool %s does not offer this address of a node; check its nodeSelectors and its type", d.Pool)
	}
	if d.Cause == "" {
		return cmp.Or(d.ClearMessage, d.Message, "the Service gets another address")
	}
	return strings.TrimSpace(ipam.WithoutPrefix(key, d.Message) + ". " + ipam.Remedy(d.Cause))
}
