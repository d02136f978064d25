package responder

import (
	"net/netip"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
)

// Each frame goes from one endpoint through the filter of another.
func TestLookoutsUnderstandEachOther(t *testing.T) {
	linkLocal := netip.MustParseAddr("fe80::1")
	for protocol, a := range map[protocol]netip.Addr{protocolARP: netip.MustParseAddr("192.0.2.7"), protocolNDP: netip.MustParseAddr("2001:db8::7")} {
		asker, keeper := &endpoint{protocol: protocol, link: "eth0", mac: mac{2, 5: 1}}, &endpoint{protocol: protocol, link: "eth0", mac: mac{2, 5: 2}}
		filter := arpUseFilter
		if protocol == protocolNDP {
			filter = ndpUseFilter
		}
		passes := func(frame []byte, target netip.Addr) bool {
			n, err := withoutKernelChecks(t, filter(1, spansOf([]uint32{key(target)}))).Run(frame)
			return err == nil && n > 0
		}
		var first, second frameBuffer
		probe := asker.query(&first, lb.Query{Address: a}, linkLocal)
		use, isProbe := keeper.useIn(probe)
		if !passes(probe, a) || passes(probe, a.Next()) || !isProbe || use.Address != a {
			t.Fatalf("%s: the probe is read as %+v, %t", protocol, use, isProbe)
		}
		refusal := keeper.refusal(&second, use)
		want := Use{Address: a, Link: "eth0", MAC: keeper.mac, Source: keeper.mac, Broadcast: protocol == protocolNDP}
		if use, isProbe := asker.useIn(refusal); !passes(refusal, a) || passes(refusal, a.Next()) || isProbe || use != want {
			t.Errorf("%s: the refusal is read as %+v, %t", protocol, use, isProbe)
		}
		if use, _ := keeper.useIn(refusal); use.Address.IsValid() {
			t.Errorf("%s: a node's own frame counts as %+v", protocol, use)
		}
		if protocol == protocolNDP && (refusal[58]&flagOverride != 0 || passes(asker.query(&first, lb.Query{Address: a, InUse: true}, linkLocal), a)) {
			t.Error("the refusal overrides caches, or an ordinary solicitation passes the filter")
		}
	}
}

func TestAQuietOwnerMovesNoClientsWhenItAnswersDuplicateAddressDetection(t *testing.T) {
	a := netip.MustParseAddr("2001:db8::7")
	var first, second frameBuffer
	probe := (&endpoint{protocol: protocolNDP, mac: mac{2, 5: 99}}).query(&first, lb.Query{Address: a}, netip.Addr{})
	for role, want := range map[lb.Role]byte{lb.Owner: flagOverride, lb.QuietOwner: 0} {
		reply, _, why := replyNDP(probe, table{}.with([]lb.Announcement{{Address: a, Role: role}}), ndpEndpoint(), &second)
		if why != answered || reply[58] != want {
			t.Errorf("%s: dropped as %q, reply %x", role, why, reply)
		}
	}
}

func FuzzUseIn(f *testing.F) {
	var buf frameBuffer
	f.Add(ndpEndpoint().refusal(&buf, Use{Address: netip.MustParseAddr("2001:db8::7")}))
	f.Add(gratuitousRequest(new(frameBuffer), arpEndpoint(), netip.MustParseAddr("192.0.2.7")))
	f.Fuzz(func(t *testing.T, frame []byte) {
		for _, protocol := range []protocol{protocolARP, protocolNDP} {
			p := &endpoint{protocol: protocol, mac: mac{2, 5: 99}}
			if use, _ := p.useIn(frame); use.Address.IsValid() && (!mac(use.MAC).unicast() || use.MAC == p.mac) {
				t.Errorf("%s: got %+v", protocol, use)
			}
		}
	})
}
