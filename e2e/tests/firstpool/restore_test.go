//go:build e2e

package firstpool

import (
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
)

// saved is a Service in a backup, and the addresses that it had.
type saved struct {
	service   *corev1.Service
	addresses []netip.Addr
}

// serveAndSave creates dual-stack Services that request nothing, one after another, and returns
// their backup.
func (c cluster) serveAndSave() (backup []saved) {
	c.t.Helper()
	for _, name := range []string{"web", "dns", "mail"} {
		must.Succeed(c.t, c.Apply(c.ctx, strings.Replace(manifests.Service, "name: web", "name: "+name, 1)))
		addresses := must.Get(herald.AwaitAddresses(c.ctx, c.Lab, "default", name, 2))(c.t)
		c.awaitAnswers(addresses)
		stored := must.Get(c.Client().CoreV1().Services("default").Get(c.ctx, name, metav1.GetOptions{}))(c.t)
		backup = append(backup, saved{asInABackup(stored), addresses})
	}
	c.await("kubectl herald status", "No problem found. All Services")
	return backup
}

// asInABackup keeps what backup tools restore: no status, and nothing that the API server has assigned.
func asInABackup(stored *corev1.Service) *corev1.Service {
	svc := &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Name: stored.Name, Namespace: stored.Namespace, Labels: stored.Labels, Annotations: stored.Annotations},
		Spec:       *stored.Spec.DeepCopy(),
	}
	svc.Spec.ClusterIP = ""
	svc.Spec.ClusterIPs = nil
	for i := range svc.Spec.Ports {
		svc.Spec.Ports[i].NodePort = 0
	}
	return svc
}

// restore creates the Services in the opposite order. Each has its addresses before Herald learns
// of the next.
func (c cluster) restore(backup []saved) {
	c.t.Helper()
	for _, s := range slices.Backward(backup) {
		must.Get(c.Client().CoreV1().Services("default").Create(c.ctx, s.service, metav1.CreateOptions{}))(c.t)
		addresses := must.Get(herald.AwaitAddresses(c.ctx, c.Lab, "default", s.service.Name, 2))(c.t)
		c.t.Logf("%s had %v, and has %v", s.service.Name, s.addresses, addresses)
		if !slices.Equal(addresses, s.addresses) {
			c.t.Errorf("%s has other addresses after the restore", s.service.Name)
		}
		c.awaitAnswers(addresses)
	}
}
