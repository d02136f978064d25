//go:build e2e

package responder

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/vishvananda/netns"
	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/link"
	"github.com/herald-lb/herald/internal/net/nstest"
)

// These tests run the Announcer on a real kernel. The clients are arping, ndisc6 and the
// kernel's network stack in a second network namespace:
//
//	this process's own namespace             namespace edge-PID
//	lan0 192.0.2.1, 2001:db8::1   ── veth ──   lan1 192.0.2.2, 2001:db8::2
//
// They need root, iproute2, iputils-arping, ndisc6, procps, tcpdump and util-linux.

// serveOnly names an environment variable. If it is set, the process runs no tests, and announces
// the listed addresses until it is killed.
const serveOnly = "HERALD_TEST_SERVE"

// patience is the timeout for each step of a test. A step normally takes much less time.
const patience = 2 * time.Minute

var client = fmt.Sprintf("edge-%d", os.Getpid())

func TestMain(m *testing.M) {
	if addrs := os.Getenv(serveOnly); addrs != "" {
		serve(strings.Fields(addrs))
		return
	}
	nstest.Main(func() int { return runWithClient(m) })
}

func runWithClient(m *testing.M) int {
	defer func() {
		if out, err := exec.Command("ip", "netns", "delete", client).CombinedOutput(); err != nil {
			fmt.Printf("delete namespace %s: %v: %s\n", client, err, out)
		}
	}()
	for _, command := range []string{
		"ip link set lo up",
		"ip netns add " + client,
		"ip link add lan0 type veth peer name lan1 netns " + client,
		"ip address add 192.0.2.1/24 dev lan0",
		"ip address add 2001:db8::1/64 dev lan0 nodad",
		"ip link set lan0 up",
		"ip -n " + client + " address add 192.0.2.2/24 dev lan1",
		"ip -n " + client + " address add 2001:db8::2/64 dev lan1 nodad",
		"ip -n " + client + " link set lan1 up",
	} {
		words := strings.Fields(command)
		if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
			fmt.Printf("%s: %v: %s\n", command, err, out)
			return 1
		}
	}
	return m.Run()
}

// run runs a command, and returns what it printed and whether it succeeded.
func run(t *testing.T, command string) (string, bool) {
	t.Helper()
	words := strings.Fields(command)
	out, err := exec.Command(words[0], words[1:]...).CombinedOutput()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatalf("%s: %v", command, err)
	}
	return string(out), err == nil
}

// must runs a command that has to succeed.
func must(t *testing.T, command string) string {
	t.Helper()
	out, ok := run(t, command)
	if !ok {
		t.Fatalf("%s: %s", command, out)
	}
	return out
}

func onClient(command string) string { return "ip netns exec " + client + " " + command }

// serve announces the addresses until the process is killed.
func serve(addrs []string) {
	n := newNode(log.NewLogfmtLogger(os.Stdout))
	ended := n.start(context.Background())
	n.announce(addrs...)
	fmt.Println("ended:", <-ended)
}

// node is an Announcer and a Watcher, wired as in the speaker.
type node struct {
	announcer *Announcer
	watcher   *link.Watcher
	want      chan []lb.Announcement
}

func startNode(t testing.TB) *node {
	t.Helper()
	logger := level.NewFilter(log.NewLogfmtLogger(log.NewSyncWriter(t.Output())), level.AllowInfo())
	n := newNode(logger)
	ctx, cancel := context.WithCancel(t.Context())
	ended := n.start(ctx)
	t.Cleanup(func() {
		cancel()
		for range cap(ended) {
			if err := <-ended; err != nil {
				t.Error(err)
			}
		}
	})
	eventually(t, "the node is ready on both protocols", func() bool {
		return n.announcer.Ready() && n.usable("lan0")
	})
	return n
}

func newNode(logger log.Logger) *node {
	return &node{announcer: New(logger, Config{}), watcher: link.New(logger, nil), want: make(chan []lb.Announcement)}
}

// start runs all parts of the node. When a part ends, it sends its error on the returned channel.
func (n *node) start(ctx context.Context) chan error {
	ended := make(chan error, 3)
	go func() { ended <- n.watcher.Start(ctx) }()
	go func() { ended <- n.announcer.Start(ctx) }()
	go func() { n.wire(ctx); ended <- nil }()
	return ended
}

func (n *node) wire(ctx context.Context) {
	var announcements []lb.Announcement
	for {
		select {
		case <-ctx.Done():
			return
		case announcements = <-n.want:
		case <-n.watcher.Changed():
		}
		n.announcer.Set(n.watcher.Links(), announcements)
	}
}

