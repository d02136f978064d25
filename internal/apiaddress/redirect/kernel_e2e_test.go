//go:build e2e

package redirect

import (
	"net"
	"net/netip"
	"os/exec"
	"strings"
	"testing"

	"github.com/herald-lb/herald/internal/net/nstest"
)

func TestMain(m *testing.M) { nstest.Main(m.Run) }

func run(t *testing.T, args ...string) string {
	t.Helper()
	output, err := exec.CommandContext(t.Context(), args[0], args[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v: %s", args, err, output)
	}
	return string(output)
}

// Any process can open a socket with the port of the commands, on another address of its node.
func TestOnlyTheOwnSocketSwitchesTheRules(t *testing.T) {
	run(t, "ip", "link", "set", "lo", "up")
	run(t, "ip", "address", "add", "2001:db8::2/128", "dev", "lo", "nodad")
	for address, other := range map[string]string{"192.0.2.1": "127.0.0.2", "2001:db8::1": "2001:db8::2"} {
		r, err := Open(Config{Address: netip.MustParseAddr(address), To: netip.MustParseAddr(other), Link: 1, Ports: []uint16{6443}})
		if err != nil {
			t.Fatal(err)
		}
		delivers := func() bool { return strings.Contains(run(t, "nft", "list", "ruleset"), "expires") }
		socket, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(r.To, r.local().Port())))
		if err != nil {
			t.Fatal(err)
		}
		_, _ = socket.WriteToUDPAddrPort([]byte{1 << deliver}, r.local())
		_ = socket.Close()
		if delivers() {
			t.Errorf("%s: another socket has switched the rules on", address)
		}
		if err := r.Set(State{Deliver: true}); err != nil || !delivers() {
			t.Errorf("%s: Set has not switched the rules on: %v", address, err)
		}
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	}
}
