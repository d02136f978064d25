//go:build e2e

package interop

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// The addresses of a Service from the pool on the page "Routers".
var (
	service4 = netip.MustParseAddr("198.51.100.1")
	service6 = netip.MustParseAddr("2001:db8:51::1")
)

// TestWeights checks that FRR, with the configuration in the documentation, spreads connections by
// the weights of the nodes. It also counts the connections that move to another node when a weight
// changes.
func TestWeights(t *testing.T) {
	l := newLab(t, "weights", 3)
	frr := router.NewFRR(l, lab.Router)
	must.Succeed(t, frr.Start(t.Context(), router.Config{Text: codeBlocks(t, "frr", "text")[0]}))
	weights := []int{1, 2, 3}
	speakers := startNodes(t, l, weights)
	service := startService(t, l)
	awaitMultipath(t, l, weights)
	before := service.connect(t)
	checkSpread(t, before, weights)
	if moved := countMoved(before, service.connect(t)); moved > 0 {
		t.Errorf("%d connections moved although no weight changed", moved)
	}

	weights = []int{2, 2, 3}
	setWeights(t, speakers, weights)
	awaitMultipath(t, l, weights)
	after := service.connect(t)
	checkSpread(t, after, weights)
	moved := countMoved(before, after)
	fmt.Printf("%d of %d connections move when the weights change from 1:2:3 to 2:2:3\n", moved, connections)
	if moved > connections/2 {
		t.Errorf("%d of %d connections move to another node", moved, connections)
	}
}

const (
	connections = 10_000
	firstPort   = 10_000
)

// service listens on the same address on all nodes. Each connection is one UDP packet: the router
// chooses the node by the addresses and ports alone. With TCP, the router would choose by the
// random hash of the client's socket, because all hosts share one kernel.
type service struct {
	lab *lab.Lab

	mu       sync.Mutex
	received map[int]lab.Host // by port of the client
}

func startService(t *testing.T, l *lab.Lab) *service {
	t.Helper()
	s := &service{lab: l, received: map[int]lab.Host{}}
	for _, node := range l.NodeNames() {
		_, err := l.Exec(t.Context(), node, "ip", "address", "add", netip.PrefixFrom(service4, 32).String(), "dev", "lo")
		must.Succeed(t, err)
		must.Succeed(t, l.Inside(node, func() error {
			conn, err := net.ListenUDP("udp4", net.UDPAddrFromAddrPort(serviceAddress))
			if err == nil {
				t.Cleanup(func() { conn.Close() })
				go s.receive(conn, node)
			}
			return err
		}))
	}
	return s
}

var serviceAddress = netip.AddrPortFrom(service4, 80)

func (s *service) receive(conn *net.UDPConn, node lab.Host) {
	for {
		_, from, err := conn.ReadFromUDPAddrPort(nil)
		if err != nil {
			return
		}
		s.mu.Lock()
		s.received[int(from.Port())] = node
		s.mu.Unlock()
	}
}

// connect sends one packet per source port from a client behind the router. Every call uses the
// same ports. It returns the node that received each packet.
func (s *service) connect(t *testing.T) map[int]lab.Host {
	t.Helper()
	s.mu.Lock()
	s.received = map[int]lab.Host{}
	s.mu.Unlock()
	var received map[int]lab.Host
	await(t, "all packets", func(context.Context) error {
		s.mu.Lock()
		received = maps.Clone(s.received)
		s.mu.Unlock()
		if len(received) == connections {
			return nil
		}
		err := s.lab.Inside(lab.Far, func() error { return sendFromOtherPorts(received) })
		return errors.Join(err, fmt.Errorf("the nodes have received %d", len(received)))
	})
	return received
}

func sendFromOtherPorts(received map[int]lab.Host) error {
	for port := firstPort; port < firstPort+connections; port++ {
		if received[port] != "" {
			continue
		}
		conn, err := net.ListenUDP("udp4", &net.UDPAddr{IP: lab.AddressesOf(lab.Far).V4.AsSlice(), Port: port})
		if err != nil {
			return err
		}
		_, err = conn.WriteToUDPAddrPort([]byte("hello"), serviceAddress)
		if err := errors.Join(err, conn.Close()); err != nil {
			return err
		}
	}
	return nil
}

