package webhook

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	authenticationv1 "k8s.io/api/authentication/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// warnings returns messages about a valid change that is probably a mistake.
func (r review) warnings() []string {
	return slices.Concat(r.poolsWithoutAdvertisement(), r.aggregatedRoutes(), r.peerWithoutNode(), r.ignoredEchoMode(), r.ownWarnings())
}

// ownWarnings returns the warnings that reveal nothing about other objects.
func (r review) ownWarnings() []string {
	return slices.Concat(r.rangeWarnings(), r.ignoredFields(), r.unclearBFDKind(), r.anyGateway())
}

// restarts warns if the change restarts BGP sessions. "kubectl herald plan" predicts that for its
// whole input, so a [Preview] lacks it.
func (r review) restarts() (out []string) {
	before := config.Peering{Peers: r.before.Peers, Nodes: r.former.Nodes}
	after := config.Peering{Peers: r.after.Peers, Nodes: r.objects.Nodes}
	for _, restart := range config.Restarts(before, after) {
		if r.kind.name == "BGPPeer" && string(restart.Peer) == r.name {
			out = append(out, restart.String())
		}
	}
	return out
}

// anyGateway warns if defaultGateway.within excludes no gateway of an IP family, and no password
// makes up for that.
func (r review) anyGateway() (out []string) {
	peer, ok := r.object.(*v1beta2.BGPPeer)
	if !ok || peer.Spec.DefaultGateway == nil || peer.Spec.Password != "" || peer.Spec.PasswordSecret.Name != "" {
		return nil
	}
	for _, network := range peer.Spec.DefaultGateway.Within {
		if strings.HasSuffix(network, "/0") {
			out = append(out, fmt.Sprintf("spec.defaultGateway.within of BGPPeer %s has %s: whoever can give a node a default route becomes its peer; "+
				"name the networks of your routers, or set a password", peer.Name, network))
		}
	}
	return out
}

// unclearBFDKind warns if routers differ in the kind of BFD that they use with the peer. Herald
// cannot tell which router it is.
func (r review) unclearBFDKind() []string {
	peer, ok := r.object.(*v1beta2.BGPPeer)
	if !ok {
		return nil
	}
	s := peer.Spec
	internal := s.DynamicASN == v1beta2.DynamicASNInternal || s.PeerASN != 0 && s.PeerASN == cmp.Or(s.LocalASN, s.MyASN)
	if !s.TTLSecurity || s.BFDProfile == "" || s.BFDMultiHop != nil || internal {
		return nil
	}
	return []string{"with ttlSecurity, BFD stays down if the router runs FRR: set spec.bfdMultiHop to true for FRR, or to false for BIRD"}
}

// rangeWarnings also accompany a denial, because host bits can be the cause of an overlap.
func (r review) rangeWarnings() []string {
	if pool, ok := r.object.(*v1beta1.IPAddressPool); ok {
		return config.RangeWarnings(pool)
	}
	return nil
}

// overlaps warns if the changed pool contains addresses that the cluster or another pool uses, or
// finds no addresses on the nodes.
func (r review) overlaps() (out []string) {
	pool := r.after.Pool(lb.PoolName(r.name))
	if r.kind.name != "IPAddressPool" || pool == nil {
		return nil
	}
	if found := r.objects.Find(*pool); found.Reason != "" && found.Reason != lb.AddressesFound {
		out = append(out, fmt.Sprintf("IPAddressPool %s lacks addresses: %s", r.name, found.Message))
	}
	if pool.Nodes != nil && pool.Nodes.Warning != "" {
		out = append(out, fmt.Sprintf("IPAddressPool %s can cut off the nodes: %s", r.name, pool.Nodes.Warning))
	}
	for _, other := range r.after.Pools {
		if other.Name == pool.Name || len(other.Omitted) == 0 {
			continue
		}
		if before := r.before.Pool(other.Name); before != nil && len(other.Omitted) > len(before.Omitted) {
			out = append(out, config.OmittedWarning(other))
		}
	}
	return append(out, r.objects.OverlapWarnings(*pool)...)
}

