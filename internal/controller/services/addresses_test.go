package services

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/kube"
)

func TestANewServiceGetsAnAddressInOneWrite(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.9"), clustertest.Service("web", 0))
	c.reconcileNamed("web")
	c.WantStatuses(map[string]string{"web": "192.0.2.1 blue"})
	c.WantWrites(1)
	c.WantEvents(`Normal web: IPAllocated: Assigned IP ["192.0.2.1"]`)
}

func TestMistakesInARequestCauseOneWarningEach(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1–192.0.2.9"),
		clustertest.Service("web", 0, clustertest.Annotated("metallb.io/loadBalancerIP", "192.0.2.5")), clustertest.Service("shop", 1, clustertest.Annotated("metallb.io/loadBalancerIPs", "192.0.2.7,")))
	c.reconcileNamed("web", "shop")
	c.reconcileNamed("web", "shop")
	c.WantEvents(
		`Warning shop: RequestWarning: metallb.io/loadBalancerIPs: "192.0.2.7," is read as "192.0.2.7"; write it that way`,
		`Normal shop: IPAllocated: Assigned IP ["192.0.2.7"]`,
		`Warning web: RequestWarning: unknown annotation metallb.io/loadBalancerIP has no effect; did you mean metallb.io/loadBalancerIPs?`,
		`Normal web: IPAllocated: Assigned IP ["192.0.2.1"]`,
	)
}

func TestReconcilingAgainWritesNothing(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1/32"), clustertest.Service("web", 0), clustertest.Service("late", 1), clustertest.Service("bad", 2, clustertest.Annotated("metallb.universe.tf/loadBalancerIPs", "nonsense")))
	c.reconcileNamed("web", "late", "bad")
	c.WantEvents(
		`Normal web: IPAllocated: Assigned IP ["192.0.2.1"]`,
		`Warning late: AllocationFailed: Failed to allocate IP for "default/late": no available IPs in pool "blue" for IPv4`,
		`Warning bad: deprecatedAnnotation: deprecated annotations: metallb.universe.tf/loadBalancerIPs; use the prefix metallb.io/ instead`,
		`Warning bad: LoadBalancerFailed: metallb.io/loadBalancerIPs: invalid IP address "nonsense"`,
	)
	c.Writes.Store(0)
	for range 3 {
		c.reconcileNamed("web", "late", "bad")
		c.lookAtPools()
	}
	c.WantWrites(0)
	c.WantEvents()
}

func TestChangesAreReportedInEvents(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1/32"), clustertest.Service("web", 0), clustertest.Service("late", 1))
	c.reconcileNamed("web", "late")
	c.NewEvents()
	c.change("late", clustertest.Annotated("metallb.io/address-pool", "green"))
	c.reconcileNamed("late")
	c.WantEvents(`Warning late: AllocationFailed: Failed to allocate IP for "default/late": unknown pool "green"`)

	c.setAddresses("blue", "198.51.100.1/32")
	c.lookAtPools()
	c.WantStatuses(map[string]string{"web": "198.51.100.1 blue", "late": ""})
	c.WantEvents(
		"Normal web: ClearAssignment: released 192.0.2.1: 192.0.2.1 is in no pool",
		`Normal web: IPAllocated: Assigned IP ["198.51.100.1"]`,
	)
}

func TestAWaitingServiceGetsTheAddressOfADeletedOne(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1/32"), clustertest.Service("first", 0), clustertest.Service("third", 2), clustertest.Service("second", 1))
	c.reconcileNamed("first", "third", "second")
	c.WantStatuses(map[string]string{"first": "192.0.2.1 blue", "second": "", "third": ""})
	c.NewEvents()
	c.Remove(clustertest.Service("first", 0))
	c.reconcileNamed("first")
	c.WantStatuses(map[string]string{"second": "192.0.2.1 blue", "third": ""})
	c.WantEvents(`Normal second: IPAllocated: Assigned IP ["192.0.2.1"]`)
}

