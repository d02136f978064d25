package plan

import (
	"math"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// The addresses of one family of a Service should be on different nodes, and each should stay where
// it is when other addresses or other nodes come and go. No ranking gives both, so the controller
// records a home for each address (homes.go). Among the candidates with the least penalties, the
// owner of an address is:
//
//  1. its home
//  2. or else the first-ranked of the nodes that are home to the fewest addresses. That order is
//     the same whichever nodes work, so a failure moves only the addresses of the failed node.
//  3. for an address that has no home yet, the first-ranked of the nodes that own the fewest addresses

// spreads reports whether each address of a Service has its own election.
func (v *View) spreads(svc lb.Service) bool { return !v.OneOwner && NeedsHomes(svc) }

// NeedsHomes reports whether a Service has homes, or should get them.
func NeedsHomes(svc lb.Service) bool { return svc.HasSeveral() || len(svc.Homes) > 0 }

// spread elects the owners of those addresses of a Service that have had no election yet.
func spread(svc lb.Service, group []eligibility, owners map[netip.Addr]owner) {
	var homeless []netip.Addr
	for _, a := range svc.Addresses {
		_, elected := owners[a]
		home := svc.Homes.Of(a)
		switch {
		case elected:
		case home == "":
			homeless = append(homeless, a)
		default:
			loads := loadsOf(svc.Homes, a)
			loads[home] = -1
			owners[a] = leastLoaded(a, candidatesAt(a, group), loads)
		}
	}
	for _, a := range homeless {
		owners[a] = leastLoaded(svc.Addresses[0], candidatesAt(a, group), loadsOf(ownersAt(svc.Addresses, owners), a))
	}
}

// ownersAt returns the owners of those addresses that have one.
func ownersAt(addrs []netip.Addr, owners map[netip.Addr]owner) (out lb.Homes) {
	for _, a := range addrs {
		if node := owners[a].node; node != "" {
			out = append(out, lb.AddressOwner{Address: a, Node: node})
		}
	}
	return out
}

// loadsOf counts for each node the other addresses in the family of an address.
func loadsOf(placed lb.Homes, a netip.Addr) map[lb.NodeName]int {
	loads := map[lb.NodeName]int{}
	for _, o := range placed {
		if o.Address != a && o.Address.Is4() == a.Is4() {
			loads[o.Node]++
		}
	}
	return loads
}

// leastLoaded returns the candidate with the least penalties. If there are several, the lowest load
// decides, and then the ranking.
func leastLoaded(key netip.Addr, among candidates, loads map[lb.NodeName]int) owner {
	nodes := leastPenalized(among.nodes)
	lowest := math.MaxInt
	for _, c := range nodes {
		lowest = min(lowest, loads[c.node])
	}
	nodes = slices.DeleteFunc(nodes, func(c candidate) bool { return loads[c.node] > lowest })
	return owner{firstRanked(key, nodes), among.reach}
}

// leastPenalized returns the best candidates in a new slice. It ignores the weights of preferences.
func leastPenalized(all []candidate) []candidate {
	best := int64(math.MinInt64)
	for _, c := range all {
		best = max(best, c.score>>weightBits)
	}
	return slices.DeleteFunc(slices.Clone(all), func(c candidate) bool { return c.score>>weightBits < best })
}
