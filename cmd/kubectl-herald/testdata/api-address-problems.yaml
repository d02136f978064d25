# A Service has the address of the API server, and each node has another problem with that address.
apiVersion: v1
kind: Node
metadata: {name: node5, labels: {node-role.kubernetes.io/control-plane: ""}}
status: {conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: herald-api-server-address-node1
  namespace: kube-system
  labels: {metallb.io/api-server-address: "true"}
  annotations:
    metallb.io/api-server-address: 192.168.10.200
    status: '{"link": "eth0", "owner": "node1", "apiServer": "ready", "members": ["node1", "node2"], "assigned": true, "conflicts": ["02:00:00:00:00:01"]}'
spec: {nodeName: node1, containers: [{name: member, image: "ghcr.io/herald-lb/speaker:v0.1.0"}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: herald-api-server-address-node2
  namespace: kube-system
  labels: {metallb.io/api-server-address: "true"}
  annotations:
    metallb.io/api-server-address: 192.168.10.200
    status: '{"link": "eth0", "owner": "node2", "apiServer": "not ready", "why": "no etcd\u001b[2J", "members": ["node2"]}'
spec: {nodeName: node2, containers: [{name: member, image: "ghcr.io/herald-lb/speaker:v0.1.0"}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: herald-api-server-address-node3
  namespace: kube-system
  labels: {metallb.io/api-server-address: "true"}
  annotations:
    metallb.io/api-server-address: 192.168.10.200
    status: ''
spec: {nodeName: node3, containers: [{name: member, image: "ghcr.io/herald-lb/speaker:v0.1.0"}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: herald-api-server-address-node4
  namespace: kube-system
  labels: {metallb.io/api-server-address: "true"}
  annotations:
    metallb.io/api-server-address: 192.168.10.200
    status: '{"apiServer": "unknown"}'
spec: {nodeName: node4, containers: [{name: member, image: "ghcr.io/herald-lb/speaker:v0.1.0"}]}
