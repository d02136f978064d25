//go:build e2e

package release

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/must"
)

// emulators maps Go's architecture names to the programs of Debian's qemu-user package.
var emulators = map[string]string{
	"amd64": "qemu-x86_64", "arm": "qemu-arm", "arm64": "qemu-aarch64", "ppc64le": "qemu-ppc64le", "riscv64": "qemu-riscv64", "s390x": "qemu-s390x",
}

// The programs start on other CPU architectures. The test uses the programs that "make release" has
// built. If there are none, it builds for only two architectures, because building for all takes
// minutes.
func TestProgramsStartOnOtherArchitectures(t *testing.T) {
	programs := filepath.Join(root, "build", "release", "linux")
	if _, err := os.Stat(programs); errors.Is(err, fs.ErrNotExist) {
		programs = t.TempDir()
		buildFor(t, "arm64", programs)
		buildFor(t, "riscv64", programs)
	}
	setup := exec.CommandContext(t.Context(), filepath.Join(root, "tools", "setup.sh"), "qemu-aarch64:qemu-user")
	if output, err := setup.CombinedOutput(); err != nil {
		t.Fatalf("install the emulators: %v\n%s", err, output)
	}
	must.Succeed(t, filepath.WalkDir(programs, func(program string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		name, err := filepath.Rel(programs, program)
		t.Run(name, func(t *testing.T) { checkStart(t, program, emulators[strings.Split(name, "/")[0]]) })
		return err
	}))
}

func buildFor(t *testing.T, architecture, programs string) {
	t.Helper()
	command := exec.CommandContext(t.Context(), "make", "binaries", "BIN="+filepath.Join(programs, architecture))
	command.Dir = root
	command.Env = append(os.Environ(), "GOOS=linux", "GOARCH="+architecture)
	if output, err := command.CombinedOutput(); err != nil {
		t.Fatalf("build the programs for %s: %v\n%s", architecture, err, output)
	}
}

func checkStart(t *testing.T, program, emulator string) {
	flag := "-lb-class"
	if filepath.Base(program) == "herald-filter" {
		flag = "-socket"
	}
	help, err := exec.CommandContext(t.Context(), emulator, program, "--help").CombinedOutput()
	if err != nil || !strings.Contains(string(help), flag) {
		t.Errorf("%s --help: %v\n%s", program, err, help)
	}
}
