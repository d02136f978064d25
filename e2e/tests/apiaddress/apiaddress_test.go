//go:build e2e

package apiaddress

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/probe"
	"github.com/herald-lb/herald/e2e/lab"
)

func TestTheAddressFollowsTheAPIServers(t *testing.T) {
	bothFamilies(t, func(t *testing.T, address netip.Addr) {
		s := newSite(t, address)
		first, second, third := s.nodes[0], s.nodes[1], s.nodes[2]

		// The first node owns the address before any API server runs.
		s.startMember(first, secret)
		s.awaitOwner(herald.Only(first))

		s.startAPIServer(second)
		s.startMember(second, secret)
		s.startMember(third, secret)
		s.awaitOwner(herald.Only(second))
		for _, host := range append(s.nodes, lab.Far) {
			s.await(host, "/", string(second))
			s.await(host, "/client-ip", herald.NodeAddress(host, address).String())
		}
		if addresses := s.run(second, "ip", "address"); strings.Contains(addresses, address.String()+"/") {
			t.Errorf("an interface of the owner has the address:\n%s", addresses)
		}

		s.startAPIServer(third)
		s.servers[second].Close()
		s.awaitOwner(herald.Only(third))

		s.startAPIServer(first)
		must.Succeed(t, s.CableOut(s.ctx, third))
		s.awaitOwner(herald.Only(first))
		s.awaitRelease(third)
	})
}

// The members renew their rules every second. That must not disturb the kubelets, not even for a
// moment.
func TestClientsOnAllNodesReachOnlyTheOwner(t *testing.T) {
	s, owner := running(t, ipv4)
	s.staysFor(s.nodes, owner, func() { time.Sleep(4 * time.Second) }) // several renewals
}

func TestANodeThatReturnsLeavesTheAddressWhereItIs(t *testing.T) {
	for name, fault := range map[string]struct {
		begin, end func(*site, lab.Host)
		// isolated means that the node cannot tell whether it is the last one, and so goes on
		// delivering its own packets.
		isolated bool
	}{
		"member killed":  {begin: func(s *site, n lab.Host) { s.stopMember(n, syscall.SIGKILL) }, end: func(s *site, n lab.Host) { s.startMember(n, secret) }},
		"member stopped": {begin: func(s *site, n lab.Host) { s.stopMember(n, syscall.SIGTERM) }, end: func(s *site, n lab.Host) { s.startMember(n, secret) }},
		"member frozen":  {begin: func(s *site, n lab.Host) { s.signalMember(n, "STOP") }, end: func(s *site, n lab.Host) { s.signalMember(n, "CONT") }},
		"not ready":      {begin: func(s *site, n lab.Host) { s.unready.Store(n, true) }, end: func(s *site, n lab.Host) { s.unready.Delete(n) }},
		"cable": {
			begin: func(s *site, n lab.Host) { must.Succeed(s.t, s.CableOut(s.ctx, n)) }, end: func(s *site, n lab.Host) { must.Succeed(s.t, s.CableIn(s.ctx, n)) },
		},
		"switch port": {begin: (*site).isolate, end: (*site).unisolate, isolated: true},
	} {
		t.Run(name, func(t *testing.T) {
			s, old := running(t, ipv4)
			if !s.delivers(old) {
				t.Fatalf("the kernel of the owner %s does not deliver the packets", old)
			}
			fault.begin(s, old)
			owner := s.awaitOwner(herald.OtherThan(old))
			if fault.isolated {
				for _, node := range s.nodes {
					s.awaitLog(node, "member gone")
				}
			} else {
				s.awaitRelease(old)
			}
			s.stays(owner, func() {
				fault.end(s, old)
				s.awaitMembers()
			})
			s.awaitRelease(old)
			s.await(old, "/", string(owner))
		})
	}
}

func (s *site) isolate(n lab.Host)   { must.Succeed(s.t, s.Isolate(s.ctx, lab.LAN, n)) }
func (s *site) unisolate(n lab.Host) { must.Succeed(s.t, s.Unisolate(s.ctx, lab.LAN, n)) }

func TestAShortPauseOfTheMemberMovesNothing(t *testing.T) {
	must.Succeed(t, herald.Repeat(t.Logf, 500*time.Millisecond, func() error {
		s, owner := running(t, ipv4)
		s.run(owner, "sh", "-c", `kill -STOP $(cat "$0"); sleep 1.2; kill -CONT $(cat "$0"); sleep 2`, s.HostDir(owner)+"/pid")
		if now := s.awaitOwner(herald.AnyHost); now != owner {
			return fmt.Errorf("the address has moved from %s to %s", owner, now)
		}
		return nil
	}))
}

// steadyTime is how long the other API servers must have been ready to replace an owner that is not.
const steadyTime = 5 * time.Second

