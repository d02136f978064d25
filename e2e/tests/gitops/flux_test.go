//go:build e2e

package gitops

import (
	"context"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/standin"
	"github.com/herald-lb/herald/e2e/lab"
)

// helmRelease has the fields of a HelmRelease that the imitation reads.
type helmRelease struct {
	ReleaseName, TargetNamespace string
	Chart                        struct{ Spec chartSource }
}

type chartSource struct {
	Chart       string
	ValuesFiles []string
}

// fluxImitation does with Helm what Flux's helm-controller does with one HelmRelease.
type fluxImitation struct {
	cluster
	repository     repository
	helm           herald.Helm
	installedChart string
}

func newFluxImitation(t *testing.T) (context.Context, *fluxImitation) {
	helm := must.Get(herald.NewHelm(t.Context(), root, t.TempDir()))(t)
	ctx, c := newCluster(t)
	return ctx, &fluxImitation{cluster: c, repository: newRepository(t), helm: helm}
}

// reconcile installs or upgrades a release. If the chart has another name, it uninstalls the
// release first: see ReleaseTargetChanged in internal/action/verify.go of helm-controller.
func (f *fluxImitation) reconcile(ctx context.Context, r helmRelease, flags ...string) {
	f.t.Helper()
	source := r.Chart.Spec
	var chart struct{ Name string }
	must.Succeed(f.t, yaml.Unmarshal([]byte(f.repository.read(source.Chart+"/Chart.yaml")), &chart))
	run := func(args ...string) {
		args = append(args, "--wait", "--namespace", r.TargetNamespace)
		must.Get(f.helm.Run(ctx, f.Lab, args...))(f.t)
	}
	if f.installedChart != "" && f.installedChart != chart.Name {
		run("uninstall", r.ReleaseName)
	}
	args := []string{"upgrade", "--install", "--reset-values", r.ReleaseName, f.repository.path(source.Chart)}
	for _, file := range source.ValuesFiles {
		args = append(args, "--values", f.repository.path(file))
	}
	run(append(args, flags...)...)
	f.installedChart = chart.Name
}

// releaseExample returns the two objects of the manual's example.
func releaseExample(t *testing.T) (namespace string, release helmRelease) {
	t.Helper()
	namespace, text, found := strings.Cut(example(t, gitOpsPage, "kind: HelmRelease"), "---\n")
	if !found {
		t.Fatal("the HelmRelease of the manual comes without a Namespace")
	}
	var object struct{ Spec helmRelease }
	must.Succeed(t, yaml.Unmarshal([]byte(text), &object))
	return namespace, object.Spec
}

// The user has begun with pools as values, and then follows the advice to keep them as objects.
func TestImitatedFluxFromValuesToObjects(t *testing.T) {
	ctx, f := newFluxImitation(t)
	namespace, release := releaseExample(t)
	f.repository.putChart(goodImages)
	f.repository.write("pools.yaml", example(t, gitOpsPage, "l2Advertisements:"))
	must.Succeed(t, f.Apply(ctx, namespace+"---\n"+manifests.Service))
	f.reconcile(ctx, release, "--values", f.repository.path("pools.yaml"))
	f.checkPodSecurity(ctx)
	f.awaitServed(ctx)
	checkPlanOfValues(ctx, f)

	label := advice(t, gitOpsPage, "remove the label `(.*?)`")[0]
	change := func() {
		f.kubectl(ctx, "label", "--namespace", herald.Namespace, "ipaddresspools,l2advertisements", "--all", label+"-")
		f.reconcile(ctx, release)
		must.Succeed(t, f.Apply(ctx, firstPool(t)))
	}
	f.keepsServing(ctx, func() { f.keepsConfiguration(ctx, change) })
}

// checkPlanOfValues checks that "plan" does not call another range in the values harmless.
func checkPlanOfValues(ctx context.Context, f *fluxImitation) {
	plan := func(flags ...string) (string, error) {
		args := []string{"template", "herald", f.repository.path("herald"), "--no-hooks", "--is-upgrade"}
		args = append(args, "--values", f.repository.path("pools.yaml"))
		f.repository.write("rendered.yaml", must.Get(f.helm.Run(ctx, f.Lab, append(args, flags...)...))(f.t))
		return f.Exec(ctx, lab.Control, herald.Plugin(root), "plan", "-f", f.repository.path("rendered.yaml"))
	}
	if output, err := plan(); err != nil {
		f.t.Errorf("plan of the installed values: %v\n%s", err, output)
	}
	output, err := plan("--set", "ipAddressPools.lan.spec.addresses={192.168.10.160/29}")
	if err == nil || !strings.Contains(err.Error(), "Secret herald-configuration: it has pools") {
		f.t.Errorf("plan of another range: error %v\n%s", err, output)
	}
}

func TestImitatedFluxSwapsTheChartOfTheStandIn(t *testing.T) {
	ctx, f := newFluxImitation(t)
	must.Succeed(t, standin.PrepareChart(ctx, f.Lab))
	must.Succeed(t, standin.WriteChart(ctx, f.Lab, root, f.repository.path("metallb")))
	release := helmRelease{ReleaseName: "metallb", TargetNamespace: herald.Namespace}
	release.Chart.Spec.Chart = "metallb"
	f.reconcile(ctx, release, "--set", "crds.validationFailurePolicy=Ignore") // it has no webhook
	must.Succeed(t, f.Apply(ctx, firstPool(t)))
	f.serveWithStandIn(ctx)

	f.repository.putChart(goodImages)
	found := advice(t, migratePage, "set `(name: \\w+)` in `(\\S+)`")
	line, file := found[0], found[1]
	f.repository.write(file, replace(t, f.repository.read(file), "name: herald", line))
	_, ofManual := releaseExample(t)
	release.Chart = ofManual.Chart
	f.keepsServing(ctx, func() {
		f.keepsConfiguration(ctx, func() { f.reconcile(ctx, release) })
		f.awaitMigrated(ctx)
	})
}
