//go:build e2e

package packaging

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// umbrellaServices has one Service for each entry of the value "services". It requests the pool of
// its own name.
const umbrellaServices = `{{ range .Values.services }}
---
apiVersion: v1
kind: Service
metadata: {name: {{ . }}, annotations: {metallb.io/address-pool: {{ . }}}}
spec: {type: LoadBalancer, ports: [{port: 80}]}
{{ end }}`

// The test needs real kubelets, because Helm gets the output of a Job from them.
func TestServicesInTheReleaseAndWarnings(t *testing.T) {
	withEachHelm(t, lab.Options{Nodes: 2}, checkUmbrella)
}

func checkUmbrella(ctx context.Context, t *testing.T, i *installation) {
	must.Succeed(t, herald.LoadImages(ctx, i.Lab, root))
	must.Succeed(t, i.helm.AddTo(i.Lab, lab.Client))
	helm := func(args ...string) string {
		t.Helper()
		output, err := must.Get(i.Command(ctx, lab.Client, append([]string{"helm"}, args...)...))(t).CombinedOutput()
		t.Logf("%s", output)
		must.Succeed(t, err)
		return string(output)
	}
	umbrella := umbrellaChart(t)
	deploy := func(values ...string) string {
		t.Helper()
		args := []string{"upgrade", "--install", "herald", umbrella, "--create-namespace", "--wait", "--reuse-values"}
		for _, v := range values {
			args = append(args, "--values", fileWith(t, v))
		}
		return helm(args...)
	}

	t.Log("install with a Service that waits for a pool")
	deploy("services: [lan]", "herald: {ipAddressPools: {lan: {spec: {addresses: [192.168.10.200/30]}}}, l2Advertisements: {all: {}}}")
	must.Get(herald.AwaitAddresses(ctx, i.Lab, herald.Namespace, "lan", 1))(t)

	t.Log("add a Service with its pool, and put a typo into the first pool")
	output := deploy("services: [lan, more]", "herald: {ipAddressPools: {lan: {spec: {addresses: [192.168.1.200/30]}}, more: {spec: {addresses: [192.168.10.208/30]}}}}")
	must.Get(herald.AwaitAddresses(ctx, i.Lab, herald.Namespace, "more", 1))(t)
	wantTexts(t, output, "Warning: ipAddressPools.lan: Services that will lose addresses (1): metallb-system/lan", "addresses in no node's network")

	t.Log("roll back")
	output = helm("rollback", "herald", "--wait")
	awaitObjects(ctx, t, i, "lan all")
	wantTexts(t, output, "Deleted IPAddressPool metallb-system/more")
}

func TestAPoolThatIsRenamedInTheValuesStaysAnnounced(t *testing.T) {
	withEachHelm(t, lab.Options{Nodes: 2}, func(ctx context.Context, t *testing.T, i *installation) {
		must.Succeed(t, herald.LoadImages(ctx, i.Lab, root))
		deploy := func(pool string) {
			values := "{ipAddressPools: {POOL: {spec: {addresses: [192.168.10.200/30]}}}, l2Advertisements: {lan: {spec: {ipAddressPools: [POOL]}}}}"
			file := fileWith(t, strings.ReplaceAll(values, "POOL", pool))
			must.Get(i.helm.Run(ctx, i.Lab, "upgrade", "--install", "herald", chart, "--create-namespace", "--wait", "--values", file))(t)
		}
		deploy("old")
		must.Succeed(t, herald.DeployWeb(ctx, i.Lab, ""))
		must.Get(i.Client().CoreV1().Services("default").Create(ctx, herald.WebService("web"), metav1.CreateOptions{}))(t)
		addresses := must.Get(herald.AwaitAddresses(ctx, i.Lab, "default", "web", 1))(t)
		owner := must.Get(herald.AwaitOwner(ctx, i.Lab, addresses[0], herald.AnyHost))(t)

		deploy("new")

		awaitObjects(ctx, t, i, "new lan")
		must.Get(herald.AwaitOwner(ctx, i.Lab, addresses[0], herald.Only(owner)))(t)
		logs := i.Kubectl(ctx, "logs", "--namespace", herald.Namespace, "--selector", "app.kubernetes.io/component=speaker", "--tail=-1")
		log := string(must.Get(logs.Output())(t))
		if !strings.Contains(log, "service announced") || strings.Contains(log, "service withdrawn") {
			t.Errorf("want an announcement and no withdrawal:\n%s", log)
		}
	})
}

func wantTexts(t *testing.T, output string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(output, text) {
			t.Errorf("the output of Helm lacks %q", text)
		}
	}
}

// umbrellaChart returns a chart that has Herald's chart as a dependency.
func umbrellaChart(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	must.Succeed(t, os.CopyFS(filepath.Join(dir, "charts", "herald"), os.DirFS(chart)))
	must.Succeed(t, os.Mkdir(filepath.Join(dir, "templates"), 0o755))
	must.Succeed(t, os.WriteFile(filepath.Join(dir, "templates", "services.yaml"), []byte(umbrellaServices), 0o644))
	const metadata = "{apiVersion: v2, name: umbrella, version: 1.0.0, dependencies: [{name: herald, version: '*'}]}"
	must.Succeed(t, os.WriteFile(filepath.Join(dir, "Chart.yaml"), []byte(metadata), 0o644))
	return dir
}
