package services

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/controller/allocator"
	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

func TestAWaitingServiceGetsAnAddressWhenThePoolGrows(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1/32"), clustertest.Service("first", 0), clustertest.Service("second", 1))
	c.reconcileNamed("first", "second")
	c.setAddresses("blue", "192.0.2.1-192.0.2.2")
	c.lookAtPools()
	c.WantStatuses(map[string]string{"first": "192.0.2.1 blue", "second": "192.0.2.2 blue"})
}

func TestAnInvalidPoolIsReportedOnceAndTakesNoAddressAway(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1/32"), clustertest.Pool("green", "198.51.100.1/32"), clustertest.Service("web", 0), clustertest.Service("api", 1))
	c.reconcileNamed("web", "api")
	c.NewEvents()
	c.Writes.Store(0)
	c.setAddresses("blue", "192.0.2.1/32", "nonsense")
	c.lookAtPools()
	c.lookAtPools()
	c.WantEvents(`Warning blue: ConfigurationError: spec.addresses[1]: invalid CIDR "nonsense"`)
	c.WantStatuses(map[string]string{"web": "192.0.2.1 blue", "api": "198.51.100.1 green"})

	c.restart()
	c.lookAtPools()
	c.WantStatuses(map[string]string{"web": "192.0.2.1 blue", "api": "198.51.100.1 green"})
	c.WantWrites(0)
}

func TestAnInvalidAdvertisementIsReportedAndMovesNoAddress(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1/32"), clustertest.Service("web", 0))
	c.reconcileNamed("web")
	c.NewEvents()
	c.Writes.Store(0)
	bad := &v1beta1.L2Advertisement{ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "lan"}}
	bad.Spec.IPAddressPools = []string{"blue", "blue"}
	c.Create(bad)
	c.lookAtPools()
	c.WantEvents(`Warning lan: ConfigurationError: spec.ipAddressPools[1]: duplicate definition of "blue"`)
	c.WantWrites(0)
}

func TestPoolStatusesAreWrittenOnlyOnChanges(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.9", "2001:db8::/126"), clustertest.Pool("bad", "nonsense"), clustertest.Service("web", 0))
	c.reconcileNamed("web")
	c.WantWrites(1)
	c.incomplete = true // with an incomplete snapshot, the controller writes no conditions of pools
	for range 2 {
		c.readCluster()
		if err := c.reporter.Write(t.Context(), c.snapshots.Latest()); err != nil {
			t.Fatal(err)
		}
	}
	c.WantWrites(1)
	stored := &v1beta1.IPAddressPool{}
	if err := c.API.Get(t.Context(), types.NamespacedName{Namespace: "metallb-system", Name: "blue"}, stored); err != nil {
		t.Fatal(err)
	}
	want := v1beta1.IPAddressPoolStatus{AssignedIPv4: 1, AvailableIPv4: 8, AvailableIPv6: 4}
	if diff := cmp.Diff(want, stored.Status); diff != "" {
		t.Errorf("status (-want +got):\n%s", diff)
	}
}

func TestAServiceWaitsUntilChangedPoolsAreRead(t *testing.T) {
	old := clustertest.Pool("old", "192.0.2.0/24")
	c := newCluster(t, old)
	c.lookAtPools()
	if err := c.API.Delete(t.Context(), old); err != nil {
		t.Fatal(err)
	}
	c.snapshots.Note(old, nil)
	c.Create(clustertest.Pool("new", "198.51.100.0/24"))
	c.Create(clustertest.Service("late", 1))
	if wait, err := c.controller.reconcile(t.Context(), kube.Key(clustertest.Service("late", 1))); wait == 0 || err != nil {
		t.Errorf("the Service was reconciled with outdated pools: wait %s, error %v", wait, err)
	}
	c.WantStatuses(map[string]string{"late": ""})
	c.lookAtPools()
	c.reconcileNamed("late")
	c.WantStatuses(map[string]string{"late": "198.51.100.0 new"})
}

func TestARangeCanMoveToAnotherPoolInTwoSteps(t *testing.T) {
	for name, restart := range map[string]bool{"with one leader": false, "with a new leader between the steps": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, clustertest.Pool("blue", "192.0.2.0/28", "198.51.100.0/24"), clustertest.Pool("green", "203.0.113.0/24"),
					clustertest.Service("web", 0), clustertest.Service("choosy", 1, clustertest.Annotated("metallb.io/address-pool", "blue")))
				c.restartWith(allocator.Options{Grace: time.Minute})
				stop := c.lead()
				time.Sleep(2 * time.Minute)
				c.reconcileNamed("web", "choosy")
				c.WantStatuses(map[string]string{"web": "192.0.2.0 blue", "choosy": "192.0.2.1 blue"})
				c.NewEvents()
				c.setAddresses("blue", "198.51.100.0/24")
				c.readCluster()
				time.Sleep(time.Minute / 2)
				if restart {
					stop()
					stop = c.lead()
				}
				c.WantStatuses(map[string]string{"web": "192.0.2.0 blue", "choosy": "192.0.2.1 blue"})
				c.setAddresses("green", "203.0.113.0/24", "192.0.2.0/28")
				c.readCluster()
				time.Sleep(2 * time.Minute)
				synctest.Wait()
				c.WantStatuses(map[string]string{"web": "192.0.2.0 green", "choosy": "192.0.2.1 blue"})
				stop()
			})
		})
	}
}

func TestAServiceLosesARemovedAddressAfterTheGracePeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, clustertest.Pool("blue", "192.0.2.1/32"), clustertest.Service("web", 0))
		c.restartWith(allocator.Options{Grace: time.Minute})
		defer c.lead()()
		time.Sleep(2 * time.Minute)
		c.reconcileNamed("web")
		c.setAddresses("blue", "198.51.100.1/32")
		c.readCluster()
		time.Sleep(59 * time.Second)
		synctest.Wait()
		c.WantStatuses(map[string]string{"web": "192.0.2.1 blue"})
		time.Sleep(2 * time.Second)
		synctest.Wait()
		c.WantStatuses(map[string]string{"web": "198.51.100.1 blue"})
	})
}

