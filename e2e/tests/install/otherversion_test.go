//go:build e2e

package install

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// other is the version that TestDowngradeAndUpgrade downgrades to.
const other = "v0.0.0-other"

var images = regexp.MustCompile(`(image: ghcr\.io/herald-lb/\w+):(\S+)`)

// manifestOf returns the manifest with the images of a version.
func manifestOf(version string) (string, error) {
	manifest, err := os.ReadFile(herald.Manifest(root))
	return images.ReplaceAllString(string(manifest), "$1:"+version), err
}

// current returns the version in the manifest.
func current() (string, error) {
	manifest, err := os.ReadFile(herald.Manifest(root))
	if err != nil {
		return "", err
	}
	found := images.FindSubmatch(manifest)
	if found == nil {
		return "", fmt.Errorf("%s contains no image of Herald", herald.Manifest(root))
	}
	return string(found[2]), nil
}

// loadOther builds the current source with the version number in the constant "other", and loads
// the images on the nodes.
func loadOther(ctx context.Context, l *lab.Lab) error {
	dir, err := os.MkdirTemp("", "herald-upgrade-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	flags := "-s -w -X github.com/herald-lb/herald/internal/process/version.Version=" + other
	if err := command(ctx, root, "go", "build", "-trimpath", "-buildvcs=false", "-ldflags", flags, "-o", dir, "./controller", "./speaker", "./cmd/herald-filter"); err != nil {
		return err
	}
	if err := command(ctx, filepath.Join(root, "tools"), "go", "build", "-o", dir, "./ociimage"); err != nil {
		return err
	}
	for program, user := range map[string]string{"controller": "65534:65534", "speaker": "0:0"} {
		archive := filepath.Join(dir, program+".tar")
		image := []string{
			"-path", "/" + program, "-user", user, "-name", "ghcr.io/herald-lb/" + program + ":" + other, "-output", archive,
			filepath.Join(dir, program),
		}
		if program == "speaker" {
			image = append(image, filepath.Join(dir, "herald-filter"))
		}
		if err := command(ctx, dir, filepath.Join(dir, "ociimage"), image...); err != nil {
			return err
		}
		if err := l.LoadImage(ctx, archive); err != nil {
			return err
		}
	}
	return nil
}

func command(ctx context.Context, dir, name string, args ...string) error {
	c := exec.CommandContext(ctx, name, args...)
	c.Dir, c.Env = dir, append(os.Environ(), "CGO_ENABLED=0")
	if output, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, output)
	}
	return nil
}
