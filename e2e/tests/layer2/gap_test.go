//go:build e2e

package layer2

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/arping"
	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
)

// While a speaker is replaced, its addresses move to another node and back. Each ARP request must
// get a reply within half a second.
func TestNoRequestIsLostDuringAHandover(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	address := service(ctx, t, "gap")[0]
	advertise(ctx, t, "gap")
	owner := first(address, all()...)
	requests := arping.Requests{Link: "eth0", Targets: []netip.Addr{address}, Interval: 5 * time.Millisecond, Duration: 10 * time.Second}
	for n := range 100 {
		requests.Senders = append(requests.Senders, netip.AddrFrom4([4]byte{192, 168, 10, byte(100 + n)}))
	}
	must.Succeed(t, herald.Repeat(t.Logf, 400*time.Millisecond, func() error {
		awaitOwner(ctx, t, []netip.Addr{address}, owner)
		var latencies []arping.Latencies
		measured := make(chan error)
		awaitGrowth(ctx, t, owner, fmt.Sprintf("metallb_layer2_requests_received{ip=%q}", address), func() {
			go func() {
				var err error
				latencies, err = arping.MeasureLatenciesFrom(ctx, fromClient, requests)
				measured <- err
			}()
		})
		pod, err := herald.Speaker(ctx, cluster, owner)
		must.Succeed(t, err)
		must.Succeed(t, cluster.Client().CoreV1().Pods(herald.Namespace).Delete(ctx, pod.Name, metav1.DeleteOptions{}))
		must.Succeed(t, <-measured)
		if l := latencies[0]; l.Lost > 0 {
			return fmt.Errorf("%d requests of %d got no reply", l.Lost, len(l.Took)+l.Lost)
		}
		return nil
	}))
	awaitOwner(ctx, t, []netip.Addr{address}, owner)
}
