//go:build e2e

package router_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

var (
	labName = flag.String("lab", "routers", "the lab's name")
	l       *lab.Lab
)

// TestMain creates a lab without a cluster. FRR runs on one router and peers with BIRD on the other
// router. Both are passive by default, so the tests configure FRR to connect.
func TestMain(m *testing.M) {
	herald.RunTestMain(func(ctx context.Context) (code int, err error) {
		defer func() { err = errors.Join(err, lab.Down(ctx, *labName)) }()
		if l, err = lab.Up(ctx, lab.Options{Name: *labName, Nodes: 2, NetworkOnly: true}); err != nil {
			return 0, err
		}
		return m.Run(), nil
	})
}

const (
	frrASN  = 64513
	birdASN = 4200000001
)

// frrConnects makes FRR connect to BIRD, and advertise routes of both address families.
const frrConnects = `
route-map attributes permit 10
 set community 64513:100 no-peer
 set large-community 64513:1:2
 set metric 77
exit
router bgp 64513
 no bgp network import-check
 no neighbor 192.168.10.3 passive
 neighbor 192.168.10.3 timers connect 1
 address-family ipv4 unicast
  network 10.98.0.1/32 route-map attributes
 exit-address-family
 address-family ipv6 unicast
  network fd98::1/128
 exit-address-family
exit
`

// birdAdvertises makes BIRD accept the session and advertise routes.
const birdAdvertises = `
protocol static offers4 { ipv4;
  route 10.99.0.1/32 blackhole { bgp_community.add((64512,100)); bgp_community.add((65535,65281)); bgp_large_community.add((1,2,3)); };
}
protocol static offers6 { ipv6; route fd99::1/128 blackhole; }
protocol bgp with_frr {
  local as 4200000001;
  neighbor 192.168.10.1 as 64513;
  passive on;
  bfd on;
  error wait time 1, 5;
  graceful restart on;
  ipv4 { import all; export filter { bgp_med = 55; accept; }; };
  ipv6 { import all; export all; };
}
`

func configs() (frr, bird router.Config) {
	frr = router.Config{ASN: frrASN, Extra: frrConnects, Neighbours: []router.Neighbour{{
		Address: lab.AddressesOf(lab.Router2).V4, ASN: birdASN, HoldTime: 9 * time.Second, DualStack: true,
		BFD: &router.BFD{Interval: 100 * time.Millisecond},
	}}}
	bird = router.Config{ASN: birdASN, Extra: birdAdvertises}
	return frr, bird
}

