package link

import (
	"os"
	"path/filepath"
	"slices"
)

// paravirtualDrivers are the drivers of the network cards that KVM, VMware, Hyper-V and Xen give to
// their guests, as sysfs names them.
var paravirtualDrivers = []string{"virtio_net", "vmxnet3", "hv_netvsc", "vif"}

// Paravirtual returns a link with a paravirtual network card, and its driver. Both are empty if
// there is none. The argument is the directory of sysfs.
func Paravirtual(sys string) (link, driver string) {
	links, _ := os.ReadDir(filepath.Join(sys, "class/net"))
	for _, l := range links {
		target, _ := os.Readlink(filepath.Join(sys, "class/net", l.Name(), "device/driver"))
		if driver := filepath.Base(target); slices.Contains(paravirtualDrivers, driver) {
			return l.Name(), driver
		}
	}
	return "", ""
}
