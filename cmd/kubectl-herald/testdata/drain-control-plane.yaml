# node1 has the label from kubeadm, and node3 from a drain.
apiVersion: v1
kind: Node
metadata: {name: node1, labels: {node.kubernetes.io/exclude-from-external-load-balancers: ""}}
---
apiVersion: v1
kind: Node
metadata: {name: node3, labels: {node.kubernetes.io/exclude-from-external-load-balancers: "true"}}
