package binaries

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
)

// module is a Go module below e2e/lab/bin. Its go.mod lists the programs to build as tools.
type module struct {
	name string
	args []string // for go build
	env  []string

	packages []string // what the C compiler needs; see EnsurePackages
}

// source returns the source that compiles the module. dir is the directory of the module e2e.
func (m module) source(dir, duration string) source {
	dir = filepath.Join(dir, "lab", "bin", m.name)
	return source{
		step: fmt.Sprintf("compiling %s (about %s)", m.name, duration),
		key:  func() (string, error) { return m.key(dir) },
		fill: func(ctx context.Context, staging string) error { return m.build(ctx, dir, staging) },
	}
}

// key returns a hash of the module, its build settings and the Go version.
func (m module) key(source string) (string, error) {
	sum := sha256.New()
	fmt.Fprintln(sum, m.args, m.env, runtime.Version(), runtime.GOARCH)
	for _, file := range []string{"go.mod", "go.sum"} {
		data, err := os.ReadFile(filepath.Join(source, file))
		if err != nil {
			return "", err
		}
		sum.Write(data)
	}
	return fmt.Sprintf("%x", sum.Sum(nil)[:6]), nil
}

func (m module) build(ctx context.Context, source, staging string) error {
	if len(m.packages) > 0 {
		if err := EnsurePackages(ctx, m.packages...); err != nil {
			return err
		}
	}
	flags := "-s -w"
	if m.name == "kubernetes" {
		version, err := requiredVersion(ctx, source, "k8s.io/kubernetes")
		if err != nil {
			return err
		}
		flags += stampKubernetes(version)
	}
	args := append([]string{"build", "-trimpath", "-ldflags", flags, "-o", staging + "/"}, m.args...)
	if err := goCommand(ctx, source, m.env, append(args, "tool")...); err != nil {
		return fmt.Errorf("build %s: %w", m.name, err)
	}
	if m.name == "etcd" { // the main package is the root of the module "server"
		return os.Rename(filepath.Join(staging, "server"), filepath.Join(staging, "etcd"))
	}
	return nil
}

// stampKubernetes returns linker flags for the version that nodes report. The official Kubernetes
// build takes the version from git.
func stampKubernetes(version string) string {
	parts := strings.SplitN(strings.TrimPrefix(version, "v"), ".", 3)
	var flags string
	for name, value := range map[string]string{"gitVersion": version, "gitMajor": parts[0], "gitMinor": parts[1]} {
		flags += fmt.Sprintf(" -X k8s.io/component-base/version.%s=%s", name, value)
	}
	return flags
}

func requiredVersion(ctx context.Context, source, path string) (string, error) {
	command := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Version}}", path)
	command.Dir = source
	command.Stderr = os.Stderr
	out, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("find the version of %s: %w", path, err)
	}
	return strings.TrimSpace(string(out)), nil
}
