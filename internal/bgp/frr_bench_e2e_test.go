//go:build e2e

package bgp

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// BenchmarkFRRTenThousandRoutes measures the time until FRR has all routes over two sessions, the
// time until FRR has a new community on every route, and the memory of this process.
func BenchmarkFRRTenThousandRoutes(b *testing.B) {
	for b.Loop() {
		f := startFRR(b, ` neighbor 192.0.2.1 remote-as 64500
 neighbor 2001:db8::1 remote-as 64500
 address-family ipv4 unicast
  neighbor 2001:db8::1 activate
`)
		overIPv4, overIPv6 := routerPeer("192.0.2.2"), routerPeer("2001:db8::2")
		overIPv6.Name, overIPv6.DualStack = "tor6", true
		sessions := func(routes []lb.Route) []lb.Session {
			return []lb.Session{{Peer: overIPv4, Routes: routes}, {Peer: overIPv6, Routes: routes}}
		}
		memoryBefore := memory()
		s, stop := start(b, sessions(nil)...)
		awaitState(b, s, "tor", established(0))
		awaitState(b, s, "tor6", established(0))

		before := s.States()
		start := time.Now()
		s.Set(sessions(tenThousandRoutes(lb.Attributes{})))
		await(b, "all routes from both sessions", func() bool {
			return strings.Count(f.vtysh("show bgp ipv4 unicast summary json"), `"pfxRcd":10000`) == 2
		})
		b.ReportMetric(float64(time.Since(start).Milliseconds()), "ms-until-all")
		b.ReportMetric(float64(int64(memory()-memoryBefore))/(1<<20), "MiB-more")
		b.ReportMetric(memoryFromSystem(), "MiB-from-system")

		start = time.Now()
		s.Set(sessions(tenThousandRoutes(lb.Attributes{Communities: []lb.Community{64500<<16 | 1}})))
		await(b, "the community on all routes", func() bool {
			return strings.Count(f.vtysh("show bgp ipv4 unicast community 64500:1"), "198.18.") == 10000
		})
		b.ReportMetric(float64(time.Since(start).Milliseconds()), "ms-community")
		if now := s.States(); now[0].Since != before[0].Since || now[1].Since != before[1].Since {
			b.Error("a session was reset")
		}
		stop()
		f.stop()
	}
}

// memory returns the bytes in use for heap and stacks.
func memory() uint64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc + m.StackInuse
}

func memoryFromSystem() float64 {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.Sys) / (1 << 20)
}
