//go:build e2e

package bgp

import (
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

func TestFRRKeepsRoutesDuringGracefulRestart(t *testing.T) {
	f := startFRR(t, ` neighbor 192.0.2.1 remote-as 64500
 bgp graceful-restart
`)
	p := routerPeer("192.0.2.2")
	p.GracefulRestart, p.RestartTime = true, time.Minute
	s, stop := start(t, lb.Session{Peer: p, Routes: []lb.Route{plain4, rich4}})
	awaitState(t, s, "tor", established(2))
	f.await("show bgp ipv4 unicast", "198.51.100.1/32", "198.51.100.2/32")
	stop()
	f.await("show bgp ipv4 unicast", "S>", "198.51.100.1/32", "198.51.100.2/32")

	restarted, _ := start(t, lb.Session{Peer: p, Routes: []lb.Route{rich4}})
	awaitState(t, restarted, "tor", established(1))
	await(t, "the router to delete the stale route", func() bool {
		table := f.vtysh("show bgp ipv4 unicast")
		return !strings.Contains(table, "198.51.100.1/32") && strings.Contains(table, "198.51.100.2/32") && !strings.Contains(table, "S>")
	})
}

// A node that shuts down does not come back soon, so the router must not keep its routes.
func TestFRRRemovesRoutesWhenTheNodeShutsDown(t *testing.T) {
	f := startFRR(t, " neighbor 192.0.2.1 remote-as 64500\n bgp graceful-restart\n")
	p := routerPeer("192.0.2.2")
	p.GracefulRestart, p.RestartTime = true, time.Minute
	s := newSpeaker(t)
	s.nodeStops = func() bool { return true }
	s.Set([]lb.Session{{Peer: p, Routes: []lb.Route{plain4}}})
	stop := run(t, s)
	awaitState(t, s, "tor", established(1))
	f.await("show bgp ipv4 unicast", "198.51.100.1/32")
	stop()
	f.await("show bgp ipv4 unicast", "No BGP prefixes displayed")
}

func TestFRRKeepsRoutesWhenThePeerChanges(t *testing.T) {
	f := startFRR(t, " neighbor 192.0.2.1 remote-as 64500\n bgp graceful-restart\n")
	p := routerPeer("192.0.2.2")
	p.GracefulRestart, p.RestartTime = true, time.Minute
	s, _ := start(t, lb.Session{Peer: p, Routes: []lb.Route{plain4}})
	awaitState(t, s, "tor", established(1))
	f.await("show bgp ipv4 unicast", "198.51.100.1/32")
	p.Password = "wrong" // the new session cannot connect
	s.Set([]lb.Session{{Peer: p, Routes: []lb.Route{plain4}}})
	f.await("show bgp ipv4 unicast", "S>", "198.51.100.1/32")
}

// RFC 8538: the router keeps the routes when the hold timer expires, and removes them after a hard
// reset.
func TestFRRKeepsRoutesAfterANotification(t *testing.T) {
	f := startFRR(t, " neighbor 192.0.2.1 remote-as 64500\n bgp graceful-restart\n bgp graceful-restart notification\n")
	addSwitch(t)
	p := routerPeer("192.0.2.2")
	p.GracefulRestart, p.RestartTime, p.RestartNotification, p.HoldTime = true, time.Hour, true, 3*time.Second
	s, _ := start(t, lb.Session{Peer: p, Routes: []lb.Route{plain4}})
	awaitState(t, s, "tor", established(1))
	f.await("show bgp ipv4 unicast", "198.51.100.1/32")
	configureLink(t, "link set lan1 down")
	f.await("show bgp ipv4 unicast", "S>", "198.51.100.1/32")
	configureLink(t, "link set lan1 up")
	f.await("show bgp ipv4 unicast", "*> 198.51.100.1/32")
	s.Set(nil)
	f.await("show bgp ipv4 unicast", "No BGP prefixes displayed")
}

// RFC 8538 is off by default, because it would make the router keep the routes of a dead node for
// the whole restart time.
func TestFRRRemovesTheRoutesOfADeadNodeAfterTheHoldTime(t *testing.T) {
	f := startFRR(t, " neighbor 192.0.2.1 remote-as 64500\n bgp graceful-restart\n bgp graceful-restart notification\n")
	addSwitch(t)
	p := routerPeer("192.0.2.2")
	p.GracefulRestart, p.RestartTime, p.HoldTime = true, time.Hour, 3*time.Second
	s, _ := start(t, lb.Session{Peer: p, Routes: []lb.Route{plain4}})
	awaitState(t, s, "tor", established(1))
	f.await("show bgp ipv4 unicast", "198.51.100.1/32")
	configureLink(t, "link set lan1 down")
	f.await("show bgp ipv4 unicast", "No BGP prefixes displayed")
}

func TestBIRDKeepsRoutesDuringGracefulRestart(t *testing.T) {
	b := startBIRD(t, `
protocol bgp node { local 2001:db8::2 as 64512; neighbor 2001:db8::1 as 64512; password "secret"; ipv6 { import all; }; ipv4 { import all; extended next hop on; }; }
`)
	p := routerPeer("2001:db8::2")
	p.Password, p.GracefulRestart, p.RestartTime, p.MyASN, p.DualStack = "secret", true, time.Minute, 64512, true
	s, stop := start(t, lb.Session{Peer: p, Routes: []lb.Route{plain4, rich6}})
	awaitState(t, s, "tor", established(2))
	b.await("show route all 2001:db8:100::2/128", "BGP.local_pref: 300", "BGP.next_hop: 2001:db8::1")
	stop()
	b.await("show protocols", "node")
	b.await("show route", "198.51.100.1/32", "2001:db8:100::2/128")
	restarted, _ := start(t, lb.Session{Peer: p, Routes: []lb.Route{rich6}})
	awaitState(t, restarted, "tor", established(1))
	await(t, "the router to delete the stale route", func() bool {
		table := b.birdc("show route")
		return !strings.Contains(table, "198.51.100.1/32") && strings.Contains(table, "2001:db8:100::2/128")
	})
}
