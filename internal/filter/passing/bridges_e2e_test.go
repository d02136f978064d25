//go:build e2e

package passing

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/net/nft"
	"github.com/herald-lb/herald/internal/net/nstest"
)

// bridgeUplinks makes eth0 of each node a bridge whose frames pass the node's rules.
func (l *lan) bridgeUplinks() {
	for _, node := range l.nodes {
		for _, command := range []string{
			"address flush eth0", "link set eth0 down", "link set eth0 name uplink",
			"link add eth0 address " + node.mac + " type bridge mcast_snooping 0",
			"link set uplink master eth0 up", "link set eth0 up",
		} {
			node.IP(l.t, command)
		}
		node.sysctl("bridge/bridge-nf-call-iptables", "1")
		node.sysctl("bridge/bridge-nf-call-ip6tables", "1")
		node.configureLink()
		node.bridgeMAC, _ = net.ParseMAC(node.mac)
		node.apply(l.stateOf(node))
	}
}

// flood makes the switch send all frames to all ports.
func (l *lan) flood() { nstest.IP(l.t, "link set switch type bridge ageing_time 0 fdb_flush") }

func TestAGapBreaksNothingOnBridges(t *testing.T) {
	inBothFamilies(t, 3, func(l *lan) {
		l.bridgeUplinks()
		owner, prober := l.nodes[0], l.nodes[1]
		conn := l.openAt(owner)
		l.await("an answer", func() bool { return slices.Contains(prober.apply(l.stateOf(prober)).Answered, owner.address) })

		nstest.IP(l.t, "link set "+owner.port+" nomaster") // the switch floods the frames for it
		if err := ask(conn, time.Second); !errors.Is(err, os.ErrDeadlineExceeded) {
			l.t.Fatalf("got %v, want no answer", err)
		}
		prober.apply(l.stateOf(prober))
		time.Sleep(short)
		if answered := prober.apply(l.stateOf(prober)).Answered; slices.Contains(answered, owner.address) {
			l.t.Error("another node has answered the probe for the owner")
		}
		nstest.IP(l.t, "link set "+owner.port+" master switch")
		l.mustAnswer(conn)
		l.moveTo(prober)
		l.mustAnswer(conn)
	})
}

func TestFramesForOtherMachinesAreLeftAlone(t *testing.T) {
	inBothFamilies(t, 2, func(l *lan) {
		l.bridgeUplinks()
		other := l.newHost(240) // in the pool
		other.Inside(l.t, other.echo)
		l.service = netip.AddrPortFrom(other.address, 80)
		conn := l.openAt(other)
		l.flood()
		for range 5 {
			l.mustAnswer(conn)
		}
		if passed := l.passed(); passed != 0 {
			l.t.Errorf("%d segments were passed", passed)
		}
	})
}

// The flood stands for a client behind the bridge, whose frames always pass it.
func TestABridgeDelaysAResetOnlyForAWhile(t *testing.T) {
	l := newLAN(t, nft.IPv4, 2)
	l.bridgeUplinks()
	conn := l.openAt(l.nodes[0])
	nstest.IP(t, fmt.Sprintf("link set %s nomaster", l.nodes[0].port))
	if err := ask(conn, shieldTime+2*long); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("got %v, want a reset", err)
	}
}
