//go:build e2e

package deploy

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// The stand-in for MetalLB has no BGP and no IPv6. Here, Herald imitates it: a speaker that stops
// gives up its routes and addresses, and nobody passes segments.
func (u user) imitateMetalLB() map[lab.Host][]netip.Addr {
	u.t.Helper()
	must.Succeed(u.t, herald.Install(u.ctx, cluster, root))
	onLAN, routed := u.serveOverLayer2AndBGP()
	u.run(`kubectl -n metallb-system patch bgppeer router --type=merge -p '{"spec": {"enableGracefulRestart": null, "gracefulRestartTime": null}}'
		kubectl -n metallb-system patch daemonset speaker -p '{"spec": {"template": {"spec": {"containers": [
			{"name": "speaker", "args": ["--second-chance=false", "--l2-restart-time=0", "--l2-drain-time=0"]}]}}}}'`)
	must.Succeed(u.t, herald.AwaitReady(u.ctx, cluster))
	// The installer knows Herald by this Deployment. Its pods stay, and the next one adopts them.
	u.run("kubectl -n metallb-system delete deployment controller --cascade=orphan")
	u.run("make push IMAGES=registry.example.org/herald") // the compiler would compete with the lab for the CPU
	return map[lab.Host][]netip.Addr{lab.Client: onLAN, lab.Far: routed}
}

func TestMakeDeployMigratesUnderTraffic(t *testing.T) {
	_, u := begin(t)
	u.underTraffic("the migration", u.imitateMetalLB(), func() {
		output := u.run(makeDeploy + " MIGRATE=yes")
		t.Log(output)
		if strings.Contains(output, "open connections can break") {
			t.Error("the installer has warned without a reason")
		}
	})
	u.wantNothingOfTheMigration()
}

func TestTheInstallerWarnsBeforeAMigrationBreaksConnections(t *testing.T) {
	ctx, u := begin(t)
	u.imitateMetalLB()
	const wall = "table inet wall { chain c { type filter hook output priority 0; meta l4proto tcp ct state untracked drop; }; }"
	must.Get(cluster.Exec(ctx, "node2", "nft", wall))(t)
	defer func() { must.Get(cluster.Exec(ctx, "node2", "nft", "delete table inet wall"))(t) }()
	before := u.pods()

	// Ctrl-C reaches the whole process group.
	output := u.run(`set -m; ` + makeDeploy + ` MIGRATE=yes >../output 2>&1 &
		while kill -0 $! && ! grep -q 'To keep it' ../output; do sleep 0.5; done
		kill -INT -- -$!; wait $! || true; cat ../output`)
	t.Log(output)
	u.wantIn(output, "Warning: open connections can break", `node "node1": segments for`, "do not reach node node2", "interrupted")
	u.wantNothingOfTheMigration()
	if after := u.pods(); after != before {
		t.Errorf("pods before:\n%s\npods after:\n%s", before, after)
	}
}

func (u user) wantNothingOfTheMigration() {
	u.t.Helper()
	if left := u.run("kubectl get --ignore-not-found -f build/install/herald-migration.yaml -o name"); left != "" {
		u.t.Errorf("left after the migration:\n%s", left)
	}
}
