//go:build e2e

package layer2

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
)

// Each write of a process wakes that process, often before its cache shows the write. It must not
// count itself as another program. Herald restores an object three times without a pause, so after
// three deletions a single write too many causes a report.
func TestDeletingTheConfigurationStatesIsNoContest(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	for range 3 {
		must.Succeed(t, cluster.Kubectl(ctx, "delete", "configurationstates", "--all", "--namespace", herald.Namespace, "--wait=false").Run())
		await(ctx, t, "a valid ConfigurationState of each process", func(ctx context.Context) error {
			results, err := configurationStates(ctx, "--output", "jsonpath={..result}")
			if err == nil && strings.Count(results, "Valid") != len(all())+1 {
				err = fmt.Errorf("the results are %q", results)
			}
			return err
		})
		time.Sleep(5 * time.Second) // no further write may follow
	}
	time.Sleep(10 * time.Second) // speakers report other programs every 10 s
	if table := must.Get(configurationStates(ctx))(t); strings.Contains(table, "keeps changing objects of kind ConfigurationState") {
		t.Errorf("a speaker reports another program:\n%s", table)
	}
}

// configurationStates returns the output of "kubectl get configurationstates".
func configurationStates(ctx context.Context, flags ...string) (string, error) {
	output, err := cluster.Kubectl(ctx, append([]string{"get", "configurationstates", "--namespace", herald.Namespace}, flags...)...).Output()
	return string(output), err
}

// checkNodeProblem checks that users see a problem of a node in the table of kubectl, and that it
// does not count as an error in the configuration.
func checkNodeProblem(ctx context.Context, t *testing.T, text string) {
	t.Helper()
	if table := must.Get(configurationStates(ctx))(t); !strings.Contains(table, text) {
		t.Errorf("the table lacks %q:\n%s", text, table)
	}
	if summaries := must.Get(configurationStates(ctx, "--output", "jsonpath={..errorSummary}"))(t); summaries != "" {
		t.Errorf("the configuration is valid, but the error summaries are %q", summaries)
	}
}
