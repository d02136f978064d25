//go:build e2e

package apiaddress

import (
	"context"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// dropGossip makes the firewall of a node drop gossip, also that of open connections.
func (s *site) dropGossip(node lab.Host) {
	s.run(node, "nft", `table inet firewall {
	chain input {
		type filter hook input priority filter;
		th dport 7947 drop
		th sport 7947 drop
	}
}
`)
}

func (s *site) permitGossip(node lab.Host) { s.run(node, "nft", "delete table inet firewall") }

// awaitStatus waits until the status of a member has some texts.
func (s *site) awaitStatus(node lab.Host, texts ...string) {
	s.t.Helper()
	must.Succeed(s.t, herald.AwaitTexts(s.ctx, func(ctx context.Context) string {
		status, err := herald.APIAddressPage(ctx, s.Lab, s.address, node, "/status")
		return fmt.Sprint(status, err)
	}, texts...))
}

// The third node joins as with kubeadm: its member starts before its API server.
func TestALoneMemberLeavesTheAddressToItsOwner(t *testing.T) {
	for name, test := range map[string]struct {
		address  netip.Addr
		firewall bool
		secret   string
	}{
		"firewall":       {ipv4, true, secret},
		"firewall, IPv6": {ipv6, true, secret},
		"another key":    {ipv4, false, "the secret of another cluster"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, test.address)
			working, lone := s.nodes[:2], s.nodes[2]
			for _, node := range working {
				s.startAPIServer(node)
				s.startMember(node, secret)
			}
			must.Succeed(t, herald.AwaitAPIMembers(s.ctx, s.Lab, s.address, working...))
			owner := s.awaitOwner(herald.AnyHost)
			if test.firewall {
				s.dropGossip(lone)
			}
			s.staysFor([]lab.Host{lab.Client, lone}, owner, func() {
				s.startMember(lone, test.secret)
				s.awaitStatus(lone, `"apiServer":"down"`)
				time.Sleep(3 * time.Second) // the member runs without an API server
				s.startAPIServer(lone)
				s.awaitStatus(lone, `"apiServer":"ready"`)
			})
			s.awaitStatus(lone, `"outsiders":["`, `!"owner"`)

			for _, node := range working {
				must.Succeed(t, s.CableOut(s.ctx, node))
			}
			s.awaitOwner(herald.Only(lone))
		})
	}
}

func TestAFirewallThatBeginsToDropGossipMovesNothing(t *testing.T) {
	s, owner := running(t, ipv4)
	for _, node := range []lab.Host{s.others(owner)[0], owner} {
		s.stays(owner, func() {
			s.dropGossip(node)
			s.awaitStatus(node, fmt.Sprintf(`"members":[%q]`, node))
			time.Sleep(3 * time.Second) // the member stays alone
			s.permitGossip(node)
			s.awaitMembers()
		})
	}
}

// Each node has elected itself behind a blocked switch port, and gossip does not work afterwards
// either.
func TestLoneOwnersFindOneOwner(t *testing.T) {
	s := newSite(t, ipv4)
	for _, node := range s.nodes {
		s.isolate(node)
		s.dropGossip(node)
		s.startAPIServer(node)
		s.startMember(node, secret)
	}
	for _, node := range s.nodes {
		s.await(node, "/", string(node))
	}
	for _, node := range s.nodes {
		s.unisolate(node)
	}
	owner := s.awaitOwner(herald.AnyHost)
	s.awaitStatus(owner, `!"outsiders"`, `"owner"`)
	s.stays(owner, func() {})

	s.servers[owner].Close()
	s.awaitOwner(herald.OtherThan(owner))
}

// A false alarm: the other machine has the address, but no API server.
func TestAMachineWithoutAnAPIServerDoesNotKeepTheAddress(t *testing.T) {
	s := newSite(t, ipv4)
	node, machine := s.nodes[0], s.nodes[1]
	s.run(machine, "ip", "address", "add", ipv4.String()+"/32", "dev", "eth0")
	s.startAPIServer(node)
	s.startMember(node, secret)
	s.awaitStatus(node, fmt.Sprintf(`"owner":%q`, node), `"outsiders":["`)
	s.staysFor([]lab.Host{node}, node, func() {})

	s.run(machine, "ip", "address", "del", ipv4.String()+"/32", "dev", "eth0")
	s.awaitOwner(herald.Only(node))
}
