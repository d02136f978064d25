//go:build e2e

package passing

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/filter/vxlan"
	"github.com/herald-lb/herald/internal/net/nft"
	"github.com/herald-lb/herald/internal/net/nstest"
)

// inner returns the address of a node in the tunnel, as another node knows it.
func (l *lan) inner(outer, self netip.Addr) netip.Addr {
	slot := int(outer.As16()[15]) + 2
	if outer == self {
		slot = 1
	}
	if l.family == nft.IPv4 {
		return netip.MustParseAddr(fmt.Sprint("169.254.72.", slot))
	}
	return netip.MustParseAddr(fmt.Sprint("fe80::72:", slot))
}

// throughTunnel moves the ring of a state into the tunnel.
func (l *lan) throughTunnel(s State) State {
	onLink := s.Rings[0]
	endOf := func(outer netip.Addr) TunnelEnd {
		return TunnelEnd{Outer: outer, Inner: []netip.Addr{l.inner(outer, onLink.Self)}}
	}
	s.Tunnel = &Tunnel{Self: endOf(onLink.Self)}
	r := Ring{InTunnel: true, Entries: onLink.entries(), Ranges: onLink.Ranges, Self: s.Tunnel.Self.Inner[0]}
	for _, other := range onLink.Others {
		end := endOf(other)
		s.Tunnel.Peers = append(s.Tunnel.Peers, end)
		r.Others = append(r.Others, end.Inner[0])
		if slices.Contains(onLink.Carriers, other) {
			r.Carriers = append(r.Carriers, end.Inner[0])
		}
	}
	s.Rings = []Ring{r}
	return s
}

// filterInSwitch adds a rule to the switch.
func (l *lan) filterInSwitch(rule string) {
	l.t.Helper()
	if _, err := runNft("table bridge guard { chain c { type filter hook forward priority -200; " + rule + "; }; }"); err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() { _, _ = runNft("delete table bridge guard") })
}

// inTunnels runs a test in LANs whose switch drops the clients' addresses from nodes.
func inTunnels(t *testing.T, nodes int, test func(*lan)) {
	inBothFamilies(t, nodes, func(l *lan) {
		l.filterInSwitch(fmt.Sprintf("iifname != %s meta l4proto tcp %s daddr %s drop", l.client.port, l.nftType, l.service.Addr()))
		l.inTunnel = true
		for _, node := range l.nodes {
			node.sysctl("ipv4/conf/all/rp_filter", "1")
			node.apply(l.stateOf(node))
		}
		test(l)
	})
}

func (l *lan) awaitAnswers(node *host, count int) {
	l.t.Helper()
	answered := map[netip.Addr]bool{}
	l.await("answers", func() bool {
		for _, a := range node.apply(l.stateOf(node)).Answered {
			answered[a] = true
		}
		return len(answered) == count
	})
}

func TestTheTunnelCarriesARing(t *testing.T) {
	inTunnels(t, 3, func(l *lan) {
		entry, holder := l.nodes[0], l.nodes[2]
		l.awaitAnswers(entry, 2)
		conn := l.openAt(holder)
		l.moveTo(entry)
		l.mustAnswer(conn)
		if !entry.filter.usesTee {
			nstest.LoadAtBoot(l.t, entry.nft("list ruleset"))
		}
		silent := l.openAt(holder)
		holder.Inside(l.t, holder.filter.stop)
		l.await("the hand-over", func() bool { return entry.hasNoted(silent) })
		l.moveTo(entry)
		l.awaitNudgedReset(silent, holder, entry)
		l.mustReset(conn)
	})
}

func TestAFullSizeUploadPassesTheTunnel(t *testing.T) {
	for name, dropped := range map[string]map[nft.Family]string{
		"without fragments": {nft.IPv4: "ip frag-off & 0x3fff != 0", nft.IPv6: "ether type ip6 @nh,48,8 44"},
		"without too big":   {nft.IPv4: "icmp type destination-unreachable", nft.IPv6: "icmpv6 type packet-too-big"},
	} {
		t.Run(name, func(t *testing.T) {
			inTunnels(t, 3, func(l *lan) {
				l.filterInSwitch(dropped[l.family] + " counter drop")
				conn := l.openAt(l.nodes[2])
				l.moveTo(l.nodes[0])
				upload := bytes.Repeat([]byte("0123456789"), 100_000)
				_ = conn.SetDeadline(time.Now().Add(3 * long))
				go func() { _, _ = conn.Write(upload) }()
				echoed := make([]byte, len(upload))
				if _, err := io.ReadFull(conn, echoed); err != nil || !bytes.Equal(echoed, upload) {
					l.t.Errorf("the upload is damaged; error: %v", err)
				}
				rules, _ := runNft("list table bridge guard")
				sendsNone := name == "without fragments" && l.family == nft.IPv6
				if bytes.Contains(rules, []byte("packets 0 ")) != sendsNone {
					l.t.Errorf("the switch has dropped something else:\n%s", rules)
				}
			})
		})
	}
}

