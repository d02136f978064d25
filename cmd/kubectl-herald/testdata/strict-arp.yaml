# kube-proxy runs in IPVS mode without strictARP.
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status:
  conditions:
  - {type: connected, status: "True", reason: Connected, message: 'eth0 192.168.10.0/24', lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: nodeMisconfigured, status: "True", reason: NodeMisconfigured, message: 'the kernel of this node answers ARP for 192.168.10.200. Set ipvs.strictARP to true', lastTransitionTime: "2026-07-20T09:00:00Z"}
  node: {version: 4, nonStrictARP: true, links: {networks: [{interface: eth0, prefix: 192.168.10.0/24}]}}
