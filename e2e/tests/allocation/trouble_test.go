//go:build e2e

package allocation

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/clientcmd/api"
)

// useProxy connects the controller to the API server through a proxy for the duration of a test.
// The proxy delays the watch of Services and makes a percentage of the status writes fail.
func (f *fixture) useProxy(watchDelay time.Duration, failurePercent int64) *proxy {
	f.Helper()
	p, err := startProxy(f.ctx, env)
	f.noError(err)
	f.Cleanup(func() { f.noError(p.stop()) })
	p.watchDelay.Store(int64(watchDelay))
	p.failurePercent.Store(failurePercent)
	kubeconfig := filepath.Join(f.TempDir(), "kubeconfig")
	f.noError(writeKubeconfig(kubeconfig, &api.Cluster{Server: p.url}, ""))
	useController(f.ctx, f.T, kubeconfig)
	return p
}

func TestDelayedWatch(t *testing.T) {
	f := newFixture(t)
	f.setPool("lagging", ranges("10.17.0.0/28", "fd11::/64"))
	f.useProxy(2*time.Second, 0)

	// The controller processes the next Service before the watch shows the previous assignment.
	var all []*corev1.Service
	for i := range 16 {
		all = append(all, f.createService(fmt.Sprintf("lagging-%d", i), dualStack))
	}
	f.await("addresses of all Services", func() error { return checkCountWithAddress(len(all), "lagging-") })
	waiting := f.createService("waiting")
	f.awaitFailure(waiting, "AllocationFailed", "lagging")

	// The controller receives these changes, and the status writes that they cause, only after the
	// watch delay.
	changed := f.updateService(all[3], withLabel("touched", "yes"), port(8080))
	f.updateService(all[4], ipv4)
	f.deleteService(all[5])
	f.awaitProcessed()
	for i, svc := range all {
		if got := observer.addressHistory(svc.UID); i != 4 && len(got) != 2 {
			f.Errorf("Service %s had the addresses %q, want one assignment", svc.Name, got)
		}
	}
	if got := addresses(f.get(changed)); len(got) != 2 {
		f.Errorf("Service %s has %v, want two addresses", changed.Name, got)
	}
	f.await("the released address for the waiting Service", func() error {
		if got := addresses(f.get(waiting)); len(got) != 1 {
			return fmt.Errorf("it has %v", got)
		}
		return nil
	})
	f.checkNoConflicts()
}

func TestFailingWrites(t *testing.T) {
	f := newFixture(t)
	f.setPool("failing", ranges("10.18.0.0/26"))
	p := f.useProxy(500*time.Millisecond, 40)

	var all []*corev1.Service
	for i := range 80 {
		all = append(all, f.createService(fmt.Sprintf("failing-%d", i)))
	}
	f.await("assignment of all addresses in the pool", func() error { return checkCountWithAddress(64, "failing-") })
	for i := range 24 {
		f.deleteService(all[i*3])
	}
	all = slices.DeleteFunc(all, func(svc *corev1.Service) bool { return slices.Index(all, svc)%3 == 0 && slices.Index(all, svc) < 72 })
	f.await("addresses of the remaining Services", func() error { return checkCountWithAddress(len(all), "failing-") })
	p.failurePercent.Store(0)
	f.awaitProcessed()
	for _, svc := range all {
		if got := observer.addressHistory(svc.UID); len(got) != 2 {
			f.Errorf("Service %s had the addresses %q, want one assignment", svc.Name, got)
		}
	}
	if p.failedWrites.Load() == 0 {
		f.Error("no write has failed, so nothing was tested")
	}
	f.checkNoConflicts()
}
