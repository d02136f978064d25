package config

import (
	"slices"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// WithUnused adds to a configuration the objects that it lacks because of their problems, or
// because the speakers have rejected them in these sessions.
func (o Objects) WithUnused(c lb.Config, problems []lb.Problem, sessions []v1beta1.BGPSessionStateStatus) lb.Config {
	c.UnusedPeers, c.UnusedAdvertisements = o.unused(problems, c)
	return withoutRejectedPeers(c, sessions)
}

// unused needs sorted problems. It also returns an advertisement whose last valid version is in
// use, because that may select other pools.
func (o Objects) unused(problems []lb.Problem, c lb.Config) (peers, advertisements []lb.Unused) {
	if len(problems) == 0 {
		return nil, nil
	}
	missing := map[lb.ObjectRef]string{} // the problem of a missing alias has MetalLB's wording, which blames its format
	for _, d := range o.Dangling() {
		if d.Invalidates {
			missing[d.Object] = d.cause
		}
	}
	first := slices.CompactFunc(slices.Clone(problems), func(a, b lb.Problem) bool { return a.Object == b.Object })
	pools, refs := o.poolSelections(), references{Pools: poolLabels(o.Pools)}
	for _, p := range first {
		if cause := missing[p.Object]; cause != "" {
			p = lb.Problem{Object: p.Object, Message: cause}
		}
		selection, isAdvertisement := pools[p.Object]
		isUsed := func(peer lb.Peer) bool { return string(peer.Name) == p.Object.Name }
		switch {
		case isAdvertisement:
			advertisements = append(advertisements, lb.Unused{Problem: p, Pools: selection.among(refs)})
		case p.Object.Kind == peerKind && !slices.ContainsFunc(c.Peers, isUsed):
			peers = append(peers, lb.Unused{Problem: p})
		}
	}
	return peers, advertisements
}

// poolSelection holds the fields with which an advertisement selects pools.
type poolSelection struct {
	names     []string
	selectors []v1beta1.LabelSelector
}

func (o Objects) poolSelections() map[lb.ObjectRef]poolSelection {
	out := map[lb.ObjectRef]poolSelection{}
	for i := range o.L2Advertisements {
		ad := &o.L2Advertisements[i]
		out[refTo(l2AdvertisementKind, ad)] = poolSelection{ad.Spec.IPAddressPools, ad.Spec.IPAddressPoolSelectors}
	}
	for i := range o.BGPAdvertisements {
		ad := &o.BGPAdvertisements[i]
		out[refTo(bgpAdvertisementKind, ad)] = poolSelection{ad.Spec.IPAddressPools, ad.Spec.IPAddressPoolSelectors}
	}
	return out
}

func (s poolSelection) among(refs references) []lb.PoolName {
	return selectPools((&report{}).forObject(lb.ObjectRef{}), s.names, s.selectors, refs)
}

// withoutRejectedPeers returns a configuration in which a peer is unused if all speakers that
// report it have found it invalid. Only speakers read the Secret of a peer.
func withoutRejectedPeers(c lb.Config, sessions []v1beta1.BGPSessionStateStatus) lb.Config {
	problems, accepted := map[string]string{}, map[string]bool{}
	for _, s := range sessions {
		if s.Reason == string(lb.ConfigurationError) {
			problems[s.BGPPeer] = max(problems[s.BGPPeer], s.Problem) // the order of the sessions must not matter
		} else {
			accepted[s.BGPPeer] = true
		}
	}
	var used []lb.Peer
	for _, peer := range c.Peers {
		name := string(peer.Name)
		if problems[name] == "" || accepted[name] {
			used = append(used, peer)
			continue
		}
		problem := lb.Problem{Object: lb.ObjectRef{Kind: peerKind, Name: name}, Message: problems[name], Verbatim: true}
		c.UnusedPeers = append(c.UnusedPeers, lb.Unused{Problem: problem})
	}
	c.Peers = used
	return c
}
