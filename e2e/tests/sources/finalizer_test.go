//go:build e2e

package sources

import (
	"os"
	"regexp"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/sources"
	"github.com/herald-lb/herald/e2e/lab"
)

// ServiceLB of k3s leaves its finalizer on each Service, so a deleted Service keeps its ports. Both
// remedies remove only that finalizer.
func TestTheFinalizerOfServiceLBIsNamedAndRemoved(t *testing.T) {
	const cleanup, other = "service.kubernetes.io/load-balancer-cleanup", "example.org/other"
	with := func(finalizers ...string) func(*corev1.Service) {
		return func(svc *corev1.Service) { svc.Finalizers = finalizers }
	}
	ctx := begin(t, sources.NodesPage)
	create(ctx, t, "traefik", 80, with(cleanup))
	create(ctx, t, "kept", 81, with(cleanup, other))
	defer kubectl(ctx, t, `patch service kept --type=merge --patch={"metadata":{"finalizers":null}}`)
	awaitAddresses(ctx, t, "traefik", 80, of(everyNode...)...)
	kubectl(ctx, t, "delete service traefik --wait=false")
	create(ctx, t, "successor", 80)

	await(ctx, t, plugin("doctor", ""), "default/traefik cannot be deleted", cleanup)
	remedy := regexp.MustCompile(`run: (kubectl .*)`).FindStringSubmatch(plugin("why traefik", "")(ctx))
	if remedy == nil {
		t.Fatal("kubectl herald why prints no command")
	}
	shell(ctx, t, lab.Client, remedy[1])
	awaitAddresses(ctx, t, "successor", 80, of(everyNode...)...)

	page := must.Get(os.ReadFile(root + "/website/content/docs/start/distributions.md"))(t)
	step := regexp.MustCompile("(?s)```sh \\{tested=\"e2e/tests/sources\"\\}\n(.*?)```").FindSubmatch(page)
	if step == nil {
		t.Fatal("the page Distributions has no step for this test")
	}
	shell(ctx, t, lab.Client, string(step[1]))
	await(ctx, t, get("service kept"), other, "!"+cleanup)
}
