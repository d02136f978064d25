//go:build e2e

package bgp

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// statefulFirewall drops packets that fit no connection. It sends no ICMP redirects, with which
// clients would bypass it.
const statefulFirewall = `table inet filter {
	chain forward { type filter hook forward priority filter; ct state invalid counter drop; }
	chain output { type filter hook output priority filter; icmp type redirect drop; icmpv6 type nd-redirect drop; }
}`

// TestStatefulFirewall reproduces the problem in the section "Stateful firewalls" of the manual,
// and runs its remedies.
func TestStatefulFirewall(t *testing.T) {
	ctx := testContext(t)
	remedies := commandsOfPitfall(t, "Stateful firewalls", 2)

	peerWithAllNodes(ctx, t, frr, "firewall")
	create(ctx, t, bgpAdvertisement("firewall"))
	addresses := service(ctx, t, "firewall", local)
	for _, address := range addresses {
		awaitKernel(ctx, t, lab.Router, address, cluster.NodeNames())
		awaitAnswers(ctx, t, lab.Far, address, 3)
	}
	execIn(ctx, t, lab.Client, "sh", "-ec", "ip -4 route flush cache; ip -6 route flush cache") // forget the redirects of other tests

	for _, c := range []struct {
		name, remedy   string
		client, seenAs lab.Host // seenAs is empty if connections hang
	}{
		{"a client in the network of the nodes hangs", "", lab.Client, ""},
		{"a client in another network works", "", lab.Far, lab.Far},
		{"a rule without state", remedies[0], lab.Client, lab.Client},
		{"source NAT", remedies[1], lab.Client, lab.Router},
	} {
		t.Run(c.name, func(t *testing.T) {
			addRules(ctx, t, lab.Router, statefulFirewall)
			execIn(ctx, t, lab.Router, "sh", "-ec", c.remedy)
			for _, address := range addresses {
				if c.seenAs == "" {
					checkHangs(ctx, t, c.client, address)
					continue
				}
				seen, err := askTwice(ctx, c.client, address, time.Minute)
				must.Succeed(t, err)
				if want := lab.AddressesOf(c.seenAs); seen != want.V4 && seen != want.V6 {
					t.Errorf("the pod behind %s sees the address %s, want that of %s", address, seen, c.seenAs)
				}
			}
		})
	}
}

// checkHangs checks that a connection opens but gets no answer, and that the firewall drops its
// packets.
func checkHangs(ctx context.Context, t *testing.T, client lab.Host, address netip.Addr) {
	t.Helper()
	if _, err := askTwice(ctx, client, address, 3*time.Second); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the request to %s ended with the error %v, want a timeout", address, err)
	}
	chain, err := cluster.Exec(ctx, lab.Router, "nft", "list chain inet filter forward")
	if err != nil || strings.Contains(chain, "packets 0 ") {
		t.Errorf("the firewall has dropped nothing: %s, %v", chain, err)
	}
}

// askTwice sends two requests over one connection, with a pause between them. It returns the client
// address that the pod sees.
func askTwice(ctx context.Context, client lab.Host, address netip.Addr, timeout time.Duration) (netip.Addr, error) {
	conn, err := cluster.DialFrom(client)(ctx, "tcp", netip.AddrPortFrom(address, 80).String())
	if err != nil {
		return netip.Addr{}, err
	}
	defer conn.Close()
	reader := bufio.NewReader(conn)
	var body []byte
	for i := range 2 {
		time.Sleep(time.Duration(i) * time.Second)
		_, err := fmt.Fprint(conn, "GET /client HTTP/1.1\r\nHost: web\r\n\r\n")
		if err := errors.Join(err, conn.SetReadDeadline(time.Now().Add(timeout))); err != nil {
			return netip.Addr{}, err
		}
		response, err := http.ReadResponse(reader, nil)
		if err != nil {
			return netip.Addr{}, err
		}
		body, err = io.ReadAll(response.Body)
		if err := errors.Join(err, response.Body.Close()); err != nil {
			return netip.Addr{}, err
		}
	}
	seen, err := netip.ParseAddrPort(strings.TrimSpace(string(body)))
	return seen.Addr().Unmap(), err
}
