package binaries

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/herald-lb/herald/e2e/internal/filelock"
)

// Kernel is an unpacked kernel of Debian, with what it needs to boot.
type Kernel struct {
	Release string // such as 6.1.0-40-amd64
	Image   string // the file to boot
	Modules string // the directory that would be /lib/modules/RELEASE; depmod has not run there
	Busybox string // a static busybox, for an initramfs
}

// EnsureKernel unpacks the kernel of a metapackage, such as linux-image-amd64, into the cache. It
// does not install the package, which would change how the machine boots.
func EnsureKernel(ctx context.Context, name string, printf func(string, ...any)) (Kernel, error) {
	cache, err := cacheDir()
	if err != nil {
		return Kernel{}, err
	}
	unlock, err := filelock.Lock(filepath.Join(cache, "lock"))
	if err != nil {
		return Kernel{}, err
	}
	defer unlock()

	busybox := component{"busybox", []source{debian("busybox-static", "busybox")}}
	busyboxDir, err := busybox.ensure(ctx, cache, printf)
	if err != nil {
		return Kernel{}, err
	}
	dir, err := component{"kernel", []source{debianKernel(name)}}.ensure(ctx, cache, printf)
	if err != nil {
		return Kernel{}, err
	}
	images, _ := filepath.Glob(filepath.Join(dir, "vmlinuz-*"))
	if len(images) != 1 {
		return Kernel{}, fmt.Errorf("find the kernel in %s: got %q, want one file", dir, images)
	}
	release := strings.TrimPrefix(filepath.Base(images[0]), "vmlinuz-")
	return Kernel{
		Release: release,
		Image:   images[0],
		Modules: filepath.Join(dir, "modules", release),
		Busybox: filepath.Join(busyboxDir, "busybox"),
	}, nil
}

// debianKernel returns the source of the kernel that a metapackage depends on.
func debianKernel(name string) source {
	// Since Debian 13, the modules are below /usr.
	const script = download + `
		kernel=$(dpkg-deb --field ./*.deb Depends | grep -o 'linux-image-[^ ,]*')
		"$1" -q download "$kernel"
		dpkg-deb -x "$kernel"_*.deb files
		mv files/boot/vmlinuz-* .
		mv files/lib/modules . || mv files/usr/lib/modules .
		rm -r files ./*.deb`
	return source{
		step: "downloading Debian's " + name + " (about 20 s)",
		key:  fixedKey(name),
		fill: func(ctx context.Context, dir string) error {
			aptGet, err := tool("apt-get.sh")
			if err != nil {
				return err
			}
			return runScript(ctx, dir, script, aptGet, name)
		},
	}
}
