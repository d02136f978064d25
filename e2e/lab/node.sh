# The first process of a node. It runs in the node's own network, mount, UTS, IPC, PID and cgroup namespaces, and sets up
# file systems and control groups so that a kubelet finds a normal machine. When this script exits, the kernel kills the whole node.
#
# NODE      name of the node
# DIR       directory of the node
# CACHE     directory with the programs of the lab
# PROGRAMS  directory with the programs that a light node runs in place of images
# LIGHT     set for a light node
# KUBEADM   set if kubeadm creates the cluster
set -eu

# Keep mounts private to the node, and do not keep the network namespaces of other hosts alive.
mount --make-rprivate /
umount --lazy /run/netns 2>/dev/null || true
mount -t proc proc /proc

# Mount the node's own files at the standard paths. /var must not be tmpfs or overlayfs, because containerd stores image
# layers there.
mount -t tmpfs run /run
mkdir -p /run/lab/cache /run/lab/node /run/lab/programs /run/lock
mount --bind "$CACHE" /run/lab/cache
mount --bind "$PROGRAMS" /run/lab/programs
mount --bind "$DIR" /run/lab/node
mount -t overlay etc -o "lowerdir=/etc,upperdir=/run/lab/node/etc,workdir=/run/lab/node/etc-work" /etc
mount --bind /run/lab/node/var /var
mkdir -p /var/log /var/lib /var/tmp
ln -sfn /run /var/run
hostname "$NODE"

# Mount the control groups, with the node's own group as the root. /proc/self/cgroup lists the controllers of cgroup v1.
mount -t tmpfs cgroup /sys/fs/cgroup
controllers=$(cut -d: -f2 /proc/self/cgroup | grep . || true)
if [ -z "$controllers" ]; then
	mount -t cgroup2 cgroup2 /sys/fs/cgroup
	sed 's/[a-z]\+/+&/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control
fi
for c in $controllers; do
	mkdir "/sys/fs/cgroup/${c#name=}"
	mount -t cgroup -o "$c" cgroup "/sys/fs/cgroup/${c#name=}"
	for alias in $(echo "$c" | tr , ' '); do
		[ -e "/sys/fs/cgroup/${alias#name=}" ] || ln -s "$c" "/sys/fs/cgroup/$alias"
	done
done

# The kubelet sets six sysctls that apply to the whole machine. Replace them with plain files that have the expected values.
while read -r path value; do
	mkdir -p "/run/lab/sysctl/${path%/*}"
	echo "$value" >"/run/lab/sysctl/$path"
	mount --bind "/run/lab/sysctl/$path" "/proc/sys/$path"
done <<END
vm/overcommit_memory 1
vm/panic_on_oom 0
kernel/panic 10
kernel/panic_on_oops 1
kernel/keys/root_maxkeys 1000000
kernel/keys/root_maxbytes 25000000
END

# Volumes that the kubelet mounts later must appear in running containers.
mount --make-rshared /

[ "$PROXY_MODE" != ipvs ] || exec sh /run/lab/node/guest/start
. /run/lab/node/nodeprograms.sh
