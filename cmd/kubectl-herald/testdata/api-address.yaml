# Herald provides the address of the API server.
apiVersion: v1
kind: Pod
metadata:
  name: herald-api-server-address-node1
  namespace: kube-system
  labels: {metallb.io/api-server-address: "true"}
  annotations:
    metallb.io/api-server-address: 192.168.10.10
    status: '{"link": "eth0", "owner": "node2", "apiServer": "ready", "members": ["node1", "node2", "node3"]}'
spec: {nodeName: node1, containers: [{name: member, image: "ghcr.io/herald-lb/speaker:v0.1.0"}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: herald-api-server-address-node2
  namespace: kube-system
  labels: {metallb.io/api-server-address: "true"}
  annotations:
    metallb.io/api-server-address: 192.168.10.10
    status: '{"link": "eth0", "owner": "node2", "apiServer": "ready", "members": ["node1", "node2", "node3"]}'
spec: {nodeName: node2, containers: [{name: member, image: "ghcr.io/herald-lb/speaker:v0.1.0"}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: herald-api-server-address-node3
  namespace: kube-system
  labels: {metallb.io/api-server-address: "true"}
  annotations:
    metallb.io/api-server-address: 192.168.10.10
    status: '{"link": "eth0", "owner": "node2", "apiServer": "ready", "members": ["node1", "node2", "node3"]}'
spec: {nodeName: node3, containers: [{name: member, image: "ghcr.io/herald-lb/speaker:v0.1.0"}]}
