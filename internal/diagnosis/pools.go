package diagnosis

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// Pools lists all IPAddressPools.
type Pools struct {
	Verdict    string       `json:"verdict"`
	Pools      []Pool       `json:"pools"`
	Unreadable []Unreadable `json:"unreadable,omitempty"`
}

// Pool is an IPAddressPool.
type Pool struct {
	Name      lb.PoolName `json:"name"`
	Addresses []string    `json:"addresses"`
	// The numbers of assigned and of free addresses. They are 0 for an invalid pool.
	AssignedIPv4  int64 `json:"assignedIPv4"`
	AvailableIPv4 int64 `json:"availableIPv4"`
	AssignedIPv6  int64 `json:"assignedIPv6"`
	AvailableIPv6 int64 `json:"availableIPv6"`
	// The numbers of free addresses that are reserved for recently deleted Services.
	ReservedIPv4 int64 `json:"reservedIPv4,omitempty"`
	ReservedIPv6 int64 `json:"reservedIPv6,omitempty"`
	// QuarantinedAddresses is the number of addresses that other machines use. Quarantined may list
	// only some of them.
	QuarantinedAddresses int64         `json:"quarantinedAddresses,omitempty"`
	Quarantined          []Quarantined `json:"quarantined,omitempty"`
	// Source says where the addresses of a pool with nodeAddresses or followNetwork come from.
	Source string `json:"source,omitempty"`
	// OnNodes means that the pool has nodeAddresses, and needs no advertisement. Ports lists the
	// ports of its Services.
	OnNodes bool      `json:"onNodes,omitempty"`
	Ports   []PortUse `json:"ports,omitempty"`
	// External means that another program announces the pool, so that it needs no advertisement.
	External bool `json:"announcedExternally,omitempty"`
	// For describes which Services may use the pool.
	For string `json:"for,omitempty"`
	// Advertisements lists the advertisements that select the pool. AdvertisementsUnknown means
	// that some advertisements could not be read.
	Advertisements        []string `json:"advertisements,omitempty"`
	AdvertisementsUnknown bool     `json:"advertisementsUnknown,omitempty"`
	// Invalid explains why the pool is not used, or why its last valid version is used instead of
	// the current one.
	Invalid string `json:"invalid,omitempty"`
}

// FullFamilies returns the IP families of which Services or other machines have all addresses.
func (p Pool) FullFamilies() (out []string) {
	if p.OnNodes {
		return nil
	}
	quarantined := map[bool]bool{}
	for _, q := range p.Quarantined {
		if a, err := netip.ParseAddr(q.Address); err == nil {
			quarantined[a.Is4()] = true
		}
	}
	if (p.AssignedIPv4 > 0 || quarantined[true]) && p.AvailableIPv4 == 0 {
		out = append(out, "IPv4")
	}
	if (p.AssignedIPv6 > 0 || quarantined[false]) && p.AvailableIPv6 == 0 {
		out = append(out, "IPv6")
	}
	return out
}

// hasFree reports whether the pool has a free address of each of its families.
func (p Pool) hasFree() bool {
	return max(p.AvailableIPv4, p.AvailableIPv6) > 0 && len(p.FullFamilies()) == 0
}

// IPAddressPools returns the pools in the order in which the controller tries them, followed by the
// invalid pools.
func (d *Diagnosis) IPAddressPools() Pools {
	out := Pools{Pools: []Pool{}, Unreadable: d.Unreadable}
	usage := d.allocator.Usage()
	for i, p := range d.View.Config.Pools {
		layer2, bgp := d.AdvertisementsOf(p.Name)
		row := Pool{
			Name: p.Name, For: usersOf(p), Advertisements: slices.Concat(layer2, bgp), Invalid: whyInvalid(p.Name, d.problems),
			AssignedIPv4: usage[i].AssignedIPv4, AvailableIPv4: usage[i].AvailableIPv4,
			AssignedIPv6: usage[i].AssignedIPv6, AvailableIPv6: usage[i].AvailableIPv6,
		}
		row.Addresses = append([]string{}, p.Describe()...)
		row.External = d.View.Config.IsAnnouncedExternally(p.Name)
		row.Source = d.found(p).Message
		if p.Nodes != nil {
			row.OnNodes = true
			row.Ports = d.portsIn(p.Name)
			row.Advertisements = nil
		}
		out.Pools = append(out.Pools, row)
	}
	for _, p := range d.Objects.Pools {
		name := lb.PoolName(p.Name)
		i := slices.IndexFunc(out.Pools, func(o Pool) bool { return o.Name == name })
		if i < 0 {
			i = len(out.Pools)
			out.Pools = append(out.Pools, Pool{Name: name, Addresses: p.Spec.Addresses, Invalid: whyInvalid(name, d.problems)})
		}
		out.Pools[i].AdvertisementsUnknown = d.Lacks("L2Advertisement", "BGPAdvertisement")
		out.Pools[i].ReservedIPv4, out.Pools[i].ReservedIPv6 = p.Status.ReservedIPv4, p.Status.ReservedIPv6
		out.Pools[i].QuarantinedAddresses, out.Pools[i].Quarantined = p.Status.QuarantinedAddresses, p.Status.Quarantined
		if d.Lacks("Service") || int(p.Status.QuarantinedAddresses) > len(p.Status.Quarantined) { // only the controller can count
			out.Pools[i].AssignedIPv4, out.Pools[i].AvailableIPv4 = p.Status.AssignedIPv4, p.Status.AvailableIPv4
			out.Pools[i].AssignedIPv6, out.Pools[i].AvailableIPv6 = p.Status.AssignedIPv6, p.Status.AvailableIPv6
		}
	}
	switch {
	case d.Lacks("IPAddressPool"):
		out.Verdict = "The pools are unknown."
	case len(out.Pools) == 0:
		out.Verdict = `There is no IPAddressPool. "kubectl herald init" proposes one.`
	default:
		free := lb.Filter(out.Pools, Pool.hasFree)
		out.Verdict = fmt.Sprintf("%s, %d with free addresses.", Count(len(out.Pools), "pool", "pools"), len(free))
	}
	return out
}

