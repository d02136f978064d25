//go:build e2e

package recovery

import (
	"context"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/arping"
	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// root is the root directory of the repository.
const root = "../../.."

var cluster *lab.Lab

func TestMain(m *testing.M) {
	arping.RunJob()
	herald.Fixture{
		Lab:         lab.Options{Name: "recovery", Light: true, Programs: herald.Programs(root)},
		SetUp:       setUp,
		BeforeTests: func(_ context.Context, l *lab.Lab) error { cluster = l; return nil },
	}.Run(m)
}

func setUp(ctx context.Context, l *lab.Lab) error {
	if err := herald.InstallLight(ctx, l, root); err != nil {
		return err
	}
	return herald.DeployWeb(ctx, l, manifests.PoolWithPing)
}

// The kubelet leaves status.podIP empty while it knows no address of its Node.
func TestASpeakerWithoutAPodAddressGossips(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	const patch = `{"spec": {"template": {"spec": {"containers": [
		{"name": "speaker", "env": [{"name": "METALLB_ML_BIND_ADDR", "valueFrom": null}]}]}}}}`
	kubectl(ctx, t, "--namespace", herald.Namespace, "patch", "daemonset", "speaker", "--patch", patch)
	must.Succeed(t, herald.AwaitReady(ctx, cluster))

	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	must.Succeed(t, herald.AwaitGossip(ctx, cluster, cluster.NodeNames()...))
	must.Get(herald.AwaitOwner(ctx, cluster, create(ctx, t, herald.WebService("one-owner")), herald.AnyHost))(t)
}

func TestHeraldSeesThePresentAfterARestoreOfEtcd(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	nodes := cluster.NodeNames()
	kept := create(ctx, t, herald.WebService("kept"))
	local := herald.WebService("local")
	local.Spec.Selector = nil
	local.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyLocal
	ofLocal := create(ctx, t, local)
	movePod(ctx, t, "local", ofLocal, nodes[0])
	owner := must.Get(herald.AwaitOwner(ctx, cluster, kept, herald.AnyHost))(t)
	connections := must.Get(herald.OpenConnections(ctx, cluster, lab.Client, []netip.Addr{kept}, 10))(t)
	defer connections.Stop()
	restarts := must.Get(herald.Restarts(ctx, cluster))(t)

	// Each watch that matters gets an event whose version the restored etcd will not reach.
	must.Succeed(t, cluster.SnapshotEtcd())
	raiseRevision(ctx, t, 5000)
	kubectl(ctx, t, "annotate", "--all", "--all-namespaces", "services,endpointslices,l2advertisements,servicel2statuses", "touched=yes")
	lost := create(ctx, t, herald.WebService("lost"))
	must.Get(herald.AwaitOwner(ctx, cluster, lost, herald.AnyHost))(t)

	must.Succeed(t, cluster.RestoreEtcd(ctx))
	restored := time.Now()
	for _, node := range nodes {
		must.Succeed(t, cluster.StopProxy(ctx, node))
		must.Succeed(t, cluster.StartProxy(node))
	}

	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute) // with room for a busy machine
	defer cancel()
	fresh := create(ctx, t, herald.WebService("fresh"))
	must.Get(herald.AwaitOwner(ctx, cluster, fresh, herald.AnyHost))(t)
	movePod(ctx, t, "local", ofLocal, nodes[1])
	t.Logf("Herald has followed both changes %v after the restore", time.Since(restored).Round(time.Second))

	if again := create(ctx, t, herald.WebService("lost")); again != lost {
		t.Errorf("the Service that the snapshot lacks got %s, and had %s", again, lost)
	}
	must.Get(herald.AwaitOwner(ctx, cluster, kept, herald.Only(owner)))(t)
	if broken := connections.Broken(); len(broken) > 0 {
		t.Errorf("open connections broke: %v", broken)
	}
	if now := must.Get(herald.Restarts(ctx, cluster))(t); now != restarts {
		t.Errorf("%d containers have restarted", now-restarts)
	}
}

// create creates a Service, and returns its first address.
func create(ctx context.Context, t *testing.T, svc *corev1.Service) netip.Addr {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, "the creation of "+svc.Name, func(ctx context.Context) error {
		_, err := cluster.Client().CoreV1().Services("default").Create(ctx, svc, metav1.CreateOptions{})
		return err
	}))
	return must.Get(herald.AwaitAddresses(ctx, cluster, "default", svc.Name, 1))(t)[0]
}

// movePod gives a Local Service its only endpoint on a node, and waits until that node answers.
func movePod(ctx context.Context, t *testing.T, name string, address netip.Addr, to lab.Host) {
	t.Helper()
	svc := must.Get(cluster.Client().CoreV1().Services("default").Get(ctx, name, metav1.GetOptions{}))(t)
	must.Succeed(t, herald.SetEndpoints(ctx, cluster, svc, discoveryv1.Endpoint{NodeName: new(string(to))}))
	must.Get(herald.AwaitOwner(ctx, cluster, address, herald.Only(to)))(t)
}

// raiseRevision writes a key of etcd that Kubernetes does not use.
func raiseRevision(ctx context.Context, t *testing.T, by int) {
	t.Helper()
	etcd := http.Client{Transport: &http.Transport{DialContext: cluster.DialFrom(lab.Control)}}
	defer etcd.CloseIdleConnections()
	for range by {
		body := strings.NewReader(`{"key": "eA==", "value": "eA=="}`)
		put := must.Get(http.NewRequestWithContext(ctx, http.MethodPost, "http://127.0.0.1:2379/v3/kv/put", body))(t)
		response, err := etcd.Do(put)
		must.Succeed(t, err)
		answer, _ := io.ReadAll(response.Body)
		response.Body.Close()
		if response.StatusCode != http.StatusOK {
			t.Fatalf("write to etcd: %s", answer)
		}
	}
}

func kubectl(ctx context.Context, t *testing.T, args ...string) {
	t.Helper()
	output, err := cluster.Kubectl(ctx, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("kubectl %s: %v: %s", strings.Join(args, " "), err, output)
	}
}
