//go:build e2e

package layer2

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// families has a Service option for each IP family that the announcement tests cover.
var families = map[string]func(*corev1.Service){
	"IPv4":       withFamilies(corev1.IPFamilyPolicySingleStack, corev1.IPv4Protocol),
	"IPv6":       withFamilies(corev1.IPFamilyPolicySingleStack, corev1.IPv6Protocol),
	"dual stack": dualStack,
}

func withFamilies(policy corev1.IPFamilyPolicy, families ...corev1.IPFamily) func(*corev1.Service) {
	return func(svc *corev1.Service) { svc.Spec.IPFamilyPolicy, svc.Spec.IPFamilies = &policy, families }
}

func dualStack(svc *corev1.Service) { withFamilies(corev1.IPFamilyPolicyRequireDualStack)(svc) }

func local(svc *corev1.Service) {
	svc.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyLocal
}

func annotated(key, value string) func(*corev1.Service) {
	return func(svc *corev1.Service) { svc.Annotations[key] = value }
}

// manualEndpoints lets the test set the endpoints.
func manualEndpoints(svc *corev1.Service) { svc.Spec.Selector = nil }

// service creates a Service for the web pods, labeled test=<name>, and returns its addresses, IPv4
// first. The options change the Service before it is created. The Service is deleted after the test.
func service(ctx context.Context, t *testing.T, name string, options ...func(*corev1.Service)) []netip.Addr {
	t.Helper()
	svc := create(ctx, t, name, options...)
	addresses, err := herald.AwaitAddresses(ctx, cluster, "default", name, len(svc.Spec.ClusterIPs))
	must.Succeed(t, err)
	slices.SortFunc(addresses, netip.Addr.Compare)
	return addresses
}

// create is like the function "service", but does not wait for addresses.
func create(ctx context.Context, t *testing.T, name string, options ...func(*corev1.Service)) *corev1.Service {
	t.Helper()
	svc := herald.WebService(name)
	svc.Labels = map[string]string{"test": name}
	for _, change := range options {
		change(svc)
	}
	svc, err := cluster.Client().CoreV1().Services("default").Create(ctx, svc, metav1.CreateOptions{})
	must.Succeed(t, err)
	t.Cleanup(func() { removeService(t, name) })
	return svc
}

func removeService(t *testing.T, name string) {
	t.Helper()
	err := cluster.Client().CoreV1().Services("default").Delete(context.Background(), name, metav1.DeleteOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		t.Error(err)
	}
}

var advertisements = schema.GroupVersionResource{Group: "metallb.io", Version: "v1beta1", Resource: "l2advertisements"}

// advertise creates an L2Advertisement for the named Service. The arguments in "lines" are added as
// YAML to the spec of the advertisement.
func advertise(ctx context.Context, t *testing.T, service string, lines ...string) {
	t.Helper()
	lines = append(lines, fmt.Sprintf("serviceSelectors: [{matchLabels: {test: %s}}]", service), "ipAddressPools: [lan]")
	advertiseAs(ctx, t, service, lines...)
}

// advertiseAs creates or replaces an L2Advertisement. It is deleted after the test.
func advertiseAs(ctx context.Context, t *testing.T, name string, lines ...string) {
	t.Helper()
	spec := map[string]any{}
	must.Succeed(t, yaml.Unmarshal([]byte(strings.Join(lines, "\n")), &spec))
	all := objects.Resource(advertisements).Namespace(herald.Namespace)
	object := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "metallb.io/v1beta1", "kind": "L2Advertisement", "metadata": map[string]any{"name": name}, "spec": spec,
	}}
	_, err := all.Apply(ctx, name, object, metav1.ApplyOptions{FieldManager: "test", Force: true})
	must.Succeed(t, err)
	t.Cleanup(func() {
		if err := all.Delete(context.Background(), name, metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) {
			t.Error(err)
		}
	})
}

// nodes returns a node selector for an advertisement.
func nodes(names ...lab.Host) string {
	return fmt.Sprintf("[{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [%s]}]}]", joined(names))
}

