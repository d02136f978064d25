package binaries

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// condaKubernetes returns the source that takes a release of Kubernetes from conda-forge. It needs
// micromamba.
func condaKubernetes(release string) source {
	return conda(release, "kube-apiserver", "kube-controller-manager", "kube-proxy", "kube-scheduler", "kubectl", "kubelet")
}

// conda returns the source of some programs of a release of Kubernetes.
func conda(release string, programs ...string) source {
	return source{
		step: "downloading Kubernetes " + release + " from conda-forge with micromamba (about 15 s)",
		key:  fixedKey(release),
		fill: func(ctx context.Context, dir string) error {
			// With a root of its own, micromamba keeps no second copy of the packages.
			const script = `micromamba create --yes --quiet \
				--root-prefix "$PWD/root" --prefix "$PWD/files" --override-channels --channel conda-forge \
				kubernetes-server="$1" kubernetes-node="$1" kubernetes-client="$1"`
			return unpack(ctx, dir, programs, script, release)
		},
	}
}

// debian returns the source that takes programs from a Debian package. It does not install the
// package: containerd and runc would replace the packages of Docker, and start a service.
func debian(name string, programs ...string) source {
	sum := sha256.Sum256([]byte(strings.Join(programs, " ")))
	return source{
		step: "downloading Debian's " + name + " (a few seconds)",
		key:  fixedKey(fmt.Sprintf("debian-%x", sum[:3])),
		fill: func(ctx context.Context, dir string) error {
			aptGet, err := tool("apt-get.sh")
			if err != nil {
				return err
			}
			return unpack(ctx, dir, programs, download, aptGet, name)
		},
	}
}

// unpack runs a script that creates the directory "files", and moves the programs from there into dir.
func unpack(ctx context.Context, dir string, programs []string, script string, args ...string) error {
	work, err := os.MkdirTemp(dir, "")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	if err := runScript(ctx, work, script, args...); err != nil {
		return err
	}
	err = filepath.WalkDir(filepath.Join(work, "files"), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !slices.Contains(programs, entry.Name()) {
			return err
		}
		if info, err := entry.Info(); err != nil || !info.Mode().IsRegular() || info.Mode()&0o100 == 0 {
			return err
		}
		return os.Rename(path, filepath.Join(dir, entry.Name()))
	})
	if err != nil {
		return err
	}
	for _, program := range programs {
		if !exists(filepath.Join(dir, program)) {
			return fmt.Errorf("the package has no program %s", program)
		}
	}
	return nil
}

// runScript runs a shell script in a directory.
func runScript(ctx context.Context, dir, script string, args ...string) error {
	command := exec.CommandContext(ctx, "sh", append([]string{"-c", script, "sh"}, args...)...)
	command.Dir = dir
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, strings.TrimSpace(string(output)))
	}
	return nil
}
