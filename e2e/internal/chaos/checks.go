package chaos

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

const (
	// stableTimeout is much longer than the cluster needs to recover. The slowest part is
	// Kubernetes itself: after an outage of the API server, the Kubernetes controllers and the
	// kubelets may retry only once a minute, and they wait for each other.
	stableTimeout = 10 * time.Minute
	// stableTime is how long the expected host must have answered for each address.
	stableTime = time.Second
)

// requireStable waits until the cluster is stable, and returns an error on timeout.
func (c *cluster) requireStable(ctx context.Context) error {
	violations, err := c.awaitStable(ctx)
	if err == nil && len(violations) > 0 {
		err = fmt.Errorf("%q", violations)
	}
	if err != nil {
		return fmt.Errorf("wait for a stable cluster: %w", err)
	}
	return nil
}

// awaitStable repeats all checks until they find no violation, and returns the last violations on
// timeout.
func (c *cluster) awaitStable(ctx context.Context) (violations []string, err error) {
	logged := ""
	for end := time.Now().Add(stableTimeout); ; sleep(ctx, 100*time.Millisecond) {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if violations, err = c.check(ctx); err != nil {
			violations = []string{err.Error()} // the API server may not be ready yet
		}
		if len(violations) == 0 || time.Now().After(end) {
			return violations, nil
		}
		if violations[0] != logged {
			logged = violations[0]
			c.log.debugf("not stable: %s", logged)
		}
	}
}

// check runs all checks and returns the violations. It skips the checks that depend on a failed check.
func (c *cluster) check(ctx context.Context) ([]string, error) {
	if violations, err := c.checkPods(ctx); err != nil || len(violations) > 0 {
		return violations, err
	}
	s, err := c.takeSnapshot(ctx)
	if err != nil {
		return nil, err
	}
	if violations := slices.Concat(s.forbiddenSharing(), s.wrongAddressCount(), s.missingConditions()); len(violations) > 0 {
		return violations, nil
	}
	if violations, err := c.checkResponders(s); err != nil || len(violations) > 0 {
		return violations, err
	}
	routes, err1 := c.checkRoutes(ctx, s)
	statuses, err2 := c.checkL2Statuses(ctx, s)
	states, err3 := c.checkConfigurationStates(ctx)
	marks, err4 := c.checkMarks(ctx)
	return slices.Concat(routes, statuses, states, marks), errors.Join(err1, err2, err3, err4)
}

// checkPods checks that all of Herald's pods are ready and no old pod is left.
func (c *cluster) checkPods(ctx context.Context) (violations []string, err error) {
	for component, want := range map[string]int{"controller": 2, "speaker": nodeCount} {
		pods, err := herald.Pods(ctx, c.lab, component)
		if err != nil {
			return nil, err
		}
		ready := 0
		for _, p := range pods {
			if p.DeletionTimestamp == nil && herald.IsReady(&p) {
				ready++
			}
		}
		if ready != want || len(pods) != want {
			violations = append(violations, fmt.Sprintf("%d of %d %s pods are ready, want %d", ready, len(pods), component, want))
		}
	}
	return violations, nil
}

func (c *cluster) takeSnapshot(ctx context.Context) (s snapshot, err error) {
	services, err := c.client.CoreV1().Services("default").List(ctx, metav1.ListOptions{})
	if err != nil {
		return s, err
	}
	for _, svc := range services.Items {
		if isStatic(&svc) || strings.HasPrefix(svc.Name, userPrefix) {
			s.services = append(s.services, svc)
		}
	}
	slices, err := c.client.DiscoveryV1().EndpointSlices("default").List(ctx, metav1.ListOptions{})
	if err != nil {
		return s, err
	}
	s.slices = slices.Items
	nodes, err := c.client.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return s, err
	}
	for _, n := range nodes.Items {
		if _, excluded := n.Labels[corev1.LabelNodeExcludeBalancers]; !excluded {
			s.eligible = append(s.eligible, lab.Host(n.Name))
		}
	}
	return s, nil
}

// checkResponders checks that exactly the expected hosts answer for all addresses on the LAN, and
// have done so for a while.
func (c *cluster) checkResponders(s snapshot) (violations []string, err error) {
	expected := s.expectedResponders()
	for address := range expected {
		c.responders.setHeld(address, true) // the watch of Services may lag behind after an outage of the API server
	}
	err = c.responders.read(func(t *timeline) {
		for address := range t.spans {
			if _, held := expected[address]; !held {
				expected[address] = nil // no host may answer
			}
		}
		for _, address := range slices.SortedFunc(maps.Keys(expected), netip.Addr.Compare) {
			got, since := t.current(address)
			switch want := expected[address]; {
			case !isExpected(got, want):
				violations = append(violations, fmt.Sprintf("%v answer for %s, want one of %v", got, address, want))
			case t.end.Sub(since) < stableTime:
				violations = append(violations, fmt.Sprintf("%v have answered for %s for less than %v", got, address, stableTime))
			}
		}
		if age := time.Since(t.end); age > stableTime {
			violations = append(violations, fmt.Sprintf("the last ARP and NDP probes are %v old", age))
		}
	})
	return violations, err
}

