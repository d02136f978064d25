//go:build e2e

package packaging

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
)

var diffDuration = flag.Duration("diff-duration", 4*time.Second, `how long to run "kubectl diff" against the chart, and then against the manifest`)

// peerWithPassword makes the controller write the name of a Secret into the rules of a Role. The
// BGPPeer selects no node.
const peerWithPassword = `
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: {name: router, namespace: metallb-system}
spec: {myASN: 64512, peerASN: 64513, peerAddress: 192.0.2.1, passwordSecret: {name: %s}, nodeSelectors: [{matchLabels: {rack: none}}]}
`

// checkNoDrift compares the cluster with a file again and again, like a GitOps tool. Halfway
// through, it restarts the controller. The last parameter is the label selector for the
// controller's pods.
func checkNoDrift(ctx context.Context, t *testing.T, i *installation, file, controller string) {
	t.Helper()
	awaitControllerWrites(ctx, t, i, "before-restart")
	wantNoDiff(ctx, t, i, file, *diffDuration/2)
	if deleted := i.kubectl(ctx, t, "delete", "pods", "--namespace", herald.Namespace, "--selector", controller, "--output", "name"); deleted == "" {
		t.Fatalf("no pod has the label %s", controller)
	}
	awaitControllerWrites(ctx, t, i, "after-restart")
	wantNoDiff(ctx, t, i, file, *diffDuration/2)
}

// awaitControllerWrites waits until the controller has written into installed objects: the
// caBundles, and the name of a Secret in a Role.
func awaitControllerWrites(ctx context.Context, t *testing.T, i *installation, secret string) {
	t.Helper()
	wantDenial(ctx, t, i)
	must.Succeed(t, i.Apply(ctx, fmt.Sprintf(peerWithPassword, secret)))
	i.kubectl(ctx, t, "wait", "role/metallb-bgp-passwords", "--namespace", herald.Namespace, "--for=jsonpath={.rules[0].resourceNames[0]}="+secret, "--timeout=5m")
}

// wantNoDiff runs "kubectl diff" at the start and the end of a period, and every 30 seconds in between.
func wantNoDiff(ctx context.Context, t *testing.T, i *installation, file string, period time.Duration) {
	t.Helper()
	start := time.Now()
	for runs := 1; ; runs++ {
		elapsed := time.Since(start)
		if output, err := i.Kubectl(ctx, "diff", "--filename", file).CombinedOutput(); err != nil {
			t.Fatalf("kubectl diff after %v: %v\n%s", elapsed.Round(time.Second), err, output)
		}
		if elapsed >= period {
			t.Logf("%d runs of kubectl diff in %v found no difference", runs, elapsed.Round(time.Second))
			return
		}
		time.Sleep(min(30*time.Second, period-time.Since(start)))
	}
}

// render writes the output of "helm template" to a file. Argo CD compares this output with the cluster.
func render(ctx context.Context, t *testing.T, i *installation, args []string) (file string) {
	t.Helper()
	objects := must.Get(i.helm.Run(ctx, i.Lab, append([]string{"template"}, args...)...))(t)
	file = filepath.Join(t.TempDir(), "chart.yaml")
	must.Succeed(t, os.WriteFile(file, []byte(objects), 0o644))
	return file
}
