// Package standin is the stand-in for MetalLB: a manifest, a chart and a program that imitate it.
// In all functions, root is the root directory of the repository.
package standin

import (
	"context"
	_ "embed"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// Manifest installs the stand-in, without its CRDs.
//
//go:embed installation.yaml
var Manifest string

// Programs builds the stand-in, and returns what light nodes run for its images and for Herald's.
func Programs(ctx context.Context, root string) (map[string]string, error) {
	program := filepath.Join(root, "build", "bin", "metallb")
	build := exec.CommandContext(ctx, "go", "build", "-o", program, root+"/e2e/internal/standin/metallb")
	build.Env = append(os.Environ(), "CGO_ENABLED=0") // light nodes have no libraries
	if output, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("build the stand-in for MetalLB: %w: %s", err, output)
	}
	programs := herald.Programs(root)
	programs["quay.io/metallb/controller"] = program
	programs["quay.io/metallb/speaker"] = program
	return programs, nil
}

// gitOpsAnnotation matches the lines that protect Herald's CRDs from Argo CD and Flux.
var gitOpsAnnotation = regexp.MustCompile(`(?m)^ +\S+\.(argoproj|fluxcd)\.io/.*\n`)

// CRDs returns the CRDs of the stand-in. They are Herald's CRDs, without the kind that MetalLB
// lacks, without the fields for reports and probes, and with MetalLB's settings for the conversion
// webhook.
func CRDs(ctx context.Context, l *lab.Lab, root string) (string, error) {
	crds, err := l.Kubectl(ctx, "kustomize", root+"/config/crd").Output()
	if err != nil {
		return "", fmt.Errorf("read the CRDs: %w", err)
	}
	crds = gitOpsAnnotation.ReplaceAll(crds, nil)
	all := slices.DeleteFunc(strings.Split(string(crds), "\n---\n"), func(crd string) bool { return strings.Contains(crd, "name: bgpsessionstates") })
	states := slices.IndexFunc(all, func(crd string) bool { return strings.Contains(crd, "name: configurationstates.metallb.io") })
	all[states], err = withoutReports(all[states])
	if err != nil {
		return "", err
	}
	before, after, found := strings.Cut(strings.Join(all, "\n---\n"), "conversionReviewVersions:\n      - v1\n      - v1beta1\n")
	if !found {
		return "", errors.New("the CRDs have no conversionReviewVersions")
	}
	return before + "conversionReviewVersions: [v1beta1, v1beta2]\n" + after, nil
}

// withoutReports removes spec and status.node from the CRD of ConfigurationStates.
func withoutReports(text string) (string, error) {
	var crd map[string]any
	if err := yaml.Unmarshal([]byte(text), &crd); err != nil {
		return "", err
	}
	versions, _, _ := unstructured.NestedSlice(crd, "spec", "versions")
	for _, v := range versions {
		version, _ := v.(map[string]any)
		unstructured.RemoveNestedField(version, "schema", "openAPIV3Schema", "properties", "spec")
		unstructured.RemoveNestedField(version, "schema", "openAPIV3Schema", "properties", "status", "properties", "node")
	}
	if err := unstructured.SetNestedSlice(crd, versions, "spec", "versions"); err != nil {
		return "", err
	}
	out, err := yaml.Marshal(crd)
	return string(out), err
}

// Assign gives a Service in the namespace "default" an address, as MetalLB's controller does.
func Assign(ctx context.Context, l *lab.Lab, service, address string) error {
	status := fmt.Sprintf(`{"status": {"loadBalancer": {"ingress": [{"ip": %q}]}}}`, address)
	return patchAsMetalLB(ctx, l, "service/"+service, "--subresource=status", "--type=merge", "--patch", status)
}

// WriteCABundles writes the CA certificate for MetalLB's webhooks, as MetalLB's controller does.
// The field manager differs from the manifest's, so server-side apply does not remove the caBundle.
func WriteCABundles(ctx context.Context, l *lab.Lab) error {
	ca := base64.StdEncoding.EncodeToString(l.RESTConfig().CAData)
	if ca == "" {
		file, err := os.ReadFile(l.RESTConfig().CAFile)
		if err != nil {
			return err
		}
		ca = base64.StdEncoding.EncodeToString(file)
	}
	conversion := `{"spec": {"conversion": {"webhook": {"clientConfig": {"caBundle": "` + ca + `"}}}}}`
	review := `[{"op": "add", "path": "/webhooks/0/clientConfig/caBundle", "value": "` + ca + `"}]`
	return errors.Join(
		patchAsMetalLB(ctx, l, "crd/bgppeers.metallb.io", "--type=merge", "--patch", conversion),
		patchAsMetalLB(ctx, l, "validatingwebhookconfiguration/metallb-webhook-configuration", "--type=json", "--patch", review),
	)
}

func patchAsMetalLB(ctx context.Context, l *lab.Lab, args ...string) error {
	if output, err := l.Kubectl(ctx, append([]string{"patch", "--field-manager=MetalLB"}, args...)...).CombinedOutput(); err != nil {
		return fmt.Errorf("patch %s: %w: %s", args[0], err, output)
	}
	return nil
}
