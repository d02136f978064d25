package main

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
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

func TestAWaitingServiceGetsAnAddressWhenThePoolGrows(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1/32"), service("first", 0), service("second", 1))
	c.reconcileNamed("first", "second")
	c.setAddresses("blue", "192.0.2.1-192.0.2.2")
	c.lookAtPools()
	c.wantStatuses(map[string]string{"first": "192.0.2.1 blue", "second": "192.0.2.2 blue"})
}

func TestAnInvalidPoolIsReportedOnceAndTakesNoAddressAway(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1/32"), pool("green", "198.51.100.1/32"), service("web", 0), service("api", 1))
	c.reconcileNamed("web", "api")
	c.newEvents()
	c.writes.Store(0)
	c.setAddresses("blue", "192.0.2.1/32", "nonsense")
	c.lookAtPools()
	c.lookAtPools()
	c.wantEvents(`Warning blue: ConfigurationError: spec.addresses[1]: invalid CIDR "nonsense"`)
	c.wantStatuses(map[string]string{"web": "192.0.2.1 blue", "api": "198.51.100.1 green"})

	c.restart()
	c.lookAtPools()
	c.wantStatuses(map[string]string{"web": "192.0.2.1 blue", "api": "198.51.100.1 green"})
	c.wantWrites(0)
}

func TestAnInvalidAdvertisementIsReportedAndMovesNoAddress(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1/32"), service("web", 0))
	c.reconcileNamed("web")
	c.newEvents()
	c.writes.Store(0)
	bad := &v1beta1.L2Advertisement{ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "lan"}}
	bad.Spec.IPAddressPools = []string{"blue", "blue"}
	c.create(bad)
	c.lookAtPools()
	c.wantEvents(`Warning lan: ConfigurationError: spec.ipAddressPools[1]: duplicate definition of "blue"`)
	c.wantWrites(0)
}

func TestPoolStatusesAreWrittenOnlyOnChanges(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1-192.0.2.9", "2001:db8::/126"), pool("bad", "nonsense"), service("web", 0))
	c.reconcileNamed("web")
	c.wantWrites(1)
	c.incomplete = true // with an incomplete snapshot, the controller writes no conditions of pools
	for range 2 {
		c.readCluster()
		if err := c.reporter.write(t.Context(), c.snapshots.Latest()); err != nil {
			t.Fatal(err)
		}
	}
	c.wantWrites(1)
	stored := &v1beta1.IPAddressPool{}
	if err := c.api.Get(t.Context(), types.NamespacedName{Namespace: "metallb-system", Name: "blue"}, stored); err != nil {
		t.Fatal(err)
	}
	want := v1beta1.IPAddressPoolStatus{AssignedIPv4: 1, AvailableIPv4: 8, AvailableIPv6: 4}
	if diff := cmp.Diff(want, stored.Status); diff != "" {
		t.Errorf("status (-want +got):\n%s", diff)
	}
}

func TestAServiceWaitsUntilChangedPoolsAreRead(t *testing.T) {
	old := pool("old", "192.0.2.0/24")
	c := newCluster(t, old)
	c.lookAtPools()
	if err := c.api.Delete(t.Context(), old); err != nil {
		t.Fatal(err)
	}
	c.snapshots.note(old, nil)
	c.create(pool("new", "198.51.100.0/24"))
	c.create(service("late", 1))
	if wait, err := c.controller.reconcile(t.Context(), kube.Key(service("late", 1))); wait == 0 || err != nil {
		t.Errorf("the Service was reconciled with outdated pools: wait %s, error %v", wait, err)
	}
	c.wantStatuses(map[string]string{"late": ""})
	c.lookAtPools()
	c.reconcileNamed("late")
	c.wantStatuses(map[string]string{"late": "198.51.100.0 new"})
}

func TestARangeCanMoveToAnotherPoolInTwoSteps(t *testing.T) {
	for name, restart := range map[string]bool{"with one leader": false, "with a new leader between the steps": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, pool("blue", "192.0.2.0/28", "198.51.100.0/24"), pool("green", "203.0.113.0/24"),
					service("web", 0), service("choosy", 1, annotated("metallb.io/address-pool", "blue")))
				c.restartWith(allocatorOptions{Grace: time.Minute})
				stop := c.lead()
				time.Sleep(2 * time.Minute)
				c.reconcileNamed("web", "choosy")
				c.wantStatuses(map[string]string{"web": "192.0.2.0 blue", "choosy": "192.0.2.1 blue"})
				c.newEvents()
				c.setAddresses("blue", "198.51.100.0/24")
				c.readCluster()
				time.Sleep(time.Minute / 2)
				if restart {
					stop()
					stop = c.lead()
				}
				c.wantStatuses(map[string]string{"web": "192.0.2.0 blue", "choosy": "192.0.2.1 blue"})
				c.setAddresses("green", "203.0.113.0/24", "192.0.2.0/28")
				c.readCluster()
				time.Sleep(2 * time.Minute)
				synctest.Wait()
				c.wantStatuses(map[string]string{"web": "192.0.2.0 green", "choosy": "192.0.2.1 blue"})
				stop()
			})
		})
	}
}

