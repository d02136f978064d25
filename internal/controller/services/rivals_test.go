package services

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/controller/allocator"
	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/kube"
)

// showing returns an option that sets the addresses in the status of a Service, as another load
// balancer would.
func showing(ingress ...corev1.LoadBalancerIngress) func(*corev1.Service) {
	return func(svc *corev1.Service) { svc.Status.LoadBalancer.Ingress = ingress }
}

// overwrite makes another load balancer write the status of the Service "web".
func (c *cluster) overwrite(ingress ...corev1.LoadBalancerIngress) {
	c.T.Helper()
	status, err := json.Marshal(map[string]any{"status": map[string]any{"loadBalancer": map[string]any{"ingress": ingress}}})
	if err != nil {
		c.T.Fatal(err)
	}
	if err := c.API.Status().Patch(c.T.Context(), c.Service("web"), client.RawPatch(types.MergePatchType, status)); err != nil {
		c.T.Fatal(err)
	}
	c.Writes.Add(-1)
}

// recordRival adds the managed fields that an API server adds when another load balancer writes
// 203.0.113.9 into the status.
func recordRival(svc *corev1.Service) {
	if slices.ContainsFunc(svc.Status.LoadBalancer.Ingress, func(in corev1.LoadBalancerIngress) bool { return in.IP == "203.0.113.9" }) {
		svc.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: "k3s", FieldsV1: metav1.NewFieldsV1(`{"f:status":{"f:loadBalancer":{"f:ingress":{}}}}`)}}
	}
}

// addressMessage returns the message of the condition AddressAssigned of the Service "web".
func (c *cluster) addressMessage() string {
	c.T.Helper()
	condition := meta.FindStatusCondition(c.Service("web").Status.Conditions, kube.AddressAssigned)
	if condition == nil {
		return ""
	}
	return condition.Message
}

func TestAServiceKeepsItsAddressWhileAnotherLoadBalancerWritesItsStatus(t *testing.T) {
	whileLeading(t, func(t *testing.T, c *cluster) {
		c.Create(clustertest.Service("first", 0))
		c.Create(clustertest.Service("web", 1))
		c.reconcileNamed("first", "web")
		c.Remove(clustertest.Service("first", 0)) // the lowest address is free now
		c.reconcileNamed("first")
		c.pause()
		c.NewEvents()
		c.Writes.Store(0)
		for range 240 {
			c.overwrite(corev1.LoadBalancerIngress{IP: "203.0.113.9"})
			c.reconcileNamed("web")
			time.Sleep(time.Second / 2)
		}
		if n := c.Writes.Load(); n < 4 || n > 4+5 {
			t.Errorf("%d writes in two minutes", n)
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		c.WantStatuses(map[string]string{"web": "192.0.2.2 blue"})
		const rival = "another program keeps changing the status"
		c.WantEvents("Warning web: statusContested: " + rival + "; Herald restores it at most once every 30s")
		if got, want := c.addressMessage(), `192.0.2.2 from pool "blue"; `+rival; got != want {
			t.Errorf("during the contest, the condition says %q, want %q", got, want)
		}
		time.Sleep(10 * time.Minute)
		synctest.Wait()
		if got, want := c.addressMessage(), `192.0.2.2 from pool "blue"`; got != want {
			t.Errorf("after the contest, the condition says %q, want %q", got, want)
		}
	})
}

func TestAContestDoesNotDelayTheAnnouncedCondition(t *testing.T) {
	whileLeading(t, func(_ *testing.T, c *cluster) {
		c.createAnnounced()
		for range 6 {
			c.overwrite(corev1.LoadBalancerIngress{IP: "203.0.113.9"})
			c.reconcileNamed("web")
		}
		time.Sleep(time.Minute)
		const contested = fromBlue + "; another program keeps changing the status"
		c.wantConditions("web", contested, onNodeA)
		c.announce()
		c.pause()
		c.wantConditions("web", contested, "False NoEndpoints the Service has no ready endpoint")
	})
}

func TestAProgramThatReplacesTheWholeStatusCausesFewWrites(t *testing.T) {
	whileLeading(t, func(t *testing.T, c *cluster) {
		c.createAnnounced()
		c.Writes.Store(0)
		theirs := client.RawPatch(types.MergePatchType, []byte(`{"status":{"conditions":null,"loadBalancer":{"ingress":[{"ip":"203.0.113.9"}]}}}`))
		for range 60 {
			if err := c.API.Status().Patch(t.Context(), c.Service("web"), theirs); err != nil {
				t.Fatal(err)
			}
			c.Writes.Add(-1)
			c.reconcileNamed("web")
			time.Sleep(2 * conditionsPause)
			synctest.Wait()
		}
		if n := c.Writes.Load(); n < 4 || n > 2*(4+5) {
			t.Errorf("%d writes in two minutes", n)
		}
		if diff := cmp.Diff(map[string]int{"Service": 1}, c.guard.Contested()); diff != "" {
			t.Errorf("contested objects (-want +got):\n%s", diff)
		}
	})
}

func TestANewLeaderKeepsAddressesThatAnotherProgramRemovedFromTheStatus(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.9"), clustertest.Service("first", 0), clustertest.Service("web", 1))
	c.reconcileNamed("first", "web")
	c.Remove(clustertest.Service("first", 0))
	c.overwrite()
	c.restart()
	c.reconcileNamed("web")
	c.WantStatuses(map[string]string{"web": "192.0.2.2 blue"})
}

// The condition AddressAssigned records the addresses, but the other program removes this condition
// too. The new leader then uses the addresses that it saw as a standby.
func TestANewLeaderKeepsAddressesAfterAnotherProgramReplacedTheWholeStatus(t *testing.T) {
	for name, ingress := range map[string]string{"the new status has an address": `[{"ip":"203.0.113.9"}]`, "the new status is empty": "null"} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.2"), clustertest.Service("first", 1), clustertest.Service("web", 2))
			c.reconcileNamed("first", "web")
			c.Create(clustertest.Service("waits", 0))
			c.restartWith(allocator.Options{Grace: time.Minute, ReuseDelay: 5 * time.Minute})
			c.controller.stored = c.controller.client // this client adds managed fields
			replace := client.RawPatch(types.MergePatchType, []byte(`{"status":{"conditions":null,"loadBalancer":{"ingress":`+ingress+`}}}`))
			for range 2 {
				before := c.Service("web")
				if err := c.API.Status().Patch(t.Context(), c.Service("web"), replace); err != nil {
					t.Fatal(err)
				}
				after := c.Service("web")
				recordRival(before)
				recordRival(after)
				c.controller.ServiceChanged(before, after)
			}
			c.reconcileNamed("waits", "web")
			c.WantStatuses(map[string]string{"first": "192.0.2.1 blue", "web": "192.0.2.2 blue", "waits": ""})
		})
	}
}

