//go:build e2e

package passing

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/nftables/expr"
	"github.com/google/nftables/xt"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/net/nft"
	"github.com/herald-lb/herald/internal/net/nstest"
	"github.com/herald-lb/herald/internal/net/rawpacket"
)

func TestAMovedConnectionSurvives(t *testing.T) {
	inBothFamilies(t, 4, func(l *lan) {
		for _, node := range l.nodes {
			node.sysctl("ipv4/conf/all/rp_filter", "1")
		}
		conn := l.openAt(l.nodes[1])
		if passed := l.passed(); passed != 0 {
			l.t.Errorf("%d segments of a known connection were passed", passed)
		}
		for _, node := range l.nodes {
			l.moveTo(node)
			l.mustAnswer(conn)
		}
		upload := bytes.Repeat([]byte("0123456789"), 100_000)
		go func() { _, _ = conn.Write(upload) }()
		echoed := make([]byte, len(upload))
		if _, err := io.ReadFull(conn, echoed); err != nil || !bytes.Equal(echoed, upload) {
			l.t.Errorf("the upload is damaged; error: %v", err)
		}
		_ = conn.Close()
		l.await("the FIN to arrive", func() bool {
			return !l.nodes[1].Succeeds("grep -q :0050.[0-9A-F]*:[0-9A-F]*.01 /proc/net/tcp /proc/net/tcp6")
		})
	})
}

func TestALostConnectionGetsAReset(t *testing.T) {
	inBothFamilies(t, 4, func(l *lan) {
		entry, dead := l.nodes[0], l.nodes[2]
		conn := l.openAt(dead)
		nstest.IP(l.t, "link set "+dead.port+" down")
		for _, node := range l.nodes {
			node.apply(l.stateOf(node, dead))
		}
		l.moveTo(entry)
		l.mustReset(conn)
		if laps := entry.counts().Laps + l.nodes[1].counts().Laps + l.nodes[3].counts().Laps; laps == 0 {
			l.t.Error("no node has counted the lap")
		}
		if notes := entry.notes(); notes != nil {
			l.t.Errorf("the lost connection is still noted: %v", notes)
		}
	})
}

// Only the node before the silent one has noticed, and the segments enter at another.
func TestAHoldResetsNothingAndDelaysNobodyElse(t *testing.T) {
	inBothFamilies(t, 4, func(l *lan) {
		entry, before, silent, after := l.nodes[0], l.nodes[1], l.nodes[2], l.nodes[3]
		waiting, other := l.openAt(silent), l.openAt(after)
		nstest.IP(l.t, "link set "+silent.port+" nomaster")
		holding := l.stateOf(before)
		holding.Hold = true
		before.apply(holding)
		l.moveTo(entry)
		l.mustAnswer(other)
		if err := ask(waiting, short); !errors.Is(err, os.ErrDeadlineExceeded) {
			l.t.Fatalf("got %v, want no answer", err)
		}
		nstest.IP(l.t, "link set "+silent.port+" master switch")
		l.mustAnswer(waiting)
	})
}

func TestNodesThatDisagreeResetAndNeverCircle(t *testing.T) {
	inBothFamilies(t, 4, func(l *lan) {
		entry, a, b, unknown := l.nodes[0], l.nodes[1], l.nodes[2], l.nodes[3]
		conn := l.openAt(unknown)
		// Two nodes know only each other, and have no pod, as with externalTrafficPolicy: Local.
		for node, other := range map[*host]*host{a: b, b: a} {
			s := l.stateOf(node)
			s.Rings[0].Others = []netip.Addr{other.address}
			s.Rings[0].Carriers = s.Rings[0].Others
			node.apply(s)
			node.nft("flush table " + l.nftType + " proxy")
		}
		l.moveTo(entry)
		l.mustReset(conn)
	})
}

// A node without the rules forwards a segment for a closed port back to the owner of the address.
func TestNoSegmentCircles(t *testing.T) {
	inBothFamilies(t, 3, func(l *lan) {
		entry, plain := l.nodes[0], l.nodes[1]
		plain.apply(State{Lifetime: time.Minute})
		plain.sysctl("ipv4/ip_forward", "1")
		plain.sysctl("ipv6/conf/all/forwarding", "1")
		plain.IP(l.t, fmt.Sprintf("neighbor replace %s dev eth0 lladdr %s", l.service.Addr(), entry.mac))
		l.moveTo(entry)
		for ttl := 1; ttl <= 255; ttl++ {
			l.sendStray(81, byte(ttl), 1)
		}
		l.await("a second pass", func() bool { return entry.counts().Passed > 255 })
		time.Sleep(short)
		if passed := entry.counts().Passed; passed > 255*3 {
			l.t.Errorf("255 segments were passed %d times", passed)
		}
	})
}

