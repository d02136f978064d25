package plan_test

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// crowdedCluster has six advertisements that select the Service, and whose communities do not fit together.
func crowdedCluster(change func(first *lb.BGPAdvertisement)) *cluster {
	ads := make([]lb.BGPAdvertisement, 6)
	for i := range ads {
		ads[i].ServiceSelectors = selecting("tier=front")
		for j := range uint32(63) {
			community := lb.LargeCommunity{Local1: uint32(i), Local2: j}
			ads[i].Attributes.LargeCommunities = append(ads[i].Attributes.LargeCommunities, community)
		}
	}
	change(&ads[0])
	c := newBGPCluster()
	c.view.Config.L2Advertisements = nil
	c.view.Config.Peers[0].Address = netip.MustParseAddr("192.0.2.2")
	c.advertiseRoutes(ads...)
	return c
}

func TestAServiceWithTooManyCommunitiesIsNotCalledAnnounced(t *testing.T) {
	c := crowdedCluster(func(*lb.BGPAdvertisement) {})
	v := c.bgp()
	if v.Advertises() || v.Reason != lb.ConflictingAdvertisements || !strings.Contains(v.Message, "too many communities") {
		t.Errorf("verdict %s: %s", v.Reason, v.Message)
	}
	why := plan.New(c.view).ExplainUnannounced(c.svc, c.endpoints)
	if why.Reason != v.Reason || !strings.Contains(why.Message, v.Message) {
		t.Errorf("the controller explains %+v", why)
	}
}

func TestOnlyTheRouteWithTooManyCommunitiesIsLeftOut(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*lb.BGPAdvertisement)
		want   []lb.PeerName
	}{
		"one peer":        {func(ad *lb.BGPAdvertisement) { ad.Peers = []lb.PeerName{"tor"} }, []lb.PeerName{"spine"}},
		"another Service": {func(ad *lb.BGPAdvertisement) { ad.ServiceSelectors = selecting("tier=back") }, []lb.PeerName{"spine", "tor"}},
		"another prefix":  {func(ad *lb.BGPAdvertisement) { ad.AggregationLength = 24 }, []lb.PeerName{"spine", "tor"}},
	} {
		if got := crowdedCluster(tc.change).bgp().Peers(); !slices.Equal(got, tc.want) {
			t.Errorf("%s: %v get a route, want %v", name, got, tc.want)
		}
	}
}
