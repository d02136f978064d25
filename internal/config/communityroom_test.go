package config_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

func largeCommunities(set, count int) (out []string) {
	for i := range count {
		out = append(out, fmt.Sprintf("large:64512:%d:%d", set, i))
	}
	return out
}

// Five older advertisements leave room for five large communities in the pool "blue".
func TestTheCommunitiesOfARouteMustFitTogether(t *testing.T) {
	type spec = v1beta1.BGPAdvertisementSpec
	const everywhere, nowhere = "[blue green] on [a b]", "[green] on [a b]"
	for name, tc := range map[string]struct {
		change func(oldest, newest *spec)
		want   string
	}{
		"one too many":      {func(_, _ *spec) {}, nowhere},
		"the route is full": {func(_, n *spec) { n.Communities = n.Communities[1:] }, everywhere},
		"repeated ones":     {func(o, n *spec) { n.Communities = o.Communities }, everywhere},
		"another pool":      {func(o, _ *spec) { o.IPAddressPools = []string{"green"} }, everywhere},
		"another prefix":    {func(o, _ *spec) { o.AggregationLength = new(int32(24)) }, everywhere},
		"another prefix of a family that the pool lacks": {
			func(o, _ *spec) { o.AggregationLengthV6 = new(int32(64)) }, nowhere,
		},
		"some Services": {func(o, _ *spec) { o.ServiceSelectors = selecting("tier=front") }, everywhere},
		"one peer":      {func(o, _ *spec) { o.Peers = []string{"tor"} }, nowhere},
		"other peers": {func(o, n *spec) {
			o.Peers = []string{"tor"}
			n.Peers = []string{"spine"}
		}, everywhere},
		"one node": {func(o, _ *spec) { o.NodeSelectors = selecting("zone=z1") }, nowhere + ", [blue] on [b]"},
	} {
		var ads []v1beta1.BGPAdvertisement
		for i := range 5 {
			ads = append(ads, bgp(fmt.Sprint("old-", i), spec{IPAddressPools: []string{"blue"}, Communities: largeCommunities(i, 63)}))
		}
		ads = append(ads, later(time.Hour, bgp("new", spec{Communities: largeCommunities(5, 6)})))
		tc.change(&ads[0].Spec, &ads[5].Spec)
		c, problems := config.Parse(config.Objects{
			Pools: []v1beta1.IPAddressPool{pool("blue", "192.0.2.0/24"), pool("green", "198.51.100.0/24")},
			Nodes: []lb.Node{node("a", "zone=z1"), node("b", "zone=z2")}, BGPAdvertisements: ads,
		})
		var parts []string
		for _, ad := range c.BGPAdvertisements {
			if ad.Name == "new" {
				parts = append(parts, fmt.Sprint(ad.Pools, " on ", ad.Nodes))
			}
		}
		if got := strings.Join(parts, ", "); got != tc.want {
			t.Errorf("%s: the new advertisement applies to %s, want %s", name, got, tc.want)
		}
		var want []lb.Problem
		if tc.want != everywhere {
			want = append(want, problem("BGPAdvertisement new", "spec.communities",
				"in pool blue, BGPAdvertisements new, old-0, old-1, old-2, old-3, old-4 have too many "+
					"communities for one route: it has room for 960 standard or 320 large ones"))
		}
		if !slices.Equal(problems, want) {
			t.Errorf("%s: problems %v, want %v", name, problems, want)
		}
	}
}
