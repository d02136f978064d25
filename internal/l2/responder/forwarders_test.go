package responder

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mdlayher/arp"

	"github.com/herald-lb/herald/internal/lb"
)

func TestSolicitationsFromForwardingNodesAreNotAnswered(t *testing.T) {
	inWorld(t, time.Minute, func(t *testing.T, w *world) {
		w.set([]lb.Link{device("eth0", 1)}, announcement(vip6.String()))
		sleep(time.Minute)
		w.take(&w.sent)
		otherNode := mac{2, 0, 0, 0, 0, 9}
		w.SetNodes([]lb.Neighbor{{Node: "node-b", Link: 1, MAC: otherNode[:]}})
		linkLocal, global := netip.MustParseAddr("fe80::9"), netip.MustParseAddr("2001:db8::9")
		for _, test := range []struct {
			what     string
			from, to mac
			source   netip.Addr
			answered bool
		}{
			{"another node forwards a packet", otherNode, vip6GroupM, linkLocal, false},
			{"a process on another node connects", otherNode, vip6GroupM, global, true},
			{"another node probes a known neighbor", otherNode, mac{2, 0, 0, 0, 0, 1}, linkLocal, false},
			{"a router forwards a packet", clientMAC, vip6GroupM, linkLocal, true},
		} {
			w.conn("NDP eth0").frames <- ndpFrame(t, test.from, test.to, test.source, vip6Group, solicit(vip6, sourceOption(test.from)))
			synctest.Wait()
			if sent := w.take(&w.sent); len(sent) == 1 != test.answered {
				t.Errorf("%s: sent %v, want an answer: %t", test.what, sent, test.answered)
			}
		}
	})
}

// While an owner's speaker is gone, its node still forwards packets. A client that resolves the
// address again must stay with that node, or the client's connections break.
func TestClientsStayWithTheNodeOfAnAbsentOwner(t *testing.T) {
	inWorld(t, 0, func(t *testing.T, w *world) {
		owner, eth0 := mac{2, 0, 0, 0, 0, 9}, device("eth0", 1)
		answers := func(what string, from, to mac, want mac) {
			t.Helper()
			group := to
			if to == broadcast {
				group = vip6GroupM
			}
			w.conn("ARP eth0").frames <- arpFrame(t, arp.OperationRequest, from, to, from, client4, mac{}, vip4)
			w.conn("NDP eth0").frames <- ndpFrame(t, from, group, netip.MustParseAddr("2001:db8::2"), vip6Group, solicit(vip6, sourceOption(from)))
			synctest.Wait()
			if got := w.take(&w.sent); len(got) != 2 {
				t.Errorf("%s: sent %q", what, got)
			}
			if got := mac(w.conn("ARP eth0").last[22:28]); got != want {
				t.Errorf("%s: the ARP reply has %s, want %s", what, got, want)
			}
			na := w.conn("NDP eth0").last
			if got := mac(na[80:86]); got != want || checksum(na) != 0 {
				t.Errorf("%s: the advertisement has %s with checksum %x, want %s", what, got, checksum(na), want)
			}
			for _, frame := range [][]byte{w.conn("ARP eth0").last, na} {
				if got := mac(frame[6:12]); got != ownMAC {
					t.Errorf("%s: the Ethernet source is %s, so switches would learn that MAC address on the wrong port", what, got)
				}
			}
		}
		w.set([]lb.Link{eth0},
			lb.Announcement{Address: vip4, Role: lb.QuietOwner, StandInFor: "node-b"}, lb.Announcement{Address: vip6, Role: lb.QuietOwner, StandInFor: "node-b"})
		w.SetNodes([]lb.Neighbor{{Node: "node-b", Link: 2, MAC: otherMAC[:]}, {Node: "node-c", Link: 1, MAC: otherMAC[:]}})
		w.conn("ARP eth0").frames <- arpFrame(t, arp.OperationRequest, clientMAC, broadcast, clientMAC, client4, mac{}, vip4)
		if synctest.Wait(); len(w.take(&w.sent)) > 0 || w.Stats().Drops["unknownMAC"] != 1 {
			t.Error("the node answers, although it knows the MAC address of the owner only on another link")
		}
		w.SetNodes([]lb.Neighbor{{Node: "node-b", Link: 1, MAC: owner[:]}})
		answers("the MAC address of the owner is known", clientMAC, broadcast, owner)
		answers("the client already uses this node", clientMAC, ownMAC, ownMAC)
		answers("the request comes from the owner's node", owner, broadcast, ownMAC)
		for absent, want := range map[lb.NodeName]mac{"node-b": owner, "": ownMAC} { // each change of the MAC address starts a burst
			w.set([]lb.Link{eth0}, lb.Announcement{Address: vip4, StandInFor: absent}, lb.Announcement{Address: vip6, StandInFor: absent})
			reply, na := w.conn("ARP eth0").lastReply, w.conn("NDP eth0").last
			if len(w.take(&w.sent)) != 3 || mac(reply[22:28]) != want || mac(reply[32:38]) != want || mac(na[80:86]) != want || checksum(na) != 0 {
				t.Errorf("the burst for %q has the frames %x and %x, want the MAC address %s", absent, reply, na, want)
			}
		}
		w.set([]lb.Link{eth0}, lb.Announcement{Address: vip4}, lb.Announcement{Address: vip6})
		w.take(&w.sent)
		answers("the owner's node has failed", clientMAC, broadcast, ownMAC)
	})
}
