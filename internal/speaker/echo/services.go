package echo

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// ServiceAddress is what one Service says about one of its addresses, whose pool has answerPing.
type ServiceAddress struct {
	Address netip.Addr
	// Ready means that the Service has a ready endpoint of the address's family.
	Ready bool
	// Routed means that this node advertises the address over BGP.
	Routed bool
	// Sources are the source ranges of the Service.
	Sources []netip.Prefix
}

// AddressesOf returns the addresses of a Service that may get answers, given the BGP verdict of
// this node about it. A deleted Service is nil, and has none.
func AddressesOf(v *plan.View, s *plan.ServiceEndpoints, bgp lb.BGPVerdict) (out []ServiceAddress) {
	anyPoolAnswers := slices.ContainsFunc(v.Config.Pools, func(p lb.Pool) bool { return p.AnswerPing })
	if s == nil || s.Service.Foreign || !anyPoolAnswers {
		return nil
	}
	for _, a := range s.Service.Addresses {
		pool := v.Config.Pool(v.PoolOf(s.Service, a))
		if pool == nil || !pool.AnswerPing {
			continue
		}
		isReady := func(e lb.Endpoint) bool { return e.Serving && !e.Terminating && e.IPv6 == a.Is6() }
		covers := func(r lb.AdvertisedRoute) bool { return r.Prefix.Contains(a) }
		out = append(out, ServiceAddress{
			Address: a,
			Ready:   slices.ContainsFunc(s.Endpoints, isReady),
			Routed:  slices.ContainsFunc(bgp.Routes, covers),
			Sources: s.Service.SourceRanges,
		})
	}
	return out
}

func (a ServiceAddress) permits(source netip.Addr) bool {
	return a.Ready && (len(a.Sources) == 0 || inAny(a.Sources, source))
}

func (a ServiceAddress) equal(other ServiceAddress) bool {
	return a.Address == other.Address && a.Ready == other.Ready && a.Routed == other.Routed && slices.Equal(a.Sources, other.Sources)
}

func inAny(networks []netip.Prefix, a netip.Addr) bool {
	return slices.ContainsFunc(networks, func(p netip.Prefix) bool { return p.Contains(a) })
}
