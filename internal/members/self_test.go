package members

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

func TestOthersLearnWhetherAMemberIsUsable(t *testing.T) {
	t.Parallel()
	l := &lan{net: 6, nodes: 3}
	m1, _ := l.serve(t, 1)
	m2 := l.member(t, l.config(2))
	run(t, m2)
	waitUsable(t, m1, 2, false)
	waitJoined(t, m2)
	m2.SetProxyDown(true) // an update of other metadata does not publish the member as usable
	waitMember(t, m1, 2, "lacks kube-proxy and is not usable", func(o Member) bool { return o.ProxyDown && !o.Usable })
	m2.SetInPlace(lan4)
	waitUsable(t, m1, 2, true)
	waitUsable(t, m2, 1, true) // a member that is alone does not wait
	m2.SetNetworks(nil)
	waitUsable(t, m1, 2, false)
	linked := time.Now()
	waitJoined(t, m2)
	if took := time.Since(linked); took < recovery {
		t.Errorf("the member took its addresses %s after its link came back, want %s", took, recovery)
	}
	m2.SetInPlace(lan4)
	waitUsable(t, m1, 2, true)
}

// While a node recovers on one network, it keeps its addresses on the other networks.
func TestAMemberRecoversOnEachNetwork(t *testing.T) {
	t.Parallel()
	l := &lan{net: 15, nodes: 2}
	both := append(slices.Clone(lan4), lan6...)
	serves := func(want []lb.Network) func(Member) bool {
		return func(o Member) bool { return o.Usable && slices.Equal(o.Networks, want) }
	}
	m1, _ := l.start(t, l.config(1))
	m2, _ := l.start(t, l.config(2))
	for i, m := range []*Members{m1, m2} {
		m.SetNetworks(both)
		waitNetworks(t, m, both)
		m.SetInPlace(both)
		waitMember(t, []*Members{m2, m1}[i], i+1, "serves both", serves(both))
	}
	m2.SetNetworks(lan6)
	waitNetworks(t, m2, lan6)
	waitMember(t, m1, 2, "serves one", serves(lan6))
	linked := time.Now()
	m2.SetNetworks(both)
	waitNetworks(t, m2, both)
	if took := time.Since(linked); took < recovery {
		t.Errorf("the member took the addresses %s after the network was back, want %s", took, recovery)
	}
	m2.SetInPlace(lan6) // the speaker still runs a plan that it made before lan4 came back
	waitMember(t, m1, 2, "serves one", serves(lan6))
	m2.SetInPlace(both)
	waitMember(t, m1, 2, "serves both", serves(both))
}

func TestAMemberKnowsItsOwnStateBeforeGossipDoes(t *testing.T) {
	t.Parallel()
	l := &lan{net: 12, nodes: 1}
	m, _ := l.start(t, l.config(1))
	waitJoined(t, m)
	for _, networks := range [][]lb.Network{lan4, nil} {
		m.SetNetworks(networks)
		m.SetProxyDown(true)
		if got := m.Alive()[0]; got.Usable != (networks != nil) || !slices.Equal(got.Networks, networks) || !got.ProxyDown {
			t.Errorf("with the networks %v, the member sees itself as %+v", networks, got)
		}
	}
}

// If a member counted networks that it does not publish, it would not elect the same owner as the other members.
func TestAMemberCountsOnlyWhatItPublishes(t *testing.T) {
	t.Parallel()
	l := &lan{net: 14, nodes: 2}
	m1, _ := l.start(t, l.config(1))
	m2, _ := l.start(t, l.config(2))
	var networks []lb.Network
	for i := range 200 {
		networks = append(networks, lb.Network{Link: "eth0", Addr: netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 0, byte(199 - i), 7}), 24)})
	}
	m2.SetNetworks(networks)
	wait(t, m2, "node-1", "node-2")
	waitMember(t, m2, 2, "takes its addresses", func(o Member) bool { return o.Usable })
	own := m2.Alive()[1].Networks
	first := slices.Clone(networks[:len(own)])
	slices.Reverse(first) // published in the order of addresses
	if len(own) < 15 || !slices.Equal(own, first) {
		t.Errorf("the member's own networks are %v, want the first 15 or more, sorted by address", own)
	}
	m2.SetInPlace(own)
	waitMember(t, m1, 2, fmt.Sprintf("announces in %v", own), func(o Member) bool { return slices.Equal(o.Networks, own) })
}

func TestAMemberSkipsTheRecoveryPauseIfNoOtherMemberIsUsable(t *testing.T) {
	t.Parallel()
	l := &lan{net: 10, nodes: 2}
	m1 := l.member(t, l.config(1))
	m1.recovery = time.Hour
	run(t, m1)
	m2, _ := l.start(t, l.config(2))
	for _, m := range []*Members{m1, m2} {
		waitJoined(t, m)
		m.SetNetworks(nil)
	}
	waitUsable(t, m1, 2, false)
	waitUsable(t, m2, 1, false)
	waitJoined(t, m1)
}
