//go:build e2e

package conflicts

import (
	"context"
	"fmt"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/arping"
	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// root is the root directory of the repository.
const root = "../../.."

// The tests share a lab with Herald and three web pods, and run in turn. Each has its own pool. The
// host "router2" plays the other machine.
var cluster world

const strangerMAC = "02:4c:41:42:00:03"

func TestMain(m *testing.M) {
	arping.RunJob()
	herald.Fixture{
		Lab: lab.Options{Name: "conflicts", Light: true, Networks: 2, Programs: herald.Programs(root)}, SetUp: setUp,
		BeforeTests: func(_ context.Context, l *lab.Lab) error {
			cluster = world{l}
			return nil
		},
	}.Run(m)
}

func setUp(ctx context.Context, l *lab.Lab) error {
	if err := herald.InstallLight(ctx, l, root); err != nil {
		return err
	}
	if err := herald.DeployWeb(ctx, l, ""); err != nil {
		return err
	}
	return herald.Await(ctx, "the speakers to report", func(ctx context.Context) error {
		states, _ := l.Kubectl(ctx, "get", "-n", herald.Namespace, "configurationstates", "-o", "yaml").Output()
		if strings.Count(string(states), "type: probed") < len(l.NodeNames()) {
			return fmt.Errorf("%s", states)
		}
		return nil
	})
}

type world struct{ *lab.Lab }

func (w world) kubectl(ctx context.Context, t *testing.T, input string, args ...string) string {
	t.Helper()
	command := w.Kubectl(ctx, args...)
	command.Stdin = lab.Manifest(input)
	output, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("kubectl %s: %v: %s", args, err, output)
	}
	return string(output)
}

// pool applies a pool and its advertisement from one file, and returns what kubectl prints.
func (w world) pool(ctx context.Context, t *testing.T, name, spec string) string {
	t.Helper()
	objects := fmt.Sprintf(`
{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: %[1]s, namespace: metallb-system}, spec: {%[2]s}}
---
{apiVersion: metallb.io/v1beta1, kind: L2Advertisement, metadata: {name: %[1]s, namespace: metallb-system}, spec: {ipAddressPools: [%[1]s]}}`, name, spec)
	t.Cleanup(func() { _ = w.Delete(context.Background(), "---"+objects) })
	return w.kubectl(ctx, t, "---"+objects, "apply", "-f", "-")
}

// service creates a dual-stack Service that gets its addresses from a pool.
func (w world) service(ctx context.Context, t *testing.T, name, pool string, changes ...func(*corev1.Service)) {
	t.Helper()
	svc := herald.WebService(name)
	svc.Annotations["metallb.io/address-pool"], svc.Spec.IPFamilyPolicy = pool, new(corev1.IPFamilyPolicyRequireDualStack)
	for _, change := range changes {
		change(svc)
	}
	all := w.Client().CoreV1().Services("default")
	must.Get(all.Create(ctx, svc, metav1.CreateOptions{}))(t)
	t.Cleanup(func() { _ = all.Delete(context.Background(), name, metav1.DeleteOptions{}) })
}

func requesting(addresses string) func(*corev1.Service) {
	return func(svc *corev1.Service) { svc.Annotations["metallb.io/loadBalancerIPs"] = addresses }
}

func withoutPods(svc *corev1.Service) { svc.Spec.Selector = map[string]string{"app": "none"} }

func (w world) addresses(ctx context.Context, t *testing.T, service string) []netip.Addr {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, 90*time.Second)
	defer cancel()
	return must.Get(herald.AwaitAddresses(ctx, w.Lab, "default", service, 2))(t)
}

func (w world) wantAddresses(ctx context.Context, t *testing.T, service, want string) {
	t.Helper()
	if got := fmt.Sprint(w.addresses(ctx, t, service)); got != "["+want+"]" {
		t.Fatalf("Service %s has %s, want %s", service, got, want)
	}
}

func await(ctx context.Context, t *testing.T, run func(context.Context) string, texts ...string) {
	t.Helper()
	must.Succeed(t, herald.AwaitTexts(ctx, run, texts...))
}

// get returns a function that prints an object, or its events, as JSON.
func (w world) get(line string) func(context.Context) string {
	return func(ctx context.Context) string {
		output, _ := w.Kubectl(ctx, strings.Fields("get -o json "+line)...).CombinedOutput()
		return string(output)
	}
}

func (w world) poolStatus(name string) func(context.Context) string {
	return w.get("-n metallb-system ipaddresspool " + name)
}

func (w world) events(name string) func(context.Context) string {
	return w.get("events -A --field-selector involvedObject.name=" + name)
}

func (w world) plugin(args ...string) func(context.Context) string {
	return func(ctx context.Context) string {
		program, _ := filepath.Abs(root + "/build/bin/kubectl-herald")
		command, err := w.Command(ctx, lab.Client, append([]string{program}, args...)...)
		if err != nil {
			return err.Error()
		}
		output, _ := command.CombinedOutput()
		return string(output)
	}
}

func (w world) metrics(ctx context.Context) (all string) {
	for _, node := range w.NodeNames() {
		_, text, _ := herald.GetMetrics(ctx, w.DialFrom(lab.Control), netip.AddrPortFrom(lab.AddressesOf(node).V4, 9120).String(), w.RESTConfig().BearerToken)
		all += text
	}
	return all
}

func (w world) shell(ctx context.Context, t *testing.T, host lab.Host, line string) {
	t.Helper()
	must.Get(w.Exec(ctx, host, "sh", "-ec", line))(t)
}

// occupy gives addresses to the other machine, which does not check or announce them. It returns
// the function that removes them.
func occupy(ctx context.Context, t *testing.T, addresses ...string) (release func()) {
	t.Helper()
	add, remove := "", ""
	for _, a := range addresses {
		add, remove = add+"ip address add "+a+" dev eth0 nodad 2>/dev/null;", remove+"ip address delete "+a+" dev eth0 2>/dev/null;"
	}
	cluster.shell(ctx, t, lab.Router2, add)
	release = func() { _, _ = cluster.Exec(context.Background(), lab.Router2, "sh", "-c", remove) }
	t.Cleanup(release)
	return release
}