func TestAFloodIsNotMultipliedForLong(t *testing.T) {
	rate, burst := floodRate, floodBurst
	t.Cleanup(func() { floodRate, floodBurst = rate, burst })
	floodRate, floodBurst = 1, 100
	l := newLAN(t, nft.IPv4, 3)
	entry := l.nodes[0]
	moved := l.openAt(l.nodes[1])
	known := l.openAt(entry)
	l.await("the flood to be noticed", func() bool {
		l.sendStray(80, 64, 200)
		return entry.counts().Flood > 0
	})
	before := l.passed()
	l.sendStray(80, 64, 100)
	if after := l.passed(); after != before {
		t.Errorf("%d more segments were passed", after-before)
	}
	l.mustAnswer(known)
	l.await("the end of the pause", func() bool {
		l.sendStray(81, 64, 1)
		return l.passed() > before
	})
	l.mustAnswer(moved)
}

func TestOnlyWorkingHopsAnswerProbes(t *testing.T) {
	inBothFamilies(t, 8, func(l *lan) {
		mute := l.stateOf(l.nodes[7])
		mute.Mute = true
		l.nodes[7].apply(mute)
		prober, good := l.nodes[0], l.nodes[1]
		filtered, firewalled, without, strict, blocked := l.nodes[2], l.nodes[3], l.nodes[4], l.nodes[5], l.nodes[6]
		_, err := runNft(fmt.Sprintf(`table bridge guard { chain c { type filter hook forward priority -200;
			iifname %s meta l4proto tcp %s saddr != %s drop; }; }`, filtered.port, l.nftType, filtered.address))
		if err != nil {
			l.t.Fatal(err)
		}
		l.t.Cleanup(func() { _, _ = runNft("delete table bridge guard") })
		firewalled.nft("table inet wall { chain c { type filter hook output priority 0; meta l4proto tcp ct state untracked drop; }; }")
		without.apply(State{Lifetime: time.Minute})
		strict.sysctl("netfilter/nf_conntrack_tcp_loose", "0")
		blocked.nft(fmt.Sprintf("table inet wall { chain c { type filter hook prerouting priority raw; %s daddr %s drop; }; }",
			l.nftType, l.service.Addr()))

		time.Sleep(short)
		prober.apply(l.stateOf(prober)) // reads the earlier answers
		var answered []netip.Addr
		l.await("three answers", func() bool {
			answered = append(answered, prober.apply(l.stateOf(prober)).Answered...)
			return len(answered) >= 3
		})
		if !slices.Equal(slices.Compact(answered), []netip.Addr{good.address}) {
			l.t.Errorf("answers from %v, want only %s", answered, good.address)
		}
		for _, sender := range []*host{filtered, firewalled} {
			sender.apply(l.stateOf(sender))
			time.Sleep(short)
			if got := sender.apply(l.stateOf(sender)).Answered; got != nil {
				l.t.Errorf("%s, whose copies are dropped, has answers from %v", sender.address, got)
			}
		}
	})
}

// The imitated kernel refuses the first transaction as one without dup does. The suite "kernels"
// boots a real one.
func TestAKernelWithoutDupUsesTee(t *testing.T) {
	usual := replace
	t.Cleanup(func() { replace = usual })
	hasRefused := map[*nft.Table]bool{}
	replace = func(table *nft.Table, fill func(*nft.Builder), flags ...bool) error {
		if !hasRefused[table] {
			hasRefused[table] = true
			return unix.ENOENT
		}
		return usual(table, fill, flags...)
	}
	inBothFamilies(t, 3, func(l *lan) {
		entry := l.nodes[0]
		conn := l.openAt(l.nodes[2])
		l.moveTo(entry)
		l.mustAnswer(conn)
		l.await("an answer", func() bool { return entry.apply(l.stateOf(entry)).Answered != nil })
		if !entry.filter.usesTee {
			l.t.Error("the rules use dup")
		}
	})
}

