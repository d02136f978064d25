package diagnosis

import (
	"encoding/binary"
	"math/bits"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// UsageMap shows which addresses of a pool are in use. It divides the addresses of one family into
// consecutive parts of equal size. If there are at most maxParts addresses, each part is one address.
type UsageMap struct {
	// Used holds, for each part, the fraction of its addresses that are in use, from 0 to 1.
	Used []float64
	// Excluded marks the addresses that the pool does not assign. It marks nothing if the parts are
	// larger than one address.
	Excluded []bool
	// Reserved marks each unused part that contains an address that is reserved for a recently
	// deleted Service.
	Reserved []bool
}

// maxParts limits the number of parts in a UsageMap.
const maxParts = 256

// UsageMap returns the map for one IP family of a pool. The map is empty if the pool is invalid, if
// it has no address of that family, or if the user may not read all Services.
func (d *Diagnosis) UsageMap(name lb.PoolName, ipv4 bool) UsageMap {
	i := slices.IndexFunc(d.View.Config.Pools, func(p lb.Pool) bool { return p.Name == name })
	if i < 0 || d.Lacks("Service") {
		return UsageMap{}
	}
	pool := d.View.Config.Pools[i]
	ranges := slices.DeleteFunc(slices.Clone(pool.Ranges), func(r lb.Range) bool { return r.First.Is4() != ipv4 })
	starts := make([]float64, len(ranges))
	total := 0.
	for i, r := range ranges {
		starts[i] = total
		total += distance(r.First, r.Last) + 1
	}
	parts := int(min(maxParts, total))
	out := UsageMap{Used: make([]float64, parts), Excluded: make([]bool, parts), Reserved: make([]bool, parts)}
	part := func(r int, a netip.Addr) int {
		return min(parts-1, int((starts[r]+distance(ranges[r].First, a))*float64(parts)/total))
	}
	counted := map[netip.Addr]bool{} // Services can share an address
	for _, s := range d.Services {
		for _, addr := range s.Addresses {
			if r := slices.IndexFunc(ranges, func(r lb.Range) bool { return r.Contains(addr) }); r >= 0 && !counted[addr] {
				counted[addr] = true
				i := part(r, addr)
				out.Used[i] = min(1, out.Used[i]+float64(parts)/total)
			}
		}
	}
	for _, reserved := range config.Reservations(d.Objects.Pools) {
		if r := slices.IndexFunc(ranges, func(r lb.Range) bool { return r.Contains(reserved.Address) }); r >= 0 {
			i := part(r, reserved.Address)
			out.Reserved[i] = out.Used[i] == 0
		}
	}
	if total > maxParts {
		return out
	}
	quarantined := config.Quarantine(d.Objects.Pools)
	for i, r := range ranges {
		for a := r.First; r.Contains(a); a = a.Next() {
			withheld := pool.Withholds(a) && !counted[a]
			inQuarantine := slices.ContainsFunc(quarantined, func(q lb.Quarantined) bool { return q.Address == a })
			out.Excluded[part(i, a)] = !pool.Contains(a) || withheld || inQuarantine
		}
	}
	return out
}

// distance returns b minus a, as a number of addresses.
func distance(a, b netip.Addr) float64 {
	x, y := a.As16(), b.As16()
	low, borrow := bits.Sub64(binary.BigEndian.Uint64(y[8:]), binary.BigEndian.Uint64(x[8:]), 0)
	high, _ := bits.Sub64(binary.BigEndian.Uint64(y[:8]), binary.BigEndian.Uint64(x[:8]), borrow)
	return float64(high)*(1<<64) + float64(low)
}
