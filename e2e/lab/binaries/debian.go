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
	script, err := tool("setup.sh")
	if err != nil {
		return err
	}
	// If the script were killed, the new services would stay enabled.
	output, err := exec.CommandContext(context.WithoutCancel(ctx), script, wanted...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("tools/setup.sh: %w\n%s", err, output)
	}
	return nil
}

// download unpacks the package $2 into the directory "files". $1 is tools/apt-get.sh. If the
// download fails, the lists of packages are probably missing or outdated.
const download = `set -e
"$1" -q download "$2" || { "$1" -q update && "$1" -q download "$2"; }
dpkg-deb -x ./*.deb files
`

// tool returns the path of a script in the directory tools.
func tool(name string) (string, error) {
	source, err := sourceDir()
	if err != nil {
		return "", err
	}
	return filepath.Join(source, "..", "tools", name), nil
}
