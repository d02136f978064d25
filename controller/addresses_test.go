package main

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
	"github.com/herald-lb/herald/internal/kube"
)

func TestANewServiceGetsAnAddressInOneWrite(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1-192.0.2.9"), service("web", 0))
	c.reconcileNamed("web")
	c.wantStatuses(map[string]string{"web": "192.0.2.1 blue"})
	c.wantWrites(1)
	c.wantEvents(`Normal web: IPAllocated: Assigned IP ["192.0.2.1"]`)
}

func TestMistakesInARequestCauseOneWarningEach(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1–192.0.2.9"),
		service("web", 0, annotated("metallb.io/loadBalancerIP", "192.0.2.5")), service("shop", 1, annotated("metallb.io/loadBalancerIPs", "192.0.2.7,")))
	c.reconcileNamed("web", "shop")
	c.reconcileNamed("web", "shop")
	c.wantEvents(
		`Warning web: RequestWarning: unknown annotation metallb.io/loadBalancerIP has no effect; did you mean metallb.io/loadBalancerIPs?`,
		`Normal web: IPAllocated: Assigned IP ["192.0.2.1"]`,
		`Warning shop: RequestWarning: metallb.io/loadBalancerIPs: "192.0.2.7," is read as "192.0.2.7"; write it that way`,
		`Normal shop: IPAllocated: Assigned IP ["192.0.2.7"]`,
	)
}

func TestReconcilingAgainWritesNothing(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1/32"), service("web", 0), service("late", 1), service("bad", 2, annotated("metallb.universe.tf/loadBalancerIPs", "nonsense")))
	c.reconcileNamed("web", "late", "bad")
	c.wantEvents(
		`Normal web: IPAllocated: Assigned IP ["192.0.2.1"]`,
		`Warning late: AllocationFailed: Failed to allocate IP for "default/late": no available IPs in pool "blue" for IPv4`,
		`Warning bad: deprecatedAnnotation: deprecated annotations: metallb.universe.tf/loadBalancerIPs; use the prefix metallb.io/ instead`,
		`Warning bad: LoadBalancerFailed: metallb.io/loadBalancerIPs: invalid IP address "nonsense"`,
	)
	c.writes.Store(0)
	for range 3 {
		c.reconcileNamed("web", "late", "bad")
		c.lookAtPools()
	}
	c.wantWrites(0)
	c.wantEvents()
}

func TestChangesAreReportedInEvents(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1/32"), service("web", 0), service("late", 1))
	c.reconcileNamed("web", "late")
	c.newEvents()
	c.change("late", annotated("metallb.io/address-pool", "green"))
	c.reconcileNamed("late")
	c.wantEvents(`Warning late: AllocationFailed: Failed to allocate IP for "default/late": unknown pool "green"`)

	c.setAddresses("blue", "198.51.100.1/32")
	c.lookAtPools()
	c.wantStatuses(map[string]string{"web": "198.51.100.1 blue", "late": ""})
	c.wantEvents(
		"Normal web: ClearAssignment: released 192.0.2.1: 192.0.2.1 is in no pool",
		`Normal web: IPAllocated: Assigned IP ["198.51.100.1"]`,
	)
}

func TestAWaitingServiceGetsTheAddressOfADeletedOne(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1/32"), service("first", 0), service("third", 2), service("second", 1))
	c.reconcileNamed("first", "third", "second")
	c.wantStatuses(map[string]string{"first": "192.0.2.1 blue", "second": "", "third": ""})
	c.newEvents()
	c.remove(service("first", 0))
	c.reconcileNamed("first")
	c.wantStatuses(map[string]string{"second": "192.0.2.1 blue", "third": ""})
	c.wantEvents(`Normal second: IPAllocated: Assigned IP ["192.0.2.1"]`)
}

func TestAServiceThatBecomesAClusterIPLosesItsAddress(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1/32"), service("web", 0), service("waits", 1))
	c.reconcileNamed("web", "waits")
	c.change("web", func(svc *corev1.Service) { svc.Spec.Type = corev1.ServiceTypeClusterIP })
	c.reconcileNamed("web")
	c.wantStatuses(map[string]string{"web": "", "waits": "192.0.2.1 blue"})
	c.writes.Store(0)
	c.reconcileNamed("web")
	c.wantWrites(0)
}

func TestAServiceOfAnotherClassIsNotChanged(t *testing.T) {
	other := "example.com/other"
	c := newCluster(t, pool("blue", "192.0.2.1/32"),
		service("theirs", 0, holding("192.0.2.1", "theirs"), func(svc *corev1.Service) { svc.Spec.LoadBalancerClass = &other }), service("ours", 1))
	c.reconcileNamed("theirs", "ours")
	c.wantStatuses(map[string]string{"theirs": "192.0.2.1 theirs", "ours": "192.0.2.1 blue"})
	c.wantWrites(1)
}

