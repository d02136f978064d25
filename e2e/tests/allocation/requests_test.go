//go:build e2e

package allocation

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestHandledServices(t *testing.T) {
	f := newFixture(t)
	f.setPool("handled", ranges("10.1.0.0/24"))

	f.subtest("a Service with another load balancer class does not change", func(f *fixture) {
		other := f.createService("another-class", withClass("example.com/other"))
		now := f.get(other)
		now.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: "203.0.113.9"}}
		_, err := env.Client.CoreV1().Services(now.Namespace).UpdateStatus(f.ctx, now, metav1.UpdateOptions{})
		f.noError(err)
		f.checkHistory(other, "", "203.0.113.9")
	})
	f.subtest("a Service of another type gets no address", func(f *fixture) {
		svc := f.createService("cluster-ip", withType(corev1.ServiceTypeClusterIP), defaultNodePorts)
		f.checkHistory(svc, "")
	})
	f.subtest("a Service gets an address when its type becomes LoadBalancer, and loses it when the type changes back", func(f *fixture) {
		svc := f.createService("retyped", withType(corev1.ServiceTypeClusterIP), defaultNodePorts)
		f.updateService(svc, withType(corev1.ServiceTypeLoadBalancer))
		f.awaitAddresses(svc, "handled", "10.1.0.0")
		f.updateService(svc, withType(corev1.ServiceTypeClusterIP), defaultNodePorts)
		f.awaitAddresses(svc, "")
		next := f.createService("next")
		f.awaitAddresses(next, "handled", "10.1.0.0")
	})
	f.subtest("with --lb-class, only Services of that class get addresses", func(f *fixture) {
		useController(f.ctx, f.T, controllerKubeconfig, "--lb-class=example.com/ours")
		ours := f.createService("our-class", withClass("example.com/ours"))
		none := f.createService("no-class")
		other := f.createService("other-class", withClass("example.com/other"))
		f.awaitAddresses(ours, "handled", "10.1.0.0")
		f.awaitNoWrites()
		for _, svc := range []*corev1.Service{none, other} {
			f.awaitAddresses(svc, "")
		}
	})
	f.subtest("after a change of the class, a Service keeps its address, without conditions", func(f *fixture) {
		former := f.createService("former")
		f.awaitAddresses(former, "handled", "10.1.0.0")
		useController(f.ctx, f.T, controllerKubeconfig, "--lb-class=example.com/ours")
		ours := f.createService("our-class", withClass("example.com/ours"))
		f.awaitAddresses(ours, "handled", "10.1.0.1")
		f.await("the removal of the conditions", func() error {
			if conditions := f.get(former).Status.Conditions; len(conditions) > 0 {
				return fmt.Errorf("the conditions are %v", conditions)
			}
			return nil
		})
		f.awaitAddresses(former, "handled", "10.1.0.0")

		next := f.createService("next", withClass("example.com/ours"), requestAddresses("10.1.0.0"))
		f.awaitFailure(next, "AllocationFailed", "10.1.0.0 is in the status of default/former")
		f.deleteService(former)
		f.awaitAddresses(next, "handled", "10.1.0.0")
	})
}

