package binaries

import (
	"context"
	"path/filepath"
	"strings"

	"github.com/herald-lb/herald/e2e/internal/filelock"
)

// The images of the control plane are ImageRepository/PROGRAM:TAG. The tag is the version of
// Kubernetes, or EtcdTag.
const (
	ImageRepository = "lab.herald"
	EtcdTag         = "3.6.0"
)

// Kubeadm is what kubeadm needs besides the programs of a [Set].
type Kubeadm struct {
	// Version is the version of Kubernetes, such as v1.34.3.
	Version string
	// Images are the archives with the control plane.
	Images []string
}

// EnsureKubeadm adds kubeadm to the set, and builds the images of the control plane from the
// programs of the set.
func (s *Set) EnsureKubeadm(ctx context.Context, printf func(string, ...any)) (k Kubeadm, err error) {
	unlock, err := filelock.Lock(filepath.Join(s.Cache, "lock"))
	if err != nil {
		return k, err
	}
	defer unlock()
	k.Version, err = s.Version(ctx)
	if err != nil {
		return k, err
	}
	if !filepath.IsAbs(s.LookPath("kubeadm")) { // the compiled Kubernetes has it
		dir, err := component{"kubeadm", []source{conda(strings.TrimPrefix(k.Version, "v"), "kubeadm")}}.ensure(ctx, s.Cache, printf)
		if err != nil {
			return k, err
		}
		s.Path = append(s.Path, dir)
	}
	for program, tag := range map[string]string{"etcd": EtcdTag, "kube-apiserver": k.Version, "kube-controller-manager": k.Version, "kube-scheduler": k.Version} {
		file := s.LookPath(program)
		dir, err := component{"image-" + program, []source{{
			step: "building the image of " + program + " (a few seconds)", key: fixedKey(filepath.Base(filepath.Dir(file))),
			fill: func(_ context.Context, dir string) error {
				return writeImage(filepath.Join(dir, program+".tar"), ImageRepository+"/"+program+":"+tag, file)
			},
		}}}.ensure(ctx, s.Cache, printf)
		if err != nil {
			return k, err
		}
		k.Images = append(k.Images, filepath.Join(dir, program+".tar"))
	}
	return k, nil
}
