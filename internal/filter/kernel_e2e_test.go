//go:build e2e

package filter

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/go-kit/log"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/filter/conntrack"
	"github.com/herald-lb/herald/internal/net/nft"
	"github.com/herald-lb/herald/internal/net/nstest"
)

func TestMain(m *testing.M) { nstest.Main(m.Run) }

// node is the namespace of the test. Its NAT imitates kube-proxy, between a client and a pod.
type node struct {
	t           *testing.T
	client, pod nstest.Neighbor
	// service leads to podPort. The pod echoes TCP and UDP there.
	service, podPort netip.AddrPort
	speaker          Client
	counts           Counts
}

func inBothFamilies(t *testing.T, test func(*node)) {
	t.Run("IPv4", func(t *testing.T) { test(newNode(t, "ip", "10.0.%d.%d", "/24")) })
	t.Run("IPv6", func(t *testing.T) { test(newNode(t, "ip6", "fd00:%d::%d", "/64 nodad")) })
}

func newNode(t *testing.T, family, format, suffix string) *node {
	address := func(network, host int) string { return fmt.Sprintf(format, network, host) }
	n := &node{t: t, client: nstest.NewNeighbor(t, "port"), pod: nstest.NewNeighbor(t, "link2")}
	n.service = netip.AddrPortFrom(netip.MustParseAddr(address(9, 1)), 80)
	n.podPort = netip.AddrPortFrom(netip.MustParseAddr(address(2, 2)), 8080)
	nstest.IP(t, "link set lo up")
	// The client is on a bridge, like a pod with flannel.
	nstest.IP(t, "link add link1 up type bridge")
	t.Cleanup(func() { nstest.IP(t, "link delete link1") })
	nstest.IP(t, "link set port master link1")
	for i, host := range []nstest.Neighbor{n.client, n.pod} {
		nstest.IP(t, fmt.Sprintf("address add %s%s dev link%d", address(i+1, 1), suffix, i+1))
		if family == "ip6" {
			nstest.IP(t, fmt.Sprintf("address add fe80::1/64 nodad dev link%d", i+1))
		}
		host.IP(t, "address add "+address(i+1, 2)+suffix+" dev eth0")
		host.IP(t, "route add default via "+address(i+1, 1))
	}
	nstest.IP(t, "route add default via "+address(1, 2))
	for _, setting := range []string{"ipv4/ip_forward", "ipv6/conf/all/forwarding", "bridge/bridge-nf-call-iptables", "bridge/bridge-nf-call-ip6tables"} {
		n.must(os.WriteFile("/proc/sys/net/"+setting, []byte("1"), 0))
	}
	dnat := fmt.Sprintf("%s daddr %s meta l4proto {tcp, udp} dnat to %s", family, n.service.Addr(), n.podPort)
	n.nft(fmt.Sprintf(`flush ruleset; table %s proxy {
		chain arriving { type nat hook prerouting priority -100; %s; }
		chain local { type nat hook output priority -100; %[2]s; }; }`, family, dnat))
	n.pod.Inside(t, n.echo)

	ctx, stop := context.WithCancel(t.Context())
	n.speaker.Socket = filepath.Join(t.TempDir(), "s")
	served := make(chan error)
	go func() { served <- Serve(ctx, log.NewNopLogger(), n.speaker.Socket) }()
	t.Cleanup(func() {
		stop()
		n.must(<-served)
	})
	n.await("the socket", func() bool {
		_, err := n.speaker.Apply(ctx, State{Decided: Now()})
		return err == nil
	})
	return n
}

func (n *node) echo() error {
	tcp, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(n.podPort))
	if err != nil {
		return err
	}
	udp, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(n.podPort))
	if err != nil {
		return err
	}
	n.t.Cleanup(func() { n.must(errors.Join(tcp.Close(), udp.Close())) })
	go func() {
		for conn, err := tcp.Accept(); err == nil; conn, err = tcp.Accept() {
			go func() { _, _ = io.Copy(conn, conn) }()
		}
	}()
	go func() {
		b := make([]byte, 1)
		for _, from, err := udp.ReadFrom(b); err == nil; _, from, err = udp.ReadFrom(b) {
			_, _ = udp.WriteTo(b, from)
		}
	}()
	return nil
}

func (n *node) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) nft(command string) string {
	n.t.Helper()
	output, err := exec.CommandContext(n.t.Context(), "nft", command).CombinedOutput()
	if err != nil {
		n.t.Fatalf("nft %s: %v: %s", command, err, output)
	}
	return string(output)
}

