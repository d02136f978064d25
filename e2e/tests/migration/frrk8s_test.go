//go:build e2e

package migration

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// frrK8s has the CRD and the DaemonSet of frr-k8s, which runs MetalLB's BGP sessions. The DaemonSet
// selects no node, because the test needs no pods.
const frrK8s = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: frrconfigurations.frrk8s.metallb.io}
spec:
  group: frrk8s.metallb.io
  scope: Namespaced
  names: {kind: FRRConfiguration, plural: frrconfigurations, singular: frrconfiguration}
  versions: [{name: v1beta1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: metallb-frr-k8s}
spec:
  selector: {matchLabels: {app: frr-k8s}}
  template:
    metadata: {labels: {app: frr-k8s}}
    spec: {nodeSelector: {none: none}, containers: [{name: frr, image: frr}]}
`

// If an upgrade from MetalLB's chart deleted frr-k8s or its configuration, all BGP sessions would
// end at once.
func TestHelmKeepsFRRK8sUntilUsersRemoveIt(t *testing.T) {
	for _, version := range []int{3, 4} {
		step(t, fmt.Sprintf("Helm %d", version), func(t *testing.T) { upgradeWithFRRK8s(t.Context(), t, version) })
	}
}

func upgradeWithFRRK8s(ctx context.Context, t *testing.T, helmVersion int) {
	t.Helper()
	run := newHelm(ctx, t, helmVersion)
	chart := t.TempDir()
	must.Succeed(t, os.Mkdir(filepath.Join(chart, "templates"), 0o755))
	must.Succeed(t, os.WriteFile(filepath.Join(chart, "Chart.yaml"), []byte("{apiVersion: v2, name: metallb, version: 0.16.2}"), 0o644))
	must.Succeed(t, os.WriteFile(filepath.Join(chart, "templates", "frr-k8s.yaml"), []byte(frrK8s), 0o644))
	run("install", "metallb", chart, "--create-namespace")
	must.Succeed(t, herald.AwaitCRD(ctx, cluster, "crd/frrconfigurations.frrk8s.metallb.io"))
	must.Succeed(t, cluster.Apply(ctx, "{apiVersion: frrk8s.metallb.io/v1beta1, kind: FRRConfiguration, metadata: {name: metallb-node1, namespace: metallb-system}}"))

	keep, remove := frrK8sCommands(t)
	runAsUser(ctx, t, keep)
	run("upgrade", "metallb", root+"/config/charts/herald", "--set", "controller.enabled=false,speaker.enabled=false,crds.enabled=false")
	kubectl(ctx, t, "get", "--namespace", herald.Namespace, "daemonset/metallb-frr-k8s", "frrconfiguration/metallb-node1")

	run("uninstall", "metallb")
	kubectl(ctx, t, "delete", "--namespace", herald.Namespace, "daemonset/metallb-frr-k8s")
	runAsUser(ctx, t, remove)
}

// frrK8sCommands returns two commands that the page "Retire frr-k8s" gives to Helm users: one keeps
// frr-k8s, the other deletes its CRDs.
func frrK8sCommands(t *testing.T) (keep, remove string) {
	t.Helper()
	page, err := os.ReadFile(root + "/website/content/docs/migrate/frr-k8s.md")
	must.Succeed(t, err)
	found := regexp.MustCompile("(?s)`(kubectl [^`]*resource-policy=keep)`.*?`(kubectl delete [^`]*)`").FindStringSubmatch(string(page))
	if found == nil {
		t.Fatal("the page does not say how to keep frr-k8s")
	}
	return found[1], found[2]
}

func runAsUser(ctx context.Context, t *testing.T, command string) {
	t.Helper()
	const names = "namespace=metallb-system daemonset=metallb-frr-k8s; "
	output, err := cluster.Exec(ctx, lab.Control, "bash", "-euo", "pipefail", "-c", names+command)
	if err != nil {
		t.Fatalf("%s: %v: %s", command, err, output)
	}
}