func TestAServiceThatBecomesAClusterIPLosesItsAddress(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1/32"), clustertest.Service("web", 0), clustertest.Service("waits", 1))
	c.reconcileNamed("web", "waits")
	c.change("web", func(svc *corev1.Service) { svc.Spec.Type = corev1.ServiceTypeClusterIP })
	c.reconcileNamed("web")
	c.WantStatuses(map[string]string{"web": "", "waits": "192.0.2.1 blue"})
	c.Writes.Store(0)
	c.reconcileNamed("web")
	c.WantWrites(0)
}

func TestAServiceOfAnotherClassIsNotChanged(t *testing.T) {
	other := "example.com/other"
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.2"),
		clustertest.Service("theirs", 0, clustertest.Holding("192.0.2.1", "theirs"), func(svc *corev1.Service) { svc.Spec.LoadBalancerClass = &other }), clustertest.Service("ours", 1))
	c.reconcileNamed("theirs", "ours")
	c.WantStatuses(map[string]string{"theirs": "192.0.2.1 theirs", "ours": "192.0.2.2 blue"})
	c.WantWrites(1)
}

func TestACacheThatDoesNotShowTheLastWriteIsNotUsed(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.9"), clustertest.Service("web", 0))
	before := c.Service("web")
	c.lagging[client.ObjectKeyFromObject(before)] = before
	c.reconcileNamed("web", "web")
	c.WantWrites(1)
	clear(c.lagging)
	c.reconcileNamed("web")
	c.WantWrites(0)
	c.WantEvents(`Normal web: IPAllocated: Assigned IP ["192.0.2.1"]`)
}

func TestAnAddressStaysReservedWhileItsWriteFails(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.2"), clustertest.Service("web", 0))
	c.lookAtPools()
	c.change("web", clustertest.Annotated("metallb.io/loadBalancerIPs", "192.0.2.2"))
	c.RefuseWrites(errors.New("etcd is on fire"))
	if _, err := c.controller.reconcile(t.Context(), kube.Key(clustertest.Service("web", 0))); !errors.Is(err, c.Refusal()) {
		t.Errorf("got error %v, want the write error: the queue retries the Service only after an error", err)
	}
	c.RefuseWrites(nil)
	c.Create(clustertest.Service("api", 1, clustertest.Annotated("metallb.io/loadBalancerIPs", "192.0.2.2")))
	c.reconcileNamed("api")
	c.reconcileNamed("web")
	c.WantStatuses(map[string]string{"api": "", "web": "192.0.2.2 blue"})
}

func TestAnAddressIsReassignedOnlyAfterTheOldServiceReleasesIt(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.2"),
		clustertest.Service("first", 0, clustertest.Holding("192.0.2.1", "blue")),
		clustertest.Service("next", 1, clustertest.Annotated("metallb.io/loadBalancerIPs", "192.0.2.1")))
	c.reconcileNamed("first", "next")
	c.WantStatuses(map[string]string{"first": "192.0.2.1 blue", "next": ""})
	c.change("first", clustertest.Annotated("metallb.io/loadBalancerIPs", "192.0.2.2"))
	c.NewEvents()

	c.RefuseWrites(errors.New("etcd is on fire"))
	if _, err := c.controller.reconcile(t.Context(), kube.Key(clustertest.Service("first", 0))); err == nil {
		t.Error("no error, want the error of the write")
	}
	c.RefuseWrites(nil)
	c.reconcileNamed("next")
	c.WantStatuses(map[string]string{"first": "192.0.2.1 blue", "next": ""})
	c.reconcileNamed("first")
	c.WantStatuses(map[string]string{"first": "192.0.2.2 blue", "next": "192.0.2.1 blue"})
	c.WantEvents(
		"Normal first: ClearAssignment: released 192.0.2.1: the Service requests 192.0.2.2",
		`Normal first: IPAllocated: Assigned IP ["192.0.2.2"]`,
		`Normal next: IPAllocated: Assigned IP ["192.0.2.1"]`,
	)
}