func (n *node) await(what string, holds func() bool) {
	n.t.Helper()
	for deadline := time.Now().Add(30 * time.Second); !holds(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			n.t.Fatalf("waited in vain for %s:\n%s", what, n.nft("list ruleset"))
		}
	}
}

func (n *node) apply(endpoints ...Endpoint) {
	n.t.Helper()
	result, err := n.speaker.Apply(n.t.Context(), State{Now(), endpoints})
	if err != nil || result.Error != "" {
		n.t.Fatalf("error %v, result %+v", err, result)
	}
	n.counts.Dropped += result.Dropped
	n.counts.Resets += result.Resets
	n.counts.Deleted += result.Deleted
}

func (n *node) filterPod(reset bool) {
	n.t.Helper()
	n.apply(Endpoint{n.podPort, "TCP", reset}, Endpoint{n.podPort, "UDP", reset})
}

// dial returns nil if the handshake has no answer in time.
func (n *node) dial(network string, to netip.AddrPort, timeout time.Duration) (conn net.Conn) {
	n.client.Inside(n.t, func() error {
		conn, _ = (&net.Dialer{Timeout: timeout, KeepAlive: -1}).Dial(network, to.String())
		return nil
	})
	if conn != nil {
		n.t.Cleanup(func() { _ = conn.Close() })
	}
	return conn
}

// A busy machine needs "long" for an answer. "short" is the wait for one that must not come.
const long, short = 10 * time.Second, 200 * time.Millisecond

func answers(conn net.Conn, timeout time.Duration) bool {
	if conn == nil {
		return false
	}
	_ = conn.SetDeadline(time.Now().Add(timeout))
	_, _ = conn.Write([]byte{1})
	_, err := conn.Read(make([]byte, 1))
	return err == nil
}

func (n *node) open(network string, to netip.AddrPort) net.Conn {
	n.t.Helper()
	conn := n.dial(network, to, long)
	if !answers(conn, long) {
		n.t.Fatalf("no answer from %s over %s:\n%s", to, network, n.nft("list ruleset"))
	}
	return conn
}

func (n *node) passesNewFlows() bool {
	return answers(n.dial("tcp", n.service, short), short) || answers(n.dial("udp", n.service, short), short)
}

// awaitResets asks for resets until each client has got one. The clients send nothing.
func (n *node) awaitResets(clients ...net.Conn) {
	n.t.Helper()
	var ended atomic.Int32
	for _, conn := range clients {
		_ = conn.SetDeadline(time.Time{})
		go func() {
			if _, err := conn.Read(make([]byte, 1)); errors.Is(err, syscall.ECONNRESET) {
				ended.Add(1)
			}
		}()
	}
	n.await("the resets", func() bool {
		n.filterPod(true)
		return int(ended.Load()) == len(clients)
	})
}

func TestOnlyNewTranslatedFlowsAreDropped(t *testing.T) {
	inBothFamilies(t, func(n *node) {
		tcp, udp := n.open("tcp", n.service), n.open("udp", n.service)
		n.filterPod(false)
		if n.passesNewFlows() {
			n.t.Error("a new flow has reached the pod")
		}
		if !answers(tcp, long) || !answers(udp, long) {
			n.t.Error("an established flow has no answer")
		}
		n.open("tcp", n.podPort)
		n.filterPod(false)
		if c := n.counts; c.Dropped < 2 || c.Resets != 0 || c.Deleted != 0 {
			n.t.Errorf("counts: %+v", c)
		}
		n.apply()
		n.open("tcp", n.service)
		if rules := n.nft("list ruleset"); strings.Contains(rules, "herald") {
			n.t.Errorf("a table is left:\n%s", rules)
		}
	})
}

func TestAFlowWithoutAReplyIsDeleted(t *testing.T) {
	inBothFamilies(t, func(n *node) {
		n.pod.IP(n.t, "link set eth0 down")
		n.passesNewFlows()
		n.dial("tcp", n.podPort, short) // not translated
		n.filterPod(false)
		if n.counts.Deleted != 2 {
			n.t.Errorf("counts: %+v, want two deleted flows", n.counts)
		}
	})
}