func (n *node) usable(name string) bool {
	for _, l := range n.watcher.Links() {
		if l.Name == name && l.ARP && l.NDP {
			return true
		}
	}
	return false
}

func (n *node) announce(addrs ...string) {
	var out []lb.Announcement
	for _, addr := range addrs {
		out = append(out, lb.Announcement{Address: netip.MustParseAddr(addr)})
	}
	n.want <- out
}

func eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !holds(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("never happened: %s", what)
		}
	}
}

// ownAddress returns the MAC of lan0.
func ownAddress(t *testing.T) string {
	t.Helper()
	return regexp.MustCompile(`link/ether ([0-9a-f:]+)`).FindStringSubmatch(must(t, "ip link show lan0"))[1]
}

func TestArpingIsAnswered(t *testing.T) {
	n := startNode(t)
	n.announce("192.0.2.100")
	mac := strings.ToUpper(ownAddress(t))
	eventually(t, "each request is answered once", func() bool {
		out, _ := run(t, onClient("arping -c 3 -w 5 -I lan1 192.0.2.100"))
		return strings.Count(out, "["+mac+"]") == 3
	})
	if out, ok := run(t, onClient("arping -c 1 -w 1 -I lan1 192.0.2.101")); ok {
		t.Errorf("an address that is not announced answers:\n%s", out)
	}
	eventually(t, "the probe finds a duplicate", func() bool {
		_, ok := run(t, onClient("arping -D -c 2 -I lan1 192.0.2.100"))
		return !ok
	})
	n.announce()
	eventually(t, "the withdrawn address no longer answers", func() bool {
		_, ok := run(t, onClient("arping -c 1 -w 1 -I lan1 192.0.2.100"))
		return !ok
	})
}

func TestGratuitousARPReplacesAFreshEntry(t *testing.T) {
	n := startNode(t)
	must(t, "ip -n "+client+" neigh replace 192.0.2.102 lladdr 02:00:00:00:00:99 dev lan1 nud reachable")
	n.announce("192.0.2.102")
	mac := ownAddress(t)
	eventually(t, "the client knows the new owner", func() bool {
		return strings.Contains(must(t, "ip -n "+client+" neigh show 192.0.2.102"), mac)
	})
}

func TestUnsolicitedAdvertisementReplacesAFreshEntry(t *testing.T) {
	n := startNode(t)
	must(t, "ip -n "+client+" neigh replace 2001:db8::102 lladdr 02:00:00:00:00:99 dev lan1 nud reachable")
	n.announce("2001:db8::102")
	mac := ownAddress(t)
	eventually(t, "the client knows the new owner", func() bool {
		return strings.Contains(must(t, "ip -n "+client+" neigh show 2001:db8::102"), mac)
	})
}

func TestNdiscIsAnswered(t *testing.T) {
	n := startNode(t)
	n.announce("2001:db8::100")
	mac := strings.ToUpper(ownAddress(t))
	eventually(t, "the address answers", func() bool {
		out, _ := run(t, onClient("ndisc6 -1 -r 1 -w 200 2001:db8::100 lan1"))
		return strings.Contains(out, mac)
	})
	if out, _ := run(t, onClient("ndisc6 -1 -r 1 -w 200 2001:db8::101 lan1")); strings.Contains(out, mac) {
		t.Errorf("an address that is not announced answers:\n%s", out)
	}
}

// The kernel's unreachability detection sends unicast solicitations to the
// announced address itself. That address is not assigned to any interface of this node.
func TestUnreachabilityProbeIsAnswered(t *testing.T) {
	n := startNode(t)
	mac := ownAddress(t)
	for _, role := range []lb.Role{lb.Owner, lb.QuietOwner, lb.PreviousOwner} {
		var announcements []lb.Announcement
		for _, addr := range []string{"2001:db8::103", "192.0.2.103"} {
			announcements = append(announcements, lb.Announcement{Address: netip.MustParseAddr(addr), Role: role})
		}
		n.want <- announcements
		for _, an := range announcements {
			addr, state := an.Address.String(), "FAILED"
			eventually(t, fmt.Sprintf("%s is reachable on its %s", addr, role), func() bool {
				if strings.Contains(state, "FAILED") { // the kernel gives up after three probes
					must(t, "ip -n "+client+" neigh replace "+addr+" lladdr "+mac+" dev lan1 nud probe")
				}
				state = must(t, "ip -n "+client+" neigh show "+addr)
				return strings.Contains(state, "REACHABLE")
			})
		}
	}
	eventually(t, "the previous owner does not answer broadcast requests", func() bool {
		_, ok := run(t, onClient("arping -b -c 1 -w 1 -I lan1 192.0.2.103"))
		return !ok
	})
}

