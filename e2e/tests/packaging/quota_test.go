//go:build e2e

package packaging

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
)

// strictNamespace demands limits of each container. Its LimitRange has no room below the speaker's
// resources, and sets no default limits.
const strictNamespace = `
apiVersion: v1
kind: Namespace
metadata: {name: metallb-system}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: limits, namespace: metallb-system}
spec:
  hard: {limits.cpu: "4", limits.memory: 4Gi, requests.cpu: "4", requests.memory: 4Gi}
---
apiVersion: v1
kind: LimitRange
metadata: {name: range, namespace: metallb-system}
spec:
  limits:
  - type: Container
    min: {cpu: 200m, memory: 128Mi}
    maxLimitRequestRatio: {cpu: "1", memory: "1"}
`

const guaranteedValues = `
controller:
  resources: &resources
    requests: {cpu: 200m, memory: 128Mi}
    limits: {cpu: 200m, memory: 128Mi}
speaker:
  resources: *resources
`

// The upgrade adds the filter, for which the old values have no resources.
func TestUpgradeWhereAQuotaDemandsLimits(t *testing.T) {
	released := must.Get(herald.BuildCommit(t.Context(), root, herald.BeforeFilter, "binaries"))(t)
	ctx := t.Context()
	i := newInstallationIn(ctx, t, besideRelease(released))
	must.Succeed(t, i.Apply(ctx, strictNamespace))
	releasedChart := filepath.Join(released, "config", "charts", "herald")
	i.run(ctx, t, "install", "herald", releasedChart, "--values", fileWith(t, guaranteedValues), "--set", releasedImages)
	wantGuaranteedSpeakers(ctx, t, i, "speaker")

	images := strings.ReplaceAll(releasedImages, "released/", "ghcr.io/herald-lb/")
	i.run(ctx, t, "upgrade", "herald", chart, "--reuse-values", "--set", images)
	wantGuaranteedSpeakers(ctx, t, i, "speaker filter")

	i.run(ctx, t, "rollback", "herald", "1")
	wantGuaranteedSpeakers(ctx, t, i, "speaker")
}

// wantGuaranteedSpeakers checks the QoS class and the containers of the speaker on each node.
func wantGuaranteedSpeakers(ctx context.Context, t *testing.T, i *installation, containers string) {
	t.Helper()
	i.awaitReady(ctx, t)
	const fields = `jsonpath={range .items[*]}{.status.qosClass}: {.spec.containers[*].name};{end}`
	got := i.kubectl(ctx, t, "get", "pods", "--namespace", herald.Namespace,
		"--selector", "app.kubernetes.io/component=speaker", "--output", fields)
	if want := strings.Repeat("Guaranteed: "+containers+";", len(i.NodeNames())); got != want {
		t.Errorf("the speakers are %q, want %q", got, want)
	}
}
