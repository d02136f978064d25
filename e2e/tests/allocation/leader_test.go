//go:build e2e

package allocation

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// awaitLeader waits until the controller on a host is the leader.
func (f *fixture) awaitLeader(host lab.Host) {
	f.Helper()
	f.await(fmt.Sprintf("leadership of the controller on %s", host), func() error {
		lease, err := env.Client.CoordinationV1().Leases(herald.Namespace).Get(f.ctx, "metallb-controller", metav1.GetOptions{})
		if err == nil && (lease.Spec.HolderIdentity == nil || *lease.Spec.HolderIdentity != string(host)) {
			err = fmt.Errorf("the Lease is %+v", lease.Spec)
		}
		return err
	})
}

// countWrites returns the number of write requests that a controller has sent.
func (f *fixture) countWrites(c *Controller) int {
	f.Helper()
	requests, err := c.Requests(f.ctx)
	f.noError(err)
	return requests.Writes()
}

// awaitAnnouncedCondition waits until all Services with a name prefix have the condition Announced.
// The controller may write this condition later than the addresses.
func (f *fixture) awaitAnnouncedCondition(prefix string) {
	f.Helper()
	f.await("the condition Announced of Services "+prefix, func() error {
		all, err := env.Client.CoreV1().Services("default").List(f.ctx, metav1.ListOptions{})
		if err != nil {
			return err
		}
		for _, svc := range all.Items {
			if strings.HasPrefix(svc.Name, prefix) && meta.FindStatusCondition(svc.Status.Conditions, "metallb.io/Announced") == nil {
				return fmt.Errorf("%s does not have it", svc.Name)
			}
		}
		return nil
	})
}

func TestFailover(t *testing.T) {
	f := newFixture(t)
	f.setPool("led", ranges("10.30.0.0/27"))
	for i := range 20 {
		f.createService(fmt.Sprintf("led-%d", i))
	}
	f.await("addresses of all Services", func() error { return checkCountWithAddress(20, "led-") })
	f.awaitAnnouncedCondition("led-")
	for _, c := range []struct {
		name string
		stop func(*Controller)
	}{{"leader stopped", (*Controller).Stop}, {"leader killed", (*Controller).Kill}} {
		f.subtest(c.name, func(f *fixture) {
			f.awaitLeader(lab.Control)
			other := startSecondController(f.ctx, f.T)
			f.awaitProcessed()
			if n := f.countWrites(other); n != 0 {
				f.Errorf("the standby replica has written %d times", n)
			}
			before := observer.resourceVersions()
			c.stop(controller)
			f.awaitLeader(lab.Client)
			f.awaitNoWrites()
			if after := observer.resourceVersions(); !maps.Equal(before, after) {
				f.Errorf("Services were modified: resource versions %v before, %v after", before, after)
			}
			f.awaitProcessed() // a new Service gets an address
			restartController(f.ctx, f.T, (*Controller).Stop, func() {})
			other.Stop()
			f.awaitLeader(lab.Control)
		})
	}
	f.checkNoConflicts()
}

// The leader is suspended, and resumes after another controller has become the leader. The old
// leader must not assign addresses that the new leader has assigned.
func TestFrozenLeader(t *testing.T) {
	const count = 400
	f := newFixture(t)
	f.setPool("frozen", ranges("10.31.0.0/23"))
	f.awaitLeader(lab.Control)
	other := startSecondController(f.ctx, f.T)
	var created [count]*corev1.Service
	done := make(chan error)
	go func() {
		done <- Concurrently(8, count, func(i int) (err error) {
			svc := newService(fmt.Sprintf("frozen-%d", i))
			created[i], err = env.Client.CoreV1().Services(svc.Namespace).Create(f.ctx, svc, metav1.CreateOptions{})
			return err
		})
	}()
	f.await("the first addresses", func() error { return checkCountWithAddress(count/8, "frozen-") })
	frozen := controller
	f.noError(frozen.Freeze())
	f.noError(<-done)
	f.Cleanup(func() {
		for _, svc := range created {
			f.deleteService(svc)
		}
	})
	f.awaitLeader(lab.Client)
	f.await("addresses of all Services", func() error { return checkCountWithAddress(count, "frozen-") })
	f.noError(frozen.Unfreeze())
	before := f.countWrites(frozen)
	f.awaitProcessed()
	if after := f.countWrites(frozen); after != before {
		f.Errorf("the old leader has written %d times since it resumed", after-before)
	}
	f.checkAssignedOnce(created[:])
	f.checkNoConflicts()
	other.Stop()
	f.awaitLeader(lab.Control) // the old leader can lead again
	f.awaitProcessed()
}

// checkAssignedOnce checks that each Service received exactly one address, and that all addresses
// differ.
func (f *fixture) checkAssignedOnce(services []*corev1.Service) {
	f.Helper()
	holders := map[string]string{}
	for _, svc := range services {
		assignments := observer.addressHistory(svc.UID)
		if final := assignments[len(assignments)-1]; len(assignments) > 2 || holders[final] != "" {
			f.Errorf("Service %s had the addresses %q; Service %s also has %s", svc.Name, assignments, holders[final], final)
		} else {
			holders[final] = svc.Name
		}
	}
}