func TestSessionBetweenFRRAndBIRD(t *testing.T) {
	frr, bird := startBoth(t)

	t.Run("session in FRR", func(t *testing.T) {
		s := awaitSession(t, frr, lab.Router2)
		if s.ASN != birdASN || s.HoldTime != 9*time.Second || s.Keepalive != 3*time.Second || s.RouterID != lab.AddressesOf(lab.Router2).V4 || !s.Offers(router.GracefulRestart) {
			t.Errorf("got %+v", s)
		}
	})
	t.Run("session in BIRD", func(t *testing.T) {
		s := awaitSession(t, bird, lab.Router)
		if s.ASN != frrASN || s.HoldTime != 9*time.Second || s.RouterID != lab.AddressesOf(lab.Router).V4 {
			t.Errorf("got %+v", s)
		}
	})
	t.Run("routes in FRR", func(t *testing.T) {
		r := awaitRoute(t, frr, "10.99.0.1/32")
		check(t, "path", r.Path, []uint32{birdASN})
		check(t, "next hops", r.NextHops, []netip.Addr{lab.AddressesOf(lab.Router2).V4})
		check(t, "communities", r.Communities, []string{"64512:100", "65535:65281"})
		check(t, "large communities", r.LargeCommunities, []string{"1:2:3"})
		if r.MED == nil || *r.MED != 55 {
			t.Errorf("got %+v", r)
		}
		awaitRoute(t, frr, "fd99::1/128")
	})
	t.Run("routes in BIRD", func(t *testing.T) {
		r := awaitRoute(t, bird, "10.98.0.1/32")
		check(t, "path", r.Path, []uint32{frrASN})
		check(t, "next hops", r.NextHops, []netip.Addr{lab.AddressesOf(lab.Router).V4})
		check(t, "communities", r.Communities, []string{"64513:100", "65535:65284"})
		check(t, "large communities", r.LargeCommunities, []string{"64513:1:2"})
		if r.MED == nil || *r.MED != 77 {
			t.Errorf("got %+v", r)
		}
		awaitRoute(t, bird, "fd98::1/128")
	})
	t.Run("routes in the kernels", func(t *testing.T) {
		awaitKernel(t, lab.Router, "10.99.0.1/32", lab.Router2)
		awaitKernel(t, lab.Router, "fd99::1/128", lab.Router2)
		awaitKernel(t, lab.Router2, "10.98.0.1/32", lab.Router)
		awaitKernel(t, lab.Router2, "fd98::1/128", lab.Router)
	})
	t.Run("BFD", func(t *testing.T) {
		await(t, "BFD", func(ctx context.Context) error {
			for _, sessionsOf := range []func(context.Context) ([]router.BFDSession, error){frr.BFD, bird.BFD} {
				sessions, err := sessionsOf(ctx)
				if err != nil || len(sessions) != 1 || !sessions[0].Up {
					return fmt.Errorf("the sessions are %+v, %w", sessions, err)
				}
			}
			return nil
		})
	})
	t.Run("stopped router", func(t *testing.T) {
		watch, err := router.WatchKernelRoutes(l, lab.Router)
		must.Succeed(t, err)
		defer watch.Stop()
		stopped := time.Now()
		must.Succeed(t, bird.Stop(t.Context()))
		_, err = watch.Await(t.Context(), netip.MustParsePrefix("10.99.0.1/32"), true, stopped)
		must.Succeed(t, err)
		sessions, err := frr.Sessions(t.Context())
		must.Succeed(t, err)
		if s := router.SessionWith(sessions, lab.AddressesOf(lab.Router2).V4); s.Established || s.LastError == "" {
			t.Errorf("got %+v", s)
		}
	})
}

func TestConfigure(t *testing.T) {
	frr, bird := startBoth(t)
	awaitSession(t, frr, lab.Router2)
	f, b := configs()
	f.Neighbours[0].Password, f.Neighbours[0].HoldTime = "secret", 30*time.Second
	must.Succeed(t, frr.Configure(t.Context(), f))
	b.Extra = birdAdvertises[:len(birdAdvertises)-2] + "  password \"secret\";\n}\n"
	must.Succeed(t, bird.Configure(t.Context(), b))
	await(t, "the session with another hold time", func(ctx context.Context) error {
		sessions, err := frr.Sessions(ctx)
		if s := router.SessionWith(sessions, lab.AddressesOf(lab.Router2).V4); !s.Established || s.HoldTime != 30*time.Second {
			return fmt.Errorf("the session is %+v, %w", s, err)
		}
		return nil
	})
}

func TestInvalidConfigurationIsAnError(t *testing.T) {
	frr, bird := startBoth(t)
	invalid := router.Config{ASN: frrASN, Extra: "no sense\n"}
	for name, configure := range map[string]func(context.Context, router.Config) error{"FRR": frr.Configure, "BIRD": bird.Configure} {
		if err := configure(t.Context(), invalid); err == nil {
			t.Errorf("no error from %s", name)
		}
	}
}

