//go:build e2e

package bgp

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// ingressPods is the part that the Deployment and the DaemonSet share. The pods stop like those of
// an ingress controller.
const ingressPods = `
  selector: {matchLabels: {app: ingress}}
  template:
    metadata: {labels: {app: ingress}}
    spec:
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: ingress}}}
      containers:
      - name: web
        image: lab.herald/web:1
        env: [{name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
        ports: [{name: http, containerPort: 8080}]
        lifecycle: {preStop: {sleep: {seconds: 5}}}
        readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 1, timeoutSeconds: 10, failureThreshold: 10}
`

// workload runs the pods with the label app=ingress.
type workload struct{ name, manifest string }

var (
	deployment = workload{"deployment/ingress", "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: ingress}\nspec:\n  replicas: 2" + ingressPods}
	daemonSet  = workload{"daemonset/ingress", "apiVersion: apps/v1\nkind: DaemonSet\nmetadata: {name: ingress}\nspec:" + ingressPods}
)

// TestTerminatingPods replaces and removes the pods of a Service with externalTrafficPolicy Local,
// while a client behind FRR opens new connections and uses open ones.
func TestTerminatingPods(t *testing.T) {
	const use = "terminatingEndpoints: use"
	restart, scaleDown := []string{"rollout", "restart"}, []string{"scale", "--replicas=1"}
	for _, c := range []struct {
		name      string
		workload  workload
		command   []string
		times     int
		option    string // of the BGPAdvertisement
		resilient bool
		passing   bool // the second chance is on
		want      func(damage) bool
	}{
		{"no connection fails in a rolling update", deployment, restart, 3, "", false, true, damage.none},
		{"new connections fail if routers use terminating pods", deployment, restart, 3, use, false, true, damage.someFailed},
		{"resilient hashing keeps open connections", deployment, restart, 1, "", true, false, damage.noneBroken},
		{"no connection fails when scaling down", deployment, scaleDown, 1, "", false, true, damage.none},
		{"open connections stay if routers use terminating pods", deployment, scaleDown, 1, use, false, false, damage.noneBroken},
		{"no connection fails with a DaemonSet and weights", daemonSet, restart, 1, "weighted: endpoints", false, true, damage.none},
	} {
		t.Run(c.name, func(t *testing.T) {
			ctx := testContext(t)
			if !c.passing {
				turnOffSecondChance(ctx, t)
			}
			peerWithAllNodes(ctx, t, frr, "frr")
			create(ctx, t, bgpAdvertisement("ingress", c.option))
			c.workload.start(ctx, t)
			addresses := service(ctx, t, "ingress", local, forIngress)
			awaitIngress(ctx, t, addresses)
			if c.passing {
				must.Succeed(t, herald.AwaitRing(ctx, cluster, cluster.NodeNames()...))
			}
			if c.resilient {
				groups, err := frr.StartResilient(ctx, addresses, true)
				must.Succeed(t, err)
				t.Cleanup(func() { must.Succeed(t, groups.Stop(context.Background())) })
			}
			var d damage
			for range c.times {
				d.measure(ctx, t, addresses, func() { c.workload.change(ctx, t, c.command) })
			}
			t.Log(d)
			if !c.want(d) {
				t.Fail()
			}
		})
	}
}

// forIngress selects the pods, and requests addresses that no other test uses. See askNewConnection
// for the reason.
func forIngress(svc *corev1.Service) {
	svc.Spec.Selector["app"] = "ingress"
	svc.Annotations["metallb.io/loadBalancerIPs"] = "198.51.100.240,2001:db8:51::f0"
}

// start creates the workload, and deletes it after the test.
func (w workload) start(ctx context.Context, t *testing.T) {
	t.Helper()
	must.Succeed(t, cluster.Apply(ctx, w.manifest))
	t.Cleanup(func() {
		must.Succeed(t, cluster.Kubectl(context.Background(), "delete", w.name, "--cascade=foreground").Run())
	})
	must.Succeed(t, cluster.AwaitRollout(ctx, "default", w.name))
}

// change runs kubectl on the workload, and waits until the old pods are gone.
func (w workload) change(ctx context.Context, t *testing.T, command []string) {
	t.Helper()
	must.Succeed(t, cluster.Kubectl(ctx, append(slices.Clone(command), w.name)...).Run())
	must.Succeed(t, cluster.AwaitRollout(ctx, "default", w.name))
	await(ctx, t, "the old pods to be gone", func(ctx context.Context) error {
		for _, pod := range listIngress(ctx, t) {
			if pod.DeletionTimestamp != nil {
				return fmt.Errorf("%s terminates", pod.Name)
			}
		}
		return nil
	})
}

func listIngress(ctx context.Context, t *testing.T) []corev1.Pod {
	t.Helper()
	pods, err := cluster.Client().CoreV1().Pods("default").List(ctx, metav1.ListOptions{LabelSelector: "app=ingress"})
	must.Succeed(t, err)
	return pods.Items
}

