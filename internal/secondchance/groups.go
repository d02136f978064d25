package secondchance

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// Group is a set of pools of one IP family that the same nodes advertise.
type Group struct {
	pools []lb.PoolName
	// nodes is sorted, which is the order of the ring.
	nodes  []lb.NodeName
	ranges [][2]netip.Addr
}

// Groups returns the groups of a node. Pools with few ranges come first, so that a large one takes
// no room from them. Pools of node addresses have no ranges, and need none: such an address never
// moves.
func Groups(c lb.Config, self lb.NodeName) (out []Group) {
	fewerRanges := func(a, b lb.Pool) int { return cmp.Compare(len(a.Ranges), len(b.Ranges)) }
	open := map[string]int{} // the last group of each IP family and list of nodes
	ads := c.AdvertisementsByPool()
	for _, pool := range slices.SortedStableFunc(slices.Values(c.Pools), fewerRanges) {
		nodes := ads[pool.Name].Nodes()
		if !slices.Contains(nodes, self) {
			continue
		}
		for _, ranges := range byFamily(pool.Ranges) {
			key := fmt.Sprint(ranges[0][0].Is4(), nodes)
			at, known := open[key]
			if !known || len(out[at].ranges)+len(ranges) > MaxRanges {
				at = len(out)
				open[key] = at
				out = append(out, Group{nodes: nodes})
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
