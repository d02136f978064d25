# The pool is announced over layer 2 and over BGP, and all sessions are down.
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
kind: BGPSessionState
metadata: {namespace: metallb-system, name: session-1}
status: {node: node1, bgpPeer: tor, peer: 192.168.10.1, bgpStatus: Active, reason: noAnswer, message: "dial tcp 192.168.10.1:179: i/o timeout"}
---
apiVersion: metallb.io/v1beta1
kind: ServiceBGPStatus
metadata: {namespace: metallb-system, name: bgp-1, labels: {metallb.io/service-name: web, metallb.io/service-namespace: default}}
status: {node: node1, serviceName: web, serviceNamespace: default, peers: [tor]}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: session-2}
status: {node: node2, bgpPeer: tor, peer: 192.168.10.1, bgpStatus: Active, reason: noAnswer, message: "dial tcp 192.168.10.1:179: i/o timeout"}
---
apiVersion: metallb.io/v1beta1
kind: ServiceBGPStatus
metadata: {namespace: metallb-system, name: bgp-2, labels: {metallb.io/service-name: web, metallb.io/service-namespace: default}}
status: {node: node2, serviceName: web, serviceNamespace: default, peers: [tor]}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: session-3}
status: {node: node3, bgpPeer: tor, peer: 192.168.10.1, bgpStatus: Active, reason: noAnswer, message: "dial tcp 192.168.10.1:179: i/o timeout"}
---
apiVersion: metallb.io/v1beta1
kind: ServiceBGPStatus
metadata: {namespace: metallb-system, name: bgp-3, labels: {metallb.io/service-name: web, metallb.io/service-namespace: default}}
status: {node: node3, serviceName: web, serviceNamespace: default, peers: [tor]}
