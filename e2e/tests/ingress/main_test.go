//go:build e2e

package ingress

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/ingress"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/binaries"
	"github.com/herald-lb/herald/e2e/lab/router"
)

const (
	root = "../../.."
	// gatewayAPI has the CRDs, in the version that Traefik is built with.
	gatewayAPI = "sigs.k8s.io/gateway-api@v1.5.1"
)

// The roles of the nodes. Each has a pod of Traefik and of each application, and advertises over BGP.
const (
	victim    lab.Host = "node1" // announces over layer 2; loses power, and is drained
	survivor  lab.Host = "node2" // announces over layer 2
	bystander lab.Host = "node3" // is away for a moment
)

var (
	cluster *lab.Lab
	nodes   = []lab.Host{victim, survivor, bystander}
	// marked says for each application whether Herald marks its dead pods.
	marked = map[string]bool{
		"shop":     true, // has an Ingress
		"blog":     true, // has an HTTPRoute
		"grpc":     true,
		"opted-in": true,
		"unrouted": false,
		"foreign":  false, // has a route in another namespace
	}
	services = []service{
		{name: "local-victim", local: true, owner: victim, address: addressOf(victim, 200)},
		{name: "local-survivor", local: true, owner: survivor, address: addressOf(survivor, 200)},
		{name: "local-bgp", local: true, address: netip.MustParseAddr("198.51.100.1")},
		{name: "cluster-victim", owner: victim, address: addressOf(victim, 225)},
		{name: "cluster-survivor", owner: survivor, address: addressOf(survivor, 225)},
		{name: "cluster-bgp", address: netip.MustParseAddr("198.51.100.2")},
	}
)

// service is a copy of the recipe's LoadBalancer Service.
type service struct {
	name string
	// local keeps the traffic policy of the recipe. Otherwise, it is Cluster.
	local bool
	// owner announces the address over layer 2. It is empty for BGP.
	owner   lab.Host
	address netip.Addr
}

func addressOf(owner lab.Host, after byte) netip.Addr {
	return herald.NextAddressOf(owner, netip.AddrFrom4([4]byte{192, 168, 10, after}), nodes)
}

func TestMain(m *testing.M) {
	herald.Fixture{
		Lab:         lab.Options{Name: "ingress", BasicPackages: true},
		SetUp:       setUp,
		BeforeTests: func(_ context.Context, l *lab.Lab) error { cluster = l; return nil },
	}.Run(m)
}

func setUp(ctx context.Context, l *lab.Lab) error {
	cluster = l
	recipe, err := ingress.ReadRecipe(root)
	if err != nil {
		return err
	}
	var basics errgroup.Group
	basics.Go(func() error { return startRouter(ctx) })
	basics.Go(func() error { return loadTraefik(ctx, recipe) })
	basics.Go(func() error { return herald.Install(ctx, l, root) })
	if err := basics.Wait(); err != nil {
		return err
	}
	if err := installGatewayAPI(ctx); err != nil { // Herald must notice CRDs that come later
		return err
	}
	if err := deploy(ctx, recipe); err != nil {
		return err
	}
	return createServices(ctx, recipe)
}

func startRouter(ctx context.Context) error {
	bfd := &router.BFD{Interval: 100 * time.Millisecond, Multiplier: 5}
	node := router.Neighbour{ASN: 64512, DualStack: true, BFD: bfd}
	config := router.Config{ASN: 64513, Neighbours: router.NodeNeighbours(cluster, node)}
	return router.NewFRR(cluster, lab.Router).Start(ctx, config)
}

// loadTraefik gives the nodes an image with the name that the recipe uses.
func loadTraefik(ctx context.Context, recipe ingress.Recipe) error {
	program, err := ingress.Traefik(ctx, root)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "traefik")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	archive := filepath.Join(dir, "traefik.tar")
	image := "docker.io/library/" + regexp.MustCompile(`traefik:v\S+`).FindString(recipe.Controller)
	if err := binaries.WriteImage(archive, image, program); err != nil {
		return err
	}
	return cluster.LoadImage(ctx, archive)
}

func installGatewayAPI(ctx context.Context) error {
	download := exec.CommandContext(ctx, "go", "mod", "download", "-json", gatewayAPI)
	download.Dir = "/" // outside a module, so that no go.sum changes
	output, err := download.Output()
	if err != nil {
		return fmt.Errorf("download %s: %w: %s", gatewayAPI, err, output)
	}
	var module struct{ Dir string }
	if err := json.Unmarshal(output, &module); err != nil {
		return err
	}
	if err := kubectl(ctx, "create", "--filename", module.Dir+"/config/crd/standard"); err != nil {
		return err
	}
	return kubectl(ctx, "wait", "customresourcedefinitions", "--all", "--for=condition=Established")
}

func deploy(ctx context.Context, recipe ingress.Recipe) error {
	objects := manifests.Pool + "---\n" + manifests.BGP + recipe.Controller + recipe.Gateway
	for name := range marked {
		objects += ingress.For(name, recipe.Application)
	}
	objects += recipe.Ingress + ingress.For("blog", recipe.HTTPRoute)
	if err := cluster.Apply(ctx, objects); err != nil {
		return err
	}
	if err := cluster.ApplyFile(ctx, "testdata/routes.yaml"); err != nil {
		return err
	}
	return kubectl(ctx, "annotate", "service", "opted-in", "metallb.io/remove-dead-pods=true")
}

func createServices(ctx context.Context, recipe ingress.Recipe) error {
	for _, s := range services {
		var svc corev1.Service
		if err := yaml.UnmarshalStrict([]byte(recipe.Service), &svc); err != nil {
			return err
		}
		svc.Name = s.name
		svc.Annotations = map[string]string{"metallb.io/loadBalancerIPs": s.address.String()}
		if !s.local {
			svc.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyCluster
		}
		_, err := cluster.Client().CoreV1().Services("default").Create(ctx, &svc, metav1.CreateOptions{})
		if err != nil {
			return err
		}
	}
	return nil
}

func kubectl(ctx context.Context, args ...string) error {
	if output, err := cluster.Kubectl(ctx, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("kubectl %s: %w: %s", args[0], err, output)
	}
	return nil
}