func TestAServiceLosesARemovedAddressAfterTheGracePeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, pool("blue", "192.0.2.1/32"), service("web", 0))
		c.restartWith(allocatorOptions{Grace: time.Minute})
		defer c.lead()()
		time.Sleep(2 * time.Minute)
		c.reconcileNamed("web")
		c.setAddresses("blue", "198.51.100.1/32")
		c.readCluster()
		time.Sleep(59 * time.Second)
		synctest.Wait()
		c.wantStatuses(map[string]string{"web": "192.0.2.1 blue"})
		time.Sleep(2 * time.Second)
		synctest.Wait()
		c.wantStatuses(map[string]string{"web": "198.51.100.1 blue"})
	})
}

// The pool informer may lag behind the Service informer.
func TestANewServiceWaitsUntilOlderPoolsAreInTheCache(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, pool("open", "192.0.2.0/24"))
		defer c.lead()()
		reserved := pool("reserved", "198.51.100.0/24")
		reserved.UID = "created first"
		reserved.Spec.AllocateTo = &v1beta1.ServiceAllocation{}
		c.create(reserved)
		c.create(service("web", 0))
		c.create(service("was-cluster-ip", 1, func(svc *corev1.Service) { svc.CreationTimestamp = metav1.NewTime(time.Now().Add(-time.Hour)) }))
		c.reconcileNamed("web", "was-cluster-ip")
		time.Sleep(time.Second)
		c.wantStatuses(map[string]string{"web": "", "was-cluster-ip": ""})
		c.readCluster()
		time.Sleep(time.Second)
		synctest.Wait()
		c.wantStatuses(map[string]string{"web": "198.51.100.1 reserved", "was-cluster-ip": "198.51.100.0 reserved"})
		c.wantWrites(2)
	})
}

func TestANewServiceWaitsForOlderChangesOfPoolsAndLabels(t *testing.T) {
	reserved := pool("reserved", "198.51.100.0/24")
	reserved.Spec.AllocateTo = &v1beta1.ServiceAllocation{NamespaceSelectors: []v1beta1.LabelSelector{{MatchLabels: map[string]string{"team": "shop"}}}}
	for name, tc := range map[string]struct {
		change func(*cluster)
		want   string
	}{
		"a deleted pool": {func(c *cluster) { c.remove(pool("old", "192.0.2.0/24")) }, "203.0.113.0 open"},
		"a new label of the Namespace": {func(c *cluster) {
			labelled := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "default", Labels: map[string]string{"team": "shop"}}}
			if err := c.api.Update(t.Context(), labelled); err != nil {
				t.Fatal(err)
			}
		}, "198.51.100.0 reserved"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, pool("old", "192.0.2.0/24"), pool("open", "203.0.113.0/24"), reserved.DeepCopy())
				defer c.lead()()
				tc.change(c)
				c.create(service("web", 0))
				c.reconcileNamed("web")
				c.wantStatuses(map[string]string{"web": ""})
				c.readCluster()
				time.Sleep(time.Second)
				synctest.Wait()
				c.wantStatuses(map[string]string{"web": tc.want})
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
				c.snapshots.note(nil, tc.changed) // there is no new snapshot yet
				c.create(service("web", 0))
				c.reconcileNamed("web")
				c.wantStatuses(map[string]string{"web": tc.want})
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
		"no list":            {listError: ErrNoRole, waits: true},
		"no answer":          {listError: errors.New("connection refused"), waits: true},
		"no watch":           {unwatched: true, waits: true},
		"turned off by flag": {listError: ErrNoRole, unwatched: true, off: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, pool("blue", "192.0.2.1-192.0.2.9"), service("old", 0, holding("192.0.2.1", "blue")),
				service("new", 1), service("asks", 2, annotated("metallb.io/loadBalancerIPs", "192.0.2.7")))
			c.protectAPIAddress = !tc.off
			c.restart()
			c.podListError = tc.listError
			c.snapshots.setUnwatched(tc.unwatched)
			c.reconcileNamed("old", "new", "asks")
			for _, name := range []string{"new", "asks"} {
				status := c.service(name).Status
				if waits := len(status.LoadBalancer.Ingress) == 0; waits != tc.waits {
					t.Errorf("Service %s has the status %v, want it to wait: %t", name, &status, tc.waits)
				}
			}
			events := strings.Join(c.newEvents(), "\n")
			if explained := strings.Count(events, lb.APIAddressUnknown) == 2; explained != tc.waits {
				t.Errorf("events:\n%s", events)
			}
			if got := c.statuses()["old"]; got != "192.0.2.1 blue" {
				t.Errorf("the old Service has %q", got)
			}

			c.podListError = nil
			c.snapshots.setUnwatched(false)
			c.snapshots.lookAgain()
			c.lookAtPools()
			c.settle()
			c.wantStatuses(map[string]string{"old": "192.0.2.1 blue", "new": "192.0.2.2 blue", "asks": "192.0.2.7 blue"})
		})
	}
}