// When users copy a Service, they also copy the annotations that Herald wrote. These annotations
// must not give the copy the original's address.
func TestACopyOfAServiceGetsItsOwnAddress(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.9"), clustertest.Service("web", 0))
	c.reconcileNamed("web")
	duplicate := clustertest.Service("copy", 1)
	duplicate.Annotations = c.Service("web").Annotations
	c.Create(duplicate)
	c.reconcileNamed("copy")
	c.WantStatuses(map[string]string{"web": "192.0.2.1 blue", "copy": "192.0.2.2 blue"})
}

func TestAServiceThatOnlyAnotherLoadBalancerCanServeIsLeftAlone(t *testing.T) {
	proxy := corev1.LoadBalancerIPModeProxy
	for name, theirs := range map[string][]corev1.LoadBalancerIngress{
		"an address": {{IP: "203.0.113.9", IPMode: &proxy}}, "the addresses of all nodes": {{IP: "203.0.113.1"}, {IP: "203.0.113.2"}}, "a host name": {{Hostname: "lb.example.com"}},
	} {
		t.Run(name, func(t *testing.T) {
			whileLeading(t, func(t *testing.T, c *cluster) {
				manual := clustertest.Pool("blue", "192.0.2.1-192.0.2.9")
				manual.Spec.AutoAssign = new(false)
				c.Replace(manual)
				c.lookAtPools()
				c.Create(clustertest.Service("web", 0, showing(theirs...)))
				c.reconcileNamed("web")
				c.pause()
				c.WantWrites(1) // the conditions
				if diff := cmp.Diff(theirs, c.Service("web").Status.LoadBalancer.Ingress); diff != "" {
					t.Errorf("status.loadBalancer (-before +now):\n%s", diff)
				}
				const why = "no pool with autoAssign accepts the Service; the Service keeps the address in its status, which Herald did not assign"
				if got := c.addressMessage(); !strings.HasSuffix(got, why) {
					t.Errorf("the condition says %q, want %q", got, why)
				}
				for _, ip := range []string{"203.0.113.3", "203.0.113.4"} {
					c.Writes.Store(0)
					c.overwrite(corev1.LoadBalancerIngress{IP: ip})
					c.reconcileNamed("web")
					c.pause()
				}
				c.WantWrites(0)
			})
		})
	}
}

