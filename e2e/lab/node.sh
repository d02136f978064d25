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

# As with flannel, pods get no address until the agent of the pod network has run: the CNI plugin cannot follow this link before.
ln -s /run/pod-network /run/cni-addresses
agent=/run/lab/node/pod-network
start_pod_network() { [ -e $agent/stopped ] || { sh $agent/agent.sh && mkdir -p /run/pod-network; }; }
if [ -e $agent/delay ]; then
	{ sleep "$(cat $agent/delay)" && start_pod_network; } &
else
	start_pod_network
fi

# The lab writes the file "registered" when the Node object exists. kubeadm writes its files just before it wants the kubelet to start.
registration=/run/lab/node/registered proxy_kubeconfig=/etc/kubernetes/kube-proxy.kubeconfig
if [ -n "${KUBEADM:-}" ]; then
	registration=/var/lib/kubelet/config.yaml proxy_kubeconfig=/etc/kubernetes/admin.conf
fi
await_registration() { until [ -e $registration ]; do sleep 0.05; done; }

proxy() {
	await_registration
	while [ -e /run/lab/node/proxy-stopped ]; do sleep 0.2; done
	exec kube-proxy --kubeconfig=$proxy_kubeconfig --hostname-override="$NODE" --v="${PROXY_VERBOSITY:-0}" \
		--proxy-mode="$PROXY_MODE" --cluster-cidr="$POD_RANGES" --conntrack-max-per-core=0 \
		--conntrack-tcp-timeout-established=0s --conntrack-tcp-timeout-close-wait=0s --healthz-bind-address="0.0.0.0:$(cat /run/lab/node/proxy-health-port)"
}

runtime() { exec containerd --config /etc/containerd/config.toml; }

kubelet_with_images() {
	until ctr version >/dev/null 2>&1; do sleep 0.05; done
	for image in /run/lab/node/images/*.tar; do
		ctr -n k8s.io images import "$image"
	done
	await_registration
	if [ -n "${KUBEADM:-}" ]; then
		. /var/lib/kubelet/kubeadm-flags.env
		exec kubelet --config=/var/lib/kubelet/config.yaml --kubeconfig=/etc/kubernetes/kubelet.conf \
			--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf $KUBELET_KUBEADM_ARGS
	fi
	exec kubelet --config=/etc/kubernetes/kubelet.yaml --kubeconfig=/etc/kubernetes/kubelet.kubeconfig \
		--hostname-override="$NODE" --node-ip="$(cat /etc/kubernetes/node-ip)"
}

light_kubelet() {
	await_registration
	exec light-kubelet --node="$NODE" --node-ip-file=/etc/kubernetes/node-ip --api-service="$API_SERVICE" --cni="$CNI" --programs=/run/lab/programs/list
}

# Restart a program when it exits, as systemd does. The kubelet exits if containerd is still loading the containers that ran
# before a power cut.
keep_running() {
	while :; do
		"$@" &
		wait $! || echo "$1 exited with status $?"
		sleep 0.5
	done
}

keep_running proxy >>/var/log/kube-proxy.log 2>&1 &
if [ -n "${LIGHT:-}" ]; then
	keep_running light_kubelet >>/var/log/light-kubelet.log 2>&1 &
else
	keep_running runtime >>/var/log/containerd.log 2>&1 &
	keep_running kubelet_with_images >>/var/log/kubelet.log 2>&1 &
fi

# Keep the node running when a shutdown has ended its programs.
while :; do
	wait
	sleep infinity || true
done
