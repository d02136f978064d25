package migration

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// checkMembers names the nodes that can announce an address, but are not in the ring. Their
// connections break when they move. All pods report that, because such a node has no pod that could.
func checkMembers(c lb.Config, members []lb.Node) error {
	isMember := map[lb.NodeName]bool{}
	for _, node := range members {
		isMember[node.Name] = true
	}
	var missing []lb.NodeName
	for _, ads := range c.AdvertisementsByPool() {
		for _, node := range ads.Nodes() {
			if !isMember[node] {
				missing = append(missing, node)
			}
		}
	}
	if missing == nil {
		return nil
	}
	return fmt.Errorf("node %s has a speaker, but no pod of %s; "+
		"give that DaemonSet the nodeSelector and the tolerations of the speakers",
		lb.JoinNames(lb.SortedSet(missing)), daemonSet)
}

// problemOf says why a connection could break when it moves to this node, or returns nil.
func problemOf(s lb.SecondChance, c lb.Config, self lb.NodeName, own []lb.Network) error {
	switch {
	case s.State == "":
		return errStarting
	case s.State == lb.FilterNoEffect:
		return fmt.Errorf("the second chance does not work with %s", s.Message)
	case s.State != lb.FilterWorking:
		return fmt.Errorf("the container filter does not work: %s", s.Message)
	case len(s.OmittedPools) > 0:
		return fmt.Errorf("the filter has no room for pool %s", s.OmittedPools[0])
	}
	ads := c.AdvertisementsByPool()
	for _, pool := range c.Pools {
		nodes := ads[pool.Name].Nodes()
		if !slices.Contains(nodes, self) {
			continue
		}
		for _, r := range pool.Ranges {
			reached := append(reachedFor(r.First, s.Hops, own), self)
			isReached := func(n lb.NodeName) bool { return slices.Contains(reached, n) }
			if missing := slices.DeleteFunc(slices.Clone(nodes), isReached); len(missing) > 0 {
				return fmt.Errorf("segments for %s (pool %s) do not reach node %s; that needs at most %d nodes, "+
					"Node addresses in the clients' subnet, and no filter for foreign source addresses",
					r.First, pool.Name, lb.JoinNames(missing), lb.MaxRingNodes)
			}
		}
	}
	return nil
}

// reachedFor returns the nodes that get the segments for an address. If the address is in a network
// of this node, its clients arrive on that link. Otherwise, any link counts.
func reachedFor(address netip.Addr, proven []lb.ProvenHops, own []lb.Network) (nodes []lb.NodeName) {
	linkOf := func(a netip.Addr) string {
		if i := slices.IndexFunc(own, func(n lb.Network) bool { return n.Contains(a) }); i >= 0 {
			return own[i].Link
		}
		return ""
	}
	arrivesOn := linkOf(address)
	for _, hops := range proven {
		subnet := hops.Subnet.Addr()
		if subnet.Is4() == address.Is4() && (arrivesOn == "" || arrivesOn == linkOf(subnet)) {
			nodes = append(nodes, hops.Nodes...)
		}
	}
	return nodes
}
