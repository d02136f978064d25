package ipam_test

import (
	"fmt"
	"testing"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

func TestAnExcludedNodeIsBetterThanNoneWhileTheSettingsAreUnknown(t *testing.T) {
	for _, unknown := range []bool{false, true} {
		got := ipam.TroubleOf(lb.Node{Excluded: true}, lb.Roster{}, ipam.NodeState{Ready: true, SettingsUnknown: unknown})
		if got.Text == "" || got.Slight != unknown {
			t.Errorf("settings unknown: %t: %+v", unknown, got)
		}
	}
}

func TestAListKeepsWhatItHasWhileInDoubt(t *testing.T) {
	type troubles = map[lb.NodeName]ipam.Trouble
	silent := ipam.Trouble{Text: "silent", Silent: true}
	unwatched := func(mayReturn bool) ipam.Trouble {
		return ipam.TroubleOf(lb.Node{Name: "n01"}, lb.Roster{Speakers: []lb.NodeName{"n02"}}, ipam.NodeState{Ready: true, SpeakerMayReturn: mayReturn})
	}
	labeled := ipam.TroubleOf(lb.Node{Excluded: true}, lb.Roster{}, ipam.NodeState{Ready: true, SettingsUnknown: true})
	const first, second = "192.0.2.1", "192.0.2.2"
	for name, tc := range map[string]struct {
		listed   []string
		troubles troubles
		want     string
	}{
		"a silent node":                   {[]string{first, second}, troubles{"n01": silent}, "[192.0.2.2] nodeAddresses"},
		"the last node is silent":         {[]string{first}, troubles{"n01": silent, "n02": silent}, "[192.0.2.1] noServingNode"},
		"a node without a speaker":        {[]string{first, second}, troubles{"n01": unwatched(false)}, "[192.0.2.2] nodeAddresses"},
		"it is better than a silent one":  {[]string{second}, troubles{"n01": unwatched(false), "n02": silent}, "[192.0.2.1] nodeAddresses"},
		"its speaker may be restarting":   {[]string{first, second}, troubles{"n01": unwatched(true)}, "[192.0.2.1 192.0.2.2] nodeAddresses"},
		"speakers may ignore its label":   {[]string{first, second}, troubles{"n01": labeled}, "[192.0.2.1 192.0.2.2] nodeAddresses"},
		"that is no reason to add a node": {nil, troubles{"n01": unwatched(true)}, "[192.0.2.2] nodeAddresses"},
	} {
		c := newController(nodes("nodes", 1, 2))
		svc := service("web")
		c.apply(svc)
		svc.OnNodes, svc.NodeAddresses = true, addrs(tc.listed...)
		list := c.allocator.ListNodes(svc, ipam.ListInput{Troubles: tc.troubles, Endpoints: []lb.Endpoint{{Node: "n02", Serving: true}}})
		if got := fmt.Sprint(list.Addresses, " ", list.Reason); got != tc.want {
			t.Errorf("%s: got %s, want %s", name, got, tc.want)
		}
	}
}
