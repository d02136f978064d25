package binaries

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/herald-lb/herald/e2e/internal/filelock"
)

// agnhostTools are the programs that the specs run in pods, besides agnhost.
var agnhostTools = []struct{ pathInImage, program, debianPackage string }{
	{"bin/sh", "dash", "dash"},
	{"curl", "curl", "curl"},
	{"nc", "nc.openbsd", "netcat-openbsd"},
	{"wget", "wget", "wget"},
}

// Conformance contains the paths of Kubernetes' own end-to-end specs.
type Conformance struct {
	Specs string // the program; see e2e/lab/bin/conformance/specs
	Image string // the archive of agnhost, the image of their pods
}

// EnsureConformance compiles the specs and builds their image, unless the cache has them.
func EnsureConformance(ctx context.Context, printf func(string, ...any)) (Conformance, error) {
	cache, err := cacheDir()
	if err != nil {
		return Conformance{}, err
	}
	e2e, err := sourceDir()
	if err != nil {
		return Conformance{}, err
	}
	// A lock of its own lets labs start during the compilation.
	unlock, err := filelock.Lock(filepath.Join(cache, "conformance.lock"))
	if err != nil {
		return Conformance{}, err
	}
	defer unlock()

	// The specs mostly wait, so optimizing them would only slow down the compilation. The standard
	// library is in Go's cache already.
	unoptimized := []string{"-gcflags=all=-N -l -dwarf=false", "-gcflags=std="}
	compile := module{name: "conformance", args: unoptimized}.source(e2e, "7 min")
	// Unlike the other modules, this one has source files.
	compile.key = func() (string, error) { return hashTree(filepath.Join(e2e, "lab", "bin", "conformance")) }
	programs, err := component{"conformance", []source{compile}}.ensure(ctx, cache, printf)
	if err != nil {
		return Conformance{}, err
	}
	image, err := component{"image-agnhost", []source{agnhostImage(programs)}}.ensure(ctx, cache, printf)
	return Conformance{Specs: filepath.Join(programs, "specs"), Image: filepath.Join(image, "agnhost.tar")}, err
}

// agnhostImage returns the source of the image. programs is the directory with specs and agnhost.
func agnhostImage(programs string) source {
	sum := sha256.Sum256(fmt.Append(nil, filepath.Base(programs), agnhostTools))
	return source{
		step: "building the image agnhost (a few seconds)",
		key:  fixedKey(fmt.Sprintf("%x", sum[:6])),
		fill: func(ctx context.Context, dir string) error {
			ref, err := exec.CommandContext(ctx, filepath.Join(programs, "specs"), "-print-agnhost-image").Output()
			if err != nil {
				return fmt.Errorf("ask the specs for the name of the image: %w", err)
			}
			tools, err := agnhostToolFiles(ctx)
			if err != nil {
				return err
			}
			return writeImage(filepath.Join(dir, "agnhost.tar"), string(ref), filepath.Join(programs, "agnhost"), tools...)
		},
	}
}

// agnhostToolFiles installs the tools on this machine, and returns them with their libraries.
func agnhostToolFiles(ctx context.Context) ([]entry, error) {
	files := map[string]string{} // path in the image → path on this machine
	for _, tool := range agnhostTools {
		if err := EnsurePackages(ctx, tool.program+":"+tool.debianPackage); err != nil {
			return nil, err
		}
		program, err := exec.LookPath(tool.program)
		if err != nil {
			return nil, err
		}
		files[tool.pathInImage] = program
		libraries, err := exec.CommandContext(ctx, "ldd", program).Output()
		if err != nil {
			return nil, fmt.Errorf("ldd %s: %w", program, err)
		}
		for word := range strings.FieldsSeq(string(libraries)) {
			if filepath.IsAbs(word) {
				files[word[1:]] = word
			}
		}
	}
	// The real image has the wget of BusyBox, which tries once. GNU's would try a blocked address
	// for minutes.
	entries := []entry{{"etc/wgetrc", 0o644, []byte("tries = 1\n")}}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		data, err := os.ReadFile(files[name])
		if err != nil {
			return nil, err
		}
		entries = append(entries, entry{name, 0o755, data})
	}
	return entries, nil
}
