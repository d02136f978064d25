//go:build e2e

package passing

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/net/nft"
	"github.com/herald-lb/herald/internal/net/nstest"
)

func TestMain(m *testing.M) { nstest.Main(m.Run) }

// lan is a client and some nodes on a bridge, which is in the namespace of the test.
type lan struct {
	t       *testing.T
	family  nft.Family
	nftType string
	format  string
	service netip.AddrPort
	client  *host
	nodes   []*host
	dialer  net.Dialer
	// inTunnel means that the rings run in the tunnel.
	inTunnel bool
}

// host is a machine. On a node, a NAT rule to a local echo server imitates kube-proxy.
type host struct {
	nstest.Neighbor
	lan       *lan
	port, mac string
	address   netip.Addr
	link      int
	// bridgeMAC is set if the link is a bridge.
	bridgeMAC net.HardwareAddr
	filter    family
	tunnel    tunnel
}

func inBothFamilies(t *testing.T, nodes int, test func(*lan)) {
	t.Run("IPv4", func(t *testing.T) { test(newLAN(t, nft.IPv4, nodes)) })
	t.Run("IPv6", func(t *testing.T) { test(newLAN(t, nft.IPv6, nodes)) })
}

// newLAN returns a LAN in which all nodes pass segments to each other.
func newLAN(t *testing.T, f nft.Family, nodes int) *lan {
	l := &lan{t: t, family: f, nftType: "ip", format: "10.0.0.%d", dialer: net.Dialer{Timeout: long, KeepAlive: -1}}
	if f == nft.IPv6 {
		l.nftType, l.format = "ip6", "fd00::%d"
	}
	l.service = netip.AddrPortFrom(l.address(200), 80)
	nstest.IP(t, "link add switch up type bridge mcast_snooping 0")
	t.Cleanup(func() { nstest.IP(t, "link delete switch") })
	l.client = l.newHost(99)
	for i := range nodes {
		node := l.newHost(i + 1)
		node.nft(fmt.Sprintf(`table %s proxy { chain arriving { type nat hook prerouting priority -100;
			%[1]s daddr %s tcp dport 80 dnat to %s; }; }`, l.nftType, l.service.Addr(), node.address))
		node.Inside(t, node.echo)
		l.nodes = append(l.nodes, node)
	}
	for _, node := range l.nodes {
		node.apply(l.stateOf(node))
	}
	return l
}

func (l *lan) address(host int) netip.Addr { return netip.MustParseAddr(fmt.Sprintf(l.format, host)) }

func (l *lan) newHost(number int) *host {
	h := &host{lan: l, port: fmt.Sprint("port", number), address: l.address(number), filter: family{Family: l.family, role: ForSpeaker}}
	h.mac = fmt.Sprintf("02:00:00:00:00:%02x", number)
	h.Neighbor = nstest.NewNeighbor(l.t, h.port)
	nstest.IP(l.t, "link set "+h.port+" master switch")
	h.IP(l.t, "link set lo up")
	h.IP(l.t, "link set eth0 address "+h.mac)
	h.configureLink()
	l.t.Cleanup(func() { h.Inside(l.t, func() error { return errors.Join(h.filter.remove(), h.tunnel.remove()) }) })
	return h
}

// configureLink gives eth0 its addresses.
func (h *host) configureLink() {
	l := h.lan
	if l.family == nft.IPv4 {
		h.IP(l.t, "address add "+h.address.String()+"/24 dev eth0")
	} else {
		h.IP(l.t, "address add "+h.address.String()+"/64 dev eth0 nodad")
		h.IP(l.t, fmt.Sprintf("address add fe80::%d/64 dev eth0 nodad", h.address.As16()[15]))
	}
	h.Inside(l.t, func() error {
		link, err := net.InterfaceByName("eth0")
		if err == nil {
			h.link = link.Index
		}
		return err
	})
}

func (h *host) echo() error {
	listener, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.AddrPortFrom(h.address, 80)))
	if err != nil {
		return err
	}
	h.lan.t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func() { _, _ = io.Copy(conn, conn) }()
		}
	}()
	return nil
}