// The imitated kernel refuses each transaction with ENOENT for two rules.
func TestAKernelWithoutAModuleKeepsNoRules(t *testing.T) {
	l := newLAN(t, nft.IPv4, 3)
	node := l.nodes[0]
	conn := l.openAt(l.nodes[1])
	usual := replace
	t.Cleanup(func() { replace = usual })
	replace = func(table *nft.Table, fill func(*nft.Builder), flags ...bool) error {
		return usual(table, func(b *nft.Builder) {
			fill(b)
			missing := all.Then(&expr.Target{Name: "NO_SUCH_TARGET", Info: &xt.Unknown{}})
			b.Chain("missing", missing, missing)
		}, flags...)
	}
	var err error
	node.Inside(t, func() error {
		err = node.filter.apply(l.stateOf(node, l.nodes[2]), &Result{})
		return nil
	})
	isOneLine := !strings.Contains(fmt.Sprint(err), "\n")
	if !errors.Is(err, unix.ENOENT) || !strings.Contains(err.Error(), "nft_dup") || !isOneLine {
		t.Errorf("the error is %v", err)
	}
	l.moveTo(node)
	l.mustReset(conn)
}

func TestTheRulesOutlastTheFilterAndThenEnd(t *testing.T) {
	l := newLAN(t, nft.IPv4, 2)
	entry, other := l.nodes[0], l.nodes[1]
	conn := l.openAt(other)
	l.moveTo(entry)
	s := l.stateOf(entry)
	s.Lifetime = 5 * time.Second
	for range 20 { // each new process replaces the table
		entry.filter = family{Family: l.family, role: ForSpeaker}
		asked := make(chan error)
		go func() { asked <- errors.Join(ask(conn, long), ask(conn, long), ask(conn, long)) }()
		entry.apply(s)
		if err := <-asked; err != nil {
			t.Fatal(err)
		}
	}
	l.await("the rules to end", func() bool { return ask(conn, long) != nil })
	l.mustReset(conn)

	entry.filter = family{Family: l.family, role: ForSpeaker}
	entry.apply(State{Lifetime: time.Minute})
	if rules := entry.nft("list ruleset"); strings.Contains(rules, "herald") {
		t.Errorf("the table of an earlier process is left:\n%s", rules)
	}
}

func TestTheRulesCanBeSavedAndReturnAfterAFlush(t *testing.T) {
	inBothFamilies(t, 3, func(l *lan) {
		l.bridgeUplinks()
		entry := l.nodes[0]
		conn := l.openAt(l.nodes[2])
		l.moveTo(entry)
		l.mustAnswer(conn)
		drained := l.stateOf(entry)
		drained.Drained = true
		l.await("an answer", func() bool { return entry.apply(drained).Answered != nil })
		saved := entry.nft("list ruleset")
		if !entry.filter.usesTee { // nft can list a target of iptables, but cannot load it
			nstest.LoadAtBoot(l.t, saved)
			entry.nft("flush ruleset\n" + saved)
			l.mustAnswer(conn)
		}
		entry.nft("flush ruleset")
		if entry.Succeeds("grep -q 0000 /proc/net/udp /proc/net/udp6") {
			l.t.Error("the filter keeps a port open")
		}
		entry.apply(l.stateOf(entry))
		l.moveTo(entry)
		l.mustAnswer(conn)
	})
}

func TestPacketTooBigFollowsItsConnection(t *testing.T) {
	inBothFamilies(t, 3, func(l *lan) {
		holder := l.nodes[2]
		conn := l.openAt(holder)
		holder.nft("table inet seen { chain c { type filter hook input priority 0; ct state related counter; }; }")
		l.moveTo(l.nodes[0])
		client := conn.LocalAddr().(*net.TCPAddr).AddrPort()
		l.client.Inside(l.t, func() error { return sendTooBig(client, l.service) })
		l.await("the error", func() bool { return holder.counter("seen") == 1 })
	})
}

// sendTooBig sends the error for a segment from the service to the client.
func sendTooBig(client, service netip.AddrPort) error {
	ports := binary.BigEndian.AppendUint32(nil, uint32(service.Port())<<16|uint32(client.Port()))
	quoted := slices.Concat(service.Addr().AsSlice(), client.Addr().AsSlice(), ports, make([]byte, 16))
	network := "ip6:ipv6-icmp"
	message := slices.Concat([]byte{2, 0, 0, 0, 0, 0, 5, 0}, []byte{0x60, 0, 0, 0, 0, 20, unix.IPPROTO_TCP, 64}, quoted)
	if service.Addr().Is4() {
		network = "ip4:icmp"
		message = slices.Concat([]byte{3, 4, 0, 0, 0, 0, 5, 0}, []byte{0x45, 0, 0, 40, 0, 0, 0x40, 0, 64, unix.IPPROTO_TCP, 0, 0}, quoted)
		binary.BigEndian.PutUint16(message[2:], rawpacket.Checksum(message))
	}
	conn, err := net.Dial(network, service.Addr().String())
	if err != nil {
		return err
	}
	_, err = conn.Write(message)
	return errors.Join(err, conn.Close())
}