// A client that has waited for a dead node repeats its segment only after another 6 s.
func TestALostConnectionThatMeetsADeadPodGetsAResetAtOnce(t *testing.T) {
	inBothFamilies(t, func(n *node) {
		for _, setting := range []string{"iptables", "ip6tables"} { // the client is not on a bridge
			n.must(os.WriteFile("/proc/sys/net/bridge/bridge-nf-call-"+setting, []byte("0"), 0))
		}
		conn := n.open("tcp", n.service)
		time.Sleep(short) // a delayed ACK would be tracked again
		n.filterPod(false)
		_, err := conntrack.Delete(nft.FamilyOf(n.service.Addr()), func(conntrack.Flow) bool { return true })
		n.must(err)
		_ = conn.SetDeadline(time.Now().Add(nft.Lifetime))
		_, _ = conn.Write([]byte{1})
		if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
			n.t.Errorf("got %v, want a reset", err)
		}
	})
}

func TestSilentClientsGetAReset(t *testing.T) {
	inBothFamilies(t, func(n *node) {
		local, err := (&net.Dialer{KeepAlive: -1}).Dial("tcp", n.service.String())
		n.must(err)
		defer func() { _ = local.Close() }()
		clients := []net.Conn{n.open("tcp", n.service), local}
		untranslated, udp := n.open("tcp", n.podPort), n.open("udp", n.service)
		// Like ufw, the client drops what its connection tracking calls invalid.
		if !n.client.Succeeds("nft table inet firewall { chain in { type filter hook input priority 0 ; ct state invalid drop ; } ; }") {
			n.t.Fatal("cannot set up the client's firewall")
		}
		answers(clients[0], long)
		n.awaitResets(clients...)
		n.filterPod(true)
		rules := n.nft("list ruleset") // kube-proxy runs nft(8), too
		if strings.Contains(rules, "Error") || !strings.Contains(rules, "meta priority @ended") {
			n.t.Errorf("nft(8) cannot show the table:\n%s", rules)
		}
		if answers(udp, short) || !answers(untranslated, long) || n.counts.Resets < 2 {
			n.t.Errorf("want the end of the UDP flow, but not of the untranslated one; counts: %+v", n.counts)
		}
	})
}

// Like k3s, the node lets only known connections reach a pod with an ingress policy.
func TestAClientWithANetworkPolicyGetsAReset(t *testing.T) {
	inBothFamilies(t, func(n *node) {
		n.nft(`table inet pods {
			chain pod { ct state established,related accept; meta l4proto tcp drop; }
			chain sent { type filter hook postrouting priority 0; oifname link1 jump pod; }; }`)
		plain := n.open("tcp", n.service)
		n.nft(`table inet hidden {
			chain leaving { type nat hook postrouting priority 100; ct status dnat masquerade random; }; }`)
		masqueraded := n.open("tcp", n.service)
		time.Sleep(short) // a delayed ACK would get the reset without a nudge
		n.awaitResets(plain, masqueraded)
	})
}

// The nudges for 50 machines that have left the network wait for ARP.
func TestAbsentClientsDoNotBlockResets(t *testing.T) {
	n := newNode(t, "ip", "10.0.%d.%d", "/24")
	n.client.IP(t, "link set lo up")
	n.client.IP(t, "route add local 10.0.1.128/26 dev lo")
	n.client.Inside(t, func() error {
		for i := range 1000 {
			from := &net.TCPAddr{IP: net.IPv4(10, 0, 1, byte(130+i%50))}
			dialer := net.Dialer{LocalAddr: from, KeepAlive: -1, Timeout: long}
			conn, err := dialer.Dial("tcp", n.service.String())
			if err != nil {
				return err
			}
			t.Cleanup(func() { _ = conn.Close() })
		}
		return nil
	})
	n.client.IP(t, "route delete local 10.0.1.128/26 dev lo")
	nstest.IP(t, "neighbor flush dev link1")
	var present []net.Conn
	for range 50 {
		present = append(present, n.open("tcp", n.service))
	}
	time.Sleep(short)
	n.awaitResets(present...)
}

// The flows that come before the client's take longer to read than the rules last.
func TestALargeTableDoesNotBlockResets(t *testing.T) {
	var isLarge atomic.Bool
	sweepFlows = func(f nft.Family, choose func(conntrack.Flow) bool) (uint64, error) {
		for began := time.Now(); isLarge.Load() && time.Since(began) < nft.Lifetime+short; {
			choose(conntrack.Flow{})
			time.Sleep(10 * time.Millisecond)
		}
		return conntrack.Delete(f, choose)
	}
	t.Cleanup(func() { sweepFlows = conntrack.Delete })
	n := newNode(t, "ip", "10.0.%d.%d", "/24")
	conn := n.open("tcp", n.service)
	time.Sleep(short)
	isLarge.Store(true)
	n.awaitResets(conn)
}

