//go:build e2e

package migration

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/standin"
)

// settings are Helm values for a cluster without the Prometheus operator. Frequent readiness probes
// keep the test short.
const settings = "prometheus.serviceMonitor.enabled=false,prometheus.prometheusRule.enabled=false,prometheus.serviceAccount=,prometheus.namespace=," +
	"controller.readinessProbe.periodSeconds=1,speaker.readinessProbe.periodSeconds=1"

// The test runs both versions of Helm, because Helm 3 sends patches and Helm 4 uses server-side apply.
func TestHelmUpgradeAndRollback(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	must.Succeed(t, standin.PrepareChart(ctx, cluster))
	for _, version := range []int{3, 4} {
		step(t, fmt.Sprintf("Helm %d", version), func(t *testing.T) { upgradeAndRollBack(ctx, t, version) })
	}
}

// newHelm returns a function that runs Helm 3 or 4.
func newHelm(ctx context.Context, t *testing.T, version int) func(args ...string) {
	t.Helper()
	helm, err := herald.NewHelmVersion(ctx, root, t.TempDir(), version)
	must.Succeed(t, err)
	return func(args ...string) {
		t.Helper()
		_, err := helm.Run(ctx, cluster, args...)
		must.Succeed(t, err)
	}
}

// upgradeAndRollBack installs MetalLB, upgrades to Herald, and rolls back to MetalLB, while clients
// connect.
func upgradeAndRollBack(ctx context.Context, t *testing.T, helmVersion int) {
	t.Helper()
	helm := newHelm(ctx, t, helmVersion)
	run := func(args ...string) {
		t.Helper()
		helm(args...)
		must.Succeed(t, cluster.AwaitRollout(ctx, herald.Namespace, "deployment/metallb-controller"))
		must.Succeed(t, cluster.AwaitRollout(ctx, herald.Namespace, "daemonset/metallb-speaker"))
	}
	// The test installs a stand-in for MetalLB. Its webhook does not answer, so creating the
	// configuration needs failurePolicy "Ignore". The first "helm upgrade" below then restores
	// MetalLB's default, "Fail".
	chart := t.TempDir()
	must.Succeed(t, standin.WriteChart(ctx, cluster, root, chart))
	run("install", "metallb", chart, "--set", settings+",crds.validationFailurePolicy=Ignore")
	must.Succeed(t, cluster.Apply(ctx, strings.Join([]string{manifests.Pool, configuration}, "---\n")))
	run("upgrade", "metallb", chart, "--reset-values", "--set", settings)
	must.Succeed(t, standin.WriteCABundles(ctx, cluster))
	before := installed(ctx, t)

	// Without a flag, values that the user has not set get Herald's defaults. With --reuse-values,
	// they keep MetalLB's defaults.
	for _, flags := range [][]string{nil, {"--reuse-values"}} {
		t.Logf("helm upgrade with the flags %v, and helm rollback", flags)
		transition(ctx, t, onLAN, func() { run(append([]string{"upgrade", "metallb", root + "/config/charts/herald"}, flags...)...) })
		checkWebhook(ctx, t)
		checkOldVersion(ctx, t)

		transition(ctx, t, onLAN, func() { run("rollback", "metallb") })
		awaitNoConditions(ctx, t)
		runDocumentedCleanup(ctx, t)
		awaitOnly(ctx, t, before)
		must.Succeed(t, standin.WriteCABundles(ctx, cluster))
	}

	readAll(ctx, t)
	helm("uninstall", "metallb", "--wait")
}

// awaitOnly waits until the installation has only the given objects.
func awaitOnly(ctx context.Context, t *testing.T, objects []string) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, "Herald's last speaker to delete its objects", func(ctx context.Context) error {
		left := slices.DeleteFunc(installed(ctx, t), func(name string) bool { return slices.Contains(objects, name) })
		if len(left) > 0 {
			return fmt.Errorf("left: %v", left)
		}
		return nil
	}))
}

// readAll reads the objects of all CRDs. If nobody has read a CRD's objects since the CRD last
// changed, the API server may fail to delete the CRD, and does not retry.
func readAll(ctx context.Context, t *testing.T) {
	t.Helper()
	crds := strings.Fields(kubectl(ctx, t, "get", "crds", "--output", "jsonpath={.items[*].metadata.name}"))
	kubectl(ctx, t, "get", "--all-namespaces", strings.Join(crds, ","))
}

// installed returns the names of all objects that an installation can consist of, except the
// Secrets of Helm.
func installed(ctx context.Context, t *testing.T) []string {
	t.Helper()
	names := kubectl(ctx, t, "get", "--namespace", herald.Namespace, "--output", "name",
		"crds,clusterroles,clusterrolebindings,validatingwebhookconfigurations,roles,rolebindings,serviceaccounts,configmaps,secrets,services,"+
			"deployments,daemonsets,poddisruptionbudgets,networkpolicies,leases,servicel2statuses,configurationstates")
	return slices.DeleteFunc(strings.Fields(names), func(name string) bool { return strings.HasPrefix(name, "secret/sh.helm.") })
}