// stateOf returns the ring of all nodes, as one of them sees it.
func (l *lan) stateOf(node *host, skipped ...*host) State {
	r := Ring{
		Link: node.link, LinkName: "eth0", BridgeMAC: node.bridgeMAC,
		Self: node.address, Ranges: [][2]netip.Addr{{l.address(200), l.address(250)}},
	}
	at := slices.Index(l.nodes, node)
	for _, other := range slices.Concat(l.nodes[at+1:], l.nodes[:at]) {
		r.Others = append(r.Others, other.address)
		if !slices.Contains(skipped, other) {
			r.Carriers = append(r.Carriers, other.address)
		}
	}
	s := State{Rings: []Ring{r}, Lifetime: time.Hour}
	if l.inTunnel {
		return l.throughTunnel(s)
	}
	return s
}

func (h *host) apply(s State) (result Result) {
	h.lan.t.Helper()
	h.Inside(h.lan.t, func() error {
		linked, err := h.tunnel.apply(s)
		return errors.Join(s.validate(), err, h.filter.apply(linked, &result))
	})
	return result
}

// counts returns the counters of the present table.
func (h *host) counts() (c Counts) {
	h.filter.counted = Counts{}
	h.filter.count(&c)
	return c
}

func (l *lan) passed() (sum uint64) {
	for _, node := range l.nodes {
		sum += node.counts().Passed
	}
	return sum
}

func (h *host) nft(input string) string {
	h.lan.t.Helper()
	var output []byte
	h.Inside(h.lan.t, func() (err error) {
		output, err = runNft(input)
		return err
	})
	return string(output)
}

func runNft(input string) ([]byte, error) {
	command := exec.Command("nft", "-f", "-")
	command.Stdin = strings.NewReader(input)
	output, err := command.CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("nft %s: %w: %s", input, err, output)
	}
	return output, nil
}

var packetCount = regexp.MustCompile(`packets (\d+)`)

// counter returns the first counter of a table that the test has added.
func (h *host) counter(table string) int {
	count, _ := strconv.Atoi(packetCount.FindStringSubmatch(h.nft("list table inet " + table))[1])
	return count
}

func (h *host) sysctl(name, value string) {
	h.Inside(h.lan.t, func() error { return os.WriteFile("/proc/sys/net/"+name, []byte(value), 0) })
}

// moveTo makes the client send to a node.
func (l *lan) moveTo(node *host) {
	l.client.IP(l.t, fmt.Sprintf("neighbor replace %s dev eth0 lladdr %s", l.service.Addr(), node.mac))
}

// A busy machine needs "long" for an answer. "short" is the wait for one that must not come.
const long, short = 10 * time.Second, 300 * time.Millisecond

func (l *lan) openAt(node *host) (conn net.Conn) {
	l.t.Helper()
	l.moveTo(node)
	l.client.Inside(l.t, func() (err error) {
		conn, err = l.dialer.Dial("tcp", l.service.String())
		return err
	})
	l.t.Cleanup(func() { _ = conn.Close() })
	l.mustAnswer(conn)
	return conn
}

func ask(conn net.Conn, timeout time.Duration) error {
	_ = conn.SetDeadline(time.Now().Add(timeout))
	if _, err := conn.Write([]byte{1}); err != nil {
		return err
	}
	_, err := conn.Read(make([]byte, 1))
	return err
}

func (l *lan) mustAnswer(conn net.Conn) {
	l.t.Helper()
	if err := ask(conn, long); err != nil {
		l.t.Fatalf("the connection has no answer: %v\n%s", err, l.nodes[0].nft("list ruleset"))
	}
}

func (l *lan) mustReset(conn net.Conn) {
	l.t.Helper()
	if err := ask(conn, long); !errors.Is(err, syscall.ECONNRESET) && !errors.Is(err, syscall.EPIPE) {
		l.t.Fatalf("got %v, want a reset\n%s", err, l.nodes[0].nft("list ruleset"))
	}
}

// sendStray sends segments of connections that have never existed.
func (l *lan) sendStray(port uint16, ttl byte, count int) {
	l.client.Inside(l.t, func() error {
		for i := range count {
			from := netip.AddrPortFrom(l.client.address, uint16(1024+i))
			s := nft.Segment{From: from, To: netip.AddrPortFrom(l.service.Addr(), port), Seq: 1, Ack: 1, Flags: nft.ACK, TTL: ttl}
			if err := s.Send(l.service.Addr(), 0); err != nil {
				return err
			}
		}
		return nil
	})
}

func (l *lan) await(what string, holds func() bool) {
	l.t.Helper()
	for deadline := time.Now().Add(3 * long); !holds(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			l.t.Fatalf("waited in vain for %s:\n%s", what, l.nodes[0].nft("list ruleset"))
		}
	}
}
