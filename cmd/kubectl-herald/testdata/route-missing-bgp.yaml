# All nodes advertise the address, but only node3 has a route to the only pod.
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
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: {namespace: metallb-system, name: tor}
spec: {myASN: 64512, peerASN: 64513, peerAddress: 192.168.10.1}
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {namespace: metallb-system, name: lan, deletionTimestamp: now}
---
apiVersion: metallb.io/v1beta1
kind: ServiceL2Status
metadata: {namespace: metallb-system, name: l2-web, deletionTimestamp: now}
---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata: {namespace: metallb-system, name: wan}
spec: {ipAddressPools: [lan]}