// isExpected reports whether exactly one host answers and is among the wanted hosts. If no host is
// wanted, no host may answer.
func isExpected(responders, want []lab.Host) bool {
	if len(want) == 0 {
		return len(responders) == 0
	}
	return len(responders) == 1 && slices.Contains(want, responders[0])
}

// checkRoutes compares the routes of the router with the expected ones.
func (c *cluster) checkRoutes(ctx context.Context, s snapshot) (violations []string, err error) {
	routes, err := c.frr.Routes(ctx)
	if err != nil {
		return nil, err
	}
	got := map[netip.Prefix][]lab.Host{}
	for _, r := range routes {
		from, _ := netip.ParseAddr(r.From)
		host, _ := c.lab.HostAt(from)
		got[r.Prefix] = append(got[r.Prefix], host)
		if !slices.Equal(r.Communities, []string{"64512:100"}) {
			violations = append(violations, fmt.Sprintf("the route to %s from %s has the communities %v", r.Prefix, host, r.Communities))
		}
	}
	want := s.expectedRoutes()
	for prefix, hosts := range got {
		slices.Sort(hosts)
		if !slices.Equal(hosts, want[prefix]) {
			violations = append(violations, fmt.Sprintf("the router has routes to %s from %v, want %v", prefix, hosts, want[prefix]))
		}
	}
	for prefix, hosts := range want {
		if got[prefix] == nil {
			violations = append(violations, fmt.Sprintf("the router has no route to %s, want routes from %v", prefix, hosts))
		}
	}
	return violations, nil
}

// checkL2Statuses checks that the ServiceL2Statuses name the nodes that answer.
func (c *cluster) checkL2Statuses(ctx context.Context, s snapshot) (violations []string, err error) {
	list, err := c.objects("servicel2statuses").List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	reported := map[string][]lab.Host{}
	for _, o := range list.Items {
		service, _, _ := unstructured.NestedString(o.Object, "status", "serviceName")
		node, _, _ := unstructured.NestedString(o.Object, "status", "node")
		reported[service] = append(reported[service], lab.Host(node))
		slices.Sort(reported[service]) // the two addresses of a Service can have different owners
	}
	err = c.responders.read(func(t *timeline) {
		for i := range s.services {
			svc := &s.services[i]
			responders := t.currentOfAny(addresses(svc))
			if isLocal(svc) && len(reported[svc.Name]) == 0 && s.sharesAddress(svc) {
				continue // the shared addresses may be on a node without endpoints of this Service
			}
			if !slices.Equal(reported[svc.Name], responders) {
				violations = append(violations, fmt.Sprintf("%v answer for Service %s, but its ServiceL2Statuses name %v", responders, svc.Name, reported[svc.Name]))
			}
		}
	})
	return violations, err
}

// checkConfigurationStates checks that there is a valid ConfigurationState for each speaker and for
// the controller.
func (c *cluster) checkConfigurationStates(ctx context.Context) (violations []string, err error) {
	list, err := c.objects("configurationstates").List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	for _, o := range list.Items {
		if result, _, _ := unstructured.NestedString(o.Object, "status", "result"); result != "Valid" {
			violations = append(violations, fmt.Sprintf("ConfigurationState %s is %s", o.GetName(), result))
		}
	}
	if len(list.Items) != nodeCount+1 {
		violations = append(violations, fmt.Sprintf("there are %d ConfigurationStates, want %d", len(list.Items), nodeCount+1))
	}
	return violations, nil
}

// objects returns a client for one kind of Herald's objects.
func (c *cluster) objects(resource string) dynamic.ResourceInterface {
	return c.dynamic.Resource(schema.GroupVersionResource{Group: "metallb.io", Version: "v1beta1", Resource: resource}).Namespace(herald.Namespace)
}

// eventDelay is much longer than an event needs to arrive. After an outage of the API server,
// client-go retries only after ten seconds.
const eventDelay = 2 * time.Minute

// unexplainedLosses reports the address losses that no event explains. Losses in the pool
// "changing" need no explanation.
func (c *cluster) unexplainedLosses(ctx context.Context, losses []addressLoss) (violations []string, err error) {
	end := time.Now().Add(eventDelay)
	for _, l := range losses {
		if contains(changingPool, l.address) {
			continue
		}
		explained, err := c.isExplained(ctx, l)
		for err == nil && !explained && time.Now().Before(end) {
			sleep(ctx, time.Second)
			if ctx.Err() != nil {
				return nil, ctx.Err()
			}
			explained, err = c.isExplained(ctx, l)
		}
		if err != nil {
			return nil, err
		}
		if !explained {
			violations = append(violations, fmt.Sprintf("Service %s lost %s without an event that explains it", l.svc.Name, l.address))
		}
	}
	return violations, nil
}

func (c *cluster) isExplained(ctx context.Context, l addressLoss) (bool, error) {
	events, err := c.client.CoreV1().Events("default").List(ctx, metav1.ListOptions{FieldSelector: "involvedObject.uid=" + string(l.svc.UID)})
	if err != nil {
		return false, err
	}
	return l.isExplained(events.Items), nil
}
