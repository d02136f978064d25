//go:build e2e

package sources

import (
	"context"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/arping"
	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/sources"
	"github.com/herald-lb/herald/e2e/lab"
)

// root is the root directory of the repository.
const root = "../../.."

// The tests share a lab with Herald and three web pods, and run in turn.
var cluster *lab.Lab

func TestMain(m *testing.M) {
	arping.RunJob()
	herald.Fixture{
		Lab: lab.Options{Name: "sources", Light: true, Programs: herald.Programs(root)},
		SetUp: func(ctx context.Context, l *lab.Lab) error {
			if err := herald.InstallLight(ctx, l, root); err != nil {
				return err
			}
			return herald.DeployWeb(ctx, l, "")
		},
		BeforeTests: func(_ context.Context, l *lab.Lab) error {
			cluster = l
			return nil
		},
	}.Run(m)
}

// begin applies the manifests of a page. After the test, it deletes all pools, advertisements and
// Services.
func begin(t *testing.T, page string) context.Context {
	t.Helper()
	t.Cleanup(func() {
		ctx := context.Background()
		for name := range must.Get(sources.AwaitAll(ctx, cluster, "Services", func(string, []netip.Addr) bool { return true }))(t) {
			_ = cluster.Client().CoreV1().Services("default").Delete(ctx, name, metav1.DeleteOptions{})
		}
		kubectl(ctx, t, "-n metallb-system delete ipaddresspools,l2advertisements --all")
	})
	ctx, cancel := context.WithTimeout(herald.Begin(t, cluster), 6*time.Minute)
	t.Cleanup(cancel)
	apply(ctx, t, must.Get(sources.Manifests(root, page))(t))
	return ctx
}

// apply retries, because the webhook needs a moment after a restart of the controller.
func apply(ctx context.Context, t *testing.T, objects string) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, "the objects to be accepted", func(ctx context.Context) error { return cluster.Apply(ctx, objects) }))
}

func pool(name, spec string) string {
	return fmt.Sprintf("---\n{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: %s, namespace: metallb-system}, spec: {%s}}\n", name, spec)
}

func kubectl(ctx context.Context, t *testing.T, line string) {
	t.Helper()
	if output, err := cluster.Kubectl(ctx, strings.Fields(line)...).CombinedOutput(); err != nil {
		t.Fatalf("kubectl %s: %v: %s", line, err, output)
	}
}

func shell(ctx context.Context, t *testing.T, host lab.Host, line string) {
	t.Helper()
	must.Get(cluster.Exec(ctx, host, "sh", "-ec", line))(t)
}

func create(ctx context.Context, t *testing.T, name string, port int32, changes ...func(*corev1.Service)) {
	t.Helper()
	svc := sources.Service(name, port)
	for _, change := range changes {
		change(svc)
	}
	must.Get(cluster.Client().CoreV1().Services("default").Create(ctx, svc, metav1.CreateOptions{}))(t)
}

func await(ctx context.Context, t *testing.T, run func(context.Context) string, texts ...string) {
	t.Helper()
	must.Succeed(t, herald.AwaitTexts(ctx, run, texts...))
}

// get returns a function that prints an object as JSON.
func get(line string) func(context.Context) string {
	return func(ctx context.Context) string {
		output, _ := cluster.Kubectl(ctx, strings.Fields("get -o json "+line)...).CombinedOutput()
		return string(output)
	}
}

// plugin returns a function that runs kubectl herald with an input.
func plugin(line, input string) func(context.Context) string {
	return func(ctx context.Context) string {
		program, _ := filepath.Abs(root + "/build/bin/kubectl-herald")
		command, err := cluster.Command(ctx, lab.Client, append([]string{program}, strings.Fields(line)...)...)
		if err != nil {
			return err.Error()
		}
		command.Stdin = lab.Manifest(input)
		output, _ := command.CombinedOutput()
		return string(output)
	}
}

// awaitAddresses waits until a Service has exactly these addresses in this order, and each of them
// answers on a port.
func awaitAddresses(ctx context.Context, t *testing.T, service string, port uint16, want ...netip.Addr) {
	t.Helper()
	awaitStatus(ctx, t, service, want...)
	must.Succeed(t, sources.AwaitAnswers(ctx, cluster, port, want))
}

func awaitStatus(ctx context.Context, t *testing.T, service string, want ...netip.Addr) {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, 90*time.Second)
	defer cancel()
	must.Get(sources.AwaitAll(ctx, cluster, fmt.Sprint(want), func(name string, has []netip.Addr) bool { return name != service || slices.Equal(has, want) }))(t)
}

// restartControllers kills all replicas at once.
func restartControllers(ctx context.Context, t *testing.T) {
	t.Helper()
	for _, p := range must.Get(herald.Pods(ctx, cluster, "controller"))(t) {
		must.Succeed(t, herald.Kill(ctx, cluster, &p))
	}
}

// watchChanges returns a function that lists the addresses that a Service has had since the call,
// once for each change.
func watchChanges(ctx context.Context, t *testing.T, service string) (stop func() []string) {
	t.Helper()
	w := must.Get(cluster.Client().CoreV1().Services("default").Watch(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + service}))(t)
	result := make(chan []string, 1)
	go func() {
		var seen []string
		for event := range w.ResultChan() {
			if svc, ok := event.Object.(*corev1.Service); ok {
				addresses, _ := herald.AddressesOf(svc)
				seen = append(seen, fmt.Sprint(addresses))
			}
		}
		result <- slices.Compact(seen)
	}()
	return func() []string {
		w.Stop()
		return <-result
	}
}
