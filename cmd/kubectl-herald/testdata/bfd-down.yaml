# The sessions are established, but the router has BFD only for node1.
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata: {namespace: metallb-system, name: fast}
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: {namespace: metallb-system, name: tor}
spec: {myASN: 64512, peerASN: 64513, peerAddress: 192.168.10.1, bfdProfile: fast}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: session-1}
status: {node: node1, bgpPeer: tor, peer: 192.168.10.1, bgpStatus: Established, bfdStatus: Up}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: session-2}
status: {node: node2, bgpPeer: tor, peer: 192.168.10.1, bgpStatus: Established, bfdStatus: Down}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: session-3}
status: {node: node3, bgpPeer: tor, peer: 192.168.10.1, bgpStatus: Established, bfdStatus: Init}
