package adoption

import (
	"fmt"
	"net/netip"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// addPools adds the addresses that are in no pool yet: one pool for layer 2, and one for BGP. They
// hold no other address, because nobody knows which others are free.
func (p *proposer) addPools(groups []group) {
	existing := p.parse().Pools
	var near, routed []netip.Addr
	for _, g := range groups {
		var missing []netip.Addr
		for _, c := range g {
			if !c.listsNodes {
				_, outside := split(c.wanted, func(a netip.Addr) bool { return poolWith(existing, a) != nil })
				missing = append(missing, outside...)
			}
		}
		isRouted := func(netip.Addr) bool { return p.isRouted(missing) } // one address of each family must be in one pool
		if slices.ContainsFunc(g, (*candidate).wantsSeveral) {
			isRouted = func(a netip.Addr) bool { return p.isRouted([]netip.Addr{a}) }
		}
		far, local := split(missing, isRouted)
		routed = append(routed, far...)
		near = append(near, local...)
	}
	if len(near) > 0 {
		p.addPool("adopted", specFor(near, groups))
	}
	if len(routed) > 0 {
		p.addPool("adopted-bgp", specFor(routed, groups))
	}
	if len(near)+len(routed) > 0 && len(existing) == 0 {
		p.note("The pools have no free address. Add a range for new Services.")
	}
}

// specFor returns a pool with exactly these addresses. Its limit is as low as the Services allow.
func specFor(addresses []netip.Addr, groups []group) v1beta1.IPAddressPoolSpec {
	spec := v1beta1.IPAddressPoolSpec{Addresses: ranges(addresses)}
	for _, c := range slices.Concat(groups...) {
		if n := c.mostIn(func(a netip.Addr) bool { return slices.Contains(addresses, a) }); n > 1 {
			spec.MaxAddressesPerService = max(spec.MaxAddressesPerService, int32(n))
		}
	}
	return spec
}

// isRouted reports whether the networks of the nodes are known, and contain none of the addresses.
func (p *proposer) isRouted(addresses []netip.Addr) bool {
	networks := p.objects.Networks
	return len(networks) > 0 && !slices.ContainsFunc(networks, func(n netip.Prefix) bool { return slices.ContainsFunc(addresses, n.Contains) })
}

// poolWith returns the pool that has an address in a range or on a node, or nil.
func poolWith(pools []lb.Pool, a netip.Addr) *lb.Pool {
	for i, pool := range pools {
		if pool.Nodes.Has(a) || slices.ContainsFunc(pool.Ranges, func(r lb.Range) bool { return r.Contains(a) }) {
			return &pools[i]
		}
	}
	return nil
}

// ranges returns the fewest ranges that hold exactly these addresses.
func ranges(addresses []netip.Addr) (out []string) {
	sorted := slices.Compact(slices.SortedFunc(slices.Values(addresses), netip.Addr.Compare))
	for len(sorted) > 0 {
		n := 1
		for n < len(sorted) && sorted[n-1].Next() == sorted[n] {
			n++
		}
		text := netip.PrefixFrom(sorted[0], sorted[0].BitLen()).String()
		if n > 1 {
			text = fmt.Sprintf("%s-%s", sorted[0], sorted[n-1])
		}
		out = append(out, text)
		sorted = sorted[n:]
	}
	return out
}

func (p *proposer) addPool(name string, spec v1beta1.IPAddressPoolSpec) {
	pool := v1beta1.IPAddressPool{Spec: spec}
	pool.TypeMeta, pool.ObjectMeta = p.header("IPAddressPool", unusedName(name, p.objects.Pools))
	p.Pools = append(p.Pools, pool)
	p.objects.Pools = append(slices.Clip(p.objects.Pools), pool)
}

func (p *proposer) header(kind, name string) (metav1.TypeMeta, metav1.ObjectMeta) {
	return metav1.TypeMeta{APIVersion: v1beta1.GroupVersion.String(), Kind: kind}, metav1.ObjectMeta{Namespace: p.cluster.Namespace, Name: name}
}

// unusedName adds a number to a name if necessary, so that the proposal replaces no object.
func unusedName[T any, P interface {
	*T
	GetName() string
}](wanted string, existing []T) string {
	name := wanted
	for n := 2; slices.ContainsFunc(existing, func(o T) bool { return P(&o).GetName() == name }); n++ {
		name = fmt.Sprintf("%s-%d", wanted, n)
	}
	return name
}

// addNodePool adds a pool for the Services on addresses of nodes that are in no pool yet.
func (p *proposer) addNodePool(all []*candidate) {
	existing := p.parse().Pools
	var users []*candidate
	var listed []netip.Addr
	for _, c := range all {
		if c.listsNodes && len(c.wanted) > 0 && poolWith(existing, c.wanted[0]) == nil {
			users = append(users, c)
			listed = append(listed, c.wanted...)
		}
	}
	if len(users) == 0 {
		return
	}
	spec := &v1beta1.NodeAddresses{}
	hidesInternalIP := func(n lb.Node) bool {
		return slices.ContainsFunc(n.Addresses, func(a netip.Addr) bool {
			return slices.Contains(listed, a) && hasFamily(n.ExternalAddresses, a) && !slices.Contains(n.ExternalAddresses, a)
		})
	}
	if slices.ContainsFunc(p.objects.Nodes, hidesInternalIP) {
		spec.Type = v1beta1.NodeInternalIP
	}
	p.addPool("nodes", v1beta1.IPAddressPoolSpec{NodeAddresses: spec})
	pool := poolWith(p.parse().Pools, listed[0])
	if pool == nil || pool.Nodes == nil { // check reports why
		return
	}
	p.allowPorts(spec, pool, users)
	if slices.ContainsFunc(pool.Nodes.Addresses, func(a lb.NodeAddress) bool { return !slices.Contains(listed, a.Address) }) {
		p.note("Pool %s also has nodes that no Service lists now. To leave them out, add nodeSelectors.", pool.Name)
	}
}

// allowPorts allows the reserved ports that Services already have on the nodes.
func (p *proposer) allowPorts(spec *v1beta1.NodeAddresses, pool *lb.Pool, users []*candidate) {
	for _, c := range users {
		for _, port := range c.Ports {
			use := pool.Nodes.UseOf(port)
			number := intstr.FromInt32(int32(port.Number))
			if use != "" && !slices.Contains(spec.AllowedPorts, number) {
				spec.AllowedPorts = append(spec.AllowedPorts, number)
				p.note("Pool %s allows port %s for %s, although it is reserved for %s.", pool.Name, port, c.Key, use)
			}
		}
	}
}

// addAdvertisements adds an advertisement for each pool that has a wanted address, unless it has one.
func (p *proposer) addAdvertisements(all []*candidate) {
	configuration := p.parse()
	ads := configuration.AdvertisementsByPool()
	for _, pool := range configuration.Pools {
		var used []netip.Addr
		for _, c := range all {
			used = append(used, lb.Filter(c.wanted, pool.Contains)...)
		}
		name := string(pool.Name)
		hasLayer2, hasBGP := len(ads[pool.Name].Layer2) > 0, len(ads[pool.Name].BGP) > 0
		isNew := slices.ContainsFunc(p.Pools, func(o v1beta1.IPAddressPool) bool { return o.Name == name })
		switch {
		case len(used) == 0, hasBGP, hasLayer2 && !isNew:
		case p.isRouted(used):
			p.addBGPAdvertisement(name)
		case !hasLayer2:
			p.addL2Advertisement(name)
		}
	}
}

func (p *proposer) addL2Advertisement(pool string) {
	ad := v1beta1.L2Advertisement{Spec: v1beta1.L2AdvertisementSpec{IPAddressPools: []string{pool}}}
	ad.TypeMeta, ad.ObjectMeta = p.header("L2Advertisement", unusedName(pool, p.objects.L2Advertisements))
	p.L2Advertisements = append(p.L2Advertisements, ad)
	p.objects.L2Advertisements = append(slices.Clip(p.objects.L2Advertisements), ad)
	if len(p.objects.Networks) == 0 {
		p.note("Pool %s uses layer 2. If the old load balancer uses BGP, "+
			"run this command again when Herald's speakers run: they know the networks of the nodes.", pool)
	}
}

func (p *proposer) addBGPAdvertisement(pool string) {
	ad := v1beta1.BGPAdvertisement{Spec: v1beta1.BGPAdvertisementSpec{IPAddressPools: []string{pool}}}
	ad.TypeMeta, ad.ObjectMeta = p.header("BGPAdvertisement", unusedName(pool, p.objects.BGPAdvertisements))
	p.BGPAdvertisements = append(p.BGPAdvertisements, ad)
	p.objects.BGPAdvertisements = append(slices.Clip(p.objects.BGPAdvertisements), ad)
	if len(p.objects.Peers) == 0 {
		p.note("Pool %s is in no network of the nodes, so it needs BGP. Add a BGPPeer for your router, or clients cannot connect.", pool)
	}
}
