package herald

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
)

// The commits that count as released. Each has a format of stored objects and of gossip.
// Comments elsewhere name a release by that number, as in "format 5".
const (
	// Released is the latest release. Its speakers must work beside those of the working tree.
	// Its format adds the second chance's probes and reports.
	Released = "a16ce0b2" // format 8
	// BeforeSecondChance is the last release whose speakers pass no segments, and answer no probes
	// of the second chance.
	BeforeSecondChance = "6680f038" // format 7
	// BeforeDefaultTolerance is the last release that gives physical nodes no pause tolerance by
	// default, and that installs a disruption budget.
	BeforeDefaultTolerance = "2067391e" // format 7
	// BeforeFilter is the last release whose speakers have no filter, and send no reports of
	// witnesses in gossip.
	BeforeFilter = "2a627ca1" // format 6
	// BeforeSignOfRoutes is the last release whose speakers ignore a node's routes to pods.
	BeforeSignOfRoutes = "6f22d6bf" // format 5
	// BeforeSignsByFamily is the last release with one set of signs for both IP families, and whose
	// chart gives its pools an owner.
	BeforeSignsByFamily = "68cd8a84" // format 4
	// BeforeTypedReports is the last release that reports in conditions, and knows only one address
	// of each IP family for a Service.
	BeforeTypedReports = "3a6cdd68" // format 3
	// BeforePoolsOfNodes is the last release that knows only pools of ranges.
	BeforePoolsOfNodes = "197dc21" // format 2
	// FirstRelease is the oldest commit from which users can upgrade.
	FirstRelease = "5ad38e9" // format 1
)

// BuildCommit builds a target of the Makefile in a copy of a commit, and returns the root directory
// of that copy.
func BuildCommit(ctx context.Context, root, commit, target string) (string, error) {
	dir, err := filepath.Abs(filepath.Join(root, "build", "_commits", commit)) // the go command ignores this directory
	if err != nil {
		return "", err
	}
	const script = `mkdir -p "$1" && flock "$1" bash -o pipefail -c 'git archive "$0" | tar -x -C "$1" && make -C "$1" "$2" COMMIT="$0"' "$0" "$@"`
	build := exec.CommandContext(ctx, "bash", "-c", script, commit, dir, target)
	build.Dir = root
	if output, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build commit %s (a shallow clone needs \"git fetch --unshallow\"): %w\n%s", commit, err, output)
	}
	return dir, nil
}