// The pool informer may lag behind the Service informer.
func TestANewServiceWaitsUntilOlderPoolsAreInTheCache(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, clustertest.Pool("open", "192.0.2.0/24"))
		defer c.lead()()
		reserved := clustertest.Pool("reserved", "198.51.100.0/24")
		reserved.UID = "created first"
		reserved.Spec.AllocateTo = &v1beta1.ServiceAllocation{}
		c.Create(reserved)
		c.Create(clustertest.Service("web", 0))
		c.Create(clustertest.Service("was-cluster-ip", 1, func(svc *corev1.Service) { svc.CreationTimestamp = metav1.NewTime(time.Now().Add(-time.Hour)) }))
		c.reconcileNamed("web", "was-cluster-ip")
		time.Sleep(time.Second)
		c.WantStatuses(map[string]string{"web": "", "was-cluster-ip": ""})
		c.readCluster()
		time.Sleep(time.Second)
		synctest.Wait()
		c.WantStatuses(map[string]string{"web": "198.51.100.1 reserved", "was-cluster-ip": "198.51.100.0 reserved"})
		c.WantWrites(2)
	})
}

func TestANewServiceWaitsForOlderChangesOfPoolsAndLabels(t *testing.T) {
	reserved := clustertest.Pool("reserved", "198.51.100.0/24")
	reserved.Spec.AllocateTo = &v1beta1.ServiceAllocation{NamespaceSelectors: []v1beta1.LabelSelector{{MatchLabels: map[string]string{"team": "shop"}}}}
	for name, tc := range map[string]struct {
		change func(*cluster)
		want   string
	}{
		"a deleted pool": {func(c *cluster) { c.Remove(clustertest.Pool("old", "192.0.2.0/24")) }, "203.0.113.0 open"},
		"a new label of the Namespace": {func(c *cluster) {
			labelled := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "default", Labels: map[string]string{"team": "shop"}}}
			if err := c.API.Update(t.Context(), labelled); err != nil {
				t.Fatal(err)
			}
		}, "198.51.100.0 reserved"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, clustertest.Pool("old", "192.0.2.0/24"), clustertest.Pool("open", "203.0.113.0/24"), reserved.DeepCopy())
				defer c.lead()()
				tc.change(c)
				c.Create(clustertest.Service("web", 0))
				c.reconcileNamed("web")
				c.WantStatuses(map[string]string{"web": ""})
				c.readCluster()
				time.Sleep(time.Second)
				synctest.Wait()
				c.WantStatuses(map[string]string{"web": tc.want})
			})
		})
	}
}

func TestOnlyChangesOfPoolsAndNamespacesDelayAddresses(t *testing.T) {
	for name, tc := range map[string]struct {
		changed client.Object
		want    string
	}{
		"a pool":           {&v1beta1.IPAddressPool{}, ""},
		"a Namespace":      {&corev1.Namespace{}, ""},
		"a Node":           {&corev1.Node{}, "192.0.2.1 blue"},
		"an advertisement": {&v1beta1.BGPAdvertisement{}, "192.0.2.1 blue"},
	} {
		t.Run(name, func(t *testing.T) {
			whileLeading(t, func(_ *testing.T, c *cluster) {
				c.snapshots.Note(nil, tc.changed) // there is no new snapshot yet
				c.Create(clustertest.Service("web", 0))
				c.reconcileNamed("web")
				c.WantStatuses(map[string]string{"web": tc.want})
			})
		})
	}
}

func TestNoAddressIsAssignedWhileThatOfTheAPIServerIsUnknown(t *testing.T) {
	for name, tc := range map[string]struct {
		listError             error
		unwatched, off, waits bool
	}{
		"all permissions":    {},
		"no list":            {listError: clustertest.ErrNoRole, waits: true},
		"no answer":          {listError: errors.New("connection refused"), waits: true},
		"no watch":           {unwatched: true, waits: true},
		"turned off by flag": {listError: clustertest.ErrNoRole, unwatched: true, off: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.9"), clustertest.Service("old", 0, clustertest.Holding("192.0.2.1", "blue")),
				clustertest.Service("new", 1), clustertest.Service("asks", 2, clustertest.Annotated("metallb.io/loadBalancerIPs", "192.0.2.7")))
			c.protectAPIAddress = !tc.off
			c.restart()
			c.podListError = tc.listError
			c.snapshots.SetUnwatched(tc.unwatched)
			c.reconcileNamed("old", "new", "asks")
			for _, name := range []string{"new", "asks"} {
				status := c.Service(name).Status
				if waits := len(status.LoadBalancer.Ingress) == 0; waits != tc.waits {
					t.Errorf("Service %s has the status %v, want it to wait: %t", name, &status, tc.waits)
				}
			}
			events := strings.Join(c.NewEvents(), "\n")
			if explained := strings.Count(events, lb.APIAddressUnknown) == 2; explained != tc.waits {
				t.Errorf("events:\n%s", events)
			}
			if got := c.Statuses()["old"]; got != "192.0.2.1 blue" {
				t.Errorf("the old Service has %q", got)
			}

			c.podListError = nil
			c.snapshots.SetUnwatched(false)
			c.snapshots.LookAgain()
			c.lookAtPools()
			c.settle()
			c.WantStatuses(map[string]string{"old": "192.0.2.1 blue", "new": "192.0.2.2 blue", "asks": "192.0.2.7 blue"})
		})
	}
}
