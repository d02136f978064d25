# The Service has externalTrafficPolicy Local, and its pod on node1 terminates.
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: {namespace: metallb-system, name: tor}
spec: {myASN: 64512, peerASN: 64513, peerAddress: 192.168.10.1}
---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata: {namespace: metallb-system, name: wan}
spec: {ipAddressPools: [lan]}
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
kind: ServiceBGPStatus
metadata: {namespace: metallb-system, name: bgp-1, labels: {metallb.io/node: node1, metallb.io/service-name: web, metallb.io/service-namespace: default}}
status: {node: node1, serviceName: web, serviceNamespace: default, peers: [tor]}
---
apiVersion: metallb.io/v1beta1
kind: ServiceBGPStatus
metadata: {namespace: metallb-system, name: bgp-3, labels: {metallb.io/node: node3, metallb.io/service-name: web, metallb.io/service-namespace: default}}
status: {node: node3, serviceName: web, serviceNamespace: default, peers: [tor]}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: session-1}
status: {node: node1, bgpPeer: tor, peer: 192.168.10.1, bgpStatus: Established, since: "2026-07-20T08:00:00Z", prefixesAdvertised: 1}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: session-2}
status: {node: node2, bgpPeer: tor, peer: 192.168.10.1, bgpStatus: Established, since: "2026-07-20T08:00:00Z", prefixesAdvertised: 0}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: session-3}
status: {node: node3, bgpPeer: tor, peer: 192.168.10.1, bgpStatus: Established, since: "2026-07-20T08:00:00Z", prefixesAdvertised: 1}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web}
spec: {externalTrafficPolicy: Local}
status:
  conditions:
  - {type: metallb.io/AddressAssigned, status: "True", reason: IPAllocated, message: '192.168.10.200 from pool "lan"', lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: metallb.io/Announced, status: "True", reason: Announced, message: "BGP: node1, node3 to tor", lastTransitionTime: "2026-07-20T09:00:01Z"}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: default, name: web-1}
endpoints:
- {addresses: [10.244.1.5], nodeName: node1, conditions: {ready: false, serving: true, terminating: true}}
- {addresses: [10.244.3.7], nodeName: node3}
