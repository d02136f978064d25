//go:build e2e

package transport

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/go-kit/log"

	"github.com/herald-lb/herald/internal/net/nstest"
)

func TestMain(m *testing.M) { nstest.Main(m.Run) }

// The server never reads or writes, like an API server that is very busy. The dialer has no limit
// for silence, so only the connector ends a connection.
func TestOnlyAConnectionWithASilentKernelIsLeft(t *testing.T) {
	nstest.IP(t, "link set lo up")
	for name, tc := range map[string]struct {
		// drop is the format of a match of nftables. Its arguments are the ports of the client and
		// of the server.
		drop string
		wait time.Duration
		want error
	}{
		"the server is busy":   {wait: 2 * time.Second, want: os.ErrDeadlineExceeded},
		"the node is cut off":  {drop: "tcp dport %[2]d", wait: 4 * time.Second, want: os.ErrDeadlineExceeded},
		"only another answers": {drop: "tcp sport %[1]d", wait: time.Minute, want: net.ErrClosed},
	} {
		t.Run(name, func(t *testing.T) {
			server, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer server.Close()
			c := connector{logger: log.NewNopLogger(), dial: new(net.Dialer).DialContext, silence: silenceOf, hurried: func() bool { return true }}
			conn, err := c.connect(t.Context(), "tcp", server.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			conn.(*watchedConn).opened = time.Now().Add(-youth)
			if tc.drop != "" {
				dropPackets(t, fmt.Sprintf(tc.drop, conn.LocalAddr().(*net.TCPAddr).Port, server.Addr().(*net.TCPAddr).Port))
			}
			_, err = conn.Write([]byte("request"))
			if err := errors.Join(err, conn.SetDeadline(time.Now().Add(tc.wait))); err != nil {
				t.Fatal(err)
			}
			if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, tc.want) {
				t.Errorf("got %v, want %v", err, tc.want)
			}
		})
	}
}

func dropPackets(t *testing.T, match string) {
	table := fmt.Sprintf("table ip test { chain in { type filter hook input priority 0; %s drop; }; }", match)
	output, err := exec.CommandContext(t.Context(), "nft", table).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, output)
	}
}
