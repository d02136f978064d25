//go:build e2e

package website

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// gitOpsTool is Argo CD or Flux. The test reads the CRD from the tool's Go module. The module is
// not in go.mod, because no package imports it.
type gitOpsTool struct {
	module    string // path@version
	sum       string // as in go.sum
	crd       string // file in the module
	namespace string
}

var gitOpsTools = []gitOpsTool{
	{
		module: "github.com/argoproj/argo-cd/v3@v3.5.0", sum: "h1:iqnPFSKaQ0l3hREMH2Rk55VDcxrvBFaSO0g9bifZKzc=",
		crd: "manifests/crds/application-crd.yaml", namespace: "argocd",
	},
	{
		module: "github.com/fluxcd/kustomize-controller@v1.9.0", sum: "h1:WfM+bQUGUGW2qyrrTgh2bIVSZSPmc3JC7234K8NiTWQ=",
		crd: "config/crd/bases/kustomize.toolkit.fluxcd.io_kustomizations.yaml", namespace: "flux-system",
	},
	{
		module: "github.com/fluxcd/helm-controller@v1.6.0", sum: "h1:jlS5X11SG26gspubB5aLrdVSCm0q0tA4ULsY+vwSkL0=",
		crd: "config/crd/bases/helm.toolkit.fluxcd.io_helmreleases.yaml", namespace: "flux-system",
	},
}

// define creates the namespace and the CRD of the tool, so that the API server validates the tool's
// objects. The tool itself does not run.
func (g gitOpsTool) define(ctx context.Context, l *lab.Lab) error {
	dir, err := g.download(ctx)
	if err != nil {
		return err
	}
	crd := filepath.Join(dir, g.crd)
	err = l.Apply(ctx, "{apiVersion: v1, kind: Namespace, metadata: {name: "+g.namespace+"}}")
	if err != nil {
		return err
	}
	// The CRD is too large for the annotation that "kubectl apply" writes.
	output, err := l.Kubectl(ctx, "create", "--filename", crd).CombinedOutput()
	if err != nil {
		return fmt.Errorf("create %s: %w: %s", crd, err, output)
	}
	return herald.AwaitCRD(ctx, l, "--filename="+crd)
}

// download returns the directory of the module in Go's module cache.
func (g gitOpsTool) download(ctx context.Context) (string, error) {
	command := exec.CommandContext(ctx, "go", "mod", "download", "-json", g.module)
	command.Dir = os.TempDir() // outside of any module, so that no go.sum changes
	output, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("download %s: %w: %s", g.module, err, output)
	}
	var module struct{ Dir, Sum string }
	if err := json.Unmarshal(output, &module); err != nil {
		return "", fmt.Errorf("download %s: %w", g.module, err)
	}
	if module.Sum != g.sum {
		return "", fmt.Errorf("%s has the checksum %s, want %s", g.module, module.Sum, g.sum)
	}
	return module.Dir, nil
}
