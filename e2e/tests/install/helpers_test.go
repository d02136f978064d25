//go:build e2e

package install

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

func last(text string, lines int) string {
	all := strings.SplitAfter(text, "\n")
	return strings.Join(all[max(0, len(all)-lines):], "")
}

// service creates a Service of type LoadBalancer for the web pods. The Service is deleted at the
// end of the test.
func service(ctx context.Context, t *testing.T, name string, options ...func(*corev1.Service)) *corev1.Service {
	t.Helper()
	svc := &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: "default"},
		Spec: corev1.ServiceSpec{
			Type:     corev1.ServiceTypeLoadBalancer,
			Selector: map[string]string{"app": "web"},
			Ports:    []corev1.ServicePort{{Name: "http", Port: 80, TargetPort: intstr.FromString("http")}},
		},
	}
	for _, change := range options {
		change(svc)
	}
	svc, err := cluster.Client().CoreV1().Services("default").Create(ctx, svc, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { remove(t, svc) })
	return svc
}

func remove(t *testing.T, svc *corev1.Service) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	err := cluster.Client().CoreV1().Services(svc.Namespace).Delete(ctx, svc.Name, metav1.DeleteOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		t.Error(err)
	}
}

func families(policy corev1.IPFamilyPolicy, families ...corev1.IPFamily) func(*corev1.Service) {
	return func(svc *corev1.Service) {
		svc.Spec.IPFamilyPolicy = &policy
		svc.Spec.IPFamilies = families
	}
}

func dualStack(svc *corev1.Service) { families(corev1.IPFamilyPolicyRequireDualStack)(svc) }

func annotation(key, value string) func(*corev1.Service) {
	return func(svc *corev1.Service) { svc.Annotations = map[string]string{key: value} }
}

// reachableService creates a dual-stack Service, waits until the client can connect to it, and
// returns its addresses.
func reachableService(ctx context.Context, t *testing.T, name string) []netip.Addr {
	t.Helper()
	addresses := awaitAddresses(ctx, t, service(ctx, t, name, dualStack), 2)
	for _, a := range addresses {
		awaitAnswer(ctx, t, a)
	}
	return addresses
}

func awaitAddresses(ctx context.Context, t *testing.T, svc *corev1.Service, count int) []netip.Addr {
	t.Helper()
	addresses, err := herald.AwaitAddresses(ctx, cluster, svc.Namespace, svc.Name, count)
	if err != nil {
		t.Fatal(err)
	}
	return addresses
}

// awaitAnswer waits until a pod answers an HTTP request from the client.
func awaitAnswer(ctx context.Context, t *testing.T, address netip.Addr) {
	t.Helper()
	if _, err := get(ctx, lab.Client, address, "/"); err != nil {
		t.Fatal(err)
	}
}

// get repeats an HTTP request until it succeeds.
func get(ctx context.Context, from lab.Host, address netip.Addr, path string) (answer string, err error) {
	url := "http://" + netip.AddrPortFrom(address, 80).String() + path
	err = herald.Await(ctx, fmt.Sprintf("an answer to a request from %s to %s", from, url), func(ctx context.Context) error {
		answer, err = cluster.Exec(ctx, from, "curl", "--silent", "--show-error", "--fail", "--max-time", "1", url)
		return err
	})
	return strings.TrimSpace(answer), err
}

// owner waits until exactly one node answers for all addresses, and returns that node. The filter
// "wanted" must accept the node.
func owner(ctx context.Context, t *testing.T, addresses []netip.Addr, wanted func(lab.Host) bool) lab.Host {
	t.Helper()
	var node lab.Host
	err := herald.Await(ctx, fmt.Sprintf("a single owner for all of %v", addresses), func(ctx context.Context) error {
		owners, err := herald.AwaitOwners(ctx, cluster, addresses, wanted)
		if node = owners[0]; err == nil && len(slices.Compact(owners)) != 1 {
			err = fmt.Errorf("the nodes %v answer", owners)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return node
}

// awaitEvent waits for an event of a Service.
func awaitEvent(ctx context.Context, t *testing.T, svc *corev1.Service, kind, reason, message string) {
	t.Helper()
	err := herald.Await(ctx, fmt.Sprintf("event %s on Service %s: %s", reason, svc.Name, message), func(ctx context.Context) error {
		events, err := cluster.Client().CoreV1().Events(svc.Namespace).List(ctx, metav1.ListOptions{
			FieldSelector: "involvedObject.uid=" + string(svc.UID),
		})
		if err != nil {
			return err
		}
		return herald.FindEvent(events.Items, kind, reason, message)
	})
	if err != nil {
		t.Fatal(err)
	}
}

func kubectl(ctx context.Context, t *testing.T, args ...string) string {
	t.Helper()
	output, err := cluster.Kubectl(ctx, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("kubectl %s: %v: %s", strings.Join(args, " "), err, output)
	}
	return string(output)
}
