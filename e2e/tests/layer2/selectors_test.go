//go:build e2e

package layer2

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// forFamilies runs a test for each family in parallel. The test receives a name that is valid for a
// Service.
func forFamilies(t *testing.T, prefix string, test func(ctx context.Context, t *testing.T, name string, family func(*corev1.Service))) {
	t.Parallel()
	for family, option := range families {
		t.Run(family, func(t *testing.T) {
			t.Parallel()
			name := prefix + "-" + strings.ToLower(strings.ReplaceAll(family, " ", "-"))
			test(herald.Begin(t, cluster), t, name, option)
		})
	}
}

func TestElectionWithoutSelectors(t *testing.T) {
	forFamilies(t, "plain", func(ctx context.Context, t *testing.T, name string, family func(*corev1.Service)) {
		addresses := service(ctx, t, name, family)
		awaitNoOwner(ctx, t, addresses) // there is no advertisement yet
		advertise(ctx, t, name)
		owner := first(addresses[0], all()...)
		awaitOwner(ctx, t, addresses, owner)
		awaitEvent(ctx, t, name, "nodeAssigned", fmt.Sprintf("announcing from node %q with protocol \"layer2\"", owner))
		awaitStatus(ctx, t, name, owner)
	})
}

// awaitStatus waits until the only ServiceL2Status of a Service has this node and these links. The
// status lists no links if all links are permitted.
func awaitStatus(ctx context.Context, t *testing.T, service string, node lab.Host, links ...string) {
	t.Helper()
	statuses := advertisements
	statuses.Resource = "servicel2statuses"
	want := map[string]any{"node": string(node), "serviceName": service, "serviceNamespace": "default"}
	var interfaces []any
	for _, name := range links {
		interfaces = append(interfaces, map[string]any{"name": name})
	}
	if len(links) > 0 {
		want["interfaces"] = interfaces
	}
	await(ctx, t, fmt.Sprintf("the ServiceL2Status of %s to be %v", service, want), func(ctx context.Context) error {
		list, err := objects.Resource(statuses).List(ctx, metav1.ListOptions{LabelSelector: "metallb.io/service-name=" + service})
		if err != nil {
			return err
		}
		if len(list.Items) != 1 {
			return fmt.Errorf("there are %d objects", len(list.Items))
		}
		if status := list.Items[0].Object["status"]; fmt.Sprint(status) != fmt.Sprint(want) {
			return fmt.Errorf("it is %v", status)
		}
		return nil
	})
}

func TestNodeSelectors(t *testing.T) {
	forFamilies(t, "nodes", func(ctx context.Context, t *testing.T, name string, family func(*corev1.Service)) {
		addresses := service(ctx, t, name, family)
		without := others(first(addresses[0], all()...))
		advertise(ctx, t, name, "nodeSelectors: "+nodes(without...))
		awaitOwner(ctx, t, addresses, first(addresses[0], without...))
		advertise(ctx, t, name, "nodeSelectors: [{matchLabels: {kubernetes.io/hostname: nowhere}}]")
		awaitNoOwner(ctx, t, addresses)
	})
}

func TestPreferredNodeSelectors(t *testing.T) {
	forFamilies(t, "preferred", func(ctx context.Context, t *testing.T, name string, family func(*corev1.Service)) {
		addresses := service(ctx, t, name, family)
		last := others(first(addresses[0], all()...))[0]
		prefer := func(weight int, node lab.Host) string {
			return fmt.Sprintf("- {weight: %d, preference: {matchLabels: {kubernetes.io/hostname: %s}}}", weight, node)
		}
		advertise(ctx, t, name, "preferredNodeSelectors:", prefer(1, last))
		awaitOwner(ctx, t, addresses, last)
		other := others(last)[0]
		advertise(ctx, t, name, "preferredNodeSelectors:", prefer(50, last), prefer(30, other), prefer(30, other))
		awaitOwner(ctx, t, addresses, other)
	})
}

func TestServiceSelectors(t *testing.T) {
	forFamilies(t, "selected", func(ctx context.Context, t *testing.T, name string, family func(*corev1.Service)) {
		addresses := service(ctx, t, name, family)
		advertise(ctx, t, name)
		awaitOwner(ctx, t, addresses, first(addresses[0], all()...))
		kubectl(ctx, t, "label", "service", name, "test-")
		awaitNoOwner(ctx, t, addresses)
		kubectl(ctx, t, "label", "service", name, "test="+name)
		awaitOwner(ctx, t, addresses, first(addresses[0], all()...))
	})
}

