package fabric

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// Service is a Service for the pods of the cluster.
type Service struct {
	Name      string
	Policy    corev1.ServiceExternalTrafficPolicy
	Addresses []netip.Addr
}

// Services has a Service for each traffic policy.
var Services = []Service{clusterService, localService}

var (
	clusterService = Service{"cluster", corev1.ServiceExternalTrafficPolicyCluster, addressesEndingIn(1)}
	localService   = Service{"local", corev1.ServiceExternalTrafficPolicyLocal, addressesEndingIn(2)}
)

func addressesEndingIn(number int) []netip.Addr {
	return []netip.Addr{
		netip.MustParseAddr(fmt.Sprint("198.51.100.", number)),
		netip.MustParseAddr(fmt.Sprint("2001:db8:51::", number)),
	}
}

// webPod takes a name and a node. It is a ReplicaSet, because Herald marks no pod without an owner.
// The pod serves for 90 s after its deletion, so its connections must outlast the event that
// deletes it.
const webPod = `---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: %[1]s}
spec:
  selector: {matchLabels: {set: %[1]s}}
  template:
    metadata: {labels: {app: web, set: %[1]s}}
    spec:
      nodeName: %[2]s
      terminationGracePeriodSeconds: 95
      containers:
      - name: web
        image: lab.herald/web:1
        env: [{name: NODE_NAME, value: %[2]s}]
        ports: [{name: http, containerPort: 8080}]
        readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 1, timeoutSeconds: 10, failureThreshold: 10}
        lifecycle: {preStop: {sleep: {seconds: 90}}}
`

// Cluster is a lab with a fabric, in which each node has a pod of the [Services].
type Cluster struct {
	lab    *lab.Lab
	tunnel bool
	// pods has the ReplicaSet of each node, unless that is deleted.
	pods map[lab.Host]string
	// created counts the pods, to give each a new name.
	created int
	// repair ends the latest event, or is nil.
	repair step
}

// Serve follows the page in a lab that has Herald, and has been through [Page.ConfigureNetwork].
// It returns when the cluster is healthy. The tunnel is optional, because earlier commits lack it.
func (p Page) Serve(ctx context.Context, l *lab.Lab, tunnel bool) (*Cluster, error) {
	c := &Cluster{lab: l, tunnel: tunnel, pods: map[lab.Host]string{}}
	if err := p.connect(ctx, l); err != nil {
		return nil, err
	}
	if tunnel {
		if err := p.turnOnTunnel(ctx, l); err != nil {
			return nil, err
		}
	}
	for _, s := range Services {
		svc := herald.WebService(s.Name, s.Addresses...)
		svc.Spec.ExternalTrafficPolicy = s.Policy
		if _, err := l.Client().CoreV1().Services("default").Create(ctx, svc, metav1.CreateOptions{}); err != nil {
			return nil, err
		}
	}
	return c, c.restore(ctx)
}

// restore gives each node a pod, and waits until all nodes serve.
func (c *Cluster) restore(ctx context.Context) error {
	nodes := c.lab.NodeNames()
	if err := c.addPods(ctx, nodes...); err != nil {
		return err
	}
	if err := herald.AwaitGossip(ctx, c.lab, nodes...); err != nil {
		return err
	}
	if err := herald.AwaitFit(ctx, c.lab); err != nil {
		return err
	}
	if c.tunnel {
		if err := herald.AwaitRing(ctx, c.lab, nodes...); err != nil {
			return err
		}
	}
	if err := c.awaitAllRoutes(ctx, nodes); err != nil {
		return err
	}
	return c.awaitBFD(ctx)
}

// addPods returns when each of the nodes has a ready pod.
func (c *Cluster) addPods(ctx context.Context, nodes ...lab.Host) error {
	var manifests strings.Builder
	wait := "wait --for jsonpath={.status.readyReplicas}=1 --timeout 2m"
	for _, node := range nodes {
		if c.pods[node] == "" {
			c.created++
			c.pods[node] = fmt.Sprint("web-", c.created)
		}
		fmt.Fprintf(&manifests, webPod, c.pods[node], node)
		wait += " replicaset/" + c.pods[node]
	}
	if err := c.lab.Apply(ctx, manifests.String()); err != nil {
		return err
	}
	return c.kubectl(ctx, wait)
}

// deletePods does not wait for the end of the pods.
func (c *Cluster) deletePods(ctx context.Context, nodes ...lab.Host) error {
	command := "delete --wait=false"
	for _, node := range nodes {
		command += " replicaset/" + c.pods[node]
		delete(c.pods, node)
	}
	return c.kubectl(ctx, command)
}

func (c *Cluster) awaitAllRoutes(ctx context.Context, nodes []lab.Host) error {
	for _, s := range Services {
		if err := c.awaitRoutes(ctx, s, nodes); err != nil {
			return err
		}
	}
	return nil
}

// awaitRoutes waits until the routers send the clients of a Service to exactly these nodes.
func (c *Cluster) awaitRoutes(ctx context.Context, s Service, nodes []lab.Host) error {
	hops := map[lab.Host]int{}
	for _, node := range nodes {
		for _, leaf := range lab.RackOf(node).Leaves() {
			hops[leaf]++
		}
	}
	leavesWithRoutes := len(hops)
	hops[lab.Spine] = leavesWithRoutes
	for _, host := range append(lab.Leaves(), lab.Spine) {
		what := fmt.Sprintf("%d next hops on %s", hops[host], host)
		err := herald.Await(ctx, what, func(context.Context) error { return c.checkHops(host, s, hops[host]) })
		if err != nil {
			return err
		}
	}
	return nil
}

// checkHops asks the kernel without starting a program, which would load a busy machine further.
func (c *Cluster) checkHops(host lab.Host, s Service, want int) error {
	var routes []netlink.Route
	err := c.lab.Inside(host, func() (err error) {
		routes, err = netlink.RouteList(nil, netlink.FAMILY_ALL)
		return err
	})
	if err != nil {
		return err
	}
	hops := map[string]int{}
	for _, r := range routes {
		if r.Dst != nil {
			hops[r.Dst.IP.String()] = max(1, len(r.MultiPath))
		}
	}
	for _, address := range s.Addresses {
		if got := hops[address.String()]; got != want {
			return fmt.Errorf("%s has %d", address, got)
		}
	}
	return nil
}

func (c *Cluster) awaitBFD(ctx context.Context) error {
	return herald.Await(ctx, "BFD on all leaves", func(ctx context.Context) error {
		for _, leaf := range lab.Leaves() {
			sessions, err := router.NewFRR(c.lab, leaf).BFD(ctx)
			if err != nil {
				return err
			}
			if slices.ContainsFunc(sessions, func(s router.BFDSession) bool { return !s.Up }) {
				return fmt.Errorf("%s has %+v", leaf, sessions)
			}
		}
		return nil
	})
}

func (c *Cluster) kubectl(ctx context.Context, line string) error {
	if output, err := c.lab.Kubectl(ctx, strings.Fields(line)...).CombinedOutput(); err != nil {
		return fmt.Errorf("kubectl %s: %w: %s", line, err, output)
	}
	return nil
}
