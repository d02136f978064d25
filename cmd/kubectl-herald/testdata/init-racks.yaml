# node3 is in a small network of another rack. The first rack has its pool.
apiVersion: v1
kind: Node
metadata: {name: node1}
status: {addresses: [{type: InternalIP, address: "192.168.10.11"}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status:
  node:
    links: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}]}
---
apiVersion: v1
kind: Node
metadata: {name: node2}
status: {addresses: [{type: InternalIP, address: "192.168.10.12"}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status:
  node:
    links: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}]}
---
apiVersion: v1
kind: Node
metadata: {name: node3}
status: {addresses: [{type: InternalIP, address: "10.0.7.5"}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node3}
status:
  node:
    links: {networks: [{interface: eth0, prefix: "10.0.7.0/29"}]}
