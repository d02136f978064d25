package ipam

import (
	"net/netip"

	"github.com/herald-lb/herald/internal/lb"
)

// families holds the IP families in which a Service needs an address: IPv4, IPv6, or both.
type families struct {
	v4, v6 bool
	// oneIsEnough allows a single address if no pool can provide both families.
	oneIsEnough bool
	// hadBoth means that the Service had both families until now. Any pool with both is then better
	// than a single address.
	hadBoth bool
	// preferV6 selects IPv6 if the Service can get only one address.
	preferV6 bool
}

func onlyFamily(v4 bool) families { return families{v4: v4, v6: !v4} }

func (f families) dual() bool { return f.v4 && f.v6 }

func (f families) contains(a netip.Addr) bool {
	if a.Is4() {
		return f.v4
	}
	return f.v6
}

// match reports whether addrs has addresses of each needed family, and no other address.
func (f families) match(addrs []netip.Addr) bool {
	v4, v6 := countFamilies(addrs)
	return f.v4 == (v4 > 0) && f.v6 == (v6 > 0)
}

// alternatives returns the acceptable combinations of families, best first.
func (f families) alternatives() []families {
	if !f.dual() || !f.oneIsEnough {
		return []families{f}
	}
	return []families{f, onlyFamily(!f.preferV6), onlyFamily(f.preferV6)}
}

// String returns "IPv4", "IPv6" or "IPv4 and IPv6".
func (f families) String() string {
	switch {
	case f.dual():
		return "IPv4 and IPv6"
	case f.v4:
		return "IPv4"
	}
	return "IPv6"
}

// neededFamilies derives the families from the cluster IPs. A Service has at most one cluster IP of
// each family (https://kubernetes.io/docs/concepts/services-networking/dual-stack/#services). The
// Decision has a Reason if the Service cannot get any address.
func neededFamilies(svc lb.Service) (families, lb.Decision) {
	v4, v6 := countFamilies(svc.ClusterIPs)
	if v4 > 1 || v6 > 1 || v4+v6 == 0 {
		return families{}, lb.Decision{Reason: lb.NoClusterIPFamily, Message: "the Service has no cluster IP, so its IP family is unknown"}
	}
	if svc.FamilyPolicy == lb.RequireDualStack && v4+v6 < 2 {
		return families{}, lb.Decision{
			Reason:  lb.NotEnoughClusterIPs,
			Message: "ipFamilyPolicy RequireDualStack needs a cluster IP of each family",
		}
	}
	return families{
		v4: v4 == 1, v6: v6 == 1,
		oneIsEnough: svc.FamilyPolicy == lb.PreferDualStack,
		preferV6:    svc.ClusterIPs[0].Is6(),
	}, lb.Decision{}
}

func countFamilies(addrs []netip.Addr) (v4, v6 int) {
	for _, a := range addrs {
		if a.Is4() {
			v4++
		} else {
			v6++
		}
	}
	return v4, v6
}
