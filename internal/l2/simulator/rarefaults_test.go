package simulator

import "testing"

// Each case needs one small rule of package liveness. Random scenarios have too few such cases to
// show that in their prices, and no invariant forbids the harm after several faults.
func TestPricesOfRareFaults(t *testing.T) {
	if testing.Short() {
		t.Skip("needs many seeds")
	}
	const a, b, clientLink = 0, 1, 1
	for name, tc := range map[string]struct {
		scenario Scenario
		seeds    uint64
		// limit is for the sum of all seeds.
		limit Price
	}{
		"the speakers restart in turn while a port is blocked": {
			Scenario{Nodes: 3, Topology: TwoNetworks, Faults: []Fault{
				{second, 90 * second, PortBlocked, a, clientLink},
				{6 * second, 9 * second, RollingRestart, a, 0},
			}},
			24,
			Price{Dark: 24 * second},
		},
		"a speaker hangs before it can tell its new MAC address": {
			load(t, "testdata/new-mac-of-hanging-speaker.json"),
			8,
			Price{Broken: 32, Dark: 16 * second},
		},
		"pings are dropped on two lossy networks": {
			load(t, "testdata/refutations-are-lost.json"),
			200,
			Price{Broken: 12, Dark: second},
		},
		"pings are dropped on a lossy network of two nodes": {
			Scenario{Nodes: 2, Lossy: true, Faults: []Fault{{second, 3 * second, PingsDropped, a, b}}},
			200,
			Price{Broken: 12, Dark: second},
		},
	} {
		t.Run(name, func(t *testing.T) {
			var tally Tally
			s := tc.scenario
			for s.Seed = range tc.seeds {
				if tally.Run(s) != nil {
					t.Fatal(Story(s))
				}
			}
			got := tally.Prices[severalFaults]
			if got.Broken > tc.limit.Broken || got.Dark > tc.limit.Dark {
				t.Errorf("the price is %+v, want at most %+v", got, tc.limit)
			}
		})
	}
}
