package config

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"

	"go4.org/netipx"

	"github.com/herald-lb/herald/internal/lb"
)

// PoolWarning says why a valid pool does not work, or probably not as its author expects. Herald
// uses the pool anyway.
type PoolWarning struct {
	Pool lb.PoolName
	// Ranges are the addresses concerned. They are empty if the warning concerns the whole pool.
	Ranges []lb.Range
	// Message names the pool and the cause.
	Message, Remedy string
	// Certain means that the addresses work in no network.
	Certain bool
}

// String returns the message and the remedy.
func (w PoolWarning) String() string { return w.Message + ". " + w.Remedy }

// Covers reports whether an address is among the ranges of the warning.
func (w PoolWarning) Covers(a netip.Addr) bool {
	return slices.ContainsFunc(w.Ranges, func(r lb.Range) bool { return r.Contains(a) })
}

// CheckPools compares the pools of a configuration with their advertisements, the nodes and their
// networks. It is silent about what the speakers have not reported yet.
func (o Objects) CheckPools(c lb.Config) (out []PoolWarning) {
	networks := o.surveyNetworks()
	ads := c.AdvertisementsByPool()
	for _, pool := range c.Pools {
		check := poolCheck{pool: pool, ads: ads[pool.Name]}
		check.allowedPorts()
		check.pinnedNetworks()
		check.clusterAddresses()
		check.externalAnnouncer()
		usable := check.families(check.specialRanges(), o.HasFamily)
		check.advertisements(c, usable, networks)
		out = append(out, check.warnings...)
	}
	return out
}

// PoolWarningsAfter returns the warnings that a change causes, and all warnings about the pools
// that it names.
func PoolWarningsAfter(before, after []PoolWarning, named ...lb.PoolName) (out []string) {
	known := map[string]bool{}
	for _, w := range before {
		known[w.Message] = true
	}
	for _, w := range after {
		if !known[w.Message] || slices.Contains(named, w.Pool) {
			out = append(out, w.String())
		}
	}
	return lb.FirstWarnings(out)
}

// HasFamily reports whether Services may be able to have the IP family of an address.
func (o Objects) HasFamily(a netip.Addr) bool {
	var examples []netip.Addr
	for _, r := range o.ServiceRanges {
		if !r.IsSingleIP() { // without ServiceCIDRs, only the first family has an entry: the cluster IP of the API server
			examples = append(examples, r.Addr())
		}
	}
	if len(examples) == 0 {
		examples = o.addressesInUse()
	}
	return len(examples) == 0 || slices.ContainsFunc(examples, func(b netip.Addr) bool { return a.Is4() == b.Is4() })
}

// addressesInUse returns addresses of nodes and pods.
func (o Objects) addressesInUse() []netip.Addr {
	out := slices.Clone(o.PodAddresses)
	for _, n := range o.Nodes {
		out = append(out, n.Addresses...)
		for _, r := range n.PodRanges {
			out = append(out, r.Addr())
		}
	}
	return out
}

// poolCheck collects the warnings about one pool.
type poolCheck struct {
	pool     lb.Pool
	ads      lb.Advertisements
	warnings []PoolWarning
}

// add completes a warning whose message is a predicate, such as "has no address".
func (c *poolCheck) add(w PoolWarning) {
	w.Pool = c.pool.Name
	w.Message = fmt.Sprintf("%s %s %s", poolKind, c.pool.Name, w.Message)
	c.warnings = append(c.warnings, w)
}

func (c *poolCheck) allowedPorts() {
	if c.pool.Nodes == nil {
		return
	}
	var needless []string
	for _, allowed := range c.pool.Nodes.Allowed {
		overlaps := func(r lb.PortRange) bool { return r.First <= allowed.Last && allowed.First <= r.Last }
		if !slices.ContainsFunc(c.pool.Nodes.Reserved, overlaps) {
			needless = append(needless, describePorts(allowed))
		}
	}
	if len(needless) > 0 {
		c.add(PoolWarning{
			Message: fmt.Sprintf("allows ports that are not reserved (%s): "+
				"allowedPorts only lifts reservations, and Services may have other ports, too",
				lb.JoinNames(needless)),
			Remedy: `To close all other ports, add reservedPorts: ["1-65535"]. Otherwise, remove these ports from allowedPorts.`,
		})
	}
}

func describePorts(r lb.PortRange) string {
	if r.First == r.Last {
		return strconv.Itoa(int(r.First))
	}
	return fmt.Sprintf("%d-%d", r.First, r.Last)
}

func (c *poolCheck) pinnedNetworks() {
	for i, f := range c.pool.Followed {
		if f.Within == f.Network {
			c.add(PoolWarning{
				Message: fmt.Sprintf("cannot follow a change: spec.followNetwork[%d].within is the present network %s, so no successor matches", i, f.Network),
				Remedy:  "Set within to a prefix that also contains the future networks, or remove it.",
			})
		}
	}
}

