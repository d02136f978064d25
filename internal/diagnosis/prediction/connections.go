package prediction

import (
	"net/netip"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

// Connections says what happens to the open connections of Services whose clients move.
type Connections struct {
	Services []string `json:"services"`
	diagnosis.Survival
}

// connections returns one entry for each different answer.
func connections(now, then settled, restarts []config.Restart) (out []Connections) {
	var included, restarting, rekeyed []lb.NodeName
	for _, n := range now.View.Nodes {
		if !now.View.Excludes(n) {
			included = append(included, n.Name)
		}
	}
	for _, r := range restarts {
		if r.MayBreakConnections {
			restarting = append(restarting, r.Nodes...)
		}
		if slices.Contains(r.Fields, "password") {
			rekeyed = append(rekeyed, r.Nodes...)
		}
	}
	survivals := then.Survivals(included...)
	if survivals == nil {
		return nil
	}
	rings := ringChanges(now.View.Config, then.View.Config)
	restarting, rekeyed = lb.SortedSet(restarting), lb.SortedSet(rekeyed)
	for _, s := range then.Services {
		var moved []netip.Addr
		var ring ringChange
		for _, a := range s.Addresses {
			at := diagnosis.ServiceAddress{Service: s.Key, Address: a}
			before, after := now.announcers(at), then.announcers(at)
			interrupted := len(common(now.advertised[at], restarting)) > 0
			if len(before) == 0 || len(after) == 0 || slices.Equal(before, after) && !interrupted {
				continue
			}
			moved = append(moved, a)
			change := rings[then.View.PoolOf(s.Service, a)]
			ring.mayStayDown = ring.mayStayDown || len(common(now.advertised[at], rekeyed)) > 0
			ring.grows = ring.grows || change.grows
			ring.leaving = append(ring.leaving, common(before, change.leaving)...)
		}
		answer := ring.adjust(survivals.OfService(s, moved))
		if len(moved) == 0 || answer.Reason == diagnosis.NoOtherNode {
			continue
		}
		i := slices.IndexFunc(out, func(c Connections) bool { return c.Survival == answer })
		if i < 0 {
			i = len(out)
			out = append(out, Connections{Survival: answer})
		}
		out[i].Services = append(out[i].Services, s.Key.String())
	}
	return out
}

// ringChange says how the nodes change that give each other a second chance.
type ringChange struct {
	grows bool
	// mayStayDown means that sessions of these nodes get another password.
	mayStayDown bool
	// leaving is sorted in the result of ringChanges.
	leaving []lb.NodeName
}

func ringChanges(before, after lb.Config) map[lb.PoolName]ringChange {
	out := map[lb.PoolName]ringChange{}
	oldAds, nextAds := before.AdvertisementsByPool(), after.AdvertisementsByPool()
	for _, pool := range after.Pools {
		old, next := oldAds[pool.Name].Nodes(), nextAds[pool.Name].Nodes()
		leaving := sets.New(old...).Delete(next...)
		out[pool.Name] = ringChange{grows: len(next) > len(old)-len(leaving), leaving: sets.List(leaving)}
	}
	return out
}

// adjust corrects an answer that rests on the reports from before the change.
func (r ringChange) adjust(answer diagnosis.Survival) diagnosis.Survival {
	switch {
	case len(r.leaving) > 0:
		cause := "the advertisements of the pool no longer select " + lb.JoinNames(lb.SortedSet(r.leaving))
		return diagnosis.CanBreak("nodeDeselected", cause, "Drain these nodes first, and wait for their connections to end.")
	case r.mayStayDown && answer.Survive:
		return diagnosis.NotKnownYet("the routes return only when the router has the same password", "")
	case r.grows && answer.Reason == diagnosis.HopsNotProven:
		return diagnosis.NotKnownYet("the nodes try their new hops only after the change", "")
	}
	return answer
}

// announcers returns the nodes that advertise an address, and then its owner.
func (s settled) announcers(at diagnosis.ServiceAddress) []lb.NodeName {
	if owner := s.owners[at].node; owner != "" {
		return append(slices.Clip(s.advertised[at]), owner)
	}
	return s.advertised[at]
}

// common returns the nodes that are also in a sorted list.
func common(nodes, sorted []lb.NodeName) []lb.NodeName {
	return lb.Filter(nodes, func(node lb.NodeName) bool { return lb.InSorted(sorted, node) })
}