func TestServicesKeepTheirAddressesUntilTheFirstPoolIsCreated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, clustertest.Service("web", 0, clustertest.Holding("192.0.2.7", "blue")), clustertest.Service("old", 1, showing(corev1.LoadBalancerIngress{IP: "192.0.2.8"})))
		defer c.lead()()
		c.reconcileNamed("web", "old")
		c.pause()
		c.WantStatuses(map[string]string{"web": "192.0.2.7 blue", "old": "192.0.2.8"})
		if got, want := c.addressMessage(), `192.0.2.7 from pool "blue"; there is no IPAddressPool`; got != want {
			t.Errorf("the condition says %q, want %q", got, want)
		}
		if events := c.NewEvents(); slices.ContainsFunc(events, func(e string) bool { return strings.Contains(e, "ClearAssignment") }) {
			t.Errorf("events: %q", events)
		}
		c.Create(clustertest.Pool("blue", "192.0.2.0/24"))
		c.lookAtPools()
		c.WantStatuses(map[string]string{"web": "192.0.2.7 blue", "old": "192.0.2.8 blue"})
	})
}

func TestServicesKeepTheirAddressesWhileTheFirstPoolsAreCreatedOneByOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, clustertest.Service("web", 0, clustertest.Holding("198.51.100.7", "green")), clustertest.Service("old", 1, showing(corev1.LoadBalancerIngress{IP: "198.51.100.8"})),
			clustertest.Service("removed", 2, clustertest.Holding("203.0.113.1", "red")))
		defer c.lead()()
		c.reconcileNamed("web", "old", "removed")
		c.Create(clustertest.Pool("blue", "192.0.2.0/24"))
		c.lookAtPools()
		time.Sleep(allocator.FirstPoolsGrace / 2)
		c.WantStatuses(map[string]string{"web": "198.51.100.7 green", "old": "198.51.100.8", "removed": "203.0.113.1 red"})
		c.Create(clustertest.Pool("green", "198.51.100.0/24"))
		c.lookAtPools()
		time.Sleep(allocator.FirstPoolsGrace)
		synctest.Wait()
		c.WantStatuses(map[string]string{"web": "198.51.100.7 green", "old": "198.51.100.8 green", "removed": "192.0.2.0 blue"})
	})
}

func TestLeftoversOfOldVersionsAreNamedWhileThereIsNoPool(t *testing.T) {
	old := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "metallb.io/v1beta1", "kind": "AddressPool", "metadata": map[string]any{"namespace": "metallb-system", "name": "lan"},
	}}
	configMap := &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "config"}, Data: map[string]string{"config": "address-pools: []"},
	}
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, configMap, clustertest.Service("web", 0, clustertest.Holding("192.0.2.7", "lan")))
		c.Create(old)
		defer c.lead()()
		c.pause()
		const want = `192.0.2.7 from pool "lan"; there is no IPAddressPool: replace ConfigMap config, AddressPool lan, which Herald does not read`
		if got := c.addressMessage(); got != want {
			t.Errorf("the condition says %q, want %q", got, want)
		}
	})
}

func TestEventsAreNotRepeatedForARemovedCondition(t *testing.T) {
	whileLeading(t, func(t *testing.T, c *cluster) {
		c.Create(clustertest.Service("web", 0))
		c.reconcileNamed("web")
		c.pause()
		if events := c.NewEvents(); !slices.ContainsFunc(events, func(e string) bool { return strings.Contains(e, "not announced") }) {
			t.Fatalf("events: %q", events)
		}
		without := client.RawPatch(types.MergePatchType, []byte(`{"status":{"conditions":null}}`))
		if err := c.API.Status().Patch(t.Context(), c.Service("web"), without); err != nil {
			t.Fatal(err)
		}
		c.reconcileNamed("web")
		c.pause()
		if c.addressMessage() == "" {
			t.Error("the conditions were not restored")
		}
		c.WantEvents()
	})
}
