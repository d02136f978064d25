//go:build e2e

package allocation

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestRestartWritesNothing(t *testing.T) {
	f := newFixture(t)
	f.setPool("kept", ranges("10.12.0.0/27", "fd0c::/64"))
	f.setPool("full", ranges("10.12.1.1/32").with(`{"autoAssign": false}`))
	for name, options := range map[string][]option{
		"four": {ipv4}, "six": {ipv6}, "dual": {dualStack}, "preferring": {preferDualStack},
		"asking": {requestAddresses("10.12.0.9")}, "swapped": {requestAddresses("fd0c::9,10.12.0.10"), dualStack},
		"sharing-1": {sharing("k"), port(80), requestAddresses("10.12.0.20")}, "sharing-2": {sharing("k"), port(443), requestAddresses("10.12.0.20")},
		"local": {sharing("l"), local, port(80)}, "legacy": {withAnnotation("metallb.universe.tf/address-pool", "kept")},
		"full-1": {fromPool("full")}, "full-2": {fromPool("full")}, "wrong": {requestAddresses("nonsense")}, "other": {withClass("example.com/other")},
	} {
		f.createService(name, options...)
	}
	for _, c := range []struct {
		name string
		stop func(*Controller)
	}{{"SIGTERM", (*Controller).Stop}, {"SIGKILL", (*Controller).Kill}} {
		f.subtest(c.name, func(f *fixture) {
			f.awaitProcessed()
			f.awaitNoRequests()
			before := observer.resourceVersions()
			restartController(f.ctx, f.T, c.stop, func() {})
			f.awaitNoWrites()
			if after := observer.resourceVersions(); !maps.Equal(before, after) {
				f.Errorf("Services were modified: resource versions %v before, %v after", before, after)
			}
			requests, err := controller.Requests(f.ctx)
			f.noError(err)
			if requests.Writes() != 0 {
				f.Errorf("the controller sent writes after the restart: %v", requests)
			}
		})
	}
}

// awaitNoRequests waits until the controller sends no more writes. The controller writes pool
// statuses one second after Service statuses.
func (f *fixture) awaitNoRequests() {
	f.Helper()
	last := -1
	f.await("the controller to send no more writes", func() error {
		time.Sleep(2 * time.Second)
		requests, err := controller.Requests(f.ctx)
		if err != nil {
			return err
		}
		before := last
		if last = requests.Writes(); last != before {
			return fmt.Errorf("it has sent %d", last)
		}
		return nil
	})
}

func TestKillDuringBurst(t *testing.T) {
	const count = 400
	f := newFixture(t)
	f.setPool("burst", ranges("10.13.0.0/22", "fd0d::/64"))
	created := make([]*corev1.Service, count)
	done := make(chan error)
	go func() {
		done <- Concurrently(8, count, func(i int) (err error) {
			svc := newService(fmt.Sprintf("burst-%d", i), dualStack)
			created[i], err = env.Client.CoreV1().Services(svc.Namespace).Create(f.ctx, svc, metav1.CreateOptions{})
			return err
		})
	}()
	for _, served := range []int{count / 8, count / 3, count / 2} {
		f.await(fmt.Sprintf("addresses of %d Services", served), func() error { return checkCountWithAddress(served, "burst-") })
		restartController(f.ctx, f.T, (*Controller).Kill, func() {})
	}
	f.noError(<-done)
	f.Cleanup(func() {
		for _, svc := range created {
			f.deleteService(svc)
		}
	})
	f.await("addresses of all Services", func() error { return checkCountWithAddress(count, "burst-") })
	f.awaitProcessed()
	f.checkAssignedOnce(created)
	f.checkNoConflicts()
}

// checkCountWithAddress returns an error if fewer than count Services with this name prefix have an
// address.
func checkCountWithAddress(count int, prefix string) error {
	if served := observer.countWithAddress(prefix); served < count {
		return fmt.Errorf("%d Services have an address", served)
	}
	return nil
}