// unworkablePools warns about the changed pool, and about pools that may stop working because of
// the change.
func (r review) unworkablePools() []string {
	after := r.objects.CheckPools(r.after)
	if len(after) == 0 {
		return nil
	}
	var named []lb.PoolName
	if r.kind.name == "IPAddressPool" {
		named = append(named, lb.PoolName(r.name))
	}
	return config.PoolWarningsAfter(r.former.CheckPools(r.before), after, named...)
}

// dangling returns the fields of the changed object that refer to nothing, and those of other
// objects that lose what they refer to. A deleted pool has the warning about its Services instead.
func (r review) dangling() []config.Dangling {
	if r.object == nil && r.kind.name == "IPAddressPool" {
		return nil
	}
	changed := sets.New[lb.ObjectRef]()
	if r.object != nil {
		changed.Insert(lb.ObjectRef{Kind: r.kind.name, Namespace: r.object.GetNamespace(), Name: r.name})
	}
	return config.DanglingAfter(r.former, r.objects, changed)
}

// poolsWithoutAdvertisement warns if the change removes the last advertisement of a pool. A new
// pool causes no warning: most users create its advertisement right after the pool, from the same
// file.
func (r review) poolsWithoutAdvertisement() []string {
	before := r.before.AdvertisementsByPool()
	after := r.after.AdvertisementsByPool()
	var out []string
	for _, p := range r.after.Pools {
		needsOne := p.Nodes == nil && !p.AnnouncedExternally
		if needsOne && before[p.Name].Any() && !after[p.Name].Any() {
			out = append(out, fmt.Sprintf("no advertisement selects IPAddressPool %s: no node will announce its addresses", p.Name))
		}
	}
	return out
}

// aggregatedRoutes warns about aggregation, because a node advertises the whole prefix if it has a
// ready pod for any address in the prefix.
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

// ignoredEchoMode warns if a change combines a multihop peer with a profile that enables echoMode.
// Multihop BFD sessions must not use the Echo function (RFC 5883, section 3).
func (r review) ignoredEchoMode() []string {
	var peers []string
	profile := ""
	for _, p := range r.after.Peers {
		if p.BFD == nil {
			continue
		}
		peerChanged := r.kind.name == "BGPPeer" && string(p.Name) == r.name
		profileChanged := r.kind.name == "BFDProfile" && p.BFD.Name == r.name
		if (peerChanged || profileChanged) && p.BFD.EchoMode && *cmp.Or(p.BFDMultiHop, &p.MultiHop) {
			profile = p.BFD.Name
			peers = append(peers, string(p.Name))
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
	if ok && peer.Spec.BFDMultiHop != nil && peer.Spec.BFDProfile == "" {
		out = append(out, "spec.bfdMultiHop has no effect without spec.bfdProfile")
	}
	if ok && peer.Spec.GracefulRestartNotification && !peer.Spec.EnableGracefulRestart {
		out = append(out, "spec.gracefulRestartNotification has no effect without spec.enableGracefulRestart")
	}
	return out
}

// lostAddresses warns about Services that lose an address because of the change. It names the
// Services only if the user may read them.
func (r review) lostAddresses(ctx context.Context, cluster Cluster, user authenticationv1.UserInfo) []string {
	if pools(r.before).Equal(pools(r.after)) {
		return nil
	}
	services, grace := cluster.Losing(ctx, r.before, r.after)
	if len(services) == 0 {
		return nil
	}
	text := fmt.Sprintf("Services that will lose addresses (%d)", len(services))
	if cluster.MayRead(ctx, user, "", "services", "") {
		text += ": " + lb.JoinNames(services)
	}
	if grace > 0 {
		text += fmt.Sprintf("; to keep the addresses, add them to an IPAddressPool again within %s", grace)
	}
	return []string{text}
}

// pools returns the part of the configuration that the assignment of addresses depends on.
func pools(c lb.Config) lb.Config {
	return lb.Config{Pools: c.Pools, PoolsIncomplete: c.PoolsIncomplete}
}