// When the Service "x" is deleted, "mover" gets the address that it requests, and "next" gets the
// old address of "mover".
func TestAServiceMovesToItsRequestedAddressBeforeItsOldAddressIsReassigned(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.2"), clustertest.Service("x", 0), clustertest.Service("mover", 1), clustertest.Service("next", 2))
	c.reconcileNamed("x", "mover", "next")
	c.change("mover", clustertest.Annotated("metallb.io/loadBalancerIPs", "192.0.2.1"))
	c.reconcileNamed("mover")
	c.WantStatuses(map[string]string{"x": "192.0.2.1 blue", "mover": "192.0.2.2 blue", "next": ""})
	c.NewEvents()
	c.Remove(clustertest.Service("x", 0))
	for _, name := range []string{"x", "next"} {
		if _, err := c.controller.reconcile(t.Context(), kube.Key(clustertest.Service(name, 0))); err != nil {
			t.Fatal(err)
		}
	}
	c.WantStatuses(map[string]string{"mover": "192.0.2.2 blue", "next": ""})
	c.settle()
	c.WantStatuses(map[string]string{"mover": "192.0.2.1 blue", "next": "192.0.2.2 blue"})
	c.WantEvents(
		"Normal mover: ClearAssignment: released 192.0.2.2: the Service requests 192.0.2.1",
		`Normal mover: IPAllocated: Assigned IP ["192.0.2.1"]`,
		`Normal next: IPAllocated: Assigned IP ["192.0.2.2"]`,
	)
}

func TestTheOlderServiceKeepsADuplicateAddress(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.2"),
		clustertest.Service("older", 0, clustertest.Holding("192.0.2.1", "blue")), clustertest.Service("younger", 1, clustertest.Holding("192.0.2.1", "blue")))
	before := c.Service("older").ResourceVersion
	c.lookAtPools()
	c.reconcileNamed("older", "younger")
	c.WantStatuses(map[string]string{"older": "192.0.2.1 blue", "younger": "192.0.2.2 blue"})
	if c.Service("older").ResourceVersion != before {
		t.Error("the status of the older Service was written")
	}
}

func TestServicesThatSwapAddressesDoNotWaitForEachOther(t *testing.T) {
	only := func(p *v1beta1.IPAddressPool, app string) *v1beta1.IPAddressPool {
		p.Spec.AllocateTo = &v1beta1.ServiceAllocation{ServiceSelectors: []v1beta1.LabelSelector{{MatchLabels: map[string]string{"app": app}}}}
		return p
	}
	labelled := func(svc *corev1.Service) { svc.Labels = map[string]string{"app": svc.Name} }
	blue, green := clustertest.Pool("blue", "192.0.2.1/32"), clustertest.Pool("green", "192.0.2.2/32")
	c := newCluster(t, only(blue, "one"), only(green, "two"), clustertest.Service("one", 0, labelled), clustertest.Service("two", 1, labelled))
	c.reconcileNamed("one", "two")
	c.WantStatuses(map[string]string{"one": "192.0.2.1 blue", "two": "192.0.2.2 green"})
	c.NewEvents()
	c.Replace(only(clustertest.Pool("blue", "192.0.2.1/32"), "two"))
	c.Replace(only(clustertest.Pool("green", "192.0.2.2/32"), "one"))
	c.lookAtPools()
	c.WantStatuses(map[string]string{"one": "192.0.2.2 green", "two": "192.0.2.1 blue"})
	c.WantEvents(
		`Normal one: ClearAssignment: released 192.0.2.1: pool blue not compatible for ip assignment: its serviceAllocation does not select the service`,
		`Normal two: ClearAssignment: released 192.0.2.2: pool green not compatible for ip assignment: its serviceAllocation does not select the service`,
		`Normal two: IPAllocated: Assigned IP ["192.0.2.1"]`,
		`Normal one: IPAllocated: Assigned IP ["192.0.2.2"]`,
	)
}

