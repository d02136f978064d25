//go:build e2e

package link

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// watchedGateways has the last result of WatchGateways, and the number of results.
type watchedGateways struct {
	mu       sync.Mutex
	text     string
	readings int
}

// watchUplinks creates the links up0 and up1, and watches the gateways.
func watchUplinks(t *testing.T) *watchedGateways {
	for i := range 2 {
		ip(t, fmt.Sprintf("link add up%d type veth peer name tor%[1]d", i))
		t.Cleanup(func() { ip(t, fmt.Sprintf("link delete up%d", i)) })
		ip(t, fmt.Sprintf("link set tor%d up", i))
		ip(t, fmt.Sprintf("link set up%d up", i))
		ip(t, fmt.Sprintf("address add 10.0.%d.2/24 dev up%[1]d", i))
	}
	w := &watchedGateways{}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- WatchGateways(ctx, w.set) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return w
}

func (w *watchedGateways) set(gateways []lb.Gateway) {
	var texts []string
	for _, g := range gateways {
		texts = append(texts, g.Address.String()+" "+g.Link)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.text = strings.Join(texts, ", ")
	w.readings++
}

func (w *watchedGateways) get() (text string, readings int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text, w.readings
}

// after runs commands of ip, waits for the gateways, and returns the number of readings.
func (w *watchedGateways) after(t *testing.T, commands, want string) int {
	t.Helper()
	for command := range strings.SplitSeq(commands, "; ") {
		ip(t, command)
	}
	for end := time.Now().Add(timeout); ; time.Sleep(10 * time.Millisecond) {
		got, readings := w.get()
		if got == want {
			return readings
		}
		if time.Now().After(end) {
			t.Fatalf("after %s: got the gateways %q, want %q", commands, got, want)
		}
	}
}

func TestKindsOfDefaultRoutes(t *testing.T) {
	w := watchUplinks(t)
	w.after(t, "route add default via 10.0.0.9 table 7; route add default via 10.0.0.1 metric 200", "10.0.0.1 up0")
	w.after(t, "route add default dev up0 metric 5; route add blackhole default metric 6; route add default via 10.0.1.1 metric 100", "10.0.1.1 up1, 10.0.0.1 up0")
	w.after(t, "route flush exact 0.0.0.0/0; route add default nexthop via 10.0.0.3 nexthop via 10.0.1.3", "10.0.0.3 up0, 10.0.1.3 up1")
	w.after(t, "-4 route replace default via inet6 fe80::2 dev up0", "fe80::2%up0 up0")
	w.after(t, "-4 route replace default nexthop via inet6 fe80::1 dev up0 nexthop via inet6 fe80::1 dev up1", "fe80::1%up0 up0, fe80::1%up1 up1")
	w.after(t, "route del default; -6 route add default nexthop via fe80::3 dev up0 nexthop via fe80::3 dev up1", "fe80::3%up0 up0, fe80::3%up1 up1")
}

func TestRoutesThatVanishWithoutAMessage(t *testing.T) {
	w := watchUplinks(t)
	w.after(t, "route add default via 10.0.0.1; route add default via 10.0.1.1 metric 1", "10.0.0.1 up0, 10.0.1.1 up1")
	w.after(t, "link set up0 down", "10.0.1.1 up1")
	w.after(t, "address flush dev up1", "")
}

func TestNextHopObjects(t *testing.T) {
	for _, compatible := range []string{"0", "1"} {
		t.Run("nexthop_compat_mode="+compatible, func(t *testing.T) {
			if err := os.WriteFile("/proc/sys/net/ipv4/nexthop_compat_mode", []byte(compatible), 0); err != nil {
				t.Fatal(err)
			}
			w := watchUplinks(t)
			w.after(t, "nexthop add id 1 via 10.0.0.1 dev up0; route add default nhid 1", "10.0.0.1 up0")
			w.after(t, "nexthop add id 2 via fe80::1 dev up1; nexthop add id 3 group 1/2; route replace default nhid 3", "10.0.0.1 up0, fe80::1%up1 up1")
			w.after(t, "nexthop replace id 1 via 10.0.0.7 dev up0", "10.0.0.7 up0, fe80::1%up1 up1")
			w.after(t, "nexthop delete id 3", "")
		})
	}
}

// A network plugin changes routes and links all the time.
func TestOtherRoutesAndLinksCauseNoReading(t *testing.T) {
	w := watchUplinks(t)
	before := w.after(t, "route add default via 10.0.0.1", "10.0.0.1 up0")
	for i := range 20 {
		ip(t, fmt.Sprintf("route add 10.244.%d.0/24 via 10.0.0.9", i))
		ip(t, fmt.Sprintf("-6 route add fd00:%d::/64 via fe80::9 dev up0", i))
		ip(t, "link add pod type veth peer name eth0")
		ip(t, "link delete pod")
		time.Sleep(gatewayPause)
	}
	// The new links may still report their carrier.
	if readings := w.after(t, "route replace default via 10.0.0.3", "10.0.0.3 up0") - before; readings > 4 {
		t.Errorf("the routes were read %d times", readings)
	}
}