// NamedPools is like IPAddressPools, for the pools with the given names. It returns false if none
// of them exists.
func (d *Diagnosis) NamedPools(names []lb.PoolName) (_ Pools, exists bool) {
	out := d.IPAddressPools()
	out.Pools = slices.DeleteFunc(out.Pools, func(p Pool) bool { return !slices.Contains(names, p.Name) })
	if len(out.Pools) == 0 {
		return out, d.Lacks("IPAddressPool")
	}
	var verdicts []string
	for _, name := range names {
		verdicts = append(verdicts, poolVerdict(name, out.Pools))
	}
	out.Verdict = strings.Join(verdicts, " ")
	return out, true
}

func poolVerdict(name lb.PoolName, pools []Pool) string {
	i := slices.IndexFunc(pools, func(p Pool) bool { return p.Name == name })
	switch {
	case i < 0:
		return fmt.Sprintf("Pool %s does not exist.", name)
	case pools[i].OnNodes:
		return fmt.Sprintf("Pool %s offers the addresses of nodes.", name)
	case pools[i].hasFree():
		return fmt.Sprintf("Pool %s has free addresses.", name)
	case max(pools[i].AvailableIPv4, pools[i].AvailableIPv6) > 0:
		return fmt.Sprintf("Pool %s has no free %s address.", name, pools[i].FullFamilies()[0])
	}
	return fmt.Sprintf("Pool %s has no free address.", name)
}

func whyInvalid(pool lb.PoolName, problems []lb.Problem) string {
	for _, p := range problems {
		if p.Object.Kind == "IPAddressPool" && p.Object.Name == string(pool) {
			return p.Detail()
		}
	}
	return ""
}

// usersOf describes the Services that may use a pool.
func usersOf(p lb.Pool) string {
	var conditions []string
	if a := p.ServiceAllocation; a != nil {
		if !a.AnyNamespace {
			conditions = append(conditions, "in "+lb.JoinNames(a.Namespaces))
		}
		var selectors []string
		for _, s := range a.ServiceSelectors {
			selectors = append(selectors, s.String())
		}
		if len(selectors) > 0 {
			conditions = append(conditions, "with "+strings.Join(selectors, " or "))
		}
	}
	if !p.AutoAssign {
		conditions = append(conditions, "on request")
	}
	if len(conditions) == 0 {
		return "all Services"
	}
	return "Services " + strings.Join(conditions, ", ")
}

// Found holds the pool of an address, and the Services that have the address.
type Found struct {
	Verdict    string       `json:"verdict"`
	Address    netip.Addr   `json:"address"`
	Pool       lb.PoolName  `json:"pool,omitempty"`
	Services   []string     `json:"services,omitempty"`
	Unreadable []Unreadable `json:"unreadable,omitempty"`
}

// Find returns the pool and the Services of an address.
func (d *Diagnosis) Find(a netip.Addr) Found {
	out := Found{Address: a, Unreadable: d.Unreadable}
	for _, s := range d.Services {
		if slices.Contains(s.PublishedAddresses(), a) {
			out.Services = append(out.Services, s.Key.String())
		}
	}
	excluded, ofNode := false, false
	for _, p := range d.View.Config.Pools {
		if slices.ContainsFunc(p.Ranges, func(r lb.Range) bool { return r.Contains(a) }) {
			out.Pool = p.Name
			excluded = !p.Contains(a)
		} else if p.Nodes.Has(a) && !ofNode {
			out.Pool = p.Name
			ofNode = true
		}
	}
	_, blocked := d.allocator.ConflictOf(lb.Service{Addresses: []netip.Addr{a}})
	switch {
	case d.Lacks("IPAddressPool"):
		out.Verdict = fmt.Sprintf("It is unknown which pool %s is in.", a)
	case len(out.Services) > 0 && out.Pool == "":
		out.Verdict = fmt.Sprintf("%s is in no pool, but is assigned to %s.", a, lb.JoinNames(out.Services))
	case len(out.Services) > 0:
		out.Verdict = fmt.Sprintf("%s from pool %s is assigned to %s.", a, out.Pool, lb.JoinNames(out.Services))
	case out.Pool == "":
		out.Verdict = fmt.Sprintf("%s is in no pool.", a)
	case ofNode:
		out.Verdict = fmt.Sprintf("%s is the address of a node, in pool %s.", a, out.Pool)
	case excluded:
		out.Verdict = fmt.Sprintf("%s is in pool %s, which never assigns it because of avoidBuggyIPs.", a, out.Pool)
	case blocked != "":
		out.Verdict = fmt.Sprintf("Pool %s does not assign this address: %s.", out.Pool, blocked)
	case d.Lacks("Service"):
		out.Verdict = fmt.Sprintf("%s is in pool %s; it is unknown whether a Service has it.", a, out.Pool)
	default:
		out.Verdict = fmt.Sprintf("%s is free, in pool %s.", a, out.Pool)
		for _, r := range config.Reservations(d.Objects.Pools) {
			if r.Address == a && len(r.Services) > 0 {
				out.Verdict += fmt.Sprintf(" Until %s UTC, it is reserved for %s.", r.Until.UTC().Format("15:04"), lb.JoinNames(r.Services))
			}
		}
	}
	return out
}
