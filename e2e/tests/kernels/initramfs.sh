#!/usr/bin/env bash
# initramfs.sh BUSYBOX MODULES [MISSING...]: prepares a guest in the current directory. The guest
# gets the modules in the directory MODULES, apart from the MISSING ones.
set -euo pipefail
busybox=$1 modules=$2
shift 2
release=${modules##*/}

mkdir -p lib/modules
cp --recursive --symbolic-link "$modules" lib/modules
for module in "$@"; do
	find lib/modules -name "$module.ko*" -delete
done
depmod --basedir . "$release"

# The initramfs only mounts the machine's files. Its modules get numbers, in the order of loading.
mkdir -p initramfs/{modules,root}
cp "$busybox" initramfs/busybox
number=10
modprobe --dirname . --set-version "$release" --show-depends --all virtio_pci 9pnet_virtio 9p |
	awk '$1 == "insmod" && !seen[$2]++ { print $2 }' |
	while read -r file; do
		cp "$file" "initramfs/modules/$((number++))-${file##*/}"
	done

cat >initramfs/init <<'END'
#!/busybox sh
set -e
for module in /modules/*; do
	/busybox insmod "$module"
done
options=trans=virtio,version=9p2000.L,msize=512000
/busybox mount -t 9p -o $options,ro,cache=loose machine /root
/busybox mount -t tmpfs run /root/run
/busybox mkdir /root/run/guest
/busybox mount -t 9p -o $options,cache=mmap guest /root/run/guest
exec /busybox switch_root /root /bin/sh /run/guest/guest.sh
END
chmod +x initramfs/init
cd initramfs
find . | "$busybox" cpio -o -H newc >../initramfs.cpio
