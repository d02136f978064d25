package services

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/internal/controller/clustertest"
)

func TestServicesWithoutAnAddressAreCountedByReason(t *testing.T) {
	bad := clustertest.Annotated("metallb.io/loadBalancerIPs", "nonsense")
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.2"), clustertest.Service("web", 0), clustertest.Service("bad", 1, bad), clustertest.Service("kept", 2, clustertest.Holding("192.0.2.2", "blue"), bad),
		clustertest.Service("late", 3), clustertest.Service("later", 4))
	c.lookAtPools()
	want := func(when string, failed, malformed int) {
		t.Helper()
		counts := map[string]int{"AllocationFailed": failed, "LoadBalancerFailed": malformed, "not enough clusterips": 0, "noclusterIPsIPFamily": 0}
		if diff := cmp.Diff(counts, c.controller.reports.waitingMetrics()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", when, diff)
		}
	}
	c.reconcileNamed("web", "bad", "kept", "late", "later")
	want("at first", 2, 1)
	c.Remove(clustertest.Service("web", 0))
	c.reconcileNamed("web", "late")
	want("after a waiting Service got an address", 1, 1)
	c.Remove(clustertest.Service("bad", 1))
	c.reconcileNamed("bad")
	want("after the malformed Service was deleted", 1, 0)
}

func TestProcessedServicesAreCounted(t *testing.T) {
	whileLeading(t, func(t *testing.T, c *cluster) {
		count := func() (processed float64) {
			families, err := c.updates.Gather()
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range families {
				if f.GetName() == "metallb_k8s_client_updates_total" {
					processed = f.GetMetric()[0].GetCounter().GetValue()
				}
			}
			return processed
		}
		c.Create(clustertest.Service("web", 0))
		c.reconcileNamed("web")
		before := count()
		c.reconcileNamed("web")
		if got := count(); got != before+1 {
			t.Errorf("the counter is %v after one more reconcile; it was %v", got, before)
		}
	})
}
