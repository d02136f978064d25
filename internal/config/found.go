package config

import (
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// Found describes the addresses of a pool that come from the nodes or their networks.
type Found struct {
	// Reason is empty for a pool that has only fixed ranges.
	Reason  lb.Reason
	Message string
	// Networks are the networks to follow from now on. Moves describes each of them that is new.
	Networks []v1beta1.FollowedNetwork
	Moves    []string
}

// Find returns what the nodes give to a pool.
func (o Objects) Find(pool lb.Pool) Found {
	out := Found{Reason: lb.AddressesFound}
	var parts []string
	switch nodes := pool.Nodes; {
	case nodes == nil && len(pool.Followed) == 0:
		return Found{}
	case nodes == nil:
		parts = o.follow(&out, pool.Followed)
	case nodes.Refusal != "":
		out.Reason, parts = lb.ProxyUsesIPVS, []string{nodes.Refusal}
	case len(nodes.Addresses) == 0:
		out.Reason, parts = lb.NoMatchingNode, []string{"no node that the nodeSelectors match has an address of this type that the pool can use"}
	default:
		var names []lb.NodeName
		for _, a := range nodes.Addresses {
			names = append(names, a.Node)
		}
		parts = []string{"the addresses of " + lb.JoinNames(slices.Compact(names))}
	}
	if len(pool.Omitted) > 0 {
		parts = append(parts, "left out: "+lb.JoinNames(pool.Omitted))
	}
	if pool.Nodes != nil && pool.Nodes.Warning != "" {
		parts = append(parts, "warning: "+pool.Nodes.Warning)
	}
	out.Message = strings.Join(parts, "; ")
	return out
}

func (o Objects) follow(out *Found, all []lb.Followed) (explanations []string) {
	for _, f := range all {
		next, explanation := o.nextNetwork(f)
		explanations = append(explanations, explanation)
		switch {
		case !next.IsValid():
			out.Reason = lb.NoMatchingNetwork
			continue
		case !f.Stored:
			out.Moves = append(out.Moves, fmt.Sprintf("the pool follows the network %s", next))
		case next != f.Network:
			out.Moves = append(out.Moves, fmt.Sprintf("the pool follows the network %s in place of %s", next, f.Network))
		}
		stored := v1beta1.FollowedNetwork{Within: f.Within.String(), Interface: f.Link, Network: next.String()}
		if f.Link == "" {
			storeLinks(&stored, o.linksWith(next, f.FoundOn))
		}
		for _, n := range append([]netip.Prefix{f.Network}, f.Earlier...) {
			if n.IsValid() && n != next && len(stored.Earlier) < maxEarlier {
				stored.Earlier = append(stored.Earlier, n.String())
			}
		}
		out.Networks = append(out.Networks, stored)
	}
	return explanations
}

// maxListed limits how many ranges or addresses the status of a pool lists.
const maxListed = 256

// SetFound writes the followed networks and the resulting addresses into the status of a pool.
func SetFound(status *v1beta1.IPAddressPoolStatus, pool lb.Pool, found Found) {
	status.FollowedNetworks, status.Addresses = found.Networks, nil
	if found.Reason != "" {
		all := pool.Describe()
		status.Addresses = all[:min(len(all), maxListed)]
	}
}

// followsOtherNetworks reports whether two versions of an object are pools that follow different
// networks.
func followsOtherNetworks(before, after metav1.Object) bool {
	a, isPool := before.(*v1beta1.IPAddressPool)
	b, _ := after.(*v1beta1.IPAddressPool)
	return isPool && !reflect.DeepEqual(a.Status.FollowedNetworks, b.Status.FollowedNetworks)
}
