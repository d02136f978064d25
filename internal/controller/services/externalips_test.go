package services

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/controller/clustertest"
)

func externalIPs(addresses ...string) func(*corev1.Service) {
	return func(svc *corev1.Service) { svc.Spec.ExternalIPs = addresses }
}

func TestExternalIPsOfAnyServiceAreTheLastChoice(t *testing.T) {
	for name, kind := range map[string]func(*corev1.Service){
		"ClusterIP":       func(svc *corev1.Service) { svc.Spec.Type = corev1.ServiceTypeClusterIP },
		"another class":   func(svc *corev1.Service) { svc.Spec.LoadBalancerClass = new("other") },
		"another address": clustertest.Annotated("metallb.io/loadBalancerIPs", "192.0.2.9"),
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.5"), clustertest.Service("older", 0),
				clustertest.Service("gateway", 1, kind, externalIPs("192.0.2.1", "192.0.2.2")))
			check := func(name, want string) {
				t.Helper()
				if got := c.Statuses()[name]; got != want+" blue" {
					t.Fatalf("Service %s has %q, want %s", name, got, want)
				}
			}
			create := func(name, want string) {
				t.Helper()
				if err := c.API.Create(t.Context(), clustertest.Service(name, 2)); err != nil {
					t.Fatal(err)
				}
				c.reconcileNamed("gateway", name)
				check(name, want)
			}
			c.reconcileNamed("older")
			check("older", "192.0.2.3")
			create("newer", "192.0.2.4")
			c.change("gateway", externalIPs("192.0.2.1"))
			create("after-the-edit", "192.0.2.2")
			c.restart()
			create("after-a-restart", "192.0.2.5")
			create("last", "192.0.2.1")
		})
	}
}

func TestAServicePrefersItsExternalIPAndIsWarnedOfOthers(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.9"),
		clustertest.Service("gateway", 0, externalIPs("198.51.100.1", "192.0.2.5")))
	c.reconcileNamed("gateway", "gateway")
	c.WantEvents(
		`Normal gateway: IPAllocated: Assigned IP ["192.0.2.5"]`,
		"Warning gateway: RequestWarning: spec.externalIPs: Herald does not announce 198.51.100.1 for this Service; "+
			"to get an address of a pool, request it with the annotation metallb.io/loadBalancerIPs",
	)
}

// A second Service may list the address of a LoadBalancer, to use other ports of it.
func TestARestoredServiceRegainsAnAddressInTheExternalIPsOfAnother(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.9"),
		clustertest.Service("guest", 0, externalIPs("192.0.2.5")),
		clustertest.Service("web", 1, clustertest.Annotated("herald-lb.io/last-addresses", "default/web=192.0.2.5")))
	c.reconcileNamed("guest", "web")
	c.WantStatuses(map[string]string{"web": "192.0.2.5 blue", "guest": "192.0.2.1 blue"})
}
