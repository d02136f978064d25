//go:build e2e

package apiaddress

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// firewall drops TCP packets that the kernel does not track.
const firewall = `table inet firewall {
	chain input {
		type filter hook input priority filter; policy drop;
		ct state established,related accept
		meta l4proto { icmp, ipv6-icmp, vrrp } accept
		ct state new tcp dport { 80, 6443, 7947-7949 } accept
		ct state new udp dport 7947 accept
	}
}`

// The steps are those of the page "Move from kube-vip or keepalived".
func TestMoveFromKeepalived(t *testing.T) {
	bothFamilies(t, func(t *testing.T, address netip.Addr) {
		s := newSite(t, address)
		for _, node := range s.nodes {
			s.run(node, "nft", firewall+"\n")
			s.startAPIServer(node)
			must.Succeed(t, herald.StartKeepalived(s.ctx, s.Lab, node, fmt.Sprintf(herald.KeepalivedForAPI, address)))
		}
		must.Get(herald.AwaitOwner(s.ctx, s.Lab, address, herald.AnyHost))(t)
		time.Sleep(5 * time.Second) // the node with the highest address may still take over
		owner := s.awaitOwner(herald.AnyHost)
		clients := append([]lab.Host{lab.Client}, s.nodes...)
		open := map[lab.Host]net.Conn{}
		for _, host := range clients {
			open[host] = s.dial(host)
		}

		s.staysFor(clients, owner, func() {
			s.startMember(owner, secret)
			must.Succeed(t, herald.AwaitAPIMembers(s.ctx, s.Lab, s.address, owner))
			for _, node := range s.others(owner) {
				s.startMember(node, secret)
			}
			s.awaitMembers()
		})
		for host, conn := range open {
			must.Succeed(t, conn.SetDeadline(time.Now().Add(10*time.Second)))
			must.Get(io.WriteString(conn, "GET / HTTP/1.0\r\n\r\n"))(t)
			if answer, err := io.ReadAll(conn); !strings.HasSuffix(string(answer), string(owner)) {
				t.Errorf("the open connection of %s: got %q, %v; want the answer of %s", host, answer, err, owner)
			}
		}

		// The owner's own connections have the address as their source, and so end with keepalived.
		s.staysFor(append(s.others(owner), lab.Client), owner, func() {
			for _, node := range append(s.others(owner), owner) {
				must.Succeed(t, s.Stop(node, "keepalived", syscall.SIGTERM))
			}
		})
		s.await(owner, "/", string(owner))

		must.Succeed(t, s.CableOut(s.ctx, owner))
		s.awaitOwner(herald.OtherThan(owner))
	})
}
