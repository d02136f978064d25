//go:build e2e

package install

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// "kubectl herald report" gets the log and the metrics of each pod through the API server.
func TestReportHasLogsAndMetrics(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	dir := t.TempDir()
	program := must.Get(filepath.Abs(filepath.Join(root, "build", "bin", "kubectl-herald")))(t)
	archive := filepath.Join(dir, "report.tar.gz")
	must.Get(cluster.Exec(ctx, lab.Client, program, "report", "--file", archive))(t)
	must.Get(cluster.Exec(ctx, lab.Client, "tar", "-xzf", archive, "-C", dir))(t)
	for _, component := range []string{"controller", "speaker"} {
		for _, pod := range must.Get(herald.Pods(ctx, cluster, component))(t) {
			for file, want := range map[string]string{
				"logs/" + pod.Name + "-" + component + ".log": `"msg":`,
				"metrics/" + pod.Name + ".txt":                "# TYPE metallb_",
			} {
				if text := string(must.Get(os.ReadFile(filepath.Join(dir, "herald-report", file)))(t)); !strings.Contains(text, want) {
					t.Errorf("%s does not contain %q:\n%s", file, want, last(text, 20))
				}
			}
		}
	}
}

// awaitPlugin waits until a command of the plugin has an exit status, and prints all the texts.
func awaitPlugin(ctx context.Context, t *testing.T, args string, status int, texts ...string) {
	t.Helper()
	line := append([]string{herald.Plugin(root)}, strings.Fields(args)...)
	must.Succeed(t, herald.Await(ctx, "the answer of "+args, func(ctx context.Context) error {
		command := must.Get(cluster.Command(ctx, lab.Client, line...))(t)
		output, _ := command.CombinedOutput() // the exit status is checked below
		got := command.ProcessState.ExitCode()
		isMissing := func(text string) bool { return !strings.Contains(string(output), text) }
		if got != status || slices.ContainsFunc(texts, isMissing) {
			return fmt.Errorf("got exit status %d, want %d and %q:\n%s", got, status, texts, output)
		}
		t.Logf("%s:\n%s", args, output)
		return nil
	}))
}