// writeStatus writes addresses into the status of a Service, as an earlier controller would have done.
func (f *fixture) writeStatus(svc *corev1.Service, pool string, ips ...string) {
	f.Helper()
	now := f.get(svc)
	now.Status.LoadBalancer.Ingress = nil
	for _, ip := range ips {
		now.Status.LoadBalancer.Ingress = append(now.Status.LoadBalancer.Ingress, corev1.LoadBalancerIngress{IP: ip})
	}
	if pool != "" {
		metav1.SetMetaDataAnnotation(&now.ObjectMeta, allocatedFrom, pool)
	}
	_, err := env.Client.CoreV1().Services(now.Namespace).UpdateStatus(f.ctx, now, metav1.UpdateOptions{})
	f.noError(err)
}

func TestConflictingStatuses(t *testing.T) {
	f := newFixture(t)
	f.setPool("conflict", ranges("10.14.0.0/24"))
	var older, younger, sharer, friend *corev1.Service
	restartController(f.ctx, f.T, (*Controller).Stop, func() {
		older = f.createService("z-older")
		f.await("a later creation time", func() error {
			if metav1.Now().Unix() <= f.get(older).CreationTimestamp.Unix() {
				return errors.New("still the same second")
			}
			return nil
		})
		younger = f.createService("a-younger")
		sharer, friend = f.createService("sharer", sharing("k"), port(80)), f.createService("friend", sharing("k"), port(443))
		for _, svc := range []*corev1.Service{younger, older} {
			f.writeStatus(svc, "conflict", "10.14.0.5")
		}
		for _, svc := range []*corev1.Service{sharer, friend} {
			f.writeStatus(svc, "conflict", "10.14.0.6")
		}
	})
	f.awaitAddresses(older, "conflict", "10.14.0.5")
	f.awaitAddresses(younger, "conflict", "10.14.0.0")
	f.awaitEvent(younger, corev1.EventTypeNormal, "ClearAssignment", "10.14.0.5")
	f.checkHistory(older, "", "10.14.0.5")
	f.checkHistory(sharer, "", "10.14.0.6")
	f.checkHistory(friend, "", "10.14.0.6")
}

func TestStartWithExistingAssignments(t *testing.T) {
	f := newFixture(t)
	f.setPool("existing", ranges("10.15.0.0/24", "fd0f::/64"))
	var existing []existingService
	restartController(f.ctx, f.T, (*Controller).Stop, func() {
		for _, i := range rand.Perm(30) {
			four, six := fmt.Sprintf("10.15.0.%d", 100-i), fmt.Sprintf("fd0f::%x", 100-i)
			h := newExistingService(i, four, six)
			svc := f.createService(fmt.Sprintf("existing-%d", i), h.families)
			pool := "existing"
			if i%5 == 0 {
				pool = "" // old versions of MetalLB wrote no annotation
			}
			f.writeStatus(svc, pool, h.addresses...)
			h.svc = svc
			existing = append(existing, h)
		}
		// These Services have no address yet, and sort before the others by name.
		for i := range 5 {
			f.createService(fmt.Sprintf("a-%d", i), dualStack)
		}
	})
	for _, h := range existing {
		f.awaitAddresses(h.svc, "existing", h.addresses...)
	}
	f.awaitProcessed()
	for _, h := range existing {
		if got := observer.addressHistory(h.svc.UID); len(got) != 2 {
			f.Errorf("Service %s had the addresses %q, want no change", h.svc.Name, got)
		}
		f.await("the condition AddressAssigned of "+h.svc.Name, func() error {
			if now := f.get(h.svc); !meta.IsStatusConditionTrue(now.Status.Conditions, "metallb.io/AddressAssigned") {
				return fmt.Errorf("the conditions are %v", now.Status.Conditions)
			}
			return nil
		})
	}
	for i := range 5 {
		first := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: fmt.Sprintf("a-%d", i)}}
		f.await("addresses of "+first.Name, func() error {
			if got := addresses(f.get(first)); len(got) != 2 {
				return fmt.Errorf("it has %v", got)
			}
			return nil
		})
	}
	f.checkNoConflicts()
}

// existingService is a Service that has addresses before the controller starts.
type existingService struct {
	svc       *corev1.Service
	families  option
	addresses []string
}

func newExistingService(i int, four, six string) existingService {
	return []existingService{
		{families: ipv4, addresses: []string{four}},
		{families: ipv6, addresses: []string{six}},
		{families: dualStack, addresses: []string{four, six}},
		{families: preferDualStack, addresses: []string{six, four}},
	}[i%4]
}