func TestDuplicateAddressDetectionFindsUs(t *testing.T) {
	n := startNode(t)
	n.announce("2001:db8::104")
	eventually(t, "the group is joined", func() bool { return joined(t, "ff02::1:ff00:104") })
	must(t, "ip -n "+client+" address add 2001:db8::104/64 dev lan1")
	defer must(t, "ip -n "+client+" address delete 2001:db8::104/64 dev lan1")
	eventually(t, "the client's address is a duplicate", func() bool {
		return strings.Contains(must(t, "ip -n "+client+" address show lan1"), "dadfailed")
	})
}

// joined reports whether the kernel is a member of the group on lan0.
func joined(t *testing.T, group string) bool {
	t.Helper()
	return strings.Contains(must(t, "ip -6 maddress show lan0"), group)
}

func TestLinkThatComesBack(t *testing.T) {
	n := startNode(t)
	n.announce("192.0.2.105", "2001:db8::105")
	eventually(t, "the group is joined", func() bool { return joined(t, "ff02::1:ff00:105") })
	for name, change := range map[string][2]string{
		"after down and up":                    {"ip link set lan0 down", "ip link set lan0 up"},
		"after the cable was unplugged":        {"ip -n " + client + " link set lan1 down", "ip -n " + client + " link set lan1 up"},
		"after the MAC address changed":        {"ip link set lan0 down", "ip link set lan0 address 02:00:00:00:00:55 up"},
		"after IPv6 was turned off and on":     {"sysctl -qw net.ipv6.conf.lan0.disable_ipv6=1", "sysctl -qw net.ipv6.conf.lan0.disable_ipv6=0"},
		"after the link-local address changed": {"ip -6 address flush dev lan0 scope link", "ip address add fe80::77/64 dev lan0 nodad"},
	} {
		must(t, change[0])
		eventually(t, name+": unusable", func() bool { return !n.usable("lan0") })
		before := n.gratuitous()
		must(t, change[1])
		eventually(t, name+": usable", func() bool { return n.usable("lan0") })
		eventually(t, name+": a burst is sent", func() bool { return n.gratuitous() > before })
		eventually(t, name+": the group is joined", func() bool { return joined(t, "ff02::1:ff00:105") })
		mac := ownAddress(t)
		must(t, "ip -n "+client+" address replace 2001:db8::2/64 dev lan1 nodad") // the address is lost when the link goes down
		eventually(t, name+": solicitations are answered", func() bool {
			out, _ := run(t, onClient("ndisc6 -1 -r 1 -w 200 2001:db8::105 lan1"))
			return strings.Contains(out, strings.ToUpper(mac))
		})
		eventually(t, name+": requests are answered", func() bool {
			out, _ := run(t, onClient("arping -c 1 -w 1 -I lan1 192.0.2.105"))
			return strings.Contains(out, strings.ToUpper(mac))
		})
	}
}

func (n *node) gratuitous() (sum uint64) {
	for _, a := range n.announcer.Stats().Addresses {
		sum += a.Gratuitous
	}
	return sum
}

func TestThousandsOfGroupsAreJoined(t *testing.T) {
	n := startNode(t)
	var addrs []string
	for i := range 5000 {
		addrs = append(addrs, fmt.Sprintf("2001:db8::1:%x", i))
	}
	n.announce(addrs...)
	eventually(t, "all groups are joined", func() bool {
		return strings.Count(must(t, "ip -6 maddress show lan0"), "ff02::1:ff01:") == len(addrs)
	})
	n.announce()
	eventually(t, "all groups are left", func() bool { return !joined(t, "ff02::1:ff01:") })
}

