//go:build e2e

package gitops

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

const (
	applicationsPath  = "/apis/argoproj.io/v1alpha1/namespaces/argocd/applications"
	refreshAnnotation = "argocd.argoproj.io/refresh"
)

// argoCD is a cluster with Argo CD, and the repository that it reads.
type argoCD struct {
	cluster
	repository repository
}

func newArgoCD(t *testing.T) (context.Context, argoCD) {
	if _, err := exec.LookPath("micromamba"); err != nil {
		t.Skip("Argo CD comes from conda-forge: install micromamba")
	}
	argocd, helm, redis := tool(t, "argocd"), tool(t, "argocd-helm"), tool(t, "redis-server")
	ctx, c := newCluster(t)
	a := argoCD{c, newRepository(t)}
	must.Succeed(t, a.ApplyFile(ctx, "testdata/crds.yaml"))
	must.Succeed(t, herald.AwaitCRD(ctx, a.Lab, "--filename=testdata/crds.yaml"))
	must.Succeed(t, a.ApplyFile(ctx, "testdata/settings.yaml"))
	must.Succeed(t, a.AddCommand(lab.Control, "helm", helm))

	// With its own /etc/hosts and a certificate, Argo CD finds the URL of the examples in the lab.
	dir := a.HostDir(lab.Control)
	must.Succeed(t, os.WriteFile(filepath.Join(dir, gitHost), a.repository.serve(ctx, a.Lab), 0o644))
	must.Succeed(t, os.WriteFile(dir+"/hosts", []byte("127.0.0.1 localhost "+gitHost+"\n"), 0o644))
	environment := []string{
		"unshare", "--mount", "sh", "-c", `mount --bind "$0" /etc/hosts && exec "$@"`, dir + "/hosts",
		"env", "HOME=" + dir, "TMPDIR=" + dir, "NO_PROXY=*", "no_proxy=*",
		"ARGOCD_TLS_DATA_PATH=" + dir, "ARGOCD_PLUGINSOCKFILEPATH=" + dir,
		"ARGOCD_ASK_PASS_SOCK=" + dir + "/bin/askpass", "ARGOCD_GPG_ENABLED=false",
		"ARGOCD_FAKE_IN_CLUSTER=true", "REDIS_SERVER=127.0.0.1:6379",
	}
	part := func(name string, flags ...string) []string {
		return slices.Concat(environment, []string{"ARGOCD_BINARY_NAME=argocd-" + name, argocd}, flags)
	}
	a.start(ctx, "redis", "6379", []string{redis, "--bind", "127.0.0.1", "--save", "", "--dir", dir})
	a.start(ctx, "repo-server", "8081", part("repo-server"))
	a.start(ctx, "application-controller", "8082",
		part("application-controller", "--namespace=argocd", "--repo-server=127.0.0.1:8081"))
	return ctx, a
}

func tool(t *testing.T, name string) string {
	t.Helper()
	get := exec.CommandContext(t.Context(), root+"/tools/tool.sh", name)
	get.Stderr = os.Stderr
	return strings.TrimSpace(string(must.Get(get.Output())(t)))
}

// start starts a program, and waits until it listens. A failed test shows the end of its log.
func (a argoCD) start(ctx context.Context, name, port string, command []string) {
	must.Succeed(a.t, a.Start(ctx, lab.Control, name, command...))
	a.t.Cleanup(func() {
		if a.t.Failed() {
			log, _ := os.ReadFile(a.LogFile(lab.Control, name))
			a.t.Logf("%s\n%s", name, log[max(0, len(log)-4000):])
		}
	})
	must.Succeed(a.t, herald.Await(ctx, name, func(ctx context.Context) error {
		conn, err := a.Dial(ctx, lab.Control, "tcp", "127.0.0.1:"+port)
		if err != nil {
			return err
		}
		return conn.Close()
	}))
}

// application has the fields of an Application that the tests read.
type application struct {
	Metadata struct{ Annotations map[string]string }
	Status   struct {
		Sync           struct{ Status, Revision string }
		Health         struct{ Status string }
		OperationState struct{ Phase, Message, StartedAt string }
		Conditions     []struct{ Message string }
	}
}

func isSynced(app application) bool {
	return app.Status.Sync.Status == "Synced" && app.Status.OperationState.Phase == "Succeeded"
}

func isHealthy(app application) bool {
	return isSynced(app) && app.Status.Health.Status == "Healthy"
}

// await makes Argo CD compare an Application with the latest commit, as the webhook of a Git
// server does. It then waits for a state.
func (a argoCD) await(ctx context.Context, name string, wanted func(application) bool) (app application) {
	a.t.Helper()
	head := a.repository.git("rev-parse", "HEAD")
	a.patch(ctx, name, `{"metadata": {"annotations": {"`+refreshAnnotation+`": "normal"}}}`)
	must.Succeed(a.t, herald.Await(ctx, "the Application "+name, func(ctx context.Context) error {
		time.Sleep(500 * time.Millisecond) // Applications are large
		text, err := a.Client().Discovery().RESTClient().Get().AbsPath(applicationsPath, name).DoRaw(ctx)
		if err != nil {
			return err
		}
		app = application{}
		must.Succeed(a.t, json.Unmarshal(text, &app))
		if app.Status.OperationState.Phase == "Failed" {
			a.t.Fatalf("Argo CD has given up on %s: %+v", name, app.Status)
		}
		isCurrent := app.Metadata.Annotations[refreshAnnotation] == "" && app.Status.Sync.Revision == head
		if !isCurrent || !wanted(app) {
			return fmt.Errorf("its status is %+v", app.Status)
		}
		return nil
	}))
	return app
}

// deleteWithCascade does what "argocd app delete" does.
func (a argoCD) deleteWithCascade(ctx context.Context, name string) {
	a.t.Helper()
	a.patch(ctx, name, `{"metadata": {"finalizers": ["resources-finalizer.argocd.argoproj.io"]}}`)
	a.kubectl(ctx, "delete", "--namespace=argocd", "application", name)
}

func (a argoCD) patch(ctx context.Context, name, patch string) {
	a.t.Helper()
	request := a.Client().Discovery().RESTClient().Patch(types.MergePatchType)
	must.Succeed(a.t, request.AbsPath(applicationsPath, name).Body([]byte(patch)).Do(ctx).Error())
}
