package gobgp

import (
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"testing"
	"time"

	"github.com/osrg/gobgp/v4/api"
	"github.com/osrg/gobgp/v4/pkg/server"

	"github.com/herald-lb/herald/e2e/lab/router"
	"github.com/herald-lb/herald/internal/lb"
)

// implementations are the BGP implementations that the benchmarks compare. The package comment of
// internal/bgp has the results. Each establish function opens a session with every router, and
// returns a function that counts the UPDATEs received.
var implementations = []struct {
	name      string
	establish func(b *testing.B, routers []netip.AddrPort) (updatesReceived func() uint64)
}{
	{"Herald", establishWithHerald},
	{"one GoBGP server", establishWithOneServer},
	{"a GoBGP server for each session", establishWithServerEach},
}

func establishWithHerald(b *testing.B, routers []netip.AddrPort) func() uint64 {
	var sessions []lb.Session
	for i, r := range routers {
		sessions = append(sessions, lb.Session{Peer: lb.Peer{
			Name: lb.PeerName(fmt.Sprint(i)), ASNumbers: lb.ASNumbers{MyASN: speakerASN, ASN: routerASN},
			Remote: lb.Remote{Address: r.Addr(), Port: r.Port()}, Timers: lb.Timers{HoldTime: 90 * time.Second},
		}})
	}
	s := startSpeaker(b, sessions...)
	for _, session := range sessions {
		awaitState(b, s, session.Peer.Name, established(0))
	}
	return func() uint64 { return s.States()[0].Messages.UpdatesReceived }
}

func establishWithOneServer(b *testing.B, routers []netip.AddrPort) func() uint64 {
	return awaitServers(b, []*server.BgpServer{startClient(b, routers)}, len(routers))
}

func establishWithServerEach(b *testing.B, routers []netip.AddrPort) func() uint64 {
	var servers []*server.BgpServer
	for _, r := range routers {
		servers = append(servers, startClient(b, []netip.AddrPort{r}))
	}
	return awaitServers(b, servers, len(routers))
}

// startClient starts a GoBGP server that connects to the routers.
func startClient(b *testing.B, routers []netip.AddrPort) *server.BgpServer {
	var neighbors []*api.Peer
	for _, r := range routers {
		n := neighbor(r.Addr().String(), routerASN)
		n.Transport = &api.Transport{RemotePort: uint32(r.Port())}
		n.Timers.Config = &api.TimersConfig{HoldTime: 90, KeepaliveInterval: 30}
		neighbors = append(neighbors, n)
	}
	return startServer(b, &api.Global{Asn: speakerASN, RouterId: "192.0.2.99", ListenPort: -1}, neighbors...)
}

func awaitServers(b *testing.B, servers []*server.BgpServer, sessions int) (updatesReceived func() uint64) {
	sum := func(value func(*api.Peer) uint64) (sum uint64) {
		for _, s := range servers {
			sum += sumOfPeers(b, s, value)
		}
		return sum
	}
	await(b, "all sessions", func() bool {
		return sum(func(p *api.Peer) uint64 {
			if p.State.SessionState == api.PeerState_SESSION_STATE_ESTABLISHED {
				return 1
			}
			return 0
		}) == uint64(sessions)
	})
	return func() uint64 { return sum(func(p *api.Peer) uint64 { return p.State.Messages.Received.Update }) }
}

// serve starts a scripted router on a loopback address.
func serve(b *testing.B, address string, script router.Script) netip.AddrPort {
	b.Helper()
	listener, err := net.Listen("tcp", net.JoinHostPort(address, "0"))
	if err != nil {
		b.Fatal(err)
	}
	p := router.Serve(listener, script)
	b.Cleanup(p.Close)
	return listener.Addr().(*net.TCPAddr).AddrPort()
}

var routerOpen = router.Open{ASN: routerASN, HoldTime: 90 * time.Second, RouterID: netip.MustParseAddr("192.0.2.1")}

// memory returns the bytes that the process uses for heap and stacks.
func memory() uint64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc + m.StackInuse
}

