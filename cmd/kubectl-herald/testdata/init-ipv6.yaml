# A cluster without IPv4. The speaker of node3 has not reported.
apiVersion: v1
kind: Node
metadata: {name: node1}
status: {addresses: [{type: InternalIP, address: "2001:db8::1"}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status:
  node:
    links: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}, {interface: eth0, prefix: "2001:db8::/64"}]}
---
apiVersion: v1
kind: Node
metadata: {name: node2}
status: {addresses: [{type: InternalIP, address: "2001:db8::2"}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status:
  node:
    links: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}, {interface: eth0, prefix: "2001:db8::/64"}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node3, deletionTimestamp: "2026-07-20T09:00:00Z"}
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