// clusterAddresses covers what [Objects.OverlapWarnings] would understate or omit.
func (c *poolCheck) clusterAddresses() {
	var withheld netipx.IPSetBuilder
	var reasons, noHosts []string
	var noHostRanges []lb.Range
	remedy := "Choose free addresses, or use nodeAddresses for those of the nodes. "
	for _, a := range sortedAddresses(c.pool.ClusterAddresses) {
		use := c.pool.ClusterAddresses[a]
		text := fmt.Sprintf("%s is %s", a, use)
		if use.Refusal != "" {
			remedy = "Choose free addresses. "
		}
		switch {
		case c.pool.Withholds(a):
			withheld.Add(a)
			reasons = append(reasons, text)
		case use.FitsNoHost():
			noHosts = append(noHosts, text)
			noHostRanges = append(noHostRanges, lb.Range{First: a, Last: a})
		}
	}
	if len(reasons) > 0 && without(setOf(c.pool.Ranges), build(&withheld)).Equal(setOf(nil)) {
		c.add(PoolWarning{
			Message: "has no address that a Service may get: " + lb.JoinNames(reasons),
			Remedy:  remedy + seeInit,
		})
	}
	if len(noHosts) > 0 {
		c.add(PoolWarning{
			Ranges:  noHostRanges,
			Message: "may assign addresses that no host can have, because allowClusterAddresses is true: " + lb.JoinNames(noHosts),
			Remedy:  "Remove these addresses from the pool.",
		})
	}
}

// seeInit ends the remedies that ask for another range.
const seeInit = `"kubectl herald init" proposes a pool.`

// specialBlock holds addresses that routers do not forward (RFC 6890).
type specialBlock struct {
	name   string
	prefix netip.Prefix
	// worksOnLink means that a client in the same network may reach such an address.
	worksOnLink bool
}

var specialBlocks = []specialBlock{
	{name: "unspecified", prefix: netip.MustParsePrefix("0.0.0.0/8")},
	{name: "loopback", prefix: netip.MustParsePrefix("127.0.0.0/8")},
	{name: "link-local", prefix: netip.MustParsePrefix("169.254.0.0/16"), worksOnLink: true},
	{name: "multicast", prefix: netip.MustParsePrefix("224.0.0.0/4")},
	{name: "broadcast", prefix: netip.MustParsePrefix("255.255.255.255/32")},
	{name: "unspecified or loopback", prefix: netip.MustParsePrefix("::/64")},
	{name: "link-local", prefix: netip.MustParsePrefix("fe80::/10")},
	{name: "multicast", prefix: netip.MustParsePrefix("ff00::/8")},
}

// specialRanges returns the other addresses of the pool.
func (c *poolCheck) specialRanges() *netipx.IPSet {
	rest := setOf(c.pool.Ranges)
	for _, block := range specialBlocks {
		if !rest.OverlapsPrefix(block.prefix) {
			continue
		}
		special := common(rest, setOfPrefixes(block.prefix))
		rest = without(rest, special)
		ranges := rangesOf(special)
		clients := "no client"
		if block.worksOnLink {
			clients = "no client behind a router"
		}
		remedy := "Choose free addresses of your network. " + seeInit
		if lb.IsHostPart(ranges[0].Last) {
			remedy = "Write whole addresses. Host parts belong into spec.followNetwork."
		}
		c.add(PoolWarning{
			Ranges:  ranges,
			Message: fmt.Sprintf("has %s addresses, which %s can reach: %s", block.name, clients, describeRanges(ranges)),
			Remedy:  remedy,
			// A wide range, such as 0.0.0.0/0, only permits the addresses that Services request.
			Certain: !block.worksOnLink && slices.ContainsFunc(c.pool.Ranges, func(r lb.Range) bool { return special.ContainsRange(ipRange(r)) }),
		})
	}
	return rest
}

// families returns the addresses of the IP families that the cluster has. A pool with both families
// also works in a cluster with one.
func (c *poolCheck) families(all *netipx.IPSet, hasFamily func(netip.Addr) bool) *netipx.IPSet {
	ranges := rangesOf(all)
	usable := slices.DeleteFunc(slices.Clone(ranges), func(r lb.Range) bool { return !hasFamily(r.First) })
	if len(ranges) > 0 && len(usable) == 0 {
		c.add(PoolWarning{
			Message: fmt.Sprintf("has only %s addresses, but the cluster has no %[1]s, so no Service gets them", lb.FamilyOf(ranges[0].First)),
			Remedy:  "Add addresses of the other IP family, or make the cluster dual-stack.",
		})
	}
	return setOf(usable)
}

// externalAnnouncer warns if an advertisement overrides the field announcedExternally.
func (c *poolCheck) externalAnnouncer() {
	if !c.pool.AnnouncedExternally || !c.ads.Any() {
		return
	}
	c.add(PoolWarning{
		Message: "has announcedExternally, which has no effect while an advertisement selects it",
		Remedy:  "List only the other pools in ipAddressPools of each advertisement, or remove the field.",
	})
}
