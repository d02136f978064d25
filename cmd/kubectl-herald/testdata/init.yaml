# No pool yet. The nodes are in a dual-stack LAN and in a second network.
apiVersion: v1
kind: Node
metadata: {name: node1}
status: {addresses: [{type: InternalIP, address: "192.168.10.11"}, {type: InternalIP, address: "fd00:10::11"}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status:
  node:
    links: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}, {interface: eth0, prefix: "fd00:10::/64"}, {interface: eth1, prefix: "192.168.40.0/24"}]}
---
apiVersion: v1
kind: Node
metadata: {name: node2}
status: {addresses: [{type: InternalIP, address: "192.168.10.12"}, {type: InternalIP, address: "fd00:10::12"}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status:
  node:
    links: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}, {interface: eth0, prefix: "fd00:10::/64"}, {interface: eth1, prefix: "192.168.40.0/24"}]}
---
apiVersion: v1
kind: Node
metadata: {name: node3}
status: {addresses: [{type: InternalIP, address: "192.168.10.13"}, {type: InternalIP, address: "fd00:10::13"}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node3}
status:
  node:
    links: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}, {interface: eth0, prefix: "fd00:10::/64"}, {interface: eth1, prefix: "192.168.40.0/24"}]}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {namespace: metallb-system, name: lan, deletionTimestamp: "2026-07-20T09:00:00Z"}
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {namespace: metallb-system, name: lan, deletionTimestamp: "2026-07-20T09:00:00Z"}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web, deletionTimestamp: "2026-07-20T09:00:00Z"}
