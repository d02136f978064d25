package services

import (
	"strings"
	"testing"
	"testing/synctest"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/kube"
)

func ofAnotherClass(svc *corev1.Service) { svc.Spec.LoadBalancerClass = new("example.com/other") }

func onPort(port int32) func(*corev1.Service) {
	return func(svc *corev1.Service) { svc.Spec.Ports = []corev1.ServicePort{{Port: port}} }
}

// stranger returns a Service of another class, which shows an address.
func stranger(ip string, changes ...func(*corev1.Service)) *corev1.Service {
	changes = append(changes, ofAnotherClass, showing(corev1.LoadBalancerIngress{IP: ip}))
	return clustertest.Service("theirs", 0, changes...)
}

// wantMessage checks a part of the message of a condition of the Service "web".
// An empty part stands for no such condition.
func (c *cluster) wantMessage(kind, part string) {
	c.T.Helper()
	c.pause()
	got := meta.FindStatusCondition(c.Service("web").Status.Conditions, kind)
	if (got == nil) != (part == "") || got != nil && !strings.Contains(got.Message, part) {
		c.T.Errorf("the condition %s is %+v, want %q in it", kind, got, part)
	}
}

func TestNoServiceGetsAnAddressThatAnotherOneShows(t *testing.T) {
	shares := clustertest.Annotated("metallb.io/allow-shared-ip", "key")
	requests := clustertest.Annotated("metallb.io/loadBalancerIPs", "192.0.2.1")
	remembers := clustertest.Annotated("herald-lb.io/last-addresses", "default/web=192.0.2.1")
	type changes = []func(*corev1.Service)
	for name, tc := range map[string]struct {
		theirs, ours changes
		gets         bool
	}{
		"the last free address":      {},
		"a requested address":        {ours: changes{requests}},
		"a remembered address":       {ours: changes{remembers}},
		"one of its externalIPs":     {ours: changes{externalIPs("192.0.2.1")}},
		"another port, not shared":   {ours: changes{requests, onPort(443)}},
		"shared, with the same port": {theirs: changes{shares}, ours: changes{requests, shares}},
		"shared, with another port": {
			theirs: changes{shares}, ours: changes{requests, shares, onPort(443)}, gets: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				theirs := stranger("192.0.2.1", tc.theirs...)
				web := clustertest.Service("web", 1, tc.ours...)
				c := newCluster(t, clustertest.Pool("blue", "192.0.2.1/32"), theirs, web)
				defer c.lead()()
				if !tc.gets {
					c.wantMessage(kube.AddressAssigned, "192.0.2.1 is in the status of default/theirs")
					usage, _, _ := c.allocator.Usage()
					if free := usage["blue"].AvailableIPv4; free != 0 {
						t.Errorf("the pool has %d free addresses, want 0", free)
					}
					c.Remove(theirs)
					c.reconcileNamed("theirs")
				}
				c.wantMessage(kube.AddressAssigned, `192.0.2.1 from pool "blue"`)
				c.wantMessage(kube.AddressConflict, "")
			})
		})
	}
}

func TestAServiceKeepsAnAddressThatAnotherOneBeginsToShow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.2"), clustertest.Service("web", 1))
		defer c.lead()()
		c.wantMessage(kube.AddressConflict, "")
		theirs := stranger("192.0.2.1")
		c.Create(theirs)
		c.reconcileNamed("theirs")
		c.wantMessage(kube.AddressConflict, "192.0.2.1 is in the status of default/theirs")
		c.wantMessage(kube.AddressAssigned, `192.0.2.1 from pool "blue"`)
		c.Remove(theirs)
		c.reconcileNamed("theirs")
		c.wantMessage(kube.AddressConflict, "")
	})
}

func TestAWaitingServiceNamesTheNextHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		requests := clustertest.Annotated("metallb.io/loadBalancerIPs", "192.0.2.1")
		theirs := stranger("192.0.2.1")
		c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.2"), theirs,
			clustertest.Service("first", 1, requests), clustertest.Service("web", 2, requests))
		defer c.lead()()
		c.wantMessage(kube.AddressConflict, "default/theirs")
		c.Remove(theirs)
		c.reconcileNamed("theirs")
		c.wantMessage(kube.AddressAssigned, "with default/first")
		c.wantMessage(kube.AddressConflict, "")
	})
}

// The other Service is ahead in the queue, so Herald has not yet corrected the status.
func TestNoServiceGetsWhatARivalHasWrittenIntoAStatus(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "203.0.113.8-203.0.113.10"), clustertest.Service("web", 0))
	c.reconcileNamed("web")
	before := c.Service("web")
	c.overwrite(corev1.LoadBalancerIngress{IP: "203.0.113.9"})
	c.Create(clustertest.Service("next", 1))
	c.controller.Enqueue(kube.Key(c.Service("next")))
	after := c.Service("web")
	recordRival(after)
	c.controller.ServiceChanged(before, after)
	c.settle()
	c.WantStatuses(map[string]string{"web": "203.0.113.8 blue", "next": "203.0.113.10 blue"})
}

func TestNoServiceGetsAPortThatAnotherOneShowsOnANode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		theirs := stranger("192.0.2.2")
		c, _ := newNodeCluster(t, theirs, clustertest.Service("web", 1), podOn("a"),
			clustertest.Service("tls", 2, onPort(443)))
		defer c.lead()()
		c.wantMessage(kube.AddressAssigned, "port TCP/80 is in use by default/theirs")
		if listed := kube.Ingress(c.Service("tls")); len(listed) != 3 {
			t.Errorf("the Service with another port lists %v, want all three nodes", listed)
		}
		c.Remove(theirs)
		c.reconcileNamed("theirs")
		c.wantListed("192.0.2.1,192.0.2.2,192.0.2.3", "True", "")

		c.Create(stranger("192.0.2.2"))
		c.reconcileNamed("theirs", "web")
		c.wantListed("192.0.2.1,192.0.2.2,192.0.2.3", "True", "")
	})
}

func TestANewLeaderRemovesItsConditionsFromAnotherClassOnce(t *testing.T) {
	announced := func(svc *corev1.Service) {
		for _, kind := range []string{kube.AddressAssigned, kube.Announced} {
			meta.SetStatusCondition(&svc.Status.Conditions, metav1.Condition{Type: kind, Status: "True"})
		}
	}
	web := clustertest.Service("web", 0, ofAnotherClass, clustertest.Holding("192.0.2.1", "blue"), announced)
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.2"), web, clustertest.Service("next", 1))
	c.reconcileNamed("web", "next")
	c.WantStatuses(map[string]string{"web": "192.0.2.1 blue", "next": "192.0.2.2 blue"})
	svc := c.Service("web")
	if len(svc.Status.Conditions) > 0 {
		t.Errorf("the Service still has the conditions %v", svc.Status.Conditions)
	}

	const ofAnotherHerald = `{"status": {"conditions": [{"type": "metallb.io/AddressAssigned", "status": "True"}]}}`
	patch := client.RawPatch(types.MergePatchType, []byte(ofAnotherHerald))
	if err := c.API.Status().Patch(t.Context(), svc, patch); err != nil {
		t.Fatal(err)
	}
	c.reconcileNamed("web")
	if got := c.Service("web").Status.Conditions; len(got) != 1 {
		t.Errorf("the Service has the conditions %v, want those of the other Herald", got)
	}
}