// awaitIngress waits until the router uses exactly the nodes with pods, and each pod has answered
// at each address.
func awaitIngress(ctx context.Context, t *testing.T, addresses []netip.Addr) {
	t.Helper()
	pods := listIngress(ctx, t)
	var nodes []lab.Host
	for _, pod := range pods {
		nodes = append(nodes, lab.Host(pod.Spec.NodeName))
	}
	slices.Sort(nodes)
	nodes = slices.Compact(nodes)
	for _, address := range addresses {
		awaitKernel(ctx, t, lab.Router, address, nodes)
		answered := map[string]bool{}
		await(ctx, t, "all pods to answer at "+address.String(), func(ctx context.Context) error {
			pod, err := askNewConnection(ctx, lab.Far, netip.AddrPortFrom(address, 80).String())
			if err != nil {
				return err
			}
			answered[pod] = true
			return checkEqual("number of pods that answered", len(answered), len(pods))
		})
	}
}

// damage counts what the client sees.
type damage struct {
	// attempts are the new connections, and failures the errors of those that were refused, timed
	// out or lost a packet.
	attempts int
	failures []error
	// open are the connections that were open before the change. broken counts those that broke
	// while their pod still answered.
	open, broken int
}

func (d damage) none() bool       { return len(d.failures) == 0 && d.broken == 0 }
func (d damage) someFailed() bool { return len(d.failures) > 0 }
func (d damage) noneBroken() bool { return d.broken == 0 }

func (d damage) String() string {
	return fmt.Sprintf("%d of %d new connections failed, "+
		"and %d of %d open connections broke before their pod exited; first errors: %v",
		len(d.failures), d.attempts, d.broken, d.open, d.failures[:min(3, len(d.failures))])
}

// measure adds the damage that a change causes.
func (d *damage) measure(ctx context.Context, t *testing.T, addresses []netip.Addr, change func()) {
	t.Helper()
	open := holdConnections(ctx, t, addresses)
	defer open.stop()
	clients, err := herald.StartSlowClients(ctx, cluster, lab.Far, addresses)
	must.Succeed(t, err)
	defer clients.Stop()

	change()
	awaitIngress(ctx, t, addresses)

	clients.Stop()
	for i, client := range clients {
		for _, attempt := range client.Attempts() {
			d.attempts++
			if attempt.Err != nil {
				d.failures = append(d.failures, fmt.Errorf("%s to %s: %w", attempt.Start.Format(time.StampMilli), addresses[i], attempt.Err))
			}
		}
	}
	open.stop()
	d.open += open.opened
	d.broken += int(open.broken.Load())
}

// heldConnections are open connections, each with a request every 200 ms.
type heldConnections struct {
	cancel  context.CancelFunc
	running sync.WaitGroup
	opened  int
	// broken counts the connections that broke while their pod still answered.
	broken atomic.Int64
}

// holdConnections opens 20 connections to each address. The caller must call stop.
func holdConnections(ctx context.Context, t *testing.T, addresses []netip.Addr) *heldConnections {
	t.Helper()
	podAddresses := map[string]string{}
	for _, pod := range listIngress(ctx, t) {
		podAddresses[pod.Name] = net.JoinHostPort(pod.Status.PodIP, "8080")
	}
	h := &heldConnections{}
	ctx, h.cancel = context.WithCancel(ctx)
	for _, address := range slices.Repeat(addresses, 20) {
		conn, err := cluster.Dial(ctx, lab.Far, "tcp", netip.AddrPortFrom(address, 80).String())
		must.Succeed(t, err)
		context.AfterFunc(ctx, func() { _ = conn.Close() })
		pod, err := askName(conn)
		must.Succeed(t, err)
		h.opened++
		h.running.Go(func() {
			useUntilError(conn)
			if _, err := askNewConnection(ctx, lab.Control, podAddresses[pod]); err == nil {
				h.broken.Add(1)
			}
		})
	}
	return h
}

func (h *heldConnections) stop() {
	h.cancel()
	h.running.Wait()
}

func useUntilError(conn net.Conn) {
	for {
		time.Sleep(200 * time.Millisecond)
		if _, err := askName(conn); err != nil {
			return
		}
	}
}

// askNewConnection returns the name of the pod that answers at an address. Unlike curl, it uses no
// source port that the measuring clients use soon afterwards. A connection that arrives before
// kube-proxy's rules makes its source port fail for two minutes.
func askNewConnection(ctx context.Context, from lab.Host, address string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	conn, err := cluster.Dial(ctx, from, "tcp", address)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	return askName(conn)
}

// askName returns the name of the pod at the other end of a connection.
func askName(conn net.Conn) (string, error) {
	if err := conn.SetDeadline(time.Now().Add(30 * time.Second)); err != nil {
		return "", err
	}
	if _, err := fmt.Fprint(conn, "GET /hostname HTTP/1.1\r\nHost: web\r\n\r\n"); err != nil {
		return "", err
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return strings.TrimSpace(string(body)), err
}
