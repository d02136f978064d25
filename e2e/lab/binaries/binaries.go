// Package binaries gets the programs that the lab runs, and keeps them in the user's cache
// directory. It takes prebuilt programs from Debian and conda-forge, and otherwise compiles the Go
// modules below e2e/lab/bin. It also installs the Debian packages that the lab needs.
package binaries

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/herald-lb/herald/e2e/internal/filelock"
)

// Set contains the paths of the programs.
type Set struct {
	Cache  string   // the cache directory, which contains all the paths below
	Path   []string // directories with programs, for PATH
	CNI    string   // directory with CNI plugins
	Images []string // image archives for new nodes
	Web    string   // the program in the web image

	source string // directory of the module e2e
}

// LookPath returns the path of a program. It returns the name itself if the set does not contain
// the program.
func (s Set) LookPath(program string) string {
	for _, dir := range s.Path {
		if file := filepath.Join(dir, program); exists(file) {
			return file
		}
	}
	return program
}

// Version returns the version of Kubernetes, such as v1.34.3.
func (s Set) Version(ctx context.Context) (string, error) {
	output, err := exec.CommandContext(ctx, s.LookPath("kubelet"), "--version").Output()
	if err != nil {
		return "", fmt.Errorf("read the version of the kubelet: %w", err)
	}
	return strings.TrimSpace(strings.TrimPrefix(string(output), "Kubernetes ")), nil
}

// Ensure gets all programs that are not in the cache. It calls printf to announce slow steps.
// kubernetes is one of Versions, or empty for the version that is quickest to get.
func Ensure(ctx context.Context, kubernetes string, printf func(format string, args ...any)) (Set, error) {
	cache, err := cacheDir()
	if err != nil {
		return Set{}, err
	}
	source, err := sourceDir()
	if err != nil {
		return Set{}, err
	}
	all, err := components(source, kubernetes)
	if err != nil {
		return Set{}, err
	}
	unlock, err := filelock.Lock(filepath.Join(cache, "lock"))
	if err != nil {
		return Set{}, err
	}
	defer unlock()

	set := Set{Cache: cache, source: source}
	for _, c := range all {
		dir, err := c.ensure(ctx, cache, printf)
		if err != nil {
			return Set{}, err
		}
		if c.name == "cni" {
			set.CNI = dir
		} else {
			set.Path = append(set.Path, dir)
		}
	}
	lightKubelet := filepath.Join(cache, "light-kubelet")
	set.Path = append(set.Path, lightKubelet)
	return set, errors.Join(os.MkdirAll(lightKubelet, 0o755), set.ensureImages(ctx, printf))
}

// EnsureLightKubelet builds the kubelet of light nodes. It runs go build each time, because that
// kubelet's source changes often.
func (s Set) EnsureLightKubelet(ctx context.Context) error {
	file := filepath.Join(s.Cache, "light-kubelet", "light-kubelet")
	if err := goCommand(ctx, s.source, nil, "build", "-trimpath", "-ldflags", "-s -w", "-o", file, "./cmd/light-kubelet"); err != nil {
		return fmt.Errorf("build light-kubelet: %w", err)
	}
	return nil
}

// cacheDir creates and returns ~/.cache/herald-lab, or its equivalent according to the XDG Base
// Directory Specification.
func cacheDir() (string, error) {
	base, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the cache directory: %w", err)
	}
	dir := filepath.Join(base, "herald-lab")
	return dir, os.MkdirAll(dir, 0o755)
}

// RemoveCache removes all programs that this package has downloaded or compiled.
func RemoveCache() error {
	cache, err := cacheDir()
	if err != nil {
		return err
	}
	return os.RemoveAll(cache)
}

// sourceDir returns the directory of the module e2e. It searches upwards from the working
// directory, then from the directory of this program.
func sourceDir() (string, error) {
	var starts []string
	if dir, err := os.Getwd(); err == nil {
		starts = append(starts, dir)
	}
	if program, err := os.Executable(); err == nil {
		starts = append(starts, filepath.Dir(program))
	}
	for _, dir := range starts {
		for ; ; dir = filepath.Dir(dir) {
			for _, e2e := range []string{dir, filepath.Join(dir, "e2e")} {
				if exists(filepath.Join(e2e, "lab", "bin", "kubernetes", "go.mod")) {
					return e2e, nil
				}
			}
			if dir == filepath.Dir(dir) {
				break
			}
		}
	}
	return "", errors.New("find e2e/lab/bin/kubernetes/go.mod: not found; run this program inside the repository")
}

// buildInto builds in a temporary directory and then renames that directory to dir, so that the
// cache never contains an incomplete build.
func buildInto(dir string, build func(staging string) error) error {
	staging := dir + ".building"
	if err := os.RemoveAll(staging); err != nil {
		return err
	}
	if err := os.MkdirAll(staging, 0o755); err != nil {
		return err
	}
	if err := build(staging); err != nil {
		return err
	}
	return os.Rename(staging, dir)
}

func goCommand(ctx context.Context, dir string, env []string, args ...string) error {
	command := exec.CommandContext(ctx, "go", args...)
	command.Dir = dir
	// The Makefile has the reason for GOGC and GOMEMLIMIT.
	command.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off", "GOGC=800", "GOMEMLIMIT=1500MiB")
	command.Env = append(command.Env, env...)
	output, err := command.CombinedOutput()
	if err != nil {
		return fmt.Errorf("go %s: %w\n%s", args[0], err, output)
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func hashTree(dir string) (string, error) {
	sum := sha256.New()
	fmt.Fprintln(sum, runtime.Version(), runtime.GOARCH)
	err := filepath.WalkDir(dir, func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		defer f.Close()
		fmt.Fprintln(sum, filepath.Base(path))
		_, err = io.Copy(sum, f)
		return err
	})
	return fmt.Sprintf("%x", sum.Sum(nil)[:6]), err
}
