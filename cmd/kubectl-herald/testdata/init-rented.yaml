# Rented servers: /32 addresses or a public network, and a /64 for each node.
apiVersion: v1
kind: Node
metadata: {name: node1}
status: {addresses: [{type: InternalIP, address: "198.51.100.1"}, {type: InternalIP, address: "2001:db8:1::1"}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status:
  node:
    links: {networks: [{interface: eth0, prefix: "0.0.0.0/0"}, {interface: eth0, prefix: "2001:db8:1::/64"}]}
---
apiVersion: v1
kind: Node
metadata: {name: node2}
status: {addresses: [{type: InternalIP, address: "198.51.100.2"}, {type: InternalIP, address: "2001:db8:2::1"}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status:
  node:
    links: {networks: [{interface: eth0, prefix: "0.0.0.0/0"}, {interface: eth0, prefix: "2001:db8:2::/64"}]}
---
apiVersion: v1
kind: Node
metadata: {name: node3}
status: {addresses: [{type: InternalIP, address: "198.51.100.3"}, {type: InternalIP, address: "2001:db8:3::1"}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node3}
status:
  node:
    links: {networks: [{interface: eth0, prefix: "198.51.100.0/26"}, {interface: eth0, prefix: "2001:db8:3::/64"}]}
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
