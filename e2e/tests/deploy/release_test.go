//go:build e2e

package deploy

import (
	"fmt"
	"os/exec"
	"runtime"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/registry"
	"github.com/herald-lb/herald/e2e/lab"
)

// The targets are those of the workflow Release, for one platform. The registry of the lab stands
// in for the hosted one.
func TestAPublishedReleaseInstallsWithoutCredentials(t *testing.T) {
	ctx, u := begin(t)
	// The workstation can download nothing.
	must.Get(exec.CommandContext(ctx, root+"/tools/setup.sh", "skopeo:skopeo").Output())(t)
	helm := must.Get(herald.NewHelm(ctx, root, t.TempDir()))(t)
	must.Succeed(t, helm.AddTo(cluster, lab.Client))
	must.Succeed(t, registry.StandInFor(ctx, cluster, "ghcr.io"))
	settings := fmt.Sprintf(" VERSION=v9.8.7 PLATFORMS=linux/%[1]s PLUGIN_PLATFORMS=linux/%[1]s PUBLISH_TO=", runtime.GOARCH)
	private := settings + registry.Address + "/herald-lb"
	public := settings + registry.PublicAddress + "/herald-lb"
	noLogin := "export DOCKER_CONFIG=$(mktemp -d); trap 'rm -r $DOCKER_CONFIG' EXIT; "

	u.run("make release" + private)
	must.Get(u.RunAsRoot(ctx, noLogin+fmt.Sprintf("REGISTRY_USER=%s REGISTRY_PASSWORD=%s make release-push", registry.User, registry.Password)+private))(t)
	u.fails("make release-pull"+private, "herald-lb/controller: nobody can pull it without credentials")
	u.run("make release-pull" + public)

	t.Log("by manifest")
	u.run("kubectl apply -f dist/herald.yaml")
	must.Succeed(t, herald.AwaitReady(ctx, cluster))
	u.wantIn(u.images(), "ghcr.io/herald-lb/controller:v9.8.7@sha256:", "ghcr.io/herald-lb/speaker:v9.8.7@sha256:")
	images := u.images()
	u.serve()
	u.run("kubectl delete service web; kubectl delete -f dist/herald.yaml")

	t.Log("by chart")
	u.run(noLogin + "helm install herald oci://" + registry.PublicAddress + "/herald-lb/charts/herald --create-namespace --wait")
	defer u.run("helm uninstall herald --cascade foreground --wait")
	if got := u.images(); got != images {
		t.Errorf("the chart runs %s, and the manifest %s", got, images)
	}
	u.serve()
}
