//go:build e2e

package racks

import (
	"context"
	"flag"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/fabric"
	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// root is the root directory of the repository.
const root = "../../.."

var (
	labName = flag.String("lab", "racks", "name of the lab")
	keep    = flag.Bool("keep", false, "keep the lab of the last test")
	tunnel  = flag.Bool("tunnel", true, "turn the tunnel on; without it, open connections break")
)

// cluster is the lab of the running test. Each test has a new one.
var cluster *lab.Lab

func TestMain(m *testing.M) {
	herald.RunTestMain(func(context.Context) (int, error) { return m.Run(), nil })
}

// startLab creates a lab with a fabric, or without one if the mode is empty.
func startLab(t *testing.T, mode lab.FabricMode) context.Context {
	t.Cleanup(func() {
		if !*keep {
			must.Succeed(t, lab.Down(context.Background(), *labName))
		}
	})
	options := lab.Options{Name: *labName, Light: true, Fabric: mode, Programs: herald.Programs(root)}
	cluster = must.Get(lab.Up(t.Context(), options))(t)
	return herald.Begin(t, cluster)
}

// followPage returns a new cluster that is set up as on the page.
func followPage(t *testing.T, mode lab.FabricMode) (context.Context, *fabric.Cluster) {
	page := must.Get(fabric.ReadPage(root))(t)
	ctx := startLab(t, mode)
	must.Succeed(t, page.ConfigureNetwork(ctx, cluster))
	must.Succeed(t, herald.InstallLight(ctx, cluster, root))
	return ctx, must.Get(page.Serve(ctx, cluster, *tunnel))(t)
}

// wordsOf runs a command, and returns its output with single spaces between the words. The output
// describes a failure, too.
func wordsOf(command *exec.Cmd) string {
	output, _ := command.CombinedOutput()
	return strings.Join(strings.Fields(string(output)), " ")
}

func plugin(arguments ...string) func(context.Context) string {
	return func(ctx context.Context) string {
		line := slices.Concat([]string{herald.Plugin(root), "--kubeconfig", cluster.Kubeconfig()}, arguments)
		command, err := cluster.Command(ctx, lab.Client, line...)
		if err != nil {
			return err.Error()
		}
		return wordsOf(command)
	}
}

func awaitText(ctx context.Context, t *testing.T, run func(context.Context) string, texts ...string) {
	t.Helper()
	must.Succeed(t, herald.AwaitTexts(ctx, run, texts...))
}