// checkSpread checks that each node gets connections in proportion to its weight. The tolerance is
// 5 percent of all connections.
func checkSpread(t *testing.T, nodes map[int]lab.Host, weights []int) {
	t.Helper()
	counts := map[lab.Host]int{}
	for _, node := range nodes {
		counts[node]++
	}
	for i := range weights {
		got, want := counts[lab.NodeName(i+1)], int(share(weights, i)*connections)
		if difference := got - want; max(difference, -difference) > connections/20 {
			t.Errorf("with weights %v, %s got %d of %d connections, want about %d", weights, lab.NodeName(i+1), got, connections, want)
		}
	}
}

func countMoved(before, after map[int]lab.Host) (moved int) {
	for port, node := range before {
		if after[port] != node {
			moved++
		}
	}
	return moved
}

// startNodes starts a speaker on each node, with the objects on the page "Routers". Each speaker
// advertises the Service with its own weight.
func startNodes(t *testing.T, l *lab.Lab, weights []int) (speakers []*speaker) {
	t.Helper()
	for _, node := range l.NodeNames() {
		s, err := start[wanted, current](t, l, node, "speaker")
		must.Succeed(t, err)
		speakers = append(speakers, s)
	}
	setWeights(t, speakers, weights)
	return speakers
}

func setWeights(t *testing.T, speakers []*speaker, weights []int) {
	t.Helper()
	peer := documentedPeer(t)
	peer.BFD.DetectMultiplier = 100 // a busy machine must not end a session
	for i, s := range speakers {
		w := wanted{Sessions: []lb.Session{{Peer: peer}}, BFD: []lb.BFDSession{{Peer: peer.Address, Profile: *peer.BFD}}}
		for _, a := range []netip.Addr{service4, service6} {
			w.Sessions[0].Routes = append(w.Sessions[0].Routes, lb.Route{Prefix: netip.PrefixFrom(a, a.BitLen()), Attributes: lb.Attributes{Weight: weights[i]}})
		}
		_, err := s.ask(w)
		must.Succeed(t, err)
	}
}

// documentedPeer returns the peer that is configured on the page "Routers".
func documentedPeer(t *testing.T) lb.Peer {
	t.Helper()
	objects := config.Objects{BFDProfiles: make([]v1beta1.BFDProfile, 1), Peers: make([]v1beta2.BGPPeer, 1)}
	for document := range strings.SplitSeq(codeBlocks(t, "_index", "yaml")[0], "---\n") {
		switch {
		case strings.Contains(document, "\nkind: BFDProfile\n"):
			must.Succeed(t, yaml.UnmarshalStrict([]byte(document), &objects.BFDProfiles[0]))
		case strings.Contains(document, "\nkind: BGPPeer\n"):
			must.Succeed(t, yaml.UnmarshalStrict([]byte(document), &objects.Peers[0]))
		}
	}
	c, problems := config.Parse(objects)
	if len(problems) > 0 || len(c.Peers) != 1 || c.Peers[0].BFD == nil {
		t.Fatalf("configuration %+v, problems %v", c, problems)
	}
	return c.Peers[0]
}

// awaitMultipath waits until the router's kernel sends packets to all nodes, with shares in
// proportion to the weights.
func awaitMultipath(t *testing.T, l *lab.Lab, weights []int) {
	t.Helper()
	await(t, "the routes in the kernel", func(ctx context.Context) error {
		routes, err := router.KernelRoutes(ctx, l, lab.Router)
		for _, a := range []netip.Addr{service4, service6} {
			i := slices.IndexFunc(routes, func(r router.KernelRoute) bool { return r.Prefix.Addr() == a })
			if i < 0 || !hasShares(routes[i], weights) {
				return fmt.Errorf("the routes are %+v, want weights in the proportion %v, %w", routes, weights, err)
			}
		}
		return err
	})
}

// hasShares reports whether the next hops are the nodes, with these weights. FRR rounds the weights
// to whole percentages.
func hasShares(r router.KernelRoute, weights []int) bool {
	var got []int
	for i := range weights {
		own := lab.AddressesOf(lab.NodeName(i + 1))
		got = append(got, r.Weights[own.V4]+r.Weights[own.V6])
	}
	for i := range weights {
		if math.Abs(share(got, i)-share(weights, i)) > 0.02 {
			return false
		}
	}
	return len(r.NextHops) == len(weights)
}

func share(weights []int, i int) float64 {
	sum := 0
	for _, w := range weights {
		sum += w
	}
	return float64(weights[i]) / float64(max(sum, 1))
}
