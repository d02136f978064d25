# Calico runs its mesh, and has no session with Herald's router.
apiVersion: v1
kind: Pod
metadata: {namespace: kube-system, name: calico-node-b5x7z}
spec: {containers: [{name: calico-node, image: "quay.io/calico/node:v3.30.1", readinessProbe: {exec: {command: [/bin/calico-node, -felix-ready, -bird-ready]}}}]}
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: {namespace: metallb-system, name: tor}
spec: {myASN: 64512, peerASN: 64513, peerAddress: 192.168.10.1}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: tor-node1}
status: {node: node1, bgpPeer: tor, peer: 192.168.10.1, bgpStatus: Established, doubt: another program listens on port 179}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: tor-node2}
status: {node: node2, bgpPeer: tor, peer: 192.168.10.1, bgpStatus: Established, doubt: another program listens on port 179}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: tor-node3}
status: {node: node3, bgpPeer: tor, peer: 192.168.10.1, bgpStatus: Established, doubt: another program listens on port 179}
