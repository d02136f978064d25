package doctor

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"go4.org/netipx"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

// maxDiscovers is small, because each may take seconds, and hold an address back for minutes.
const maxDiscovers = 6

// DHCP is the result of asking the DHCP server of the LAN for the addresses of [DHCPSample].
type DHCP struct {
	// Offers maps the offered addresses to their servers.
	Offers map[netip.Addr]netip.Addr
	Err    error
}

// DHCPSample returns the addresses to ask DHCP for: the ends of the pools' IPv4 ranges inside the
// networks. If those are too many, it keeps the lowest, the highest, and some between them.
func DHCPSample(pools []lb.Pool, used []netip.Addr, networks []netip.Prefix) []netip.Addr {
	var ends []netip.Addr
	for _, network := range networks {
		for _, pool := range pools {
			for _, r := range pool.Ranges {
				ends = append(ends, freeEnds(r, used, network)...)
			}
		}
	}
	slices.SortFunc(ends, netip.Addr.Compare)
	ends = slices.Compact(ends)
	if len(ends) <= maxDiscovers {
		return ends
	}
	var out []netip.Addr
	for i := range maxDiscovers {
		out = append(out, ends[i*(len(ends)-1)/(maxDiscovers-1)])
	}
	return out
}

// freeEnds returns the first and the last host address of a range in an IPv4 network. It prefers
// unused ones, because many servers do not offer an address that answers ping.
func freeEnds(r lb.Range, used []netip.Addr, network netip.Prefix) []netip.Addr {
	first := slices.MaxFunc([]netip.Addr{r.First, network.Addr().Next()}, netip.Addr.Compare)
	last := slices.MinFunc([]netip.Addr{r.Last, netipx.PrefixLastIP(network).Prev()}, netip.Addr.Compare)
	if !first.Is4() || last.Less(first) {
		return nil
	}
	for first != last && slices.Contains(used, first) {
		first = first.Next()
	}
	for first != last && slices.Contains(used, last) {
		last = last.Prev()
	}
	return []netip.Addr{first, last}
}

// checkDHCP returns no check if DHCP was not asked. It looks only at ranges: the addresses in a
// pool of nodes may well come from DHCP.
func checkDHCP(pools []lb.Pool, dhcp *DHCP) Check {
	if dhcp == nil {
		return Check{}
	}
	out := Check{Name: "A sample of DHCP offers is outside the pools"}
	offered := slices.SortedFunc(maps.Keys(dhcp.Offers), netip.Addr.Compare)
	for _, pool := range pools {
		i := slices.IndexFunc(offered, func(a netip.Addr) bool {
			return slices.ContainsFunc(pool.Ranges, func(r lb.Range) bool { return r.Contains(a) })
		})
		if i < 0 {
			continue
		}
		out.Problems = append(out.Problems, diagnosis.Problem{
			Message: fmt.Sprintf("IPAddressPool %s overlaps the DHCP range: the server %s offers %s",
				pool.Name, dhcp.Offers[offered[i]], offered[i]),
			Remedy: "Take the addresses of the pool out of the DHCP range, or move the pool.",
		})
	}
	switch {
	case len(out.Problems) > 0:
	case dhcp.Err != nil:
		out.Skipped = dhcp.Err.Error()
	case len(offered) == 0:
		out.Skipped = "no offer came, which proves nothing: see the DHCP range in your router"
	}
	return out
}