// The API servers fail and recover a second apart.
func TestTheAddressStaysWhileNoAPIServerIsReady(t *testing.T) {
	s, owner := running(t, ipv4)
	time.Sleep(steadyTime)
	s.stays(owner, func() {
		for _, node := range append([]lab.Host{owner}, s.others(owner)...) { // the owner notices the loss of etcd first
			s.unready.Store(node, true)
			time.Sleep(time.Second)
		}
	})
	s.stays(owner, func() {
		for _, node := range append(s.others(owner), owner) { // and recovers last
			s.unready.Delete(node)
			time.Sleep(time.Second)
		}
	})
}

func TestTheLastNodeKeepsAnswering(t *testing.T) {
	s, owner := running(t, ipv4)
	last := s.others(owner)[0]
	for _, node := range s.others(last) {
		must.Succeed(t, s.CableOut(s.ctx, node))
	}
	s.awaitOwner(herald.Only(last))
}

// The kernel refuses connections between the moment at which the API server closes its port and the
// handover.
func TestAClosedPortRefusesOnlyIfNoOtherNodeCanServe(t *testing.T) {
	bothFamilies(t, func(t *testing.T, address netip.Addr) {
		s, owner := running(t, address)
		target := netip.AddrPortFrom(address, herald.APIPort)
		p := probe.Start(probe.Options{Dial: s.DialFrom(lab.Client), Address: target, Timeout: 10 * time.Second})
		must.Succeed(t, s.servers[owner].Listener.Close()) // the member does not notice that yet
		time.Sleep(100 * time.Millisecond)
		s.servers[owner].Close()
		s.awaitOwner(herald.OtherThan(owner))
		if report := p.Stop(); report.Failed > 0 || report.Attempts == 0 {
			t.Errorf("%s: %v", report, report.FirstErr)
		}

		for _, node := range s.others(owner) {
			s.servers[node].Close()
		}
		must.Succeed(t, herald.Await(s.ctx, "a refusal", func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			if _, err := s.Dial(ctx, lab.Client, "tcp", target.String()); !errors.Is(err, syscall.ECONNREFUSED) {
				return errors.Join(errors.New("not refused"), err)
			}
			return nil
		}))
	})
}

// The client sends to the next owner too early, as the old owner does when it forwards the last
// packets.
func TestAConnectionThatPassedTheNextOwnerSucceeds(t *testing.T) {
	s, old := running(t, ipv4)
	next := s.others(old)[0]
	third := s.others(old)[1]
	s.unready.Store(third, true)
	s.awaitStatus(third, `"apiServer":"not ready"`)
	mac := strings.Fields(s.run(next, "ip", "-brief", "link", "show", "eth0"))[2]
	s.run(lab.Client, "ip", "neighbour", "replace", ipv4.String(), "dev", "eth0", "lladdr", mac, "nud", "permanent")
	p := probe.Start(probe.Options{Dial: s.DialFrom(lab.Client), Address: netip.AddrPortFrom(ipv4, herald.APIPort), Timeout: 10 * time.Second})
	s.isolate(old)
	s.awaitOwner(herald.Only(next))
	if report := p.Stop(); report.Failed > 0 || report.Attempts == 0 {
		t.Errorf("%s: %v", report, report.FirstErr)
	}
}

// Without a reset, a kubelet would wait for its timeout.
func TestConnectionsToTheLostOwnerAreReset(t *testing.T) {
	bothFamilies(t, func(t *testing.T, address netip.Addr) {
		s, old := running(t, address)
		conns := map[lab.Host]io.ReadWriter{}
		for _, host := range append(s.others(old), lab.Client) {
			conn := s.dial(host)
			must.Succeed(t, conn.SetDeadline(time.Now().Add(time.Minute)))
			conns[host] = conn
		}
		must.Succeed(t, s.CableOut(s.ctx, old))
		s.awaitOwner(herald.OtherThan(old))
		for host, conn := range conns {
			if err := use(conn); !errors.Is(err, syscall.ECONNRESET) {
				t.Errorf("the connection of %s: got %v, want a reset", host, err)
			}
		}
	})
}

// use writes and then reads. On a node with a member, a reset may arrive before the write.
func use(conn io.ReadWriter) error {
	_, err := io.WriteString(conn, "GET")
	if err == nil {
		_, err = conn.Read(make([]byte, 1))
	}
	return err
}

// nudgeTime is longer than the nudges that follow a move.
const nudgeTime = 5 * time.Second

// The watches of kube-proxy send nothing for 30 s.
func TestIdleConnectionsOfTheNodesEndWithTheirAPIServer(t *testing.T) {
	bothFamilies(t, func(t *testing.T, address netip.Addr) {
		s, old := running(t, address)
		conns := map[lab.Host]net.Conn{}
		for _, node := range s.nodes {
			conns[node] = s.dialIdle(node)
		}
		awaitReset := func(node lab.Host) {
			if _, err := conns[node].Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
				t.Errorf("the connection of %s: got %v, want a reset", node, err)
			}
		}
		s.unready.Store(old, true)
		owner := s.awaitOwner(herald.OtherThan(old))
		for _, node := range s.nodes {
			awaitReset(node)
		}

		s.unready.Delete(old)
		s.awaitMembers()
		time.Sleep(nudgeTime) // those of the first move must not find the next connections
		for _, node := range s.others(owner) {
			conns[node] = s.dialIdle(node)
		}
		must.Succeed(t, s.CableOut(s.ctx, owner))
		for _, node := range s.others(owner) {
			awaitReset(node)
		}
	})
}