// A socket on a link also receives frames that are not for that link: frames of a VLAN, and
// frames for the MAC address of a macvlan or VLAN interface on top of the link.
func TestFramesForOtherLinksAreNotAnswered(t *testing.T) {
	must(t, "ip link add top0 link lan0 type macvlan mode bridge")
	t.Cleanup(func() { must(t, "ip link delete top0") })
	must(t, "ip link set top0 up")
	n := startNode(t)
	eventually(t, "the macvlan link is ready", func() bool { return n.usable("top0") })
	n.announce(vip4.String())
	eventually(t, "bursts are sent on both links", func() bool { return n.gratuitous() > 1 })
	conn, mac := clientSocket(t)
	top, err := net.InterfaceByName("top0")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name    string
		to      net.HardwareAddr
		vlan    uint16
		answers uint64
	}{
		{"a VLAN without an interface", broadcast[:], 5, 0},
		{"unicast to the macvlan link", top.HardwareAddr, 0, 1},
		{"broadcast to both links", broadcast[:], 0, 2},
	} {
		before := n.requests()
		for range 3 {
			frame := clientRequest(t, mac, vip4)
			copy(frame, c.to)
			if c.vlan != 0 {
				frame = slices.Insert(frame, 12, 0x81, 0x00, byte(c.vlan>>8), byte(c.vlan))
			}
			if _, err := conn.Write(frame); err != nil {
				t.Fatal(err)
			}
		}
		askFor(t, conn, mac, vip4) // when this answer arrives, the earlier requests have been answered
		eventually(t, c.name+": the last request is counted on both links", func() bool { return n.requests() >= before+2+3*c.answers })
		if got := n.requests() - before - 2; got != 3*c.answers {
			t.Errorf("%s: %d answers to 3 requests, want %d", c.name, got, 3*c.answers)
		}
	}
}

// requests returns the number of answered requests.
func (n *node) requests() (sum uint64) {
	for _, a := range n.announcer.Stats().Addresses {
		sum += a.Requests
	}
	return sum
}

// A link without requests must not look like a failed socket.
func TestReadingFromAQuietLinkHasNoTimeout(t *testing.T) {
	ifi, err := net.InterfaceByName("lan0")
	if err != nil {
		t.Fatal(err)
	}
	conn, err := openPacket(lb.Link{Name: ifi.Name, Index: ifi.Index}, etherTypeARP, arpFilter)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	timeout, err := unix.GetsockoptTimeval(int(conn.Fd()), unix.SOL_SOCKET, unix.SO_RCVTIMEO)
	if err != nil || timeout.Nano() != 0 {
		t.Errorf("the timeout is %v, %v", time.Duration(timeout.Nano()), err)
	}
}

// CAP_NET_RAW is the only capability of the speaker's container.
func TestNetRawIsEnough(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "setpriv", "--bounding-set=-all,+net_raw", "--no-new-privs", os.Args[0])
	cmd.Env = append(os.Environ(), serveOnly+"=192.0.2.107 2001:db8::107")
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer kill(t, cmd)
	status := func() string {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	eventually(t, "only CAP_NET_RAW is left", func() bool { return strings.Contains(status(), "CapEff:\t0000000000002000") })
	eventually(t, "requests are answered", func() bool {
		_, ok := run(t, onClient("arping -c 1 -w 1 -I lan1 192.0.2.107"))
		return ok
	})
	eventually(t, "solicitations are answered", func() bool {
		_, ok := run(t, onClient("ndisc6 -1 -r 1 -w 200 2001:db8::107 lan1"))
		return ok
	})
}

func kill(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	if err := cmd.Process.Kill(); err != nil {
		t.Error(err)
	}
	var exit *exec.ExitError
	if err := cmd.Wait(); !errors.As(err, &exit) {
		t.Errorf("%s ended before it was killed: %v", cmd.Path, err)
	}
}

// TestBurstOnTheWire checks with tcpdump that each kind of gratuitous frame is sent in every round
// of a burst.
func TestBurstOnTheWire(t *testing.T) {
	n := startNode(t)
	mac := ownAddress(t)
	lines := capture(t, "arp host 192.0.2.106 or (icmp6 and ip6[40] == 136)")
	n.announce("192.0.2.106", "2001:db8::106")
	counts := map[string]int{}
	wantForms := map[string]*regexp.Regexp{
		"announcement": regexp.MustCompile(mac + " > ff:ff:ff:ff:ff:ff, .* Request who-has 192.0.2.106 .*tell 192.0.2.106"),
		"reply":        regexp.MustCompile(mac + " > ff:ff:ff:ff:ff:ff, .* Reply 192.0.2.106 is-at " + mac),
		"unsolicited":  regexp.MustCompile(mac + " > 33:33:00:00:00:01, .*2001:db8::106 > ff02::1: .*neighbor advertisement, .*tgt is 2001:db8::106, Flags \\[override\\]"),
	}
	sent := func() bool {
		for _, form := range []string{"announcement", "reply", "unsolicited"} {
			if counts[form] < len(rounds) {
				return false
			}
		}
		return true
	}
	deadline := time.After(patience)
	for !sent() {
		select {
		case line := <-lines:
			for form, re := range wantForms {
				if re.MatchString(line) {
					counts[form]++
				}
			}
		case <-deadline:
			t.Fatalf("seen %v, want %d of each", counts, len(rounds))
		}
	}
}

