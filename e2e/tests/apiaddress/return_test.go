//go:build e2e

package apiaddress

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
)

// cutOff blocks the switch port of a node, and may restart its member behind it. It returns when
// the node has elected itself, and its burst of gratuitous frames has ended.
func (s *site) cutOff(node lab.Host, restarts bool) {
	s.isolate(node)
	if restarts {
		s.stopMember(node, syscall.SIGKILL)
		s.startMember(node, secret)
	}
	s.await(node, "/", string(node))
	time.Sleep(6 * time.Second)
}

// awaitRefresh waits for the gratuitous ARP that an owner sends about once a minute.
func (s *site) awaitRefresh(node lab.Host) {
	filter := fmt.Sprintf("arp src host %[1]s and arp dst host %[1]s", s.address)
	s.run(node, "tcpdump", "--immediate-mode", "-n", "-c", "1", "-i", "eth0", filter)
}

// The node returns between two of its refreshes. The next test has the other case.
func TestANodeThatWasAloneDoesNotTakeTheAddress(t *testing.T) {
	for name, restarts := range map[string]bool{"it keeps running": false, "it restarts": true} {
		t.Run(name, func(t *testing.T) {
			s, owner := running(t, ipv4)
			node := s.others(owner)[0]
			s.stays(owner, func() {
				s.cutOff(node, restarts)
				s.awaitRefresh(node)
				s.unisolate(node)
				s.awaitMembers()
			})
		})
	}
}

// A refresh can fall between the return of a node and its meeting with the other members. Here,
// arping imitates the frame, and a firewall delays the meeting until it is sent.
func TestTheOwnerFetchesClientsBackFromANodeThatWasAlone(t *testing.T) {
	const dropGossip = `table inet gossip {
		chain in { type filter hook input priority 0; th dport 7947 drop; }
		chain out { type filter hook output priority 0; th dport 7947 drop; }
	}`
	for name, restarts := range map[string]bool{"it keeps running": false, "it restarts": true} {
		t.Run(name, func(t *testing.T) {
			s, owner := running(t, ipv4)
			node := s.others(owner)[0]
			s.cutOff(node, restarts)
			s.run(node, "sysctl", "-w", "net.ipv4.ip_nonlocal_bind=1")
			s.run(node, "nft", dropGossip)
			s.unisolate(node)

			s.run(node, "arping", "-U", "-c", "1", "-I", "eth0", s.address.String())
			s.run(node, "nft", "delete table inet gossip")
			s.awaitMembers()

			time.Sleep(2 * time.Second)
			s.stays(owner, func() {})
		})
	}
}