func TestAnAddressOfTheNodeItselfIsLeftAlone(t *testing.T) {
	inBothFamilies(t, 2, func(l *lan) {
		node := l.nodes[0]
		node.IP(l.t, fmt.Sprintf("address add %s dev eth0 nodad", l.service.Addr()))
		node.nft("table inet seen { chain c { type filter hook input priority 0; tcp dport 22 counter; }; }")
		l.moveTo(node)
		l.sendStray(22, 64, 1)
		l.await("the segment", func() bool { return node.counter("seen") == 1 })
		if passed := l.passed(); passed != 0 {
			l.t.Errorf("%d segments were passed", passed)
		}
	})
}

func TestTheKernelTakesTheLargestRings(t *testing.T) {
	l := newLAN(t, nft.IPv6, 2)
	entry := l.nodes[0]
	conn := l.openAt(l.nodes[1])
	s := largestState(entry.link)
	last := &s.Rings[MaxRings-1]
	last.Ranges[len(last.Ranges)-1] = [2]netip.Addr{l.service.Addr(), netip.MustParseAddr("ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff")}
	last.Others[0] = l.nodes[1].address
	entry.apply(s)
	l.moveTo(entry)
	l.mustAnswer(conn)
}

// Two nodes already have Herald's speaker, whose ring lacks the node with the connection.
func TestTheRingOfAMigrationComesFirst(t *testing.T) {
	inBothFamilies(t, 3, func(l *lan) {
		entry, other, metalLB := l.nodes[0], l.nodes[1], l.nodes[2]
		metalLB.apply(State{Lifetime: time.Minute})
		var migrating []*host
		for _, node := range l.nodes {
			beside := *node
			beside.filter = family{Family: l.family, role: ForMigration}
			beside.apply(l.stateOf(node))
			migrating = append(migrating, &beside)
		}
		other.apply(l.stateOf(other, metalLB))
		var ofSpeaker, ofMigration []netip.Addr
		l.await("the answers to both kinds of probes", func() bool {
			ofSpeaker = append(ofSpeaker, entry.apply(l.stateOf(entry, metalLB)).Answered...)
			ofMigration = append(ofMigration, migrating[0].apply(l.stateOf(entry)).Answered...)
			return slices.Contains(ofSpeaker, other.address) && slices.Contains(ofMigration, metalLB.address)
		})
		if slices.Contains(ofSpeaker, metalLB.address) {
			l.t.Error("the rules of the migration have answered the probe of a speaker")
		}
		ofMetalLB, ofHerald := l.openAt(metalLB), l.openAt(other)
		l.moveTo(entry)
		l.mustAnswer(ofMetalLB)
		if passed := entry.counts().Passed; passed != 0 {
			l.t.Errorf("the speaker's rules have passed %d segments", passed)
		}
		for _, node := range migrating {
			node.Inside(l.t, node.filter.remove)
		}
		l.mustAnswer(ofHerald)
		l.mustReset(ofMetalLB)
	})
}

func TestAPartialMigrationIsNoWorseThanNone(t *testing.T) {
	inBothFamilies(t, 3, func(l *lan) {
		withoutPod := l.nodes[2]
		conn := l.openAt(withoutPod)
		for _, node := range l.nodes[:2] {
			beside := *node
			beside.filter = family{Family: l.family, role: ForMigration}
			beside.apply(l.stateOf(node, withoutPod))
		}
		l.moveTo(l.nodes[0])
		l.mustAnswer(conn)
	})
}

// The first node has a new speaker, which has never seen the two nodes that are off.
func TestALapPassesAllNodesBesideTwoThatAreOff(t *testing.T) {
	inBothFamilies(t, 6, func(l *lan) {
		entry, off := l.nodes[0], l.nodes[2:4]
		conn := l.openAt(l.nodes[5])
		for _, node := range l.nodes {
			s := l.stateOf(node, off...)
			if node == entry {
				s.Rings[0].Others = s.Rings[0].Carriers
			}
			node.apply(s)
		}
		l.moveTo(entry)
		l.mustAnswer(conn)
	})
}

func TestAnEditedRangeReachesTheKernel(t *testing.T) {
	l := newLAN(t, nft.IPv4, 2)
	entry := l.nodes[0]
	conn := l.openAt(l.nodes[1])
	before := l.stateOf(entry)
	before.Rings[0].Ranges[0][0] = l.address(240)
	entry.Inside(t, entry.filter.remove)
	entry.apply(before)
	entry.apply(l.stateOf(entry))
	l.moveTo(entry)
	l.mustAnswer(conn)
}

