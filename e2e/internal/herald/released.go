package herald

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
)

// Released is the oldest commit from which users can upgrade.
const Released = "197dc21"

// BuildReleased builds a target of the Makefile in a copy of the commit Released, and returns the root directory of that copy.
func BuildReleased(ctx context.Context, root, target string) (dir string, err error) {
	if dir, err = filepath.Abs(filepath.Join(root, "build", "_released")); err != nil { // the go command ignores this directory
		return "", err
	}
	const script = `mkdir -p "$2" && flock "$2" bash -o pipefail -c 'git archive "$0" | tar -x -C "$1" && make -C "$1" "$2" COMMIT="$0"' "$@"`
	build := exec.CommandContext(ctx, "bash", "-c", script, "bash", Released, dir, target)
	build.Dir = root
	if output, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build commit %s (a shallow clone needs \"git fetch --unshallow\"): %w\n%s", Released, err, output)
	}
	return dir, nil
}