func TestEndpointsOfLocalTraffic(t *testing.T) {
	forFamilies(t, "local", func(ctx context.Context, t *testing.T, name string, family func(*corev1.Service)) {
		addresses := service(ctx, t, name, family, local, manualEndpoints)
		advertise(ctx, t, name)
		owner := first(addresses[0], all()...)
		rest := others(owner)
		for _, step := range []struct {
			what      string
			endpoints []endpoint
			want      lab.Host // "": no node
		}{
			{"no endpoint", nil, ""},
			{"an endpoint on one node", []endpoint{ready(rest[0])}, rest[0]},
			{"a second endpoint on the node that the election prefers", []endpoint{ready(rest[0]), ready(owner)}, owner},
			{"the endpoint on the preferred node is not ready", []endpoint{ready(rest[0]), {node: owner}}, rest[0]},
			{"the only endpoint is terminating and still serving", []endpoint{{node: owner, serving: true, terminating: true}}, owner},
			{"the endpoint on the preferred node is terminating and not serving", []endpoint{{node: owner, terminating: true}, ready(rest[1])}, rest[1]},
			{"all endpoints are removed", nil, ""},
		} {
			setEndpoints(ctx, t, name, step.endpoints...)
			t.Log(step.what)
			if step.want == "" {
				awaitNoOwner(ctx, t, addresses)
				continue
			}
			awaitOwner(ctx, t, addresses, step.want)
		}
	})
}

// A new pod on the node that the election prefers is ready, but kube-proxy there does not forward
// to it yet.
func TestANodeWaitsForItsKubeProxy(t *testing.T) {
	t.Parallel()
	ctx := herald.Begin(t, cluster)
	ignored := func(svc *corev1.Service) { svc.Labels["service.kubernetes.io/service-proxy-name"] = "none" } // the test answers the health checks
	port := create(ctx, t, "slow-proxy", dualStack, local, manualEndpoints, ignored).Spec.HealthCheckNodePort
	addresses, err := herald.AwaitAddresses(ctx, cluster, "default", "slow-proxy", 2)
	must.Succeed(t, err)
	advertise(ctx, t, "slow-proxy")
	owner := first(addresses[0], all()...)
	setEndpoints(ctx, t, "slow-proxy", ready(others(owner)[0]))
	awaitOwner(ctx, t, addresses, others(owner)[0])

	var forwards atomic.Bool
	asked := make(chan struct{}, 1)
	listener, err := cluster.Listen(ctx, owner, "tcp", fmt.Sprintf(":%d", port))
	must.Succeed(t, err)
	proxy := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if !forwards.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		select {
		case asked <- struct{}{}:
		default:
		}
	})}
	defer proxy.Close()
	go func() { _ = proxy.Serve(listener) }()
	setEndpoints(ctx, t, "slow-proxy", ready(others(owner)[0]), ready(owner))
	<-asked
	<-asked // the speaker knows the first answer now
	awaitOwner(ctx, t, addresses, others(owner)[0])
	forwards.Store(true)
	awaitOwner(ctx, t, addresses, owner)
}

func TestEndpointsOfClusterTraffic(t *testing.T) {
	forFamilies(t, "cluster", func(ctx context.Context, t *testing.T, name string, family func(*corev1.Service)) {
		addresses := service(ctx, t, name, family, manualEndpoints)
		advertise(ctx, t, name)
		owner := first(addresses[0], all()...)
		awaitNoOwner(ctx, t, addresses)
		setEndpoints(ctx, t, name, ready(others(owner)[0]))
		awaitOwner(ctx, t, addresses, owner)
		setEndpoints(ctx, t, name, endpoint{node: others(owner)[0]})
		awaitNoOwner(ctx, t, addresses)
	})
}

// One node announces an address for all Services that share it.
func TestSharedAddressesHaveOneOwner(t *testing.T) {
	t.Parallel()
	ctx := herald.Begin(t, cluster)
	pair := []netip.Addr{netip.MustParseAddr("192.168.10.240"), netip.MustParseAddr("fd00:10::240")}
	share := func(name string, port int32, addresses string, options ...func(*corev1.Service)) {
		t.Helper()
		options = append(options, annotated("metallb.io/allow-shared-ip", "key"), annotated("metallb.io/loadBalancerIPs", addresses),
			func(svc *corev1.Service) { svc.Spec.Ports[0].Port = port })
		service(ctx, t, name, options...)
	}
	// The test needs two addresses that have different owners when each is elected on its own.
	if first(pair[0], all()...) == first(pair[1], all()...) {
		t.Fatalf("%v have the same owner: choose other addresses", pair)
	}
	share("six", 81, pair[1].String(), families["IPv6"])
	awaitOwner(ctx, t, pair[1:], first(pair[1], all()...))
	share("both", 82, pair[0].String()+","+pair[1].String(), dualStack)
	awaitOwner(ctx, t, pair[:1], first(pair[0], all()...))
	awaitOwner(ctx, t, pair[1:], first(pair[1], all()...)) // the node that announces the older Service, "six", keeps the IPv6 address
	removeService(t, "six")
	awaitOwner(ctx, t, pair, first(pair[0], all()...))
	share("six", 81, pair[1].String(), families["IPv6"])
	awaitOwner(ctx, t, pair, first(pair[0], all()...))
	removeService(t, "both")
	awaitOwner(ctx, t, pair[1:], first(pair[1], all()...))
	awaitNoOwner(ctx, t, pair[:1])
}
