# The user may not ask the pods that provide the address of the API server.
apiVersion: v1
kind: Pod
metadata:
  name: herald-api-server-address-node1
  namespace: kube-system
  labels: {metallb.io/api-server-address: "true"}
  annotations:
    metallb.io/api-server-address: 192.168.10.10
    status: 'forbidden'
spec: {nodeName: node1, containers: [{name: member, image: "ghcr.io/herald-lb/speaker:v0.1.0"}]}
