//go:build e2e

package surroundings

import (
	"context"
	"fmt"
	"os"
	"regexp"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

const manual = root + "/website/content/docs/upgrade.md"

// backUpAndRestore removes Herald with its CRDs between the two commands of the manual.
func (s *story) backUpAndRestore(ctx context.Context) error {
	before, err := s.snapshot(ctx)
	if err != nil {
		return err
	}
	if err := s.followManual(ctx, "Save the configuration"); err != nil {
		return err
	}
	if _, err := s.lab.Exec(ctx, lab.Control, "kubectl", "delete", "--ignore-not-found", "-f", herald.Manifest(root)); err != nil {
		return err
	}
	if err := herald.InstallLight(ctx, s.lab, root); err != nil {
		return err
	}
	if err := s.followManual(ctx, "Restore the configuration"); err != nil {
		return err
	}
	after, err := s.snapshot(ctx)
	if err != nil {
		return err
	}
	if after != before {
		return fmt.Errorf("the cluster had\n%s\nand now has\n%s", before, after)
	}
	if err := s.forgetOwners(ctx); err != nil {
		return err
	}
	return s.awaitService(ctx)
}

// snapshot returns the configuration, and the addresses of the Services.
func (s *story) snapshot(ctx context.Context) (string, error) {
	const configuration = "ipaddresspools,l2advertisements,bgppeers.metallb.io,bgpadvertisements,bfdprofiles,communities"
	objects, err := s.kubectl(ctx, "get", configuration,
		`-o=jsonpath={range .items[*]}{.kind} {.metadata.name} {.spec}{"\n"}{end}`)
	if err != nil {
		return "", err
	}
	addresses, err := s.kubectl(ctx, "get", "services", "--namespace=default",
		`-o=jsonpath={range .items[*]}{.metadata.name} {.status.loadBalancer}{"\n"}{end}`)
	return objects + addresses, err
}

// followManual runs the first block of commands below a heading. It skips "make deploy", because
// light nodes pull no images.
func (s *story) followManual(ctx context.Context, heading string) error {
	page, err := os.ReadFile(manual)
	if err != nil {
		return err
	}
	block := regexp.MustCompile("(?s)## " + heading + "\n.*?```sh\n(.*?)```").FindSubmatch(page)
	if block == nil {
		return fmt.Errorf("%s has no commands below %q", manual, heading)
	}
	commands := regexp.MustCompile(`(?m)^make deploy .*`).ReplaceAll(block[1], nil)
	script := fmt.Sprintf("cd %s\n%s", s.lab.HostDir(lab.Control), commands)
	_, err = s.lab.Exec(ctx, lab.Control, "bash", "-o", "pipefail", "-ec", script)
	return err
}
