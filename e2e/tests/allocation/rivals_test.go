//go:build e2e

package allocation

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
)

// The test itself acts as the other load balancer.
func TestAnotherLoadBalancerWritesTheStatus(t *testing.T) {
	f := newFixture(t)
	f.setPool("contested", ranges("10.20.0.0/24"))
	first := f.createService("first")
	f.awaitAddresses(first, "contested", "10.20.0.0")
	svc := f.createService("contested")
	f.awaitAddresses(svc, "contested", "10.20.0.1")
	f.deleteService(first) // the lowest address is free now
	overwrite := func() {
		f.noError(retry.OnError(retry.DefaultBackoff, apierrors.IsConflict, func() error {
			now := f.get(svc)
			now.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: "203.0.113.9"}}
			_, err := env.Client.CoreV1().Services(now.Namespace).UpdateStatus(f.ctx, now, metav1.UpdateOptions{})
			return err
		}))
	}
	for range 20 {
		overwrite()
		time.Sleep(100 * time.Millisecond)
	}
	f.awaitEvent(svc, corev1.EventTypeWarning, "statusContested", "the field manager")
	restartController(f.ctx, f.T, (*Controller).Stop, overwrite)
	f.awaitAddresses(svc, "contested", "10.20.0.1")
}

func TestServiceOfAnotherLoadBalancerIsNotChanged(t *testing.T) {
	f := newFixture(t)
	svc := f.createService("theirs") // no pool with autoAssign exists
	f.awaitFailure(svc, "AllocationFailed", "no pool with autoAssign")
	f.writeStatus(svc, "", "203.0.113.9")
	f.awaitAssignment(svc, "the Service keeps the address in its status, which Herald did not assign")
	restartController(f.ctx, f.T, (*Controller).Stop, func() {})
	f.checkHistory(svc, "", "203.0.113.9")
	writes, err := env.OtherLoadBalancer(f.ctx, svc.Name, contestTime)
	f.noError(err)
	if f.Logf("another load balancer changed the address for %v: %d writes", contestTime, writes); writes > maxWrites {
		f.Errorf("%d writes, want at most %d", writes, maxWrites)
	}
}
