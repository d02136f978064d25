//go:build e2e

package install

import (
	"context"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
)

// Each fault is a change that stalls an update of Herald's pods.
func TestThePluginQuotesWhyPodsDoNotRun(t *testing.T) {
	const speakers, controllers = "daemonset/speaker", "deployment/controller"
	const enforce = "label --overwrite namespace " + herald.Namespace + " pod-security.kubernetes.io/enforce="
	patch := func(workload, spec string) string {
		return "patch " + workload + ` -p {"spec":{"template":{"spec":` + spec + `}}}`
	}
	for _, c := range []struct {
		name, workload string
		// fault and repair are kubectl commands. The update is undone in any case.
		fault, repair []string
		want          []string
	}{
		{
			"Pod Security", speakers,
			[]string{enforce + "baseline", "rollout restart " + speakers},
			[]string{enforce + "privileged"},
			[]string{"daemonset/speaker: FailedCreate", `violates PodSecurity "baseline`},
		},
		{
			"a quota", controllers,
			[]string{"create quota none --hard pods=0", "rollout restart " + controllers},
			[]string{"delete quota none"},
			[]string{"deployment/controller: FailedCreate", "quota: none"},
		},
		{
			"a missing image", speakers,
			[]string{patch(speakers, `{"containers":[{"name":"speaker","image":"lab.herald/missing:1","imagePullPolicy":"Never"}]}`)},
			nil,
			[]string{"ErrImageNeverPull", `"lab.herald/missing:1" is not present`},
		},
		{
			"a missing Secret", speakers,
			[]string{patch(speakers, `{"volumes":[{"name":"memberlist","secret":{"secretName":"missing"}}]}`)},
			nil,
			[]string{"FailedMount", `secret "missing" not found`},
		},
		{
			"a wrong flag", speakers,
			[]string{patch(speakers, `{"containers":[{"name":"speaker","args":["--log-level=loud"]}]}`)},
			nil,
			[]string{"exit code", "loud"},
		},
		{
			"no node", controllers,
			[]string{patch(controllers, `{"nodeSelector":{"rack":"9"}}`)},
			nil,
			[]string{"Unschedulable: 0/"},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			ctx := herald.Begin(t, cluster)
			inNamespace(ctx, t, c.fault...)
			defer func() {
				inNamespace(ctx, t, append(c.repair, "rollout undo "+c.workload)...)
				must.Succeed(t, herald.AwaitReady(ctx, cluster))
			}()
			awaitPlugin(ctx, t, "status", 2, c.want...)
			awaitPlugin(ctx, t, "doctor", 2, c.want...)
		})
	}
}

func inNamespace(ctx context.Context, t *testing.T, commands ...string) {
	t.Helper()
	for _, command := range commands {
		kubectl(ctx, t, strings.Fields("-n "+herald.Namespace+" "+command)...)
	}
}
