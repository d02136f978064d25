package chaos

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// cluster is the lab under test: light nodes with Herald, FRR on the host "router", and the
// monitors that the checks use.
type cluster struct {
	lab     *lab.Lab
	client  kubernetes.Interface
	dynamic dynamic.Interface
	frr     *router.FRR
	log     *runLog

	responders *responderMonitor
	services   *serviceHistory
	endpoints  *endpointHistory

	// Each simulated user holds a read lock on userAccess during a request. Locking it for writing
	// pauses the users.
	userAccess sync.RWMutex

	// protectedController is the pod that no fault restarts; nil before the leak check.
	protectedController *corev1.Pod
	// gossipKeys lists all keys that were in the Secret. No key may appear in a log.
	gossipKeys []string
}

const (
	nodesASN  = 64512
	routerASN = 64513
	nodeCount = 5
)

// configuration contains the pools, advertisements and the BGP peer.
//
//go:embed configuration.yaml
var configuration string

// routerPassword is also in configuration.yaml. It must not appear in any log.
const routerPassword = "open-sesame-1965"

func newCluster(ctx context.Context, o Options) (*cluster, error) {
	c := &cluster{log: newRunLog(o.Out, o.Log)}
	var err error
	c.lab, err = lab.Up(ctx, lab.Options{
		Name: o.Lab, Nodes: nodeCount, Networks: lab.MaxNetworks, Light: true, Programs: herald.Programs(o.Root), Progress: o.Out,
	})
	if err != nil {
		return nil, err
	}
	config := c.lab.RESTConfig()
	config.WarningHandler = rest.NoWarnings{}
	if c.client, err = kubernetes.NewForConfig(config); err != nil {
		return nil, err
	}
	if c.dynamic, err = dynamic.NewForConfig(config); err != nil {
		return nil, err
	}
	if err := c.install(ctx, o.Root); err != nil {
		return nil, err
	}
	if c.responders, err = watchResponders(ctx, c.lab); err != nil {
		return nil, err
	}
	c.endpoints = watchEndpoints(ctx, c.client, c.log)
	c.services = watchServices(ctx, c.client, c.responders.setHeld, c.log)
	return c, c.createStaticServices(ctx)
}

// install installs Herald with log level debug, so that the check for secrets covers all log messages.
func (c *cluster) install(ctx context.Context, root string) error {
	manifest, err := os.ReadFile(herald.Manifest(root))
	if err != nil {
		return err
	}
	if err := c.lab.Apply(ctx, strings.ReplaceAll(string(manifest), "--log-level=info", "--log-level=debug")); err != nil {
		return err
	}
	if err := herald.AwaitReady(ctx, c.lab); err != nil {
		return err
	}
	if _, err := c.readGossipKey(ctx); err != nil {
		return err
	}
	web := strings.Replace(manifests.Web, "replicas: 3", fmt.Sprintf("replicas: %d", nodeCount-1), 1)
	if err := c.lab.Apply(ctx, configuration+"---\n"+web); err != nil {
		return err
	}
	c.frr = router.NewFRR(c.lab, lab.Router)
	return errors.Join(c.frr.Start(ctx, c.routerConfig()), c.lab.AwaitRollout(ctx, "default", "deployment/web"))
}

func (c *cluster) routerConfig() router.Config {
	return router.Config{ASN: routerASN, Neighbours: router.NodeNeighbours(c.lab, router.Neighbour{
		ASN: nodesASN, DualStack: true, Password: routerPassword, HoldTime: 9 * time.Second, BFD: &router.BFD{},
	})}
}

// staticServices are never changed, except that the Service "renumbered" requests other addresses.
// Static Services must keep their addresses. The outages of these addresses show the effect of each
// fault.
var staticServices = []struct {
	name      string
	count     int
	mutations []mutation
}{
	{"lan-v4", 3, []mutation{ipv4}},
	{"lan-v6", 3, []mutation{ipv6}},
	{"lan-both", 3, []mutation{dualStack}},
	{"local", 2, []mutation{dualStack, localTraffic}},
	{"second", 3, []mutation{dualStack, fromPool("second")}},
	{"sharing", 2, []mutation{dualStack, fromPool("shared"), sharing("static")}},
	{"edited", 3, []mutation{dualStack, label("pool", "edited")}},
	{"renumbered", 1, []mutation{dualStack, requesting(renumbering[0].request)}},
	{"routed", 2, []mutation{dualStack, fromPool("routed")}},
	{"routed-local", 1, []mutation{dualStack, fromPool("routed"), localTraffic}},
}

const staticPrefix = "static-"

func isStatic(svc *corev1.Service) bool { return strings.HasPrefix(svc.Name, staticPrefix) }

func (c *cluster) createStaticServices(ctx context.Context) error {
	for _, s := range staticServices {
		for i := range s.count {
			svc := newService(fmt.Sprintf("%s%s-%d", staticPrefix, s.name, i), s.mutations...)
			svc.Spec.Ports[0].Port += int32(i) // Services that share an address need different ports
			if _, err := c.client.CoreV1().Services("default").Create(ctx, svc, metav1.CreateOptions{}); err != nil {
				return fmt.Errorf("create Service %s: %w", svc.Name, err)
			}
		}
	}
	return nil
}

// shell runs a shell script on a host.
func (c *cluster) shell(ctx context.Context, host lab.Host, script string) error {
	_, err := c.lab.Exec(ctx, host, "sh", "-c", script)
	return err
}

// kubectl retries until the command succeeds, because another fault may affect the API server.
func (c *cluster) kubectl(ctx context.Context, args ...string) error {
	return herald.Await(ctx, "kubectl "+strings.Join(args, " "), func(ctx context.Context) error {
		if output, err := c.lab.Kubectl(ctx, args...).CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, output)
		}
		return nil
	})
}

// sleep returns early if the context ends.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
