package adoption

import (
	"fmt"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/clusterreader"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// candidate is a Service that has addresses.
type candidate struct {
	lb.Service
	object *corev1.Service
	// wanted lists the addresses to keep. If listsNodes is true, they belong to nodes.
	wanted     []netip.Addr
	listsNodes bool
}

// wantsSeveral reports whether the Service is to keep several addresses of a family from ranges.
func (c *candidate) wantsSeveral() bool { return !c.listsNodes && lb.HasSeveral(c.wanted) }

// mostIn counts the wanted addresses in a pool, in the family that has more of them.
func (c *candidate) mostIn(contains func(netip.Addr) bool) int {
	inPool := lb.Filter(c.wanted, contains)
	return max(len(lb.OfFamily(inPool, true)), len(lb.OfFamily(inPool, false)))
}

// group holds Services that are connected by shared addresses.
type group = []*candidate

// findCandidates returns the Services to adopt, and the other Services that Herald handles.
func (p *proposer) findCandidates(services []corev1.Service, o Options) (groups []group, others []lb.Service) {
	class := p.class(services)
	var all []*candidate
	for i := range services {
		c := &candidate{Service: kube.Service(&services[i]), object: &services[i]}
		c.listsNodes = c.OnNodes || c.Foreign && slices.ContainsFunc(c.Addresses, p.belongsToNode)
		switch why := clusterreader.WhyIgnored(c.object, class, true); {
		case why != "" && p.isLeftAlone(c, o):
			continue
		case why != "" && !o.AllClasses:
			p.lose(c.Key, c.PublishedAddresses(), why+"; leave it to its load balancer, or see --all-classes")
		case len(c.PublishedAddresses()) == 0:
			others = append(others, c.Service)
			if o.Has(c.Key) {
				p.note("%s has no IP address now, so it has none to keep.", c.Key)
			}
		case why != "":
			p.note("%s: %s. Kubernetes cannot change this field: delete the Service, and create it again with Herald's class and with these annotations.", c.Key, why)
			all = append(all, c)
		default:
			all = append(all, c)
		}
	}
	for _, g := range groupByAddress(all) {
		selected := slices.ContainsFunc(g, func(c *candidate) bool { return o.Has(c.Key) })
		for _, c := range g {
			if selected {
				c.wanted = p.keepable(c)
			} else {
				others = append(others, c.Service)
			}
		}
		if selected {
			groups = append(groups, g)
		}
	}
	return groups, others
}

// class returns the loadBalancerClass of Herald. Before Herald is installed, that is the class that
// all Services have, if there is one.
func (p *proposer) class(services []corev1.Service) string {
	if class, known := p.cluster.LoadBalancerClass(); known {
		return class
	}
	var classes []string
	for i := range services {
		classes = append(classes, clusterreader.ClassOf(&services[i]))
	}
	classes = lb.SortedSet(classes)
	if len(classes) != 1 || classes[0] == "" {
		return ""
	}
	p.note("All Services have the loadBalancerClass %s. Install Herald's chart with the value loadBalancerClass set to it.", classes[0])
	return classes[0]
}

// isLeftAlone reports whether a Service of another class needs no mention: it is not selected, has
// no address, or belongs to another installation.
func (p *proposer) isLeftAlone(c *candidate, o Options) bool {
	class := clusterreader.ClassOf(c.object)
	hasInstallation := slices.ContainsFunc(p.cluster.Installations, func(i diagnosis.Installation) bool { return i.Class == class && i.Selector != "" })
	return !o.Has(c.Key) || len(c.PublishedAddresses()) == 0 || hasInstallation && !o.AllClasses
}

func (p *proposer) belongsToNode(a netip.Addr) bool {
	return slices.ContainsFunc(p.objects.Nodes, func(n lb.Node) bool {
		return slices.Contains(n.Addresses, a) || slices.Contains(n.ExternalAddresses, a)
	})
}

// groupByAddress puts Services that share an address into one group. Services on the addresses of
// nodes need no sharing, and stay alone.
func groupByAddress(all []*candidate) (groups []group) {
	users := map[netip.Addr][]*candidate{}
	for _, c := range all {
		if c.listsNodes {
			continue
		}
		for _, a := range c.Addresses {
			users[a] = append(users[a], c)
		}
	}
	grouped := map[*candidate]bool{}
	for _, first := range all {
		var g group
		for queue := []*candidate{first}; len(queue) > 0; queue = queue[1:] {
			c := queue[0]
			if grouped[c] {
				continue
			}
			grouped[c] = true
			g = append(g, c)
			for _, a := range c.Addresses {
				if !c.listsNodes {
					queue = append(queue, users[a]...)
					delete(users, a)
				}
			}
		}
		if len(g) > 0 {
			groups = append(groups, g)
		}
	}
	return groups
}

// keepable returns the addresses that Herald can give a Service at all, and records the others as lost.
func (p *proposer) keepable(c *candidate) []netip.Addr {
	kept, rest := split(c.PublishedAddresses(), func(a netip.Addr) bool { return hasFamily(c.ClusterIPs, a) })
	p.lose(c.Key, rest, "the Service has no cluster IP of this family")
	if c.listsNodes {
		kept, rest = split(kept, p.belongsToNode)
		p.lose(c.Key, rest, "the other addresses of the Service belong to nodes, and a Service cannot have both kinds")
		return kept
	}
	kept, rest = limitFamilies(kept)
	p.lose(c.Key, rest, fmt.Sprintf("a Service can have only %d addresses of each family; it keeps the first ones", lb.MaxAddresses))
	return kept
}

// limitFamilies returns as many addresses of each family as a Service can have, and the others.
func limitFamilies(all []netip.Addr) (kept, rest []netip.Addr) {
	for _, a := range all {
		switch {
		case slices.Contains(kept, a):
		case len(lb.OfFamily(kept, a.Is4())) == lb.MaxAddresses:
			rest = append(rest, a)
		default:
			kept = append(kept, a)
		}
	}
	return kept, rest
}

func hasFamily(all []netip.Addr, a netip.Addr) bool {
	return slices.ContainsFunc(all, func(o netip.Addr) bool { return o.Is4() == a.Is4() })
}
