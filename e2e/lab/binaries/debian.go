package binaries

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
)

// BasicPackages stands for the packages of a cluster with FRR as its router.
const BasicPackages = "basic"

// EnsurePackages installs missing Debian packages, and leaves their services disabled. The wanted
// packages are BasicPackages, or pairs such as "bird:bird2" of a command and its package. Without
// any, it installs what most suites need. Several processes may call it at the same time.
func EnsurePackages(ctx context.Context, wanted ...string) error {
	source, err := sourceDir()
	if err != nil {
		return err
	}
	script := filepath.Join(source, "..", "tools", "setup.sh")
	// If the script were killed, the new services would stay enabled.
	output, err := exec.CommandContext(context.WithoutCancel(ctx), script, wanted...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("tools/setup.sh: %w\n%s", err, output)
	}
	return nil
}
