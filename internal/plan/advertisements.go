package plan

import (
	"net/netip"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/herald-lb/herald/internal/lb"
)

// l2Advertisement is an L2Advertisement with a set of its nodes. The set saves time, because the
// planner looks up each node for each Service.
type l2Advertisement struct {
	*lb.L2Advertisement
	selected sets.Set[lb.NodeName]
}

// selecting returns the L2Advertisements that select a Service and the pool of one of these
// addresses. The caller must not change the result.
func (p *layer2Planner) selecting(svc lb.Service, addrs ...netip.Addr) []l2Advertisement {
	var out []l2Advertisement
	for i, a := range addrs {
		pool := p.view.PoolOf(svc, a)
		if i > 0 && pool == p.view.PoolOf(svc, addrs[0]) {
			continue
		}
		ads := p.byPool[pool]
		if len(addrs) == 1 && !slices.ContainsFunc(ads, l2Advertisement.hasSelectors) {
			out = slices.Clip(ads)
			break
		}
		for _, ad := range ads {
			if ad.ServiceSelectors.EmptyOrMatch(svc.Labels) {
				out = append(out, ad)
			}
		}
	}
	if slices.ContainsFunc(addrs, p.view.Advice.owns) {
		return asIfSelected(out, p.view.Node)
	}
	return out
}

func (ad l2Advertisement) hasSelectors() bool { return len(ad.ServiceSelectors) > 0 }

// sharesAmbiguously reports whether a Service has a sharing key and is selected by an advertisement
// with serviceSelectors. Advertisements with serviceSelectors might select different nodes for
// Services that have the same address.
func sharesAmbiguously(svc lb.Service, ads []l2Advertisement) bool {
	return svc.Request.HasSharingKey && slices.ContainsFunc(ads, l2Advertisement.hasSelectors)
}

// selectsNode reports whether any of the advertisements selects a node.
func selectsNode(ads []l2Advertisement, node lb.NodeName) bool {
	return slices.ContainsFunc(ads, func(ad l2Advertisement) bool { return ad.selected.Has(node) })
}

// onNode returns the advertisements that select a node.
func onNode(ads []l2Advertisement, node lb.NodeName) []l2Advertisement {
	return lb.Filter(ads, func(ad l2Advertisement) bool { return ad.selected.Has(node) })
}

// score returns the sum of the weights of all preferences that select the node.
func score(ads []l2Advertisement, node lb.NodeName) (sum int64) {
	for _, ad := range ads {
		for _, pref := range ad.Preferences {
			if lb.InSorted(pref.Nodes, node) {
				sum += int64(pref.Weight)
			}
		}
	}
	return sum
}

// permits reports whether one of the advertisements lets a node announce on a link.
func permits(ads []l2Advertisement, node lb.NodeName, link string) bool {
	return slices.ContainsFunc(ads, func(ad l2Advertisement) bool {
		return ad.selected.Has(node) && (ad.Links == nil || slices.Contains(ad.Links, link))
	})
}

// permittedLinks returns the union of the advertisements' links. If an advertisement lists no
// links, the result is nil, which means all links.
func permittedLinks(ads []l2Advertisement) []string {
	var out []string
	for _, ad := range ads {
		if ad.Links == nil {
			return nil
		}
		out = append(out, ad.Links...)
	}
	return lb.SortedSet(out)
}
