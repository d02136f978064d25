# Only node3 has a route to the only pod, and it has all clients.
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status:
  node:
    version: 5
    links: {networks: [{interface: eth0, prefix: 192.168.10.0/24}]}
    signs: {proxy: works, apiServer: works, podRoutesIPv4: {kind: direct, missing: [node3]}}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status:
  node:
    version: 5
    links: {networks: [{interface: eth0, prefix: 192.168.10.0/24}]}
    signs: {proxy: works, apiServer: works, podRoutesIPv4: {kind: direct, missing: [node3]}}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node3}
status:
  node:
    version: 5
    links: {networks: [{interface: eth0, prefix: 192.168.10.0/24}]}
    signs: {proxy: works, apiServer: works, podRoutesIPv4: {kind: direct}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: default, name: web-1, labels: {kubernetes.io/service-name: web}}
endpoints: [{addresses: [10.244.3.7], nodeName: node3}]
---
apiVersion: metallb.io/v1beta1
kind: ServiceL2Status
metadata: {namespace: metallb-system, name: l2-web, labels: {metallb.io/node: node3}}
status: {node: node3}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web}
status:
  conditions:
  - {type: metallb.io/AddressAssigned, status: "True", reason: IPAllocated, message: '192.168.10.200 from pool "lan"', lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: metallb.io/Announced, status: "True", reason: Announced, message: "layer 2: node3", lastTransitionTime: "2026-07-20T09:00:01Z"}