func TestDeletingAServiceDuringAWriteCausesNoError(t *testing.T) {
	resource := schema.GroupResource{Resource: "services"}
	for name, refusal := range map[string]error{
		"deleted":  apierrors.NewNotFound(resource, "web"),
		"replaced": apierrors.NewConflict(resource, "web", errors.New("uid")),
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, clustertest.Pool("blue", "192.0.2.1/32"), clustertest.Service("web", 0))
			c.RefuseWrites(refusal)
			c.reconcileNamed("web")
			c.WantEvents()
		})
	}
}

func TestEventsAreRepeatedForANewServiceOfTheSameName(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1/32"), clustertest.Service("web", 0, clustertest.Annotated("metallb.io/address-pool", "green")))
	c.reconcileNamed("web")
	c.NewEvents()
	c.Remove(clustertest.Service("web", 0))
	c.Create(clustertest.Service("web", 1, clustertest.Annotated("metallb.io/address-pool", "green"), func(svc *corev1.Service) { svc.UID = "another" }))
	c.reconcileNamed("web")
	c.WantEvents(`Warning web: AllocationFailed: Failed to allocate IP for "default/web": unknown pool "green"`)
}

// Pools select Services by the labels of their Namespace. The Namespace informer may lag behind the
// Service informer.
func TestAServiceWaitsUntilItsNamespaceIsKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		red := clustertest.Pool("red", "192.0.2.1/32")
		red.Spec.AllocateTo = &v1beta1.ServiceAllocation{NamespaceSelectors: []v1beta1.LabelSelector{{MatchLabels: map[string]string{"team": "red"}}}}
		c := newCluster(t, clustertest.Pool("blue", "192.0.2.2/32"), red)
		defer c.lead()()
		svc := clustertest.Service("web", 0)
		svc.Namespace = "new"
		c.Create(svc)
		c.controller.Enqueue(kube.Key(svc))
		time.Sleep(time.Second)
		c.WantStatuses(map[string]string{"web": ""})
		c.Create(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "new", Labels: map[string]string{"team": "red"}}})
		c.readCluster()
		time.Sleep(time.Second / 10)
		synctest.Wait()
		c.WantStatuses(map[string]string{"web": "192.0.2.1 red"})
	})
}

func TestAnOldServiceGetsAnAddressSoonAfterItsNamespaceIsKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old := clustertest.Service("web", 0)
		old.Namespace, old.CreationTimestamp = "late", metav1.NewTime(time.Now().AddDate(-1, 0, 0))
		c := newCluster(t, clustertest.Pool("blue", "192.0.2.1/32"), old)
		defer c.lead()()
		c.Create(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "late"}})
		c.readCluster()
		time.Sleep(kube.MaxLag)
		synctest.Wait()
		c.WantStatuses(map[string]string{"web": "192.0.2.1 blue"})
	})
}

// Somebody removed the finalizers of a Namespace, so the Namespace is gone, but one of its Services
// still exists.
func TestAServiceWithoutANamespaceDoesNotDelayOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		left := clustertest.Service("left", 0)
		left.Namespace, left.CreationTimestamp = "deleted", metav1.Now()
		c := newCluster(t, clustertest.Pool("blue", "192.0.2.0/24"), left, clustertest.Service("web", 1))
		time.Sleep(2 * kube.MaxLag)
		defer c.lead()()
		time.Sleep(time.Second)
		synctest.Wait()
		c.WantStatuses(map[string]string{"left": "", "web": "192.0.2.0 blue"})
	})
}

func TestANewServiceWithoutAnAddressShowsTheReason(t *testing.T) {
	whileLeading(t, func(t *testing.T, c *cluster) {
		c.Create(clustertest.Service("web", 0, clustertest.Annotated("metallb.io/address-pool", "green")))
		c.reconcileNamed("web")
		c.pause()
		if got, want := c.addressMessage(), `Failed to allocate IP for "default/web": unknown pool "green"`; got != want {
			t.Errorf("the condition says %q, want %q", got, want)
		}
	})
}
