//go:build e2e

package echo

import (
	"context"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/go-kit/log"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/nstest"
)

// These tests use the real kernel, in new network namespaces. They need root, iproute2 and ping.
func TestMain(m *testing.M) { nstest.Main(m.Run) }

// onBridge starts a Responder on a bridge that has the MAC address of its port, and returns a
// client behind that port.
func onBridge(t *testing.T) (*Responder, nstest.Neighbor) {
	t.Helper()
	const mac = "02:00:00:00:00:01"
	client := nstest.NewNeighbor(t, "port")
	nstest.IP(t, "link add bridge0 address "+mac+" up type bridge forward_delay 0")
	t.Cleanup(func() { nstest.IP(t, "link delete bridge0") })
	nstest.IP(t, "link set port address "+mac+" master bridge0")
	client.IP(t, "address add 192.0.2.9/24 dev eth0")
	client.IP(t, "address add 192.0.2.10/24 dev eth0")
	client.IP(t, "neighbor add 192.0.2.200 lladdr "+mac+" dev eth0")
	interfaces, err := net.Interfaces()
	if err != nil {
		t.Fatal(err)
	}
	var links []lb.Link
	for _, i := range interfaces {
		links = append(links, lb.Link{Index: i.Index})
	}
	r := New(log.NewLogfmtLogger(t.Output()), "this")
	r.SetLinks(links)
	r.SetService(web, []ServiceAddress{{Address: service4, Ready: true, Routed: true}})
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { r.Start(ctx) })
	t.Cleanup(func() {
		stop()
		running.Wait()
	})
	if !client.Succeeds("ping -c 1 -i 0.2 -w 30 192.0.2.200") {
		t.Fatalf("no answer: %v", r.Requests())
	}
	return r, client
}

func await(t *testing.T, r *Responder, what string, holds func(counts map[string]uint64) bool) {
	t.Helper()
	for start := time.Now(); !holds(r.Requests()); time.Sleep(10 * time.Millisecond) {
		if time.Since(start) > 30*time.Second {
			t.Fatalf("want %s, got %v", what, r.Requests())
		}
	}
}

func TestABridgeCausesOneAnswer(t *testing.T) {
	r, _ := onBridge(t)
	await(t, r, "a duplicate for each answer", func(n map[string]uint64) bool { return n["answered"] > 0 && n["duplicate"] == n["answered"] })
}

func TestAnswersGoOnAfterAFlood(t *testing.T) {
	r, client := onBridge(t)
	client.Succeeds("ping -q -f -l 20000 -w 2 -I 192.0.2.9 192.0.2.200")
	await(t, r, "limited requests", func(n map[string]uint64) bool { return n["limited"] > 0 })
	for _, from := range []string{"192.0.2.10", "192.0.2.9"} {
		if !client.Succeeds("ping -c 1 -i 0.2 -w 30 -I " + from + " 192.0.2.200") {
			t.Errorf("no answer to %s: %v", from, r.Requests())
		}
	}
}
