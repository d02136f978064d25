# One BGPPeer for all racks. node1 has two uplinks, of which one is down. node2 has lost its label, and node3 has no gateway inside the networks.
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: {namespace: metallb-system, name: tor}
spec: {myASNFrom: {nodeLabel: example.org/asn}, dynamicASN: external, defaultGateway: {within: [10.0.0.0/8, "fd00::/8"]}}
---
apiVersion: v1
kind: Node
metadata: {name: node1, labels: {example.org/asn: "65001"}}
---
apiVersion: v1
kind: Node
metadata: {name: node3, labels: {example.org/asn: "65003"}}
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
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: session-1}
status: {node: node1, bgpPeer: tor, peer: 10.1.0.1, nodeASN: 65001, gatewayFamily: IPv4, bgpStatus: Established, bfdStatus: N/A, prefixesAdvertised: 1}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: session-2}
status: {node: node1, bgpPeer: tor, peer: 10.1.1.1, nodeASN: 65001, gatewayFamily: IPv4, bgpStatus: Active, bfdStatus: N/A, reason: noRoute, message: "the link is down: eth1"}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: session-3}
status: {node: node2, bgpPeer: tor, peer: "fd00:2::1", nodeASN: 65002, gatewayFamily: IPv6, bgpStatus: Established, bfdStatus: N/A}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: session-4}
status: {node: node3, bgpPeer: tor, nodeASN: 65003, bgpStatus: Idle, bfdStatus: N/A, reason: noGateway, message: the node has no default gateway}
---
apiVersion: metallb.io/v1beta1
kind: ServiceBGPStatus
metadata: {namespace: metallb-system, name: bgp-1, labels: {metallb.io/node: node1, metallb.io/service-name: web, metallb.io/service-namespace: default}}
status: {node: node1, serviceName: web, serviceNamespace: default, peers: [tor]}
---
apiVersion: metallb.io/v1beta1
kind: ServiceBGPStatus
metadata: {namespace: metallb-system, name: bgp-2, labels: {metallb.io/node: node2, metallb.io/service-name: web, metallb.io/service-namespace: default}}
status: {node: node2, serviceName: web, serviceNamespace: default, peers: [tor]}
---
apiVersion: metallb.io/v1beta1
kind: ServiceBGPStatus
metadata: {namespace: metallb-system, name: bgp-3, labels: {metallb.io/node: node3, metallb.io/service-name: web, metallb.io/service-namespace: default}}
status: {node: node3, serviceName: web, serviceNamespace: default, peers: [tor]}
