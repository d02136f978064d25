# The switch drops what node2 passes to node3 over IPv4. web also has a UDP port.
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status: {node: {secondChance: {hops: [{subnet: "192.168.10.0/24", nodes: [node1]}]}}}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web}
spec: {ports: [{port: 80}, {port: 53, protocol: UDP}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: default, name: web-1}
ports: [{port: 80}, {port: 53, protocol: UDP}]