// One node still tracks an earlier connection with the same ports.
func TestAnOldEntrySwallowsNoConnection(t *testing.T) {
	inBothFamilies(t, 3, func(l *lan) {
		stale := l.nodes[1]
		earlier := l.openAt(stale).(*net.TCPConn)
		from := earlier.LocalAddr()
		// The node gets no reset, so its entry stays.
		l.client.nft("table inet mute { chain c { type filter hook output priority 0; meta l4proto tcp drop; }; }")
		_ = earlier.SetLinger(0)
		_ = earlier.Close()
		l.client.nft("delete table inet mute")
		time.Sleep(time.Second) // the clock moves the sequence numbers out of the old window

		l.dialer.LocalAddr = from
		conn := l.openAt(l.nodes[2])
		for _, entry := range []*host{l.nodes[0], stale} {
			l.moveTo(entry)
			l.mustAnswer(conn)
		}
	})
}

func TestAFirewallCannotPermitOnlyTheProbes(t *testing.T) {
	inBothFamilies(t, 2, func(l *lan) {
		node := l.nodes[0]
		s := l.stateOf(node)
		s.Rings[0].Ranges = append(s.Rings[0].Ranges, [2]netip.Addr{l.address(252), l.address(254)})
		for _, permitted := range []string{
			fmt.Sprintf("%s saddr %s", l.nftType, ForSpeaker.probeSources[l.family]),
			"tcp dport 9",
			fmt.Sprintf("%s daddr %s", l.nftType, l.address(200)),
			fmt.Sprintf("%s daddr %s-%s", l.nftType, l.address(200), l.address(250)),
		} {
			node.nft(fmt.Sprintf(`table inet wall { chain c { type filter hook output priority 0;
				%s accept; meta l4proto tcp drop; }; }`, permitted))
			l.await("the firewall to be noticed", func() bool { return node.apply(s).Firewalled.IsValid() })
			for range 5 {
				time.Sleep(short / 5)
				if result := node.apply(s); result.Answered != nil || !result.Firewalled.IsValid() {
					l.t.Errorf("with only %q permitted, the result is %+v", permitted, result)
				}
			}
			node.nft("delete table inet wall")
			l.await("an answer", func() bool {
				result := node.apply(s)
				return result.Answered != nil && !result.Firewalled.IsValid()
			})
		}
	})
}

// Firewalls in the network know probes by this form, and so do the speakers of earlier releases.
func TestProbesLeaveInOneForm(t *testing.T) {
	inBothFamilies(t, 2, func(l *lan) {
		node, other := l.nodes[0], l.nodes[1]
		other.nft(fmt.Sprintf(`table inet seen { chain c { type filter hook prerouting priority raw;
			%[1]s saddr %[2]s %[1]s daddr %[3]s tcp dport 9 accept; meta l4proto tcp counter; }; }`,
			l.nftType, ForSpeaker.probeSources[l.family], l.address(200)))
		answers := 0
		l.await("four answers", func() bool {
			answers += len(node.apply(l.stateOf(node)).Answered)
			return answers >= 4
		})
		if odd := other.counter("seen"); odd != 0 {
			l.t.Errorf("%d probes had another form", odd)
		}
	})
}

func TestProbesCauseNoPacketToTheGateway(t *testing.T) {
	inBothFamilies(t, 2, func(l *lan) {
		node, gateway := l.nodes[0], l.client
		node.IP(l.t, "route add default via "+gateway.address.String())
		nstest.IP(l.t, "link set "+l.nodes[1].port+" down")
		node.IP(l.t, "neighbor flush all")
		isError := "icmp type destination-unreachable"
		if l.family == nft.IPv6 {
			isError = "icmpv6 type destination-unreachable"
		}
		const count = "table inet %s { chain c { type filter hook %s; %s counter; }; }"
		node.nft(fmt.Sprintf(count, "made", "output priority -400", isError))
		gateway.nft(fmt.Sprintf(count, "seen", "prerouting priority raw", isError))
		awaitError := func() {
			before := node.counter("made")
			l.await("an error", func() bool {
				node.apply(l.stateOf(node))
				return node.counter("made") > before
			})
		}
		awaitError()
		node.nft("table inet wall { chain c { type filter hook output priority 0; meta l4proto tcp reject; }; }")
		node.IP(l.t, "neighbor flush all")
		awaitError()
		time.Sleep(short)
		if seen := gateway.counter("seen"); seen != 0 {
			l.t.Errorf("the gateway has got %d errors", seen)
		}
	})
}