// capture returns the frames that the client sees, as lines of tcpdump output.
func capture(t *testing.T, filter string) <-chan string {
	t.Helper()
	cmd := exec.Command("ip", "netns", "exec", client, "tcpdump", "-lnev", "-i", "lan1", filter)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	messages, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { kill(t, cmd) })
	for listening := bufio.NewScanner(messages); listening.Scan(); {
		if strings.Contains(listening.Text(), "listening on") {
			break
		}
	}
	lines := make(chan string, 1000)
	go func() {
		var entry string
		for scanner := bufio.NewScanner(out); scanner.Scan(); {
			if !strings.HasPrefix(scanner.Text(), "\t") && entry != "" { // a new frame
				lines <- entry
				entry = ""
			}
			entry += " " + strings.TrimSpace(scanner.Text())
			if strings.Contains(entry, "ethertype ARP") || strings.Contains(entry, "destination link-address") {
				lines <- entry
				entry = ""
			}
		}
	}()
	return lines
}

// BenchmarkRoundTrip measures how long the Announcer takes to answer a client's request. For
// comparison, it also measures how long the kernel takes.
func BenchmarkRoundTrip(b *testing.B) {
	n := startNode(b)
	n.announce(vip4.String())
	eventually(b, "a burst is sent", func() bool { return n.gratuitous() > 0 })
	conn, mac := clientSocket(b)
	for _, asked := range []struct {
		name string
		addr netip.Addr
	}{
		{"kernel", netip.MustParseAddr("192.0.2.1")},
		{"announcer", vip4},
	} {
		b.Run(asked.name, func(b *testing.B) {
			var took []time.Duration
			for b.Loop() {
				took = append(took, askFor(b, conn, mac, asked.addr))
				time.Sleep(200 * time.Microsecond) // a real client does not flood the link
			}
			slices.Sort(took)
			b.ReportMetric(float64(took[len(took)/2].Microseconds()), "p50-us")
			b.ReportMetric(float64(took[len(took)*99/100].Microseconds()), "p99-us")
		})
	}
}

// askFor sends a request and waits for the answer to it.
func askFor(b testing.TB, conn *packetConn, own net.HardwareAddr, addr netip.Addr) time.Duration {
	b.Helper()
	started := time.Now()
	if _, err := conn.Write(clientRequest(b, own, addr)); err != nil {
		b.Fatal(err)
	}
	frame := make([]byte, 1514)
	for {
		n, err := conn.Read(frame)
		if err != nil {
			b.Fatal(err)
		}
		if n >= 42 && frame[21] == arpReply && frame[0] != 0xff && netip.AddrFrom4([4]byte(frame[28:32])) == addr {
			return time.Since(started)
		}
	}
}

// clientRequest returns an ARP request for addr. The argument "own" is the MAC address of the
// client's link.
func clientRequest(b testing.TB, own net.HardwareAddr, addr netip.Addr) []byte {
	b.Helper()
	request := requestFrame(b, broadcast, client4, addr)
	copy(request[6:12], own)
	copy(request[22:28], own)
	return request
}

// clientSocket opens a socket that receives all ARP frames on the client's link. It also returns
// the link's MAC address.
func clientSocket(b testing.TB) (conn *packetConn, own net.HardwareAddr) {
	b.Helper()
	err := inClient(func() error {
		ifi, err := net.InterfaceByName("lan1")
		if err != nil {
			return err
		}
		all := func(int, []span) []bpf.Instruction { return []bpf.Instruction{bpf.RetConstant{Val: 1 << 16}} }
		own = ifi.HardwareAddr
		conn, err = openPacket(lb.Link{Name: ifi.Name, Index: ifi.Index}, etherTypeARP, all)
		return err
	})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := conn.Close(); err != nil {
			b.Error(err)
		}
	})
	return conn, own
}

// inClient calls f in the client's namespace.
func inClient(f func() error) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	own, err := netns.Get()
	if err != nil {
		return err
	}
	clients, err := netns.GetFromName(client)
	if err != nil {
		return err
	}
	if err := netns.Set(clients); err != nil {
		return err
	}
	return errors.Join(f(), netns.Set(own))
}
