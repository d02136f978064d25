package bgp

import (
	"context"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

func TestSessionFollowsItsLink(t *testing.T) {
	addresses := prefixes("192.0.2.1/24")
	up := []interfaceAddresses{{name: "lan0", index: 2, running: true, prefixes: addresses}}
	for _, bfd := range []*lb.BFDProfile{nil, {}} {
		synctest.Test(t, func(t *testing.T) {
			var links atomic.Pointer[[]interfaceAddresses]
			links.Store(&up)
			r := &pipeRouter{open: routerOpen}
			s, peer := newPipeSpeaker(t, func(ctx context.Context, p lb.Peer, router netip.AddrPort) (net.Conn, error) {
				if l := *links.Load(); len(l) == 0 || !l[0].running || len(l[0].prefixes) == len(l[0].unstable) {
					return nil, syscall.EHOSTUNREACH
				}
				return r.dial(ctx, p, router)
			})
			s.kernel.interfaces = func() ([]interfaceAddresses, error) { return *links.Load(), nil }
			peer.BFD, peer.ConnectTime = bfd, time.Hour
			s.Set([]lb.Session{{Peer: peer}})
			run(t, s)
			for _, step := range []struct {
				name        string
				links       []interfaceAddresses
				established bool
			}{
				{"the link is up", up, true},
				{"no carrier", []interfaceAddresses{{name: "lan0", index: 2, prefixes: addresses}}, false},
				{"carrier, but the address is not usable yet", []interfaceAddresses{
					{name: "lan0", index: 2, running: true, prefixes: addresses, unstable: []netip.Addr{addresses[0].Addr()}},
				}, false},
				{"the address is usable", up, true},
				{"the link was deleted", nil, false},
				{"a new link without an address", []interfaceAddresses{{name: "lan0", index: 3, running: true}}, false},
				{"the new link has an address", []interfaceAddresses{{name: "lan0", index: 3, running: true, prefixes: addresses}}, true},
				{"the link was replaced between two checks", up, true},
			} {
				links.Store(&step.links)
				if err := s.checkLinks(); err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				if st := s.States()[0]; (st.Status == lb.Established) != step.established {
					t.Errorf("%s: the state is %+v", step.name, st)
				}
				if bfd != nil && !step.established {
					s.PathDown("tor", "Control Detection Time Expired")
				}
				time.Sleep(time.Second)
			}
			if len(r.connectedAt()) != 4 {
				t.Errorf("%d connections, want 4", len(r.connectedAt()))
			}
		})
	}
}

// A packet that is sent while the link is down reaches the router much later, when the kernel
// retransmits the packet. So the speaker sends nothing during the outage, and closes the old
// connection when the link is back.
func TestConnectionIsClosedWhenItsLinkIsBack(t *testing.T) {
	up := []interfaceAddresses{{name: "lan0", index: 2, running: true, prefixes: prefixes("192.0.2.1/24")}}
	for name, down := range map[string][]interfaceAddresses{
		"no carrier":                  {{name: "lan0", index: 2, prefixes: prefixes("192.0.2.1/24")}},
		"set down, without addresses": {{name: "lan0", index: 2}}, // the kernel removes IPv6 addresses
		"deleted":                     nil,
	} {
		synctest.Test(t, func(t *testing.T) {
			var links atomic.Pointer[[]interfaceAddresses]
			links.Store(&up)
			r := &pipeRouter{open: routerOpen}
			s, peer := newPipeSpeaker(t, func(ctx context.Context, p lb.Peer, router netip.AddrPort) (net.Conn, error) {
				if links.Load() != &up {
					return nil, syscall.EHOSTUNREACH
				}
				return r.dial(ctx, p, router)
			})
			s.kernel.interfaces = func() ([]interfaceAddresses, error) { return *links.Load(), nil }
			s.Set([]lb.Session{{Peer: peer}})
			run(t, s)
			synctest.Wait()
			for _, now := range []*[]interfaceAddresses{&down, &up} {
				links.Store(now)
				if err := s.checkLinks(); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Minute)
				synctest.Wait()
				r.mu.Lock()
				if r.current != 1 || r.most != 1 || len(r.connected) == 2 != (now == &up) {
					t.Errorf("%s: with the links %+v, %d open connections, at most %d at the same time, %d in total", name, *now, r.current, r.most, len(r.connected))
				}
				r.mu.Unlock()
			}
		})
	}
}