func TestTheFlowsOfOtherPodsStay(t *testing.T) {
	inBothFamilies(t, func(n *node) {
		tcp, udp := n.open("tcp", n.service), n.open("udp", n.service)
		dead := netip.AddrPortFrom(n.podPort.Addr().Next(), n.podPort.Port())
		n.apply(Endpoint{dead, "TCP", true}, Endpoint{dead, "UDP", true})
		if n.counts != (Counts{}) || !answers(tcp, long) || !answers(udp, long) {
			n.t.Errorf("the filter has touched the flows of a living pod; counts: %+v", n.counts)
		}
	})
}

func TestTheCheckNamesWhatTheFilterNeeds(t *testing.T) {
	nstest.IP(t, "link set lo up")
	for capability, want := range map[int]string{
		unix.CAP_NET_ADMIN: "NET_RAW",
		unix.CAP_NET_RAW:   "NET_ADMIN",
	} {
		result := make(chan error)
		go func() {
			runtime.LockOSThread() // the thread ends with this goroutine
			only := [2]unix.CapUserData{{Effective: 1 << capability, Permitted: 1 << capability}}
			err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &only[0])
			result <- errors.Join(err, check())
		}()
		if err := <-result; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("without %s, the error is %v", want, err)
		}
	}
}

func TestTheFilterFailsOpen(t *testing.T) {
	n := newNode(t, "ip", "10.0.%d.%d", "/24")
	n.filterPod(true)
	n.await("the rules to stop applying while the speaker hangs", n.passesNewFlows)
	n.filterPod(true)
	if n.passesNewFlows() {
		t.Error("the rules do not apply again")
	}
	n.speaker.Close()
	n.await("the table to go with the speaker", func() bool { return !strings.Contains(n.nft("list ruleset"), "herald") })
}

// The node may be back when the filter goes on.
func TestAFilterThatHasHungRenewsNoRules(t *testing.T) {
	var hangs atomic.Bool
	sweepFlows = func(_ nft.Family, choose func(conntrack.Flow) bool) (uint64, error) {
		if hangs.Load() {
			time.Sleep(nft.Lifetime + short)
			choose(conntrack.Flow{})
		}
		return 0, nil
	}
	t.Cleanup(func() { sweepFlows = conntrack.Delete })
	n := newNode(t, "ip", "10.0.%d.%d", "/24")
	conn := n.open("tcp", n.service)
	hangs.Store(true)
	n.filterPod(true)
	if !answers(conn, long) {
		t.Error("the expired rules have ended the connection")
	}
}

func TestFlowsThatPassedExpiredRulesAreDeleted(t *testing.T) {
	n := newNode(t, "ip", "10.0.%d.%d", "/24")
	n.filterPod(false)
	n.await("the rules to expire", n.passesNewFlows)
	n.pod.IP(t, "route replace blackhole default")
	if answers(n.dial("udp", n.service, short), short) {
		t.Fatal("the pod answers")
	}
	before := n.counts.Deleted
	n.filterPod(false)
	if n.counts.Deleted == before {
		t.Error("the flow without a reply stays with the dead pod")
	}
}

func TestALateRequestResetsNothing(t *testing.T) {
	n := newNode(t, "ip", "10.0.%d.%d", "/24")
	conn := n.open("tcp", n.service)
	_, err := n.speaker.Apply(t.Context(), State{Now() - 5*time.Second, []Endpoint{{n.podPort, "TCP", true}}})
	if err == nil || !answers(conn, long) {
		t.Errorf("the filter has carried out the request; error: %v", err)
	}
}

func TestADeletedTableComesBack(t *testing.T) {
	n := newNode(t, "ip", "10.0.%d.%d", "/24")
	n.filterPod(false)
	n.nft("delete table inet herald-dead-pods-ipv4")
	n.filterPod(false)
	if n.passesNewFlows() {
		t.Error("a new flow has reached the pod")
	}
}

func TestTheKernelTakesTheLargestState(t *testing.T) {
	n := newNode(t, "ip6", "fd00:%d::%d", "/64 nodad")
	var all []Endpoint
	for i := range uint16(MaxEndpoints) {
		all = append(all, Endpoint{netip.AddrPortFrom(n.podPort.Addr(), n.podPort.Port()-MaxEndpoints+1+i), "TCP", true})
	}
	n.apply(all...)
	if n.dial("tcp", n.service, short) != nil {
		t.Error("the last endpoint is not filtered")
	}
}

func TestRulesThatWereSavedBesideADeadNodeLoad(t *testing.T) {
	inBothFamilies(t, func(n *node) {
		n.filterPod(true)
		nstest.LoadAtBoot(n.t, n.nft("list ruleset"))
	})
}