func TestACacheThatDoesNotShowTheLastWriteIsNotUsed(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1-192.0.2.9"), service("web", 0))
	before := c.service("web")
	c.lagging[client.ObjectKeyFromObject(before)] = before
	c.reconcileNamed("web", "web")
	c.wantWrites(1)
	clear(c.lagging)
	c.reconcileNamed("web")
	c.wantWrites(0)
	c.wantEvents(`Normal web: IPAllocated: Assigned IP ["192.0.2.1"]`)
}

func TestAnAddressStaysReservedWhileItsWriteFails(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1-192.0.2.2"), service("web", 0))
	c.lookAtPools()
	c.change("web", annotated("metallb.io/loadBalancerIPs", "192.0.2.2"))
	c.refuseWrites(errors.New("etcd is on fire"))
	if _, err := c.controller.reconcile(t.Context(), kube.Key(service("web", 0))); !errors.Is(err, c.refusal()) {
		t.Errorf("got error %v, want the write error: the queue retries the Service only after an error", err)
	}
	c.refuseWrites(nil)
	c.create(service("api", 1, annotated("metallb.io/loadBalancerIPs", "192.0.2.2")))
	c.reconcileNamed("api")
	c.reconcileNamed("web")
	c.wantStatuses(map[string]string{"api": "", "web": "192.0.2.2 blue"})
}

func TestAnAddressIsReassignedOnlyAfterTheOldServiceReleasesIt(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1-192.0.2.2"),
		service("first", 0), service("next", 1, annotated("metallb.io/loadBalancerIPs", "192.0.2.1")))
	c.reconcileNamed("first", "next")
	c.wantStatuses(map[string]string{"first": "192.0.2.1 blue", "next": ""})
	c.change("first", annotated("metallb.io/loadBalancerIPs", "192.0.2.2"))
	c.newEvents()

	c.refuseWrites(errors.New("etcd is on fire"))
	if _, err := c.controller.reconcile(t.Context(), kube.Key(service("first", 0))); err == nil {
		t.Error("no error, want the error of the write")
	}
	c.refuseWrites(nil)
	c.reconcileNamed("next")
	c.wantStatuses(map[string]string{"first": "192.0.2.1 blue", "next": ""})
	c.reconcileNamed("first")
	c.wantStatuses(map[string]string{"first": "192.0.2.2 blue", "next": "192.0.2.1 blue"})
	c.wantEvents(
		"Normal first: ClearAssignment: released 192.0.2.1: the Service requests 192.0.2.2",
		`Normal first: IPAllocated: Assigned IP ["192.0.2.2"]`,
		`Normal next: IPAllocated: Assigned IP ["192.0.2.1"]`,
	)
}

// When the Service "x" is deleted, "mover" gets the address that it requests, and "next" gets the old address of "mover".
func TestAServiceMovesToItsRequestedAddressBeforeItsOldAddressIsReassigned(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1-192.0.2.2"), service("x", 0), service("mover", 1), service("next", 2))
	c.reconcileNamed("x", "mover", "next")
	c.change("mover", annotated("metallb.io/loadBalancerIPs", "192.0.2.1"))
	c.reconcileNamed("mover")
	c.wantStatuses(map[string]string{"x": "192.0.2.1 blue", "mover": "192.0.2.2 blue", "next": ""})
	c.newEvents()
	c.remove(service("x", 0))
	for _, name := range []string{"x", "next"} {
		if _, err := c.controller.reconcile(t.Context(), kube.Key(service(name, 0))); err != nil {
			t.Fatal(err)
		}
	}
	c.wantStatuses(map[string]string{"mover": "192.0.2.2 blue", "next": ""})
	c.settle()
	c.wantStatuses(map[string]string{"mover": "192.0.2.1 blue", "next": "192.0.2.2 blue"})
	c.wantEvents(
		"Normal mover: ClearAssignment: released 192.0.2.2: the Service requests 192.0.2.1",
		`Normal mover: IPAllocated: Assigned IP ["192.0.2.1"]`,
		`Normal next: IPAllocated: Assigned IP ["192.0.2.2"]`,
	)
}

func TestTheOlderServiceKeepsADuplicateAddress(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1-192.0.2.2"),
		service("older", 0, holding("192.0.2.1", "blue")), service("younger", 1, holding("192.0.2.1", "blue")))
	before := c.service("older").ResourceVersion
	c.lookAtPools()
	c.reconcileNamed("older", "younger")
	c.wantStatuses(map[string]string{"older": "192.0.2.1 blue", "younger": "192.0.2.2 blue"})
	if c.service("older").ResourceVersion != before {
		t.Error("the status of the older Service was written")
	}
}

