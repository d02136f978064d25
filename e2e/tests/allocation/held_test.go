//go:build e2e

package allocation

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/lab"
)

// change is a user's edit of a pool or a Service.
type change func(*fixture, *corev1.Service)

// pool returns a change that creates or updates a pool. If no addresses are given, the change
// deletes the pool.
func pool(name string, addresses ...string) change {
	return func(f *fixture, _ *corev1.Service) {
		if len(addresses) == 0 {
			f.deletePool(name)
		} else {
			f.setPool(name, ranges(addresses...))
		}
	}
}

func request(addresses string) change {
	return func(f *fixture, svc *corev1.Service) { f.updateService(svc, requestAddresses(addresses)) }
}

// The leader stops after the Service is deleted and before it is created again. The new leader saw
// the deletion as a standby, so it remembers the address.
func TestARecreatedServiceGetsItsAddressBack(t *testing.T) {
	f := newFixture(t)
	const delay = "--address-reuse-delay=10m"
	useController(f.ctx, t, controllerKubeconfig, delay)
	f.setPool("reserving", ranges("10.41.0.0/24"))
	svc := f.createService("returning", requestAddresses("10.41.0.5"))
	f.awaitAddresses(svc, "reserving", "10.41.0.5")
	startSecond(f.ctx, t, ControllerOptions{Kubeconfig: controllerKubeconfig, Args: []string{delay}})
	f.deleteService(svc)
	replaceController(f.ctx, t, (*Controller).Stop, func() { f.awaitLeader(lab.Client) }, controllerKubeconfig, delay)
	f.awaitAddresses(f.createService("returning"), "reserving", "10.41.0.5")
}

// Each Service must keep addresses while a user changes the pools or the requested addresses in two
// steps. The controller is restarted after each step.
func TestServicesKeepTheirAddressesDuringChangesAndRestarts(t *testing.T) {
	cases := []struct {
		service string
		before  []change
		steps   [2]change
		pool    string   // the pool of the Service after both steps
		history []string // the addresses that the Service requests at first, followed by its final addresses if they differ
	}{
		{
			"renamed-pool",
			[]change{pool("renamed-a", "10.40.0.0/28")},
			[2]change{pool("renamed-a"), pool("renamed-b", "10.40.0.0/28")},
			"renamed-b",
			[]string{"10.40.0.5"},
		}, {
			"merged-pools",
			[]change{pool("merged-a", "10.40.1.0/28"), pool("merged-b", "10.40.1.16/28")},
			[2]change{pool("merged-b"), pool("merged-a", "10.40.1.0/27")},
			"merged-a",
			[]string{"10.40.1.21"},
		}, {
			"range-removed-and-added",
			[]change{pool("removed-a", "10.40.2.0/27"), pool("removed-b", "10.40.2.32/28")},
			[2]change{pool("removed-a", "10.40.2.0/28"), pool("removed-b", "10.40.2.16/28", "10.40.2.32/28")},
			"removed-b",
			[]string{"10.40.2.21"},
		}, {
			"range-added-and-removed",
			[]change{pool("added-a", "10.40.3.0/27"), pool("added-b", "10.40.3.32/28")},
			[2]change{pool("added-b", "10.40.3.16/28", "10.40.3.32/28"), pool("added-a", "10.40.3.0/28")},
			"added-b",
			[]string{"10.40.3.21"},
		}, {
			"impossible-requests",
			[]change{pool("refused", "10.40.4.0/28")},
			[2]change{request("203.0.113.7"), request("fd40::7")},
			"refused",
			[]string{"10.40.4.5"},
		}, {
			"renumbered-pool-first",
			[]change{pool("renumbered-a", "10.40.5.0/28", "fd40:5::/120")},
			[2]change{pool("renumbered-a", "10.40.5.0/28", "fd41:5::/120"), request("10.40.5.5,fd41:5::5")},
			"renumbered-a",
			[]string{"10.40.5.5,fd40:5::5", "10.40.5.5,fd41:5::5"},
		}, {
			"renumbered-request-first",
			[]change{pool("renumbered-b", "10.40.6.0/28", "fd40:6::/120")},
			[2]change{request("10.40.6.5,fd41:6::5"), pool("renumbered-b", "10.40.6.0/28", "fd41:6::/120")},
			"renumbered-b",
			[]string{"10.40.6.5,fd40:6::5", "10.40.6.5,fd41:6::5"},
		},
	}
	f := newFixture(t)
	const grace = "--pool-grace-period=10m"
	useController(f.ctx, t, controllerKubeconfig, grace)
	services := make([]*corev1.Service, len(cases))
	for i, c := range cases {
		for _, prepare := range c.before {
			prepare(f, nil)
		}
		families := ipv4
		if strings.Contains(c.history[0], ",") {
			families = dualStack
		}
		services[i] = f.createService(c.service, requestAddresses(c.history[0]), families)
	}
	f.awaitProcessed()
	for n := range 2 {
		for i, c := range cases {
			c.steps[n](f, services[i])
		}
		f.awaitProcessed()
		replaceController(f.ctx, t, (*Controller).Stop, func() {}, controllerKubeconfig, grace)
	}
	f.awaitProcessed()
	for i, c := range cases {
		f.await("the addresses of "+c.service, func() error {
			got, from := observer.addressHistory(services[i].UID), f.get(services[i]).Annotations[allocatedFrom]
			if want := append([]string{""}, c.history...); !slices.Equal(got, want) || from != c.pool {
				return fmt.Errorf("it has had %q, now from pool %q; want %q from %q", got, from, want, c.pool)
			}
			return nil
		})
	}
}