// The session's local address is the next hop: routers send the traffic of Services to it.
func TestSessionEndsWhenItsAddressIsRemoved(t *testing.T) {
	lan := func(addresses ...string) interfaceAddresses {
		return interfaceAddresses{name: "lan0", index: 2, running: true, prefixes: prefixes(addresses...)}
	}
	bridge := interfaceAddresses{name: "br0", index: 3, running: true, prefixes: prefixes("192.0.2.1/24")}
	for _, internal := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var links atomic.Pointer[[]interfaceAddresses]
			r := &pipeRouter{open: routerOpen}
			s, peer := newPipeSpeaker(t, r.dial)
			if internal {
				peer.MyASN = peer.ASN
			}
			s.kernel.interfaces = func() ([]interfaceAddresses, error) { return *links.Load(), nil }
			links.Store(&[]interfaceAddresses{lan("192.0.2.1/24")})
			s.Set([]lb.Session{{Peer: peer}})
			run(t, s)
			synctest.Wait()
			for _, step := range []struct {
				name  string
				links []interfaceAddresses
				after time.Duration
				want  string
			}{
				{"the address begins to move to a bridge", []interfaceAddresses{lan()}, addressMoveTime / 2, ""},
				{"the address has moved", []interfaceAddresses{lan(), bridge}, time.Hour, ""},
				{"the address was replaced", []interfaceAddresses{lan(), lan("192.0.2.9/24")}, addressMoveTime, "the address 192.0.2.1 was removed from this node"},
			} {
				links.Store(&step.links)
				if err := s.checkLinks(); err != nil {
					t.Fatal(err)
				}
				time.Sleep(step.after)
				synctest.Wait()
				if st := s.States()[0]; st.LastError != step.want || len(r.connectedAt()) != 1 {
					t.Errorf("internal router: %t; %s: %d connections, and the state is %+v", internal, step.name, len(r.connectedAt()), st)
				}
			}
		})
	}
}

func TestStrictSessionDoesNotWaitForBFDAgainAfterAChangeOfItsLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var accept atomic.Bool
		r := &pipeRouter{open: routerOpen}
		s, peer := newPipeSpeaker(t, func(ctx context.Context, p lb.Peer, router netip.AddrPort) (net.Conn, error) {
			if !accept.Load() {
				return nil, syscall.ECONNREFUSED
			}
			return r.dial(ctx, p, router)
		})
		var index atomic.Int32
		s.kernel.interfaces = func() ([]interfaceAddresses, error) {
			return []interfaceAddresses{{name: "lan0", index: int(index.Add(1)), running: true, prefixes: prefixes("192.0.2.1/24")}}, nil
		}
		peer.BFD, peer.BFDStrict = &lb.BFDProfile{}, true
		s.Set([]lb.Session{{Peer: peer}})
		run(t, s)
		s.PathUp("tor")
		time.Sleep(time.Second)
		accept.Store(true)
		if err := s.checkLinks(); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if st := s.States()[0]; st.Status != lb.Established {
			t.Errorf("the state is %+v", st)
		}
	})
}

