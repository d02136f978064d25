//go:build e2e

package website

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

const allocatedFromPool = "metallb.io/ip-allocated-from-pool"

var loadBalancers = metav1.ListOptions{FieldSelector: "spec.type=LoadBalancer"}

// awaitServices waits until each Service is announced, and answers on all its addresses and ports.
func awaitServices(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
	defer cancel()
	must.Succeed(t, herald.Await(ctx, "all Services", func(ctx context.Context) error {
		services, err := cluster.Client().CoreV1().Services("").List(ctx, loadBalancers)
		if err != nil {
			return err
		}
		for _, svc := range services.Items {
			if err := checkService(ctx, &svc); err != nil {
				pool := svc.Annotations[allocatedFromPool]
				return fmt.Errorf("%s/%s from the pool %q: %w", svc.Namespace, svc.Name, pool, err)
			}
		}
		return nil
	}))
}

func checkService(ctx context.Context, svc *corev1.Service) error {
	addresses, conditions := svc.Status.LoadBalancer.Ingress, svc.Status.Conditions
	if !meta.IsStatusConditionTrue(conditions, "metallb.io/Announced") {
		return fmt.Errorf("not announced: %v", conditions)
	}
	if len(addresses) < len(svc.Spec.IPFamilies) {
		return fmt.Errorf("an IP family has no address: %v", conditions)
	}
	for _, address := range addresses {
		for _, port := range svc.Spec.Ports {
			if err := request(ctx, address.IP, port); err != nil {
				return err
			}
		}
	}
	return nil
}

// request waits for the first byte of an answer. Over UDP, the lab's web server answers any text.
func request(ctx context.Context, address string, port corev1.ServicePort) error {
	deadline := time.Now().Add(2 * time.Second)
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	network := strings.ToLower(string(port.Protocol))
	conn, err := cluster.Dial(ctx, lab.Client, network, net.JoinHostPort(address, fmt.Sprint(port.Port)))
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	if err := conn.SetDeadline(deadline); err != nil {
		return err
	}
	if _, err := io.WriteString(conn, "GET / HTTP/1.0\r\n\r\n"); err != nil {
		return err
	}
	_, err = conn.Read(make([]byte, 1))
	return err
}

// tryUnusedPools requests an address of each pool for which the page has no Service.
func tryUnusedPools(t *testing.T) {
	t.Helper()
	ctx := t.Context()
	used := map[string]bool{}
	services := must.Get(cluster.Client().CoreV1().Services("").List(ctx, loadBalancers))(t)
	for _, svc := range services.Items {
		used[svc.Annotations[allocatedFromPool]] = true
	}
	const format = "jsonpath={range .items[*]}{.metadata.name}/{.spec.serviceAllocation.namespaces[0]} {end}"
	pools := kubectl(ctx, t, "get", "ipaddresspools", "--namespace", herald.Namespace, "--output", format)
	for entry := range strings.FieldsSeq(pools) {
		pool, namespace, _ := strings.Cut(entry, "/")
		if used[pool] {
			continue
		}
		if namespace == "" {
			namespace = "default"
		} else {
			must.Succeed(t, cluster.Apply(ctx, fmt.Sprintf(webInNamespace, namespace)))
		}
		tryNewService(t, namespace, map[string]string{"metallb.io/address-pool": pool})
	}
}

const webInNamespace = `
apiVersion: v1
kind: Namespace
metadata: {name: %[1]s}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: %[1]s}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: nginx, image: nginx}]}
`

// tryNewService creates a Service, waits until it works, and deletes it. It returns its pool.
func tryNewService(t *testing.T, namespace string, annotations map[string]string) string {
	t.Helper()
	ctx, services := t.Context(), cluster.Client().CoreV1().Services(namespace)
	svc := &corev1.Service{
		// With the name of a deleted Service, it would get that Service's address.
		ObjectMeta: metav1.ObjectMeta{GenerateName: "new-", Annotations: annotations},
		Spec: corev1.ServiceSpec{
			Type:     corev1.ServiceTypeLoadBalancer,
			Selector: map[string]string{"app": "web"},
			Ports:    []corev1.ServicePort{{Port: 80}},
		},
	}
	name := must.Get(services.Create(ctx, svc, metav1.CreateOptions{}))(t).Name
	defer func() { must.Succeed(t, services.Delete(ctx, name, metav1.DeleteOptions{})) }()
	awaitServices(t)
	return must.Get(services.Get(ctx, name, metav1.GetOptions{}))(t).Annotations[allocatedFromPool]
}
