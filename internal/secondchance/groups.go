package secondchance

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// Group is a set of pools of one IP family that the same nodes advertise on the same links.
type Group struct {
	pools []lb.PoolName
	// nodes is sorted, which is the order of the ring.
	nodes []lb.NodeName
	// links names the links of this node on which clients can arrive. Nil means all.
	links  []string
	ranges [][2]netip.Addr
}

// Config is what the groups of a node follow from.
type Config struct {
	lb.Config
	Self lb.NodeName
	// Links are those of this node.
	Links []lb.Link
	// Orphans are the addresses of Services that are in no pool, by the pool that they came from.
	// They are still announced, as while a pool is renamed.
	Orphans map[lb.PoolName][]netip.Addr
}

// Groups returns the groups of a node. Pools with few ranges come first, so that a large one takes
// no room from them. Pools of node addresses have no ranges, and need none: such an address never
// moves.
func Groups(c Config) (out []Group) {
	fewerRanges := func(a, b lb.Pool) int { return cmp.Compare(len(a.Ranges), len(b.Ranges)) }
	open := map[string]int{} // the last group of each IP family, list of nodes and list of links
	ads := c.AdvertisementsByPool()
	for _, pool := range slices.SortedStableFunc(slices.Values(c.poolsWithOrphans()), fewerRanges) {
		nodes := ads[pool.Name].Nodes()
		if !slices.Contains(nodes, c.Self) {
			continue
		}
		for _, ranges := range byFamily(pool.Ranges) {
			links := c.entryLinks(ads[pool.Name], ranges)
			key := fmt.Sprint(ranges[0][0].Is4(), nodes, links)
			at, known := open[key]
			if !known || len(out[at].ranges)+len(ranges) > MaxRanges {
				at = len(out)
				open[key] = at
				out = append(out, Group{nodes: nodes, links: links})
			}
			out[at].pools = append(out[at].pools, pool.Name)
			out[at].ranges = append(out[at].ranges, ranges...)
		}
	}
	for i, g := range out {
		out[i].ranges = merged(g.ranges)
	}
	return out
}

// Joins reports whether a node has become part of the ring of some pool.
func Joins(before, now []Group) bool {
	known := map[lb.PoolName]bool{}
	for _, g := range before {
		for _, pool := range g.pools {
			known[pool] = true
		}
	}
	isNew := func(pool lb.PoolName) bool { return !known[pool] }
	return slices.ContainsFunc(now, func(g Group) bool { return slices.ContainsFunc(g.pools, isNew) })
}

// poolsWithOrphans returns the pools, and one more for the orphans of each.
func (c Config) poolsWithOrphans() []lb.Pool {
	pools := slices.Clone(c.Pools)
	for _, name := range slices.Sorted(maps.Keys(c.Orphans)) {
		pool := lb.Pool{Name: name}
		for _, a := range c.Orphans[name] {
			pool.Ranges = append(pool.Ranges, lb.Range{First: a, Last: a})
		}
		pools = append(pools, pool)
	}
	return pools
}

// entryLinks returns the links on which the clients of some ranges can arrive, or nil for all.
// Other links get no probes, because a provider may take their source address for an attack.
func (c Config) entryLinks(ads lb.Advertisements, ranges [][2]netip.Addr) []string {
	if len(ads.BGP) > 0 { // a router can use any link
		return nil
	}
	// The advertisements of other nodes count, too: this node must take what they pass.
	var permitted []string
	for _, ad := range ads.Layer2 {
		if ad.Links == nil {
			return c.linksInNetworksOf(ranges)
		}
		permitted = append(permitted, ad.Links...)
	}
	return lb.SortedSet(permitted)
}

// linksInNetworksOf returns nil if some range is in no network of this node: it may be routed.
func (c Config) linksInNetworksOf(ranges [][2]netip.Addr) (names []string) {
	for _, r := range ranges {
		hasRange := func(network netip.Prefix) bool { return network.Contains(r[0]) && network.Contains(r[1]) }
		found := len(names)
		for _, l := range c.Links {
			if slices.ContainsFunc(l.Addrs, hasRange) {
				names = append(names, l.Name)
			}
		}
		if len(names) == found {
			return nil
		}
	}
	return lb.SortedSet(names)
}

func (g Group) usesLink(name string) bool { return g.links == nil || slices.Contains(g.links, name) }

// byFamily returns a list for each IP family that has ranges.
func byFamily(ranges []lb.Range) (out [][][2]netip.Addr) {
	for _, is4 := range []bool{true, false} {
		var list [][2]netip.Addr
		for _, r := range ranges {
			if r.First.Is4() == is4 {
				list = append(list, [2]netip.Addr{r.First, r.Last})
			}
		}
		if list != nil {
			out = append(out, list)
		}
	}
	return out
}

// merged sorts ranges, and joins those that overlap or touch.
func merged(ranges [][2]netip.Addr) (out [][2]netip.Addr) {
	slices.SortFunc(ranges, func(a, b [2]netip.Addr) int { return a[0].Compare(b[0]) })
	for _, r := range ranges {
		last := len(out) - 1
		switch {
		case last < 0 || out[last][1].Less(r[0].Prev()):
			out = append(out, r)
		case out[last][1].Less(r[1]):
			out[last][1] = r[1]
		}
	}
	return out
}