func TestRequestedAddresses(t *testing.T) {
	f := newFixture(t)
	f.setPool("requested-v4", ranges("10.2.0.0/24"))
	f.setPool("requested-v6", ranges("fd02::/64"))
	f.setPool("requested-dual", ranges("10.2.1.0/24", "fd02:1::/64"))
	f.setPool("requested-manual", ranges("10.2.2.0/24").with(`{"autoAssign": false}`))

	for _, c := range []struct {
		name    string
		options []option
		pool    string
		want    []string
	}{
		{"IPv4 address in the annotation", []option{requestAddresses("10.2.0.7")}, "requested-v4", []string{"10.2.0.7"}},
		{"IPv6 address in the annotation", []option{requestAddresses("fd02::7"), ipv6}, "requested-v6", []string{"fd02::7"}},
		{"both families, with spaces, in the requested order", []option{requestAddresses(" fd02:1::7 , 10.2.1.7 "), dualStack}, "requested-dual", []string{"fd02:1::7", "10.2.1.7"}},
		{"both families with PreferDualStack", []option{requestAddresses("10.2.1.8,fd02:1::8"), preferDualStack}, "requested-dual", []string{"10.2.1.8", "fd02:1::8"}},
		{"address in spec.loadBalancerIP", []option{requestLoadBalancerIP("10.2.0.9")}, "requested-v4", []string{"10.2.0.9"}},
		{"address in the deprecated annotation", []option{withAnnotation("metallb.universe.tf/loadBalancerIPs", "10.2.0.10")}, "requested-v4", []string{"10.2.0.10"}},
		{"address of a pool with autoAssign: false", []option{requestAddresses("10.2.2.7")}, "requested-manual", []string{"10.2.2.7"}},
		{"address and pool requested together", []option{requestAddresses("10.2.0.11"), fromPool("requested-v4")}, "requested-v4", []string{"10.2.0.11"}},
	} {
		f.subtest(c.name, func(f *fixture) {
			svc := f.createService("requesting", c.options...)
			f.awaitAddresses(svc, c.pool, c.want...)
		})
	}

	for _, c := range []struct {
		name            string
		options         []option
		reason, message string
	}{
		{"annotation and spec.loadBalancerIP at the same time", []option{requestAddresses("10.2.0.7"), requestLoadBalancerIP("10.2.0.7")}, "LoadBalancerFailed", "both set"},
		{"invalid address", []option{requestAddresses("10.2.0.256")}, "LoadBalancerFailed", "10.2.0.256"},
		{"only one family for a dual-stack Service", []option{requestAddresses("10.2.1.7,10.2.1.8"), preferDualStack}, "AllocationFailed", "10.2.1.7,10.2.1.8"},
		{"address of a family that the Service does not have", []option{requestAddresses("fd02::7"), ipv4}, "AllocationFailed", "fd02::7"},
		{"only one address for a dual-stack Service", []option{requestAddresses("10.2.1.7"), preferDualStack}, "AllocationFailed", "10.2.1.7"},
		{"addresses of two pools", []option{requestAddresses("10.2.0.7,fd02::7"), dualStack}, "AllocationFailed", "two pools"},
		{"address outside all pools", []option{requestAddresses("192.0.2.1")}, "AllocationFailed", "192.0.2.1"},
		{"address outside the requested pool", []option{requestAddresses("10.2.0.7"), fromPool("requested-dual")}, "AllocationFailed", "requested-dual"},
	} {
		f.subtest(c.name, func(f *fixture) {
			svc := f.createService("failing", c.options...)
			f.awaitFailure(svc, c.reason, c.message)
		})
	}

	f.subtest("a Service gets a new address when its request changes", func(f *fixture) {
		svc := f.createService("moved", requestAddresses("10.2.0.20"))
		f.awaitAddresses(svc, "requested-v4", "10.2.0.20")
		f.updateService(svc, requestAddresses("10.2.0.21"))
		f.awaitAddresses(svc, "requested-v4", "10.2.0.21")
		f.awaitEvent(svc, corev1.EventTypeNormal, "ClearAssignment", "10.2.0.20")
		f.awaitEvent(svc, corev1.EventTypeNormal, "IPAllocated", "10.2.0.21")
	})
	f.subtest("reordering the requested addresses changes nothing", func(f *fixture) {
		svc := f.createService("reordered", requestAddresses("10.2.1.30,fd02:1::30"), dualStack)
		f.awaitAddresses(svc, "requested-dual", "10.2.1.30", "fd02:1::30")
		f.updateService(svc, requestAddresses("fd02:1::30,10.2.1.30"))
		f.checkHistory(svc, "", "10.2.1.30,fd02:1::30")
	})
	f.subtest("a Service keeps its address when the request is removed", func(f *fixture) {
		svc := f.createService("withdrawn", requestAddresses("10.2.0.22"))
		f.awaitAddresses(svc, "requested-v4", "10.2.0.22")
		f.updateService(svc, withoutAnnotation("metallb.io/loadBalancerIPs"))
		f.checkHistory(svc, "", "10.2.0.22")
	})
	f.subtest("a Service keeps its address when the request becomes invalid", func(f *fixture) {
		svc := f.createService("malformed", requestAddresses("10.2.0.23"))
		f.awaitAddresses(svc, "requested-v4", "10.2.0.23")
		f.updateService(svc, requestAddresses("10.2.0.two"))
		f.awaitEvent(svc, corev1.EventTypeWarning, "LoadBalancerFailed", "10.2.0.two")
		f.checkHistory(svc, "", "10.2.0.23")
	})
	f.subtest("a waiting Service gets the requested address when the holder releases it", func(f *fixture) {
		holder := f.createService("holder", requestAddresses("10.2.0.24"))
		f.awaitAddresses(holder, "requested-v4", "10.2.0.24")
		waiting := f.createService("waiting", requestAddresses("10.2.0.24"))
		f.awaitFailure(waiting, "AllocationFailed", "10.2.0.24")
		f.deleteService(holder)
		f.awaitAddresses(waiting, "requested-v4", "10.2.0.24")
	})
}

