package lb

// Advertisements are those that select one pool.
type Advertisements struct {
	Layer2 []*L2Advertisement
	BGP    []*BGPAdvertisement
}

// AdvertisementsByPool has an entry for each pool that an advertisement selects.
func (c Config) AdvertisementsByPool() map[PoolName]Advertisements {
	out := make(map[PoolName]Advertisements, len(c.Pools))
	for i, ad := range c.L2Advertisements {
		for _, pool := range ad.Pools {
			out[pool] = Advertisements{Layer2: append(out[pool].Layer2, &c.L2Advertisements[i])}
		}
	}
	for i, ad := range c.BGPAdvertisements {
		for _, pool := range ad.Pools {
			out[pool] = Advertisements{out[pool].Layer2, append(out[pool].BGP, &c.BGPAdvertisements[i])}
		}
	}
	return out
}

// Any reports whether the pool has an advertisement.
func (a Advertisements) Any() bool { return len(a.Layer2)+len(a.BGP) > 0 }

// Nodes returns the nodes that any of the advertisements selects, sorted. They give each other a
// second chance, also if they are drained or have no pod.
func (a Advertisements) Nodes() (nodes []NodeName) {
	for _, ad := range a.Layer2 {
		nodes = append(nodes, ad.Nodes...)
	}
	for _, ad := range a.BGP {
		nodes = append(nodes, ad.Nodes...)
	}
	return SortedSet(nodes)
}
