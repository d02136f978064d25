package binaries

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
)

// The versions of Kubernetes that the lab can run.
const (
	Oldest = "1.31" // the oldest version that Herald supports
	Usual  = "1.34" // the newest version that conda-forge has
	Newest = "1.37" // the version in e2e/lab/bin/kubernetes
)

// Versions lists the versions of Kubernetes that the lab can run.
var Versions = []string{Oldest, Usual, Newest}

// releases are the versions of conda-forge's packages.
var releases = map[string]string{Oldest: "1.31.4", Usual: "1.34.3"}

// component is a group of programs that come from one project.
type component struct {
	name    string
	sources []source // the quickest first
}

// source is one way to get the programs of a component.
type source struct {
	step string                 // tells the user what happens, and how long that takes on two cores
	key  func() (string, error) // names the result in the cache
	fill func(ctx context.Context, dir string) error
}

func fixedKey(key string) func() (string, error) { return func() (string, error) { return key, nil } }

// components lists what a cluster needs. For the newest Kubernetes, everything is compiled, so that
// its tests also cover the fallback.
func components(dir, version string) ([]component, error) {
	// The packages of etcd are too old: with version 3.4, the API server serves lists and watches
	// in another way than in real clusters.
	etcd := module{name: "etcd"}.source(dir, "1 min")
	cni := module{name: "cni"}.source(dir, "20 s")
	runc := module{
		name: "runc", args: []string{"-tags=seccomp"}, env: []string{"CGO_ENABLED=1"},
		packages: []string{"gcc:gcc", "pkg-config:pkg-config", "/usr/include/seccomp.h:libseccomp-dev"},
	}.source(dir, "1 min")
	containerd := module{name: "containerd", args: []string{"-tags=no_btrfs,no_devmapper,no_zfs"}}.source(dir, "3 min")
	// Without inlining and debugging information, the compiler needs a third less time.
	kubernetes := []source{module{name: "kubernetes", args: []string{"-gcflags=k8s.io/...=-l -dwarf=false"}}.source(dir, "10 min")}

	switch version {
	case Newest:
		return []component{
			{"etcd", []source{etcd}}, {"cni", []source{cni}}, {"runc", []source{runc}}, {"containerd", []source{containerd}}, {"kubernetes", kubernetes},
		}, nil
	case Oldest, Usual:
		kubernetes = []source{condaKubernetes(releases[version])}
	case "":
		kubernetes = append([]source{condaKubernetes(releases[Usual])}, kubernetes...)
	default:
		return nil, fmt.Errorf("the lab has no Kubernetes %q: want one of %q", version, Versions)
	}
	// The downloads come first. Meanwhile, Herald's build compiles libraries that etcd also needs.
	return []component{
		{"kubernetes", kubernetes},
		{"cni", []source{debian("containernetworking-plugins", "bridge", "host-local", "loopback", "ptp"), cni}},
		{"runc", []source{debian("runc", "runc"), runc}},
		{"containerd", []source{debian("containerd", "containerd", "containerd-shim-runc-v2", "ctr"), containerd}},
		{"etcd", []source{etcd}},
	}, nil
}

// ensure returns the directory with the programs of the component. If the cache has none, it uses
// the first source that works.
func (c component) ensure(ctx context.Context, cache string, printf func(string, ...any)) (string, error) {
	var dirs []string
	for _, s := range c.sources {
		key, err := s.key()
		if err != nil {
			return "", err
		}
		dir := filepath.Join(cache, c.name+"-"+key)
		if exists(dir) {
			return dir, nil
		}
		dirs = append(dirs, dir)
	}
	var failures error
	for i, s := range c.sources {
		printf("%s", s.step)
		err := buildInto(dirs[i], func(staging string) error { return s.fill(ctx, staging) })
		if err == nil {
			return dirs[i], nil
		}
		printf("that failed: %v", err)
		failures = errors.Join(failures, err)
	}
	return "", fmt.Errorf("get %s: %w", c.name, failures)
}