func TestPeerEstablishesSessionWithBIRD(t *testing.T) {
	client := lab.AddressesOf(lab.Client).V4
	const asn = 64999
	open := router.Open{ASN: asn, HoldTime: 9 * time.Second, RouterID: client}
	peer, err := router.Listen(t.Context(), l, lab.Client, netip.AddrPortFrom(client, 179), router.SendingRoutes(open, 5000))
	must.Succeed(t, err)
	defer peer.Close()
	bird := router.NewBIRD(l, lab.Router2)
	must.Succeed(t, bird.Start(t.Context(), router.Config{ASN: birdASN, Extra: fmt.Sprintf(`
protocol static offers { ipv4; route 10.99.0.1/32 blackhole; }
protocol bgp calls { local as %d; neighbor %s as %d; connect delay time 1; ipv4 { import all; export where source = RTS_STATIC; }; }
`, uint32(birdASN), client, asn)}))
	defer func() { must.Succeed(t, bird.Stop(context.Background())) }()

	await(t, "5,000 routes", func(ctx context.Context) error {
		sessions, err := bird.Sessions(ctx)
		if s := router.SessionWith(sessions, client); s.Received != 5000 {
			return fmt.Errorf("BIRD has %d routes, %w", s.Received, err)
		}
		return nil
	})
	c := peer.Last()
	o, err := c.Open()
	must.Succeed(t, err)
	if o.ASN != birdASN || o.RouterID != lab.AddressesOf(lab.Router2).V4 || o.HoldTime != 240*time.Second {
		t.Errorf("BIRD sent the OPEN %+v", o)
	}
	await(t, "BIRD's route", func(context.Context) error {
		updates, err := c.Updates()
		if !slices.ContainsFunc(updates, func(u router.Update) bool {
			return slices.Equal(u.Announced, []netip.Prefix{netip.MustParsePrefix("10.99.0.1/32")})
		}) {
			return fmt.Errorf("the peer received the updates %v, %w", updates, err)
		}
		return nil
	})
	must.Succeed(t, bird.Stop(t.Context()))
	await(t, "BIRD's notification", func(context.Context) error {
		n, err := c.Notification()
		if err == nil && n.Code != router.Cease {
			err = fmt.Errorf("the notification is %+v", n)
		}
		return err
	})
}

func startBoth(t *testing.T) (*router.FRR, *router.BIRD) {
	t.Helper()
	frrConfig, birdConfig := configs()
	frr, bird := router.NewFRR(l, lab.Router), router.NewBIRD(l, lab.Router2)
	t.Cleanup(func() { must.Succeed(t, errors.Join(frr.Kill(), bird.Kill())) })
	must.Succeed(t, frr.Start(t.Context(), frrConfig))
	must.Succeed(t, bird.Start(t.Context(), birdConfig))
	return frr, bird
}

func awaitSession(t *testing.T, r interface {
	Sessions(context.Context) ([]router.Session, error)
}, with lab.Host,
) (s router.Session) {
	t.Helper()
	await(t, "a session with "+string(with), func(ctx context.Context) error {
		sessions, err := r.Sessions(ctx)
		if s = router.SessionWith(sessions, lab.AddressesOf(with).V4); !s.Established {
			return fmt.Errorf("the sessions are %+v, %w", sessions, err)
		}
		return nil
	})
	return s
}

// awaitRoute waits until a prefix has exactly one route, and that route is marked as best. A router
// lists a route before it selects the best path.
func awaitRoute(t *testing.T, r interface {
	Routes(context.Context) ([]router.Route, error)
}, prefix string,
) (route router.Route) {
	t.Helper()
	await(t, "a route to "+prefix, func(ctx context.Context) error {
		routes, err := r.Routes(ctx)
		found := router.RoutesTo(routes, netip.MustParsePrefix(prefix))
		if len(found) != 1 || !found[0].Best {
			return fmt.Errorf("the routes are %+v, %w", routes, err)
		}
		route = found[0]
		return nil
	})
	return route
}

func awaitKernel(t *testing.T, on lab.Host, prefix string, via lab.Host) {
	t.Helper()
	await(t, "the kernel's route to "+prefix, func(ctx context.Context) error {
		routes, err := router.KernelRoutes(ctx, l, on)
		for _, r := range routes {
			if r.Prefix == netip.MustParsePrefix(prefix) && slices.Equal(r.Hosts(l), []lab.Host{via}) {
				return nil
			}
		}
		return fmt.Errorf("the routes are %+v, %w", routes, err)
	})
}

func await(t *testing.T, what string, ask func(context.Context) error) {
	t.Helper()
	must.Succeed(t, herald.Await(t.Context(), what, ask))
}

func check[T comparable](t *testing.T, what string, got, want []T) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}