// A member that starts learns of an owner, as after a move.
func TestNudgesLeaveWorkingConnectionsAlone(t *testing.T) {
	bothFamilies(t, func(t *testing.T, address netip.Addr) {
		s, owner := running(t, address)
		node := s.others(owner)[0]
		s.stopMember(node, syscall.SIGTERM)
		conn := s.dialIdle(node)
		s.startMember(node, secret)
		s.awaitLog(node, "checking the connections")
		time.Sleep(nudgeTime)
		must.Get(io.WriteString(conn, "GET / HTTP/1.0\r\n\r\n"))(t)
		if answer, err := io.ReadAll(conn); err != nil || !strings.HasSuffix(string(answer), string(owner)) {
			t.Errorf("got %q, %v; want an answer of %s", answer, err, owner)
		}
	})
}

// dialIdle returns a connection that sends nothing by itself.
func (s *site) dialIdle(from lab.Host) net.Conn {
	conn := s.dial(from)
	must.Succeed(s.t, conn.(*net.TCPConn).SetKeepAlive(false))
	must.Succeed(s.t, conn.SetDeadline(time.Now().Add(time.Minute)))
	return conn
}

func TestANodeWithAnotherSecretIsNoMember(t *testing.T) {
	s, owner := running(t, ipv4)
	stranger := s.others(owner)[0]
	s.stopMember(stranger, syscall.SIGTERM)
	s.startMember(stranger, "the secret of another cluster")
	must.Succeed(t, herald.AwaitAPIMembers(s.ctx, s.Lab, s.address, stranger))
	must.Succeed(t, herald.AwaitAPIMembers(s.ctx, s.Lab, s.address, s.others(stranger)...))
	if text := must.Get(os.ReadFile(s.LogFile(stranger, "member")))(t); strings.Contains(string(text), "secret of") {
		t.Errorf("the log contains the secret:\n%s", text)
	}
}

func TestTheOwnerSurvivesChangesOfItsNode(t *testing.T) {
	s := newSite(t, ipv4)
	node := s.nodes[0]
	s.run(node, "ip", "-4", "address", "flush", "dev", "eth0")
	s.startMember(node, secret)
	s.awaitLog(node, "waiting for an interface") // the member starts before DHCP has finished
	s.run(node, "ip", "address", "add", "192.168.10.99/24", "dev", "eth0")
	must.Get(herald.AwaitOwner(s.ctx, s.Lab, ipv4, herald.Only(node)))(t)

	s.run(node, "ip", "address", "del", "192.168.10.99/24", "dev", "eth0")
	s.run(node, "ip", "address", "add", herald.NodeAddress(node, ipv4).String()+"/24", "dev", "eth0")
	s.awaitOwner(herald.Only(node))

	s.run(node, "sh", "-c", "nft list ruleset | nft --check --file -") // administrators save the rules in this way
	s.run(node, "nft", "flush", "ruleset")
	s.awaitOwner(herald.Only(node))

	s.stopMember(node, syscall.SIGTERM)
	if rules := s.run(node, "nft", "list", "ruleset"); rules != "" {
		t.Errorf("the member has left rules behind:\n%s", rules)
	}
}

// Their packets never pass the next owner, which would reset the connection.
func TestClientsOnTheOldOwnerLeaveItsAPIServer(t *testing.T) {
	bothFamilies(t, func(t *testing.T, address netip.Addr) {
		s, old := running(t, address)
		conn := s.dial(old)
		s.unready.Store(old, true)
		owner := s.awaitOwner(herald.OtherThan(old))
		s.await(old, "/", string(owner))
		must.Succeed(t, conn.SetDeadline(time.Now().Add(time.Minute)))
		if err := use(conn); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("got %v, want a reset", err)
		}
		s.run(old, "sh", "-c", "nft list ruleset | nft --check --file -")
	})
}

// firewalld accepts each connection that NAT has changed, whatever its other rules say.
func TestOnlyTheListedPortsAndPingsReachTheOwner(t *testing.T) {
	bothFamilies(t, func(t *testing.T, address netip.Addr) {
		s, owner := running(t, address)
		const etcd = 2379
		s.serve(owner, etcd, nil).Start()
		reaches := func(a netip.Addr) bool {
			ctx, cancel := context.WithTimeout(s.ctx, 2*time.Second)
			defer cancel()
			conn, err := s.Dial(ctx, lab.Client, "tcp", netip.AddrPortFrom(a, etcd).String())
			return err == nil && conn.Close() == nil
		}
		if own, shared := reaches(herald.NodeAddress(owner, address)), reaches(address); !own || shared {
			t.Errorf("port %d answers at the node's address: %t, and at the shared one: %t; want only the first", etcd, own, shared)
		}
		s.run(lab.Client, "ping", "-c1", "-w10", address.String())
	})
}
