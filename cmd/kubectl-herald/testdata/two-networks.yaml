# node1 has lost the network of the address, and kube-proxy has failed on node3.
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status:
  conditions:
  - {type: connected, status: "True", reason: Connected, message: "eth1 192.168.40.0/24, eth1 ::/0", lastTransitionTime: "2026-07-20T09:40:00Z"}
  - {type: networksLost, status: "True", reason: NetworksLost, message: "no connection on eth0 192.168.10.0/24", lastTransitionTime: "2026-07-20T09:40:00Z"}
  - {type: pauseTolerance, status: "True", reason: PauseTolerance, message: "1s: eth0 is a paravirtual interface (virtio_net)", lastTransitionTime: "2026-07-20T09:00:00Z"}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node3}
status:
  conditions:
  - {type: connected, status: "True", reason: Connected, message: "eth0 192.168.10.0/24, eth0 fd00:10::/64, eth1 192.168.40.0/24", lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: pauseTolerance, status: "True", reason: PauseTolerance, message: "0s: the node has no paravirtual interface", lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: kubeProxyFailed, status: "True", reason: KubeProxyFailed, message: "the health check of kube-proxy fails: http://127.0.0.1:10256/healthz", lastTransitionTime: "2026-07-20T09:50:00Z"}
