package members

import (
	"cmp"
	"encoding/json"
	"slices"
	"sort"

	"github.com/hashicorp/memberlist"

	"github.com/herald-lb/herald/internal/lb"
)

// metadata is what members publish about themselves, as JSON. It lists the networks that a member serves, not the networks that it lacks. The list
// therefore does not depend on the pools, and is already correct when a user adds a pool.
type metadata struct {
	Unusable  bool         `json:"unusable,omitempty"`
	ProxyDown bool         `json:"proxyDown,omitempty"`
	Networks  []lb.Network `json:"networks,omitempty"`
}

// parseMetadata reads what a member publishes. It treats metadata in another format as empty.
func parseMetadata(text []byte) metadata {
	var m metadata
	if err := json.Unmarshal(text, &m); err != nil {
		return metadata{}
	}
	return m
}

func (m *Member) set(d metadata) {
	m.Usable, m.Networks, m.ProxyDown = !d.Unusable, d.Networks, d.ProxyDown
}

// fitting returns the networks that fit into gossip metadata, even when all flags are set. Links without an address come last, because there
// may be many of them. Other members never see the networks that do not fit. This member ignores those networks too, so that all members
// elect the same owner for an address.
func fitting(networks []lb.Network) []lb.Network {
	networks = slices.SortedStableFunc(slices.Values(networks), addressesFirst)
	exceeds := func(count int) bool {
		text, err := json.Marshal(metadata{Unusable: true, ProxyDown: true, Networks: networks[:count]})
		return err != nil || len(text) > memberlist.MetaMaxSize
	}
	return networks[:sort.Search(len(networks), func(n int) bool { return exceeds(n + 1) })]
}

func addressesFirst(a, b lb.Network) int {
	return cmp.Compare(min(1, b.Addr.Bits()), min(1, a.Addr.Bits()))
}

func compareNetworks(a, b lb.Network) int {
	return cmp.Or(addressesFirst(a, b), cmp.Compare(a.Link, b.Link), a.Addr.Compare(b.Addr))
}
