//go:build e2e

package packaging

import (
	"context"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// newPool has the addresses of the Services that are created during the switch between chart and
// manifest. No node announces these addresses.
const newPool = "{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: new, namespace: metallb-system}, spec: {addresses: [10.200.0.0/16], autoAssign: false}}"

// changeInstaller runs the commands in a section of the page "Helm and GitOps". Meanwhile, clients
// open connections to the given addresses, and Services are created.
func changeInstaller(ctx context.Context, t *testing.T, i *installation, section string, held []netip.Addr) {
	t.Helper()
	must.Succeed(t, i.Apply(ctx, newPool))
	must.Succeed(t, i.helm.AddTo(i.Lab, lab.Client))
	stopWatching := watchPromises(ctx, t, i.Lab)
	stopCreating := must.Get(herald.CreateServices(ctx, i.Lab, strings.ToLower(strings.ReplaceAll(section, " ", "-")), "new"))(t)
	clients := must.Get(herald.StartSlowClients(ctx, i.Lab, lab.Client, held))(t)
	defer clients.Stop()

	start := time.Now()
	commands := must.Get(i.Command(ctx, lab.Client, "bash", "-euxo", "pipefail", "-c", commandsOf(t, section)))(t)
	output, err := commands.CombinedOutput()
	t.Logf("the commands took %v", time.Since(start).Round(time.Second))
	if err != nil {
		t.Errorf("%v:\n%s", err, output)
	}
	must.Succeed(t, clients.AwaitSteady(ctx, time.Now()))
	must.Get(stopCreating())(t)
	stopWatching()
	t.Logf("connections to each address: %v", clients.Stop())
	for _, f := range clients.Failures() {
		t.Errorf("a connection failed after %v: %v", f.Start.Sub(start), f.Err)
	}
	wantHeld(ctx, t, i, held)
}

var commandBlock = regexp.MustCompile("(?s)```sh[^\n]*\n(.*?)```")

// commandsOf returns the commands in a section of the page "Helm and GitOps", changed to use the
// default images, which light nodes run.
func commandsOf(t *testing.T, section string) string {
	t.Helper()
	page := string(must.Get(os.ReadFile(root + "/website/content/docs/start/helm.md"))(t))
	_, text, _ := strings.Cut(page, "\n### "+section+"\n")
	block := commandBlock.FindStringSubmatch(text)
	if block == nil {
		t.Fatalf("the page has no commands in the section %q", section)
	}
	return strings.NewReplacer(
		"--values build/install/values.yaml", "",
		"config/charts/herald", must.Get(filepath.Abs(chart))(t),
		"build/install/herald.yaml", must.Get(filepath.Abs(herald.Manifest(root)))(t),
	).Replace(block[1])
}
