// Package herald installs Herald in a lab and observes it from outside: through the API server,
// through ARP and NDP on the LAN, and as a client of Services. The package shares no code with Herald.
package herald

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/lab"
)

// Namespace is the namespace in which the manifest installs Herald.
const Namespace = "metallb-system"

// Manifest returns the file that installs Herald. root is the root directory of the repository.
func Manifest(root string) string { return filepath.Join(root, "config", "manifests", "herald.yaml") }

// Install loads Herald's images on all nodes, applies the manifest, and waits until Herald is
// ready. "make image" builds the images.
func Install(ctx context.Context, l *lab.Lab, root string) error {
	if err := LoadImages(ctx, l, root); err != nil {
		return err
	}
	return InstallLight(ctx, l, root)
}

// InstallLight installs Herald on light nodes. They need no images, but the lab's option Programs
// must be set (see the function Programs).
func InstallLight(ctx context.Context, l *lab.Lab, root string) error {
	if err := l.ApplyFile(ctx, Manifest(root)); err != nil {
		return err
	}
	return AwaitReady(ctx, l)
}

// Programs returns the programs that light nodes run in place of Herald's images. "make build"
// builds them.
func Programs(root string) map[string]string {
	programs := map[string]string{}
	for _, name := range []string{"controller", "speaker"} {
		programs["ghcr.io/herald-lb/"+name] = filepath.Join(root, "build", "bin", name)
	}
	filter := filepath.Join(root, "build", "bin", "herald-filter")
	if _, err := os.Stat(filter); err == nil { // earlier commits have no filter
		programs["ghcr.io/herald-lb/speaker/herald-filter"] = filter
	}
	return programs
}

// LoadImages loads Herald's images on all nodes, because no registry has them.
func LoadImages(ctx context.Context, l *lab.Lab, root string) error {
	for _, image := range []string{"controller", "speaker"} {
		archive := filepath.Join(root, "build", "images", image+".tar")
		if _, err := os.Stat(archive); os.IsNotExist(err) {
			return fmt.Errorf("load image %s: %w: run \"make image\" first", image, fs.ErrNotExist)
		}
		if err := l.LoadImage(ctx, archive); err != nil {
			return err
		}
	}
	return nil
}

// AwaitReady waits until the rollouts of controller and speaker are complete.
func AwaitReady(ctx context.Context, l *lab.Lab) error {
	return AwaitRollouts(ctx, l, "deployment/controller", "daemonset/speaker")
}

// AwaitRollouts waits until the rollouts of workloads in Herald's namespace are complete, and the
// replaced pods have terminated.
func AwaitRollouts(ctx context.Context, l *lab.Lab, workloads ...string) error {
	for _, workload := range workloads {
		if err := l.AwaitRollout(ctx, Namespace, workload); err != nil {
			return err
		}
	}
	return Await(ctx, "the replaced pods to end", func(ctx context.Context) error {
		pods, err := l.Client().CoreV1().Pods(Namespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			return err
		}
		for _, p := range pods.Items {
			if p.DeletionTimestamp != nil {
				return fmt.Errorf("%s still runs", p.Name)
			}
		}
		return nil
	})
}

// DeployWeb applies the given manifests, usually pools and advertisements, and starts three web
// server pods with the label app=web.
func DeployWeb(ctx context.Context, l *lab.Lab, objects string) error {
	if err := l.Apply(ctx, objects+"---\n"+manifests.Web); err != nil {
		return err
	}
	return l.AwaitRollout(ctx, "default", "deployment/web")
}
