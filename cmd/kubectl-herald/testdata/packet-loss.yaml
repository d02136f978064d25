# The link of node2 loses some frames. All three nodes see that.
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status:
  node:
    lossyPaths: [{node: node2, interface: eth0}]
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status:
  node:
    lossyPaths: [{node: node1, interface: eth0}, {node: node3, interface: eth0}]
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node3}
status:
  node:
    lossyPaths: [{node: node2, interface: eth0}]
