//go:build e2e

package allocation

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/lab"
)

// In a single-stack cluster a Service has one cluster IP and can use only one external address. The
// API server rejects Services with RequireDualStack.
func TestPreferDualStackInSingleStackCluster(t *testing.T) {
	useSeparateEnvironment(t, lab.Options{Name: *labName + "1", Families: lab.IPv4Only})
	f := newFixture(t)
	f.setPool("a-dual", ranges("10.7.0.0/24", "fd07::/64"))

	svc := f.createService("preferring", preferDualStack)
	f.awaitAddresses(svc, "a-dual", "10.7.0.0")
	restartController(f.ctx, t, (*Controller).Stop, func() {})
	f.updateService(svc, withLabel("touched", "yes"))
	f.awaitAddresses(svc, "a-dual", "10.7.0.0")
	f.checkHistory(svc, "", "10.7.0.0")

	asking := f.createService("asking-for-both", preferDualStack, requestAddresses("10.7.0.9,fd07::9"))
	f.awaitFailure(asking, "AllocationFailed", "")
	f.updateService(asking, withoutAnnotation("metallb.io/loadBalancerIPs"))
	f.awaitAddresses(asking, "a-dual", "10.7.0.1")

	_, err := env.Client.CoreV1().Services("default").Create(f.ctx, newService("requiring", dualStack), metav1.CreateOptions{})
	if err == nil {
		t.Error("the API server accepts RequireDualStack, so this test needs a case for that policy")
	}
}
