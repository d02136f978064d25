package ipam_test

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

var (
	slash16 = pool("sixteen", "10.1.0.0-10.1.255.255")
	slash64 = pool("sixtyfour", "2001:db8::-2001:db8::ffff:ffff:ffff:ffff")
)

// sizes are the numbers of Services. The cost of one operation should not depend on the number of
// Services.
var sizes = []int{100, 1_000, 10_000}

func perSize(b *testing.B, bench func(b *testing.B, n int)) {
	for _, n := range sizes {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			b.ReportAllocs()
			bench(b, n)
		})
	}
}

// assignMany assigns n Services.
func assignMany(l *ipam.Allocator, n int, options ...serviceOption) []lb.Service {
	services := make([]lb.Service, n)
	for i := range services {
		services[i] = service(fmt.Sprintf("many/s%d", i), append(options, created(i))...)
		d := l.Assign(services[i])
		services[i].Addresses, services[i].Pool = d.Addresses, d.Pool
	}
	return services
}

func allocatorOf(p lb.Pool) *ipam.Allocator {
	l := ipam.NewAllocator()
	l.SetPools([]lb.Pool{p}, false)
	return l
}

// assignAndRelease assigns one more Service and releases it.
func assignAndRelease(b *testing.B, l *ipam.Allocator, options ...serviceOption) {
	b.Helper()
	one := service("one", options...)
	for b.Loop() {
		if d := l.Assign(one); len(d.Addresses) == 0 {
			b.Fatal(d.Message)
		}
		l.Release(one.Key)
	}
}

func BenchmarkAssignOneMoreInIPv4Slash16(b *testing.B) {
	perSize(b, func(b *testing.B, n int) {
		l := allocatorOf(slash16)
		assignMany(l, n)
		assignAndRelease(b, l)
	})
}

func BenchmarkAssignOneMoreInIPv6Slash64(b *testing.B) {
	perSize(b, func(b *testing.B, n int) {
		l := allocatorOf(slash64)
		assignMany(l, n, ipv6())
		assignAndRelease(b, l, ipv6())
	})
}

func BenchmarkAssignOneMoreDualStack(b *testing.B) {
	perSize(b, func(b *testing.B, n int) {
		both := slash16
		both.Ranges = append(both.Ranges[:1:1], slash64.Ranges...)
		l := allocatorOf(both)
		assignMany(l, n, dual(lb.RequireDualStack))
		assignAndRelease(b, l, dual(lb.RequireDualStack))
	})
}

// One address in a thousand is free.
func BenchmarkAssignInAlmostFullPool(b *testing.B) {
	l := allocatorOf(slash16)
	assignMany(l, 1<<16)
	for i := 500; i < 1<<16; i += 1000 {
		l.Release(key(fmt.Sprintf("many/s%d", i)))
	}
	b.ReportAllocs()
	assignAndRelease(b, l)
}

// All Services have the same sharing key and the same port.
func BenchmarkAssignOneMoreWithSharingKey(b *testing.B) {
	perSize(b, func(b *testing.B, n int) {
		l := allocatorOf(slash16)
		assignMany(l, n, shares("k", "TCP/443"))
		assignAndRelease(b, l, shares("k", "TCP/443"))
	})
}

func BenchmarkAssignUnchanged(b *testing.B) {
	perSize(b, func(b *testing.B, n int) {
		l := allocatorOf(slash16)
		services := assignMany(l, n)
		for i := 0; b.Loop(); i++ {
			l.Assign(services[i%n])
		}
	})
}

// In each round, a Service releases its address and becomes a waiting Service. The oldest waiting
// Service gets the address.
func BenchmarkReleaseToWaiting(b *testing.B) {
	perSize(b, func(b *testing.B, n int) { handOver(b, n) })
}

// All waiting Services have different needs, which is the worst case.
func BenchmarkReleaseToWaitingWithManyKeys(b *testing.B) {
	perSize(b, func(b *testing.B, n int) {
		handOver(b, n, func(s *lb.Service) { s.Request.SharingKey = s.Key.String() })
	})
}

func handOver(b *testing.B, waiting int, options ...serviceOption) {
	b.Helper()
	l := allocatorOf(pool("one", "192.0.2.1"))
	services := assignMany(l, waiting+1, options...)
	for i := 0; b.Loop(); i++ {
		next := services[i%len(services)]
		next.Addresses = nil
		l.Release(next.Key)
		if keys := l.NewlyAssigned(); len(keys) != 1 {
			b.Fatalf("newly assigned: %v", keys)
		}
		next.Created = next.Created.AddDate(i+1, 0, 0)
		l.Assign(next)
	}
}

func BenchmarkAssignWithoutFreeAddress(b *testing.B) {
	perSize(b, func(b *testing.B, n int) {
		l := allocatorOf(pool("one", "192.0.2.1"))
		assignMany(l, n)
		late := service("late", created(n))
		for b.Loop() {
			l.Assign(late)
		}
	})
}

// Many Services wait for an address from a full pool, while the measured Service uses another pool.
func BenchmarkAssignWhileManyWaitForAnotherPool(b *testing.B) {
	perSize(b, func(b *testing.B, n int) {
		l := ipam.NewAllocator()
		l.SetPools([]lb.Pool{pool("full", "192.0.2.1"), slash16}, false)
		assignMany(l, n, requestsPool("full"))
		assignAndRelease(b, l, requestsPool("sixteen"))
	})
}

func BenchmarkRestart(b *testing.B) {
	perSize(b, func(b *testing.B, n int) {
		services := assignMany(allocatorOf(slash16), n)
		for b.Loop() {
			l := allocatorOf(slash16)
			l.Restore(services)
			for _, svc := range services {
				if d := l.Assign(svc); d.Reason != lb.IPKept {
					b.Fatal(d.Message)
				}
			}
		}
		b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(n), "ns/service")
	})
}

func BenchmarkChangeOfPools(b *testing.B) {
	perSize(b, func(b *testing.B, n int) {
		l := allocatorOf(slash16)
		services := assignMany(l, n)
		other := pool("other", "192.0.2.1")
		for i := 0; b.Loop(); i++ {
			l.SetPools([]lb.Pool{slash16, other}[:1+i%2], false)
			for _, svc := range services {
				l.Assign(svc)
			}
		}
		b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(n), "ns/service")
	})
}

func BenchmarkUsage(b *testing.B) {
	var many []lb.Pool
	for i := range 100 {
		first := netip.AddrFrom4([4]byte{10, 2, byte(i), 0})
		last := netip.AddrFrom4([4]byte{10, 2, byte(i), 255})
		many = append(many, lb.Pool{Name: lb.PoolName(fmt.Sprint(i)), Ranges: []lb.Range{{First: first, Last: last}}})
	}
	l := ipam.NewAllocator()
	l.SetPools(many, false)
	b.ReportAllocs()
	for b.Loop() {
		l.Usage()
	}
}