func TestRequestedPools(t *testing.T) {
	f := newFixture(t)
	f.setPool("first", ranges("10.3.0.0/24"))
	f.setPool("second", ranges("10.3.1.0/24", "fd03:1::/64"))
	f.setPool("third", ranges("10.3.2.0/24").with(`{"autoAssign": false}`))
	f.setPool("theirs", ranges("10.3.3.0/24").with(`{"serviceAllocation": {"namespaces": ["elsewhere"]}}`))

	f.subtest("the address comes from the requested pool", func(f *fixture) {
		svc := f.createService("from-second", fromPool("second"))
		f.awaitAddresses(svc, "second", "10.3.1.0")
	})
	f.subtest("both addresses come from the requested pool", func(f *fixture) {
		svc := f.createService("from-second", fromPool("second"), dualStack)
		f.awaitAddresses(svc, "second", "10.3.1.0", "fd03:1::")
	})
	f.subtest("the deprecated annotation works and causes one event", func(f *fixture) {
		svc := f.createService("deprecated", withAnnotation("metallb.universe.tf/address-pool", "second"))
		f.awaitAddresses(svc, "second", "10.3.1.0")
		f.awaitEvent(svc, corev1.EventTypeWarning, "deprecatedAnnotation", "metallb.universe.tf/address-pool")
		for _, touch := range []option{withLabel("touched", "yes"), withAnnotation("example.com/touched", "yes"), port(8080), withLabel("touched", "again")} {
			f.updateService(svc, touch)
			f.awaitProcessed()
		}
		// Events are written in order, so when the event of a later Service exists, all earlier
		// events exist too.
		later := f.createService("after-deprecated", fromPool("second"))
		f.awaitEvent(later, corev1.EventTypeNormal, "IPAllocated", "10.3.1.1")
		if n := f.countEvents(svc, "deprecatedAnnotation"); n != 1 {
			f.Errorf("got %d events for the deprecated annotation, want 1", n)
		}
	})
	f.subtest("the new annotation has precedence over the deprecated one", func(f *fixture) {
		f.awaitProcessed() // the previous Service has released its address
		svc := f.createService("of-both", withAnnotation("metallb.universe.tf/address-pool", "first"), fromPool("second"))
		f.awaitAddresses(svc, "second", "10.3.1.0")
	})
	f.subtest("a pool with autoAssign: false can be requested", func(f *fixture) {
		svc := f.createService("from-third", fromPool("third"))
		f.awaitAddresses(svc, "third", "10.3.2.0")
	})
	f.subtest("a Service waits until the requested pool is created", func(f *fixture) {
		svc := f.createService("from-none", fromPool("later"))
		f.awaitFailure(svc, "AllocationFailed", `unknown pool "later"`)
		f.setPool("later", ranges("10.3.4.0/24"))
		f.awaitAddresses(svc, "later", "10.3.4.0")
	})
	f.subtest("a pool for other namespaces is not used", func(f *fixture) {
		svc := f.createService("from-theirs", fromPool("theirs"))
		f.awaitFailure(svc, "AllocationFailed", "pool theirs not compatible for ip assignment")
	})
	f.subtest("a pool without the requested family is not used", func(f *fixture) {
		svc := f.createService("from-first", fromPool("first"), ipv6)
		f.awaitFailure(svc, "AllocationFailed", "first")
	})
	f.subtest("a Service moves to the pool that it requests, and keeps the new address when the request is removed", func(f *fixture) {
		svc := f.createService("mover", fromPool("first"))
		f.awaitAddresses(svc, "first", "10.3.0.0")
		f.updateService(svc, fromPool("second"))
		f.awaitAddresses(svc, "second", "10.3.1.0")
		f.awaitEvent(svc, corev1.EventTypeNormal, "ClearAssignment", `requests pool "second"`)
		f.updateService(svc, withoutAnnotation("metallb.io/address-pool"))
		f.checkHistory(svc, "", "10.3.0.0", "10.3.1.0")
	})
}
