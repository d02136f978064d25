package herald

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
)

// Begin returns the context of a test. If the test fails, its output gets the state of the lab and
// the end of Herald's logs.
func Begin(t testing.TB, l *lab.Lab) context.Context {
	return BeginWith(t, func(ctx context.Context) {
		for _, args := range [][]string{
			{"get", "nodes,pods,services,servicel2statuses.metallb.io", "--all-namespaces", "--output", "wide"},
			{"get", "events", "--all-namespaces", "--sort-by", "lastTimestamp"},
		} {
			output, _ := l.Kubectl(ctx, args...).CombinedOutput()
			t.Logf("kubectl %s\n%s", strings.Join(args, " "), output)
		}
		// The first pattern is for light nodes, the second for real kubelets.
		files := "/var/log/" + Namespace + "_*.log /var/log/pods/" + Namespace + "_*/*/*.log"
		for _, node := range l.NodeNames() {
			logs, _ := l.Exec(ctx, node, "sh", "-c", "tail -n 40 $(ls -t "+files+" 2>/dev/null | head -n 6) /dev/null")
			t.Logf("%s\n%s", node, logs)
		}
	})
}

// BeginWith returns the context of a test, which ends a test that hangs. It calls explain after the
// test has failed.
func BeginWith(t testing.TB, explain func(context.Context)) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), defaultTimeout)
	t.Cleanup(func() {
		cancel()
		if t.Failed() {
			ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
			defer cancel()
			explain(ctx)
		}
	})
	return ctx
}