func joined(names []lab.Host) string {
	var texts []string
	for _, n := range names {
		texts = append(texts, string(n))
	}
	return strings.Join(texts, ", ")
}

// first returns the node that wins the election for an address.
func first(address netip.Addr, among ...lab.Host) lab.Host {
	return herald.Ranking(address, among)[0]
}

func all() []lab.Host { return cluster.NodeNames() }

func others(than lab.Host) []lab.Host {
	return slices.DeleteFunc(all(), func(h lab.Host) bool { return h == than })
}

// awaitOwner waits until only this host answers for all of the addresses.
func awaitOwner(ctx context.Context, t *testing.T, addresses []netip.Addr, want lab.Host) {
	t.Helper()
	_, err := herald.AwaitOwners(ctx, cluster, addresses, herald.Only(want))
	must.Succeed(t, err)
}

// announce creates a Service, and waits until its owner answers. The result "next" is the node that
// ranks second.
func announce(ctx context.Context, t *testing.T, name string, options ...func(*corev1.Service)) (addresses []netip.Addr, owner, next lab.Host) {
	t.Helper()
	addresses = service(ctx, t, name, options...)
	advertise(ctx, t, name)
	owner = first(addresses[0], all()...)
	awaitOwner(ctx, t, addresses, owner)
	return addresses, owner, first(addresses[0], others(owner)...)
}

// awaitNoOwner waits until no host answers for the addresses.
func awaitNoOwner(ctx context.Context, t *testing.T, addresses []netip.Addr) {
	t.Helper()
	awaitMACs(ctx, t, addresses)
}

// endpoint is an endpoint in the EndpointSlice of a Service.
type endpoint struct {
	node                        lab.Host
	ready, serving, terminating bool
}

func ready(node lab.Host) endpoint { return endpoint{node: node, ready: true, serving: true} }

// setEndpoints creates or replaces the endpoints of a Service that has the option manualEndpoints.
func setEndpoints(ctx context.Context, t *testing.T, service string, endpoints ...endpoint) {
	t.Helper()
	svc, err := cluster.Client().CoreV1().Services("default").Get(ctx, service, metav1.GetOptions{})
	must.Succeed(t, err)
	var all []discoveryv1.Endpoint
	for _, e := range endpoints {
		node := string(e.node)
		all = append(all, discoveryv1.Endpoint{
			NodeName: &node, Conditions: discoveryv1.EndpointConditions{Ready: &e.ready, Serving: &e.serving, Terminating: &e.terminating},
		})
	}
	must.Succeed(t, herald.SetEndpoints(ctx, cluster, svc, all...))
}

// awaitEvent waits until a Service has an event whose message contains the given text.
func awaitEvent(ctx context.Context, t *testing.T, service, reason, message string) {
	t.Helper()
	await(ctx, t, fmt.Sprintf("event %s on Service %s: %s", reason, service, message), func(ctx context.Context) error {
		events, err := cluster.Client().CoreV1().Events("default").List(ctx, metav1.ListOptions{FieldSelector: "involvedObject.name=" + service})
		if err != nil {
			return err
		}
		var seen []string
		for _, e := range events.Items {
			if e.Reason == reason && strings.Contains(e.Message, message) {
				return nil
			}
			seen = append(seen, e.Reason+": "+e.Message)
		}
		return fmt.Errorf("its events are %q", seen)
	})
}

// onNode runs a shell command on a host.
func onNode(ctx context.Context, t *testing.T, host lab.Host, line string) string {
	t.Helper()
	output, err := cluster.Exec(ctx, host, "sh", "-c", line)
	must.Succeed(t, err)
	return output
}

func kubectl(ctx context.Context, t *testing.T, args ...string) {
	t.Helper()
	if output, err := cluster.Kubectl(ctx, args...).CombinedOutput(); err != nil {
		t.Fatalf("kubectl %s: %v: %s", strings.Join(args, " "), err, output)
	}
}

func await(ctx context.Context, t *testing.T, what string, check func(context.Context) error) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, what, check))
}
