package services

import (
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/controller/allocator"
	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/kube"
)

// The snapshot has "web" without an address. The outage has ended the term of the leader.
func TestAnAddressInUseReturnsAfterARestoreOfEtcd(t *testing.T) {
	for name, cacheIsFirst := range map[string]bool{"the cache is first": true, "the leader is first": false} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.9"), clustertest.Service("web", 0))
			c.restartWith(allocator.Options{ReuseDelay: time.Minute})
			inUse := clustertest.Service("web", 0, clustertest.Holding("192.0.2.7", "blue"))
			inUse.ResourceVersion = "90000"
			if cacheIsFirst {
				c.controller.ServiceChanged(inUse, c.Service("web"))
			} else {
				c.lagging[client.ObjectKeyFromObject(inUse)] = inUse
				c.readCluster()
				if _, err := c.controller.load(t.Context()); err != nil {
					t.Fatal(err)
				}
				clear(c.lagging)
			}
			c.reconcileNamed("web")
			c.WantStatuses(map[string]string{"web": "192.0.2.7 blue"})
		})
	}
}

func TestACheckOfThePoolsDoesNotOutlastARestoreOfEtcd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check := poolCheck{version: "90000", listed: time.Now()}
		var svc corev1.Service
		svc.ResourceVersion = "100"
		if !check.covers(&svc) {
			t.Error("a new check does not cover an older Service")
		}
		time.Sleep(kube.MaxLag)
		if check.covers(&svc) {
			t.Error("the check does not expire")
		}
	})
}
