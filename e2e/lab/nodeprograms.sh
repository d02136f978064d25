# Starts the programs of a node, and keeps them running. The first process of the node, or of its
# guest, ends with this script. node.sh describes the variables.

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
	[ "$PROXY_MODE" != ipvs ] || set -- $(cat /run/lab/node/guest/proxy-flags)
	exec kube-proxy "$@" --kubeconfig=$proxy_kubeconfig --hostname-override="$NODE" --v="${PROXY_VERBOSITY:-0}" \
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
