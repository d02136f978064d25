//go:build e2e

package packaging

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// operatorCRD is a template for the CRDs of the Prometheus operator. It accepts all fields; the
// chart's tests check the fields.
const operatorCRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[2]s.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: %[1]s, plural: %[2]s}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
---`

// monitoring has the CRDs of the Prometheus operator and two service accounts for Prometheus: one
// for the chart, one for the manifest.
var monitoring = fmt.Sprintf(operatorCRD, "ServiceMonitor", "servicemonitors") +
	fmt.Sprintf(operatorCRD, "PodMonitor", "podmonitors") +
	fmt.Sprintf(operatorCRD, "PrometheusRule", "prometheusrules") + `
apiVersion: v1
kind: Namespace
metadata: {name: monitoring}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: prometheus, namespace: monitoring}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: prometheus-k8s, namespace: monitoring}
---
`

// monitored are Helm values that enable monitoring and the status page.
var monitored = []string{
	"--set", "prometheus.serviceAccount=prometheus,prometheus.namespace=monitoring",
	"--set", "prometheus.serviceMonitor.enabled=true,prometheus.prometheusRule.enabled=true,prometheus.grafanaDashboard.enabled=true",
	"--set", "networkpolicies.enabled=true,controller.statusPage=true",
}

const (
	chart   = root + "/config/charts/herald"
	crd     = "crd/ipaddresspools.metallb.io"
	columns = "jsonpath={.spec.versions[0].additionalPrinterColumns[*].name}"
)

func TestChartServesAService(t *testing.T) {
	ctx := t.Context()
	i := newInstallation(ctx, t)
	i.run(ctx, t, "install", "herald", chart, "--create-namespace")
	i.awaitReady(ctx, t)
	must.Succeed(t, herald.DeployWeb(ctx, i.Lab, manifests.Pool+"---\n"+manifests.Service))
	for _, address := range i.served(ctx, t) {
		must.Succeed(t, herald.Await(ctx, "an answer from "+address.String(), func(ctx context.Context) error {
			_, err := i.Exec(ctx, lab.Client, "curl", "--silent", "--show-error", "--fail", "--max-time", "5", "http://"+netip.AddrPortFrom(address, 80).String())
			return err
		}))
	}
	wantDenial(ctx, t, i)
}

func TestChart(t *testing.T) {
	ctx := t.Context()
	i := newInstallation(ctx, t)
	must.Succeed(t, i.Apply(ctx, monitoring+manifests.Web))

	var held []netip.Addr
	step(t, "install an earlier version and create a Service", func(t *testing.T) {
		i.run(ctx, t, slices.Concat([]string{"install", "herald", earlierChart(t), "--create-namespace"}, monitored)...)
		i.awaitReady(ctx, t)
		must.Succeed(t, i.Apply(ctx, manifests.Pool))
		must.Succeed(t, i.Apply(ctx, manifests.Service))
		held = i.served(ctx, t)
	})

	// The new log levels make the upgrade replace all pods.
	upgraded := slices.Concat([]string{"herald", chart, "--set", "controller.logLevel=debug,speaker.logLevel=debug"}, monitored)
	step(t, "upgrade: the CRDs are updated, and the Service loses no address and no connection", func(t *testing.T) {
		if got := i.kubectl(ctx, t, "get", crd, "--output", columns); !strings.HasPrefix(got, "Earlier") {
			t.Fatalf("the earlier CRD has the columns %s", got)
		}
		clients := must.Get(herald.StartSlowClients(ctx, i.Lab, lab.Client, held[:1]))(t)
		defer clients.Stop()
		i.run(ctx, t, slices.Concat([]string{"upgrade"}, upgraded)...)
		i.awaitReady(ctx, t)
		for _, f := range clients.Failures() {
			t.Errorf("a connection failed during the upgrade: %v", f.Err)
		}
		if got := i.kubectl(ctx, t, "get", crd, "--output", columns); !strings.HasPrefix(got, "Auto Assign") {
			t.Errorf("the CRD has the columns %s", got)
		}
		wantHeld(ctx, t, i, held)
	})
	t.Run("kubectl diff finds no difference from the chart", func(t *testing.T) {
		checkNoDrift(ctx, t, i, render(ctx, t, i, upgraded), "app.kubernetes.io/component=controller")
	})
	t.Run("Pod Security: restricted for the controller, privileged for the speaker", func(t *testing.T) {
		if denial := admission(ctx, t, i, "deployment/herald-controller", "restricted"); denial != "" {
			t.Errorf("controller denied in a restricted namespace: %s", denial)
		}
		if denial := admission(ctx, t, i, "daemonset/herald-speaker", "baseline"); !strings.Contains(denial, "violates PodSecurity") {
			t.Errorf("speaker not denied in a baseline namespace: %s", denial)
		}
	})
	t.Run("the webhook denies overlapping pools", func(t *testing.T) { wantDenial(ctx, t, i) })
	t.Run("monitoring", func(t *testing.T) { checkMonitoring(ctx, t, i) })
	t.Run("status page", func(t *testing.T) { checkStatusPage(ctx, t, i) })
	t.Run("PodMonitors instead of ServiceMonitors", func(t *testing.T) {
		i.run(ctx, t, slices.Concat([]string{"upgrade", "herald", chart}, monitored, []string{"--set", "prometheus.serviceMonitor.enabled=false,prometheus.podMonitor.enabled=true"})...)
		i.awaitReady(ctx, t)
		checkScraping(ctx, t, i, "prometheus", "herald")
	})

	step(t, "replace the chart by the manifest", func(t *testing.T) {
		changeInstaller(ctx, t, i, "From the chart to a manifest", held)
		must.Succeed(t, herald.AwaitReady(ctx, i.Lab))
		if left := i.kubectl(ctx, t, "get", "deployments,daemonsets,pods,serviceaccounts,configmaps", "--namespace", herald.Namespace, "--output", "name", "--selector", "app.kubernetes.io/instance=herald"); left != "" {
			t.Errorf("not deleted:\n%s", left)
		}
	})
	t.Run("kubectl diff finds no difference from the manifest", func(t *testing.T) {
		checkNoDrift(ctx, t, i, herald.Manifest(root), "component=controller")
	})
	t.Run("monitoring with herald-prometheus.yaml", func(t *testing.T) {
		must.Succeed(t, i.ApplyFile(ctx, root+"/config/manifests/herald-prometheus.yaml"))
		checkScraping(ctx, t, i, "prometheus-k8s", "metallb")
	})
	step(t, "replace the manifest by the chart", func(t *testing.T) {
		changeInstaller(ctx, t, i, "From a manifest to the chart", held)
		i.awaitReady(ctx, t)
		if left := i.kubectl(ctx, t, "get", "deployments,daemonsets,pods", "--namespace", herald.Namespace, "--output", "name", "--selector", "app=metallb"); left != "" {
			t.Errorf("not deleted:\n%s", left)
		}
	})
	t.Run("the webhook works after the return to the chart", func(t *testing.T) { wantDenial(ctx, t, i) })
}

// wantDenial checks that the webhook denies a pool that overlaps with the pool of the LAN.
func wantDenial(ctx context.Context, t *testing.T, i *installation) {
	t.Helper()
	const overlapping = "{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: overlapping, namespace: metallb-system}, spec: {addresses: [192.168.10.201/32]}}"
	must.Succeed(t, herald.AwaitDenial(ctx, i.Lab, overlapping, "overlaps with already defined CIDR"))
}

// wantHeld checks that the Service still has its addresses, and that a node announces each of them.
func wantHeld(ctx context.Context, t *testing.T, i *installation, held []netip.Addr) {
	t.Helper()
	if got := i.served(ctx, t); !slices.Equal(got, held) {
		t.Errorf("the Service had %v and now has %v", held, got)
	}
}

// admission tries to create a workload's pod in a namespace that enforces a Pod Security Standard.
// It returns the denial, or "". https://kubernetes.io/docs/concepts/security/pod-security-standards/
func admission(ctx context.Context, t *testing.T, i *installation, workload, standard string) string {
	t.Helper()
	must.Succeed(t, i.Apply(ctx, `{apiVersion: v1, kind: Namespace, metadata: {name: `+standard+`, labels: {pod-security.kubernetes.io/enforce: `+standard+`}}}`))
	must.Succeed(t, i.Apply(ctx, `{apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: `+standard+`}}`))
	spec := i.kubectl(ctx, t, "get", workload, "--namespace", herald.Namespace, "--output", "jsonpath={.spec.template.spec}")
	var pod corev1.Pod
	must.Succeed(t, json.Unmarshal([]byte(spec), &pod.Spec))
	pod.Name, pod.Spec.ServiceAccountName = "test", "default"
	_, err := i.Client().CoreV1().Pods(standard).Create(ctx, &pod, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
	if err != nil {
		return err.Error()
	}
	return ""
}

// earlierChart returns a copy of the chart with a different CRD.
func earlierChart(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "herald")
	must.Succeed(t, os.CopyFS(dir, os.DirFS(chart)))
	file := filepath.Join(dir, "charts", "crds", "templates", "crds.yaml")
	text := must.Get(os.ReadFile(file))(t)
	changed := strings.Replace(string(text), "name: Auto Assign", "name: Earlier", 1)
	if changed == string(text) {
		t.Fatal("the CRD has no column Auto Assign")
	}
	must.Succeed(t, os.WriteFile(file, []byte(changed), 0o644))
	return dir
}