func TestTheTunnelIsNoWayIntoANode(t *testing.T) {
	inTunnels(t, 2, func(l *lan) {
		node, peer := l.nodes[0], l.nodes[1]
		l.awaitAnswers(peer, 1)
		node.nft(fmt.Sprintf(`table inet seen { chain c { type filter hook prerouting priority -250;
			iifname %q tcp dport 80 counter; }; }`, vxlan.Name))
		send := func(from *host, to netip.Addr, flags byte) {
			s := nft.Segment{From: netip.AddrPortFrom(l.address(77), 1234), To: netip.AddrPortFrom(to, 80), Flags: flags, TTL: OfferTTL}
			from.Inside(l.t, func() error {
				link, err := net.InterfaceByName(vxlan.Name)
				if err != nil {
					return err
				}
				return s.Send(l.inner(node.address, from.address), link.Index)
			})
		}
		// The client builds a tunnel of its own, as if it were a node.
		stranger := l.stateOf(peer)
		stranger.Tunnel.Self.Outer = l.client.address
		l.client.apply(stranger)

		send(l.client, l.service.Addr(), nft.ACK)
		send(peer, l.service.Addr(), nft.SYN)
		send(peer, node.address, nft.ACK)
		send(peer, l.service.Addr(), nft.ACK)
		l.await("the only valid segment", func() bool { return node.counter("seen") > 0 })
		time.Sleep(short)
		if seen := node.counter("seen"); seen != 1 {
			l.t.Errorf("%d segments have passed", seen)
		}
	})
}

func TestAHopThatAFirewallBreaksInTheTunnelAnswersNoProbe(t *testing.T) {
	inTunnels(t, 4, func(l *lan) {
		prober, closed, strict, good := l.nodes[0], l.nodes[1], l.nodes[2], l.nodes[3]
		const wall = "table inet wall { chain c { type filter hook %s priority 10; %s drop; }; }"
		closed.nft(fmt.Sprintf(wall, "input", fmt.Sprint("udp dport ", vxlan.Port)))
		strict.nft(fmt.Sprintf(wall, "prerouting", "meta l4proto tcp fib saddr . iif oif missing")) // as in firewalld
		time.Sleep(short)
		prober.apply(l.stateOf(prober)) // reads the earlier answers
		var answered []netip.Addr
		l.await("three answers", func() bool {
			answered = append(answered, prober.apply(l.stateOf(prober)).Answered...)
			return len(answered) >= 3
		})
		if want := l.inner(good.address, prober.address); !slices.Equal(slices.Compact(answered), []netip.Addr{want}) {
			l.t.Errorf("answers from %v, want only %s", answered, want)
		}
	})
}

func TestTheTunnelIsRepairedAndRemoved(t *testing.T) {
	inTunnels(t, 2, func(l *lan) {
		node := l.nodes[0]
		conn := l.openAt(l.nodes[1])
		l.moveTo(node)
		node.IP(l.t, "link delete "+vxlan.Name)
		node.nft("delete table inet " + vxlan.Name)
		l.awaitAnswers(node, 1)
		node.nft("list table inet " + vxlan.Name)
		l.mustAnswer(conn)

		node.tunnel = tunnel{} // a new process keeps the link
		before := node.IP(l.t, "-oneline link show "+vxlan.Name)
		node.apply(l.stateOf(node))
		if after := node.IP(l.t, "-oneline link show "+vxlan.Name); after != before {
			l.t.Errorf("the link was %s, and is %s", before, after)
		}

		node.tunnel = tunnel{}
		l.inTunnel = false
		node.apply(l.stateOf(node))
		if left := node.IP(l.t, "link show") + node.nft("list tables"); strings.Contains(left, vxlan.Name) {
			l.t.Errorf("the tunnel is left:\n%s", left)
		}
	})
}

func TestATunnelWithoutItsPortGivesResets(t *testing.T) {
	l := newLAN(t, nft.IPv4, 2)
	node := l.nodes[0]
	conn := l.openAt(l.nodes[1])
	l.inTunnel = true
	node.Inside(t, func() error {
		taken, err := net.ListenUDP("udp4", &net.UDPAddr{Port: vxlan.Port})
		if err != nil {
			return err
		}
		s, err := node.tunnel.apply(l.stateOf(node))
		if !errors.Is(err, unix.EADDRINUSE) || !strings.Contains(err.Error(), "UDP port 7948") {
			t.Errorf("the error is %v", err)
		}
		return errors.Join(node.filter.apply(s, &Result{}), taken.Close())
	})
	l.moveTo(node)
	l.mustReset(conn)
}
