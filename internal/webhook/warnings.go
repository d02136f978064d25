package webhook

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/lb"
)

// warnings returns messages about a valid change that is probably a mistake.
func (r review) warnings() []string {
	return slices.Concat(r.advertisementWithoutPool(), r.poolsWithoutAdvertisement(), r.aggregatedRoutes(), r.peerWithoutNode(), r.ignoredEchoMode(), r.ignoredFields())
}

func (r review) advertisementWithoutPool() []string {
	pools, valid := advertisedPools(r.after, r.kind.name, r.name)
	if !valid || len(pools) > 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s %s selects no existing IPAddressPool and has no effect", r.kind.name, r.name)}
}

// advertisedPools returns the pools that an advertisement selects. It returns false if there is no valid advertisement of that name.
func advertisedPools(c lb.Config, kind, name string) ([]lb.PoolName, bool) {
	switch kind {
	case "L2Advertisement":
		for _, ad := range c.L2Advertisements {
			if ad.Name == name {
				return ad.Pools, true
			}
		}
	case "BGPAdvertisement":
		for _, ad := range c.BGPAdvertisements {
			if ad.Name == name {
				return ad.Pools, true
			}
		}
	}
	return nil, false
}

// poolsWithoutAdvertisement warns if the change removes the last advertisement of a pool. A new pool causes no warning:
// most users create its advertisement right after the pool, from the same file.
func (r review) poolsWithoutAdvertisement() []string {
	before := advertised(r.before)
	after := advertised(r.after)
	var out []string
	for _, p := range r.after.Pools {
		if before[p.Name] && !after[p.Name] {
			out = append(out, fmt.Sprintf("no advertisement selects IPAddressPool %s: no node will announce its addresses", p.Name))
		}
	}
	return out
}

func advertised(c lb.Config) map[lb.PoolName]bool {
	out := map[lb.PoolName]bool{}
	for _, ad := range c.L2Advertisements {
		for _, p := range ad.Pools {
			out[p] = true
		}
	}
	for _, ad := range c.BGPAdvertisements {
		for _, p := range ad.Pools {
			out[p] = true
		}
	}
	return out
}

// aggregatedRoutes warns about aggregation, because a node advertises the whole prefix if it has a ready pod for any address in the prefix.
func (r review) aggregatedRoutes() []string {
	for _, ad := range r.after.BGPAdvertisements {
		if r.kind.name == "BGPAdvertisement" && ad.Name == r.name && (ad.AggregationLength < 32 || ad.AggregationLengthV6 < 128) {
			return []string{fmt.Sprintf("BGPAdvertisement %s aggregates routes: for Services with externalTrafficPolicy Local, "+
				"nodes without a ready pod may get traffic and drop it", r.name)}
		}
	}
	return nil
}

func (r review) peerWithoutNode() []string {
	for _, p := range r.after.Peers {
		if r.kind.name == "BGPPeer" && string(p.Name) == r.name && len(p.Nodes) == 0 && len(r.objects.Nodes) > 0 {
			return []string{fmt.Sprintf("the nodeSelectors of BGPPeer %s match no node: it will have no session", r.name)}
		}
	}
	return nil
}

// ignoredEchoMode warns if a change combines a multihop peer with a profile that enables echoMode. Multihop BFD sessions must not use the
// Echo function (RFC 5883, section 3).
func (r review) ignoredEchoMode() []string {
	var peers []string
	profile := ""
	for _, p := range r.after.Peers {
		changed := p.BFD != nil && (r.kind.name == "BGPPeer" && string(p.Name) == r.name || r.kind.name == "BFDProfile" && p.BFD.Name == r.name)
		if changed && p.BFD.EchoMode && p.MultiHop {
			profile, peers = p.BFD.Name, append(peers, string(p.Name))
		}
	}
	if len(peers) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("echoMode of BFDProfile %s has no effect for BGPPeer %s: the router may be several hops away", profile, lb.JoinNames(peers))}
}

func (r review) ignoredFields() (out []string) {
	peer, ok := r.object.(*v1beta2.BGPPeer)
	if ok && peer.Spec.DisableMP { //nolint:staticcheck // deprecated, hence the warning
		out = append(out, "spec.disableMP is deprecated and has no effect; for IPv4 and IPv6 in one session, set spec.dualStackAddressFamily")
	}
	if ok && peer.Spec.BFDStrict && peer.Spec.BFDProfile == "" {
		out = append(out, "spec.bfdStrict has no effect without spec.bfdProfile")
	}
	if ok && peer.Spec.GracefulRestartNotification && !peer.Spec.EnableGracefulRestart {
		out = append(out, "spec.gracefulRestartNotification has no effect without spec.enableGracefulRestart")
	}
	return out
}

// lostAddresses holds the Services that lose an address because of a change, and the grace period before they lose it.
type lostAddresses struct {
	services []lb.ServiceKey
	grace    time.Duration
}

func (r review) lostAddresses(ctx context.Context, cluster Cluster) (lost lostAddresses) {
	if !pools(r.before).Equal(pools(r.after)) {
		lost.services, lost.grace = cluster.Losing(ctx, r.before, r.after)
	}
	return lost
}

// warning returns the text of the warning. The text lists the Services only if the user may read them.
func (l lostAddresses) warning(mayRead bool) string {
	text := fmt.Sprintf("Services that will lose addresses (%d)", len(l.services))
	if mayRead {
		text += ": " + lb.JoinNames(l.services)
	}
	if l.grace > 0 {
		text += fmt.Sprintf("; to keep the addresses, add them to an IPAddressPool again within %s", l.grace)
	}
	return text
}

// pools returns the part of the configuration that the assignment of addresses depends on.
func pools(c lb.Config) lb.Config {
	return lb.Config{Pools: c.Pools, PoolsIncomplete: c.PoolsIncomplete}
}