func TestLossOfALink(t *testing.T) {
	lan := interfaceAddresses{name: "lan0", index: 2, running: true, prefixes: prefixes("192.0.2.1/24")}
	other := interfaceAddresses{name: "lan1", index: 3, running: true, prefixes: prefixes("192.0.2.9/24")}
	down, second := lan, lan
	down.running, second.index = false, 4
	external := lb.Peer{ASNumbers: lb.ASNumbers{MyASN: 64500, ASN: 64512}, Remote: lb.Remote{Address: netip.MustParseAddr("192.0.2.2")}}
	with := func(change func(*lb.Peer)) lb.Peer {
		p := external
		change(&p)
		return p
	}
	const isDown = "the link is down: lan0"
	onLink, distant := netip.MustParseAddr("203.0.113.1"), netip.MustParseAddr("203.0.113.2")
	k := kernel{pathTo: func(_ lb.Peer, router netip.Addr) (path, error) {
		if router == distant {
			return path{link: lan.index, gateway: netip.MustParseAddr("192.0.2.254")}, nil
		}
		return path{link: lan.index}, nil
	}}
	for _, c := range []struct {
		name  string
		peer  lb.Peer
		links []interfaceAddresses
		want  string
	}{
		{"no change", external, []interfaceAddresses{lan, other}, ""},
		{"external router", external, []interfaceAddresses{down, other}, isDown},
		{"an unused link to the same network is deleted", external, []interfaceAddresses{lan}, ""},
		{"router with ttlSecurity", with(func(p *lb.Peer) { p.TTLSecurity = true }), []interfaceAddresses{down}, isDown},
		{"unnumbered session", with(func(p *lb.Peer) { p.Address, p.Interface = netip.Addr{}, "lan0" }), []interfaceAddresses{down}, isDown},
		{"router that may be several hops away", with(func(p *lb.Peer) { p.MultiHop = true }), []interfaceAddresses{down}, ""},
		{"internal router in the same network", with(func(p *lb.Peer) { p.ASN = p.MyASN }), []interfaceAddresses{down}, isDown},
		{"internal router in another network", with(func(p *lb.Peer) { p.ASN, p.Address = p.MyASN, distant }), []interfaceAddresses{down}, ""},
		{"the route to the router has no gateway", with(func(p *lb.Peer) { p.Address = onLink }), []interfaceAddresses{down, other}, isDown},
		{"a link that was replaced", external, []interfaceAddresses{second}, isDown},
	} {
		last := attempt{links: k.linksTo(c.peer, []interfaceAddresses{lan, other}), local: netip.MustParseAddr("192.0.2.1")}
		got := ""
		if err := last.lost(c.peer, c.links); err != nil {
			got = err.text
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

// Any process may subscribe to the kernel's link changes, so this test needs no privileges.
func TestKernelReportsLinkChanges(t *testing.T) {
	s := newSpeaker(t)
	checked := make(chan struct{}, 1)
	s.kernel.interfaces = func() ([]interfaceAddresses, error) {
		select {
		case checked <- struct{}{}:
		default: // do not block: the links of the test machine may change at any time
		}
		return nil, nil
	}
	stop := run(t, s)
	<-checked // the subscription works
	stop()
}

func TestReasonOfASessionWithoutLink(t *testing.T) {
	s := speakerOn(interfaceAddresses{name: "lan0", prefixes: prefixes("192.0.2.1/24")})
	s.kernel.dial = func(context.Context, lb.Peer, netip.AddrPort) (net.Conn, error) { return nil, syscall.ETIMEDOUT }
	session := newSession(s, lb.Session{Peer: lb.Peer{ASNumbers: lb.ASNumbers{MyASN: 64500, ASN: 64512}, Remote: lb.Remote{Address: netip.MustParseAddr("192.0.2.2")}}})
	if err := newConnector(session).connect(); err.reason != lb.NoRoute || !strings.Contains(err.text, "lan0") {
		t.Errorf("%s %q", err.reason, err.text)
	}
}

func TestSessionWithADistantRouterFollowsTheRoute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var current atomic.Pointer[path]
		current.Store(&path{})
		r := &pipeRouter{open: routerOpen}
		s, peer := newPipeSpeaker(t, func(ctx context.Context, p lb.Peer, router netip.AddrPort) (net.Conn, error) {
			if *current.Load() == (path{}) {
				return nil, syscall.EHOSTUNREACH
			}
			return r.dial(ctx, p, router)
		})
		s.kernel.pathTo = func(lb.Peer, netip.Addr) (path, error) { return *current.Load(), nil }
		peer.MultiHop, peer.ConnectTime = true, time.Hour
		s.Set([]lb.Session{{Peer: peer}})
		run(t, s)
		time.Sleep(time.Minute)
		current.Store(&path{link: 2, gateway: netip.MustParseAddr("192.0.2.254")})
		time.Sleep(routeCheckInterval)
		synctest.Wait()
		before := s.States()[0]
		if before.Status != lb.Established {
			t.Errorf("after a route to the router has appeared, the state is %+v", before)
		}
		current.Store(&path{link: 2, gateway: netip.MustParseAddr("192.0.2.253")})
		time.Sleep(time.Minute)
		synctest.Wait()
		after := s.States()[0]
		if sent := after.Messages.KeepalivesSent - before.Messages.KeepalivesSent; sent != 1 || after.Since != before.Since {
			t.Errorf("after the route to the router has changed, the node has sent %d messages, and the state is %+v", sent, after)
		}
	})
}