func TestServicesThatSwapAddressesDoNotWaitForEachOther(t *testing.T) {
	only := func(p *v1beta1.IPAddressPool, app string) *v1beta1.IPAddressPool {
		p.Spec.AllocateTo = &v1beta1.ServiceAllocation{ServiceSelectors: []v1beta1.LabelSelector{{MatchLabels: map[string]string{"app": app}}}}
		return p
	}
	labelled := func(svc *corev1.Service) { svc.Labels = map[string]string{"app": svc.Name} }
	blue, green := pool("blue", "192.0.2.1/32"), pool("green", "192.0.2.2/32")
	c := newCluster(t, only(blue, "one"), only(green, "two"), service("one", 0, labelled), service("two", 1, labelled))
	c.reconcileNamed("one", "two")
	c.wantStatuses(map[string]string{"one": "192.0.2.1 blue", "two": "192.0.2.2 green"})
	c.newEvents()
	c.replace(only(pool("blue", "192.0.2.1/32"), "two"))
	c.replace(only(pool("green", "192.0.2.2/32"), "one"))
	c.lookAtPools()
	c.wantStatuses(map[string]string{"one": "192.0.2.2 green", "two": "192.0.2.1 blue"})
	c.wantEvents(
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
			c := newCluster(t, pool("blue", "192.0.2.1/32"), service("web", 0))
			c.refuseWrites(refusal)
			c.reconcileNamed("web")
			c.wantEvents()
		})
	}
}

func TestEventsAreRepeatedForANewServiceOfTheSameName(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1/32"), service("web", 0, annotated("metallb.io/address-pool", "green")))
	c.reconcileNamed("web")
	c.newEvents()
	c.remove(service("web", 0))
	c.create(service("web", 1, annotated("metallb.io/address-pool", "green"), func(svc *corev1.Service) { svc.UID = "another" }))
	c.reconcileNamed("web")
	c.wantEvents(`Warning web: AllocationFailed: Failed to allocate IP for "default/web": unknown pool "green"`)
}

// Pools select Services by the labels of their Namespace. The Namespace informer may lag behind the Service informer.
func TestAServiceWaitsUntilItsNamespaceIsKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		red := pool("red", "192.0.2.1/32")
		red.Spec.AllocateTo = &v1beta1.ServiceAllocation{NamespaceSelectors: []v1beta1.LabelSelector{{MatchLabels: map[string]string{"team": "red"}}}}
		c := newCluster(t, pool("blue", "192.0.2.2/32"), red)
		defer c.lead()()
		svc := service("web", 0)
		svc.Namespace = "new"
		c.create(svc)
		c.controller.enqueue(kube.Key(svc))
		time.Sleep(time.Second)
		c.wantStatuses(map[string]string{"web": ""})
		c.create(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "new", Labels: map[string]string{"team": "red"}}})
		c.readCluster()
		time.Sleep(time.Second / 10)
		synctest.Wait()
		c.wantStatuses(map[string]string{"web": "192.0.2.1 red"})
	})
}

func TestAnOldServiceGetsAnAddressSoonAfterItsNamespaceIsKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old := service("web", 0)
		old.Namespace, old.CreationTimestamp = "late", metav1.NewTime(time.Now().AddDate(-1, 0, 0))
		c := newCluster(t, pool("blue", "192.0.2.1/32"), old)
		defer c.lead()()
		c.create(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "late"}})
		c.readCluster()
		time.Sleep(kube.MaxLag)
		synctest.Wait()
		c.wantStatuses(map[string]string{"web": "192.0.2.1 blue"})
	})
}

// Somebody removed the finalizers of a Namespace, so the Namespace is gone, but one of its Services still exists.
func TestAServiceWithoutANamespaceDoesNotDelayOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		left := service("left", 0)
		left.Namespace, left.CreationTimestamp = "deleted", metav1.Now()
		c := newCluster(t, pool("blue", "192.0.2.0/24"), left, service("web", 1))
		time.Sleep(2 * kube.MaxLag)
		defer c.lead()()
		time.Sleep(time.Second)
		synctest.Wait()
		c.wantStatuses(map[string]string{"left": "", "web": "192.0.2.0 blue"})
	})
}

func TestANewServiceWithoutAnAddressShowsTheReason(t *testing.T) {
	whileLeading(t, func(t *testing.T, c *cluster) {
		c.create(service("web", 0, annotated("metallb.io/address-pool", "green")))
		c.reconcileNamed("web")
		c.pause()
		if got, want := c.addressMessage(), `Failed to allocate IP for "default/web": unknown pool "green"`; got != want {
			t.Errorf("the condition says %q, want %q", got, want)
		}
	})
}