// BenchmarkIdleSession measures the cost of a session without routes. The scripted routers cost the
// same in each case.
func BenchmarkIdleSession(b *testing.B) {
	const sessions = 50
	for _, implementation := range implementations {
		b.Run(implementation.name, func(b *testing.B) {
			for b.Loop() {
				var routers []netip.AddrPort
				for i := range sessions {
					address := serve(b, fmt.Sprintf("127.0.1.%d", i+1), router.WellBehaved(routerOpen))
					routers = append(routers, address)
				}
				before, goroutines, start := memory(), runtime.NumGoroutine(), time.Now()
				implementation.establish(b, routers)
				took := time.Since(start)
				b.ReportMetric(float64(int64(memory()-before))/sessions/1024, "KiB/session")
				b.ReportMetric(float64(runtime.NumGoroutine()-goroutines)/sessions, "goroutines/session")
				b.ReportMetric(float64(took.Milliseconds()), "ms-until-all-established")
			}
		})
	}
}

// BenchmarkMillionRoutesReceived measures the cost of receiving a full table from a router.
func BenchmarkMillionRoutesReceived(b *testing.B) {
	const routes, perUpdate = 1_000_000, 1000
	for _, implementation := range implementations[:2] { // with one session, both GoBGP variants are the same
		b.Run(implementation.name, func(b *testing.B) {
			for b.Loop() {
				address := serve(b, "127.0.1.1", router.SendingRoutes(routerOpen, routes))
				before, start := memory(), time.Now()
				updatesReceived := implementation.establish(b, []netip.AddrPort{address})
				for updatesReceived() < routes/perUpdate {
					time.Sleep(10 * time.Millisecond)
				}
				b.ReportMetric(float64(time.Since(start).Milliseconds()), "ms")
				b.ReportMetric(float64(int64(memory()-before))/(1<<20), "MiB")
			}
		})
	}
}

// tenThousandRoutes returns host routes with the same attributes.
func tenThousandRoutes(a lb.Attributes) []lb.Route {
	var routes []lb.Route
	for i := range 10000 {
		routes = append(routes, lb.Route{Prefix: netip.PrefixFrom(netip.AddrFrom4([4]byte{198, 18, byte(i >> 8), byte(i)}), 32), Attributes: a})
	}
	return routes
}

// BenchmarkTenThousandRoutes measures the time until two routers have all routes, and the time
// until both have received a new community for each route.
func BenchmarkTenThousandRoutes(b *testing.B) {
	for b.Loop() {
		routers := []*testRouter{
			startRouter(b, "127.0.0.2", routerASN, neighbor("127.0.0.1", speakerASN)),
			startRouter(b, "127.0.0.3", routerASN+1, neighbor("127.0.0.1", speakerASN)),
		}
		sessions := func(routes []lb.Route) (all []lb.Session) {
			for i, r := range routers {
				all = append(all, lb.Session{Peer: r.peer(lb.PeerName(fmt.Sprint(i))), Routes: routes})
			}
			return all
		}
		s := startSpeaker(b, sessions(nil)...)
		for _, session := range sessions(nil) {
			awaitState(b, s, session.Peer.Name, established(0))
		}
		start := time.Now()
		s.Set(sessions(tenThousandRoutes(lb.Attributes{})))
		for _, r := range routers {
			await(b, "all routes at the router", func() bool { return r.prefixes() == 10000 })
		}
		b.ReportMetric(float64(time.Since(start).Milliseconds()), "ms-until-all")

		before := s.States()
		start = time.Now()
		s.Set(sessions(tenThousandRoutes(lb.Attributes{Communities: []lb.Community{1}})))
		for i, r := range routers {
			await(b, "the community at the router", func() bool {
				sent := s.States()[i].Messages.UpdatesSent
				return sent > before[i].Messages.UpdatesSent && r.updatesReceived() == sent
			})
			if s.States()[i].Since != before[i].Since {
				b.Error("the session was reset")
			}
		}
		b.ReportMetric(float64(time.Since(start).Milliseconds()), "ms-community")
	}
}
