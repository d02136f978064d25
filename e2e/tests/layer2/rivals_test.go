//go:build e2e

package layer2

import (
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
)

// Another load balancer replaces the whole status, including the condition that records the
// addresses. The announcement must not be interrupted.
func TestAServiceStaysAnnouncedWhileItsStatusIsReplaced(t *testing.T) {
	t.Parallel()
	ctx := herald.Begin(t, cluster)
	advertise(ctx, t, "replaced")
	addresses := service(ctx, t, "replaced")
	owner := first(addresses[0], all()...)
	awaitOwner(ctx, t, addresses, owner)
	waitFor(ctx, t, "replaced", announced)
	before := l2StatusOf(ctx, t, "replaced")

	for end := time.Now().Add(5 * time.Second); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		setStatus(ctx, t, "replaced", `{"status": {"conditions": null, "loadBalancer": {"ingress": [{"ip": "203.0.113.9"}]}}}`)
	}
	awaitOwner(ctx, t, addresses, owner)
	if after := l2StatusOf(ctx, t, "replaced"); after != before || before == "" {
		t.Errorf("the owner withdrew the address: it had the ServiceL2Status %q, now it has %q", before, after)
	}
}
