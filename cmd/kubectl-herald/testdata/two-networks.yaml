# node1 has lost the network of the address, and kube-proxy has failed on node3.
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status:
  node:
    links: {networks: [{interface: eth1, prefix: "192.168.40.0/24"}, {interface: eth1, prefix: "::/0"}], lostNetworks: [{interface: eth0, prefix: "192.168.10.0/24"}]}
    pauseTolerance: {duration: 1s, origin: "eth0 is a paravirtual interface (virtio_net)"}
  conditions:
  - {type: networksLost, status: "True", reason: NetworksLost, message: "no connection on eth0 192.168.10.0/24", lastTransitionTime: "2026-07-20T09:40:00Z"}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node3}
status:
  node:
    links: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}, {interface: eth0, prefix: "fd00:10::/64"}, {interface: eth1, prefix: "192.168.40.0/24"}]}
    proxyDown: true
    signs: {proxy: failed}
    pauseTolerance: {duration: 0s, origin: "the node has no paravirtual interface"}
  conditions:
  - {type: kubeProxyFailed, status: "True", reason: KubeProxyFailed, message: "the health check of kube-proxy fails: http://127.0.0.1:10256/healthz", lastTransitionTime: "2026-07-20T09:50:00Z"}
