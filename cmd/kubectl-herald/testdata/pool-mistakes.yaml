# The healthy cluster, with the addresses of its nodes.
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
    host: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}, {interface: eth0, prefix: "fd00:10::/64"}]}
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
    host: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}, {interface: eth0, prefix: "fd00:10::/64"}]}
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
    host: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}, {interface: eth0, prefix: "fd00:10::/64"}]}
    links: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}, {interface: eth0, prefix: "fd00:10::/64"}, {interface: eth1, prefix: "192.168.40.0/24"}]}
