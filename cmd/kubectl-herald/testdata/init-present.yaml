# The pool was applied with kubectl, and patched later. Another tool has created the advertisement.
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata:
  namespace: metallb-system
  name: lan
  labels: {applied: "yes", patched: "yes"}
  annotations:
    kubectl.kubernetes.io/last-applied-configuration: >-
      {"apiVersion":"metallb.io/v1beta1","kind":"IPAddressPool","metadata":{"name":"lan","labels":{"applied":"yes"},"annotations":{}},
      "spec":{"addresses":["192.168.10.200-192.168.10.210"]}}
spec: {addresses: [192.168.10.200-192.168.10.250], answerPing: true}
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {namespace: metallb-system, name: lan, labels: {team: network}, annotations: {note: kept}}
spec: {ipAddressPools: [lan], interfaces: [eth0]}
---
apiVersion: v1
kind: Node
metadata: {name: node1}
status: {addresses: [{type: InternalIP, address: "192.168.10.11"}, {type: InternalIP, address: "fd00:10::11"}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status:
  node:
    host: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}, {interface: eth0, prefix: "fd00:10::/64"}]}
    links: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}, {interface: eth0, prefix: "fd00:10::/64"}, {interface: eth1, prefix: "192.168.40.0/24"}]}
