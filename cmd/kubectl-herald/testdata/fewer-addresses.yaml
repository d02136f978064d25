# web asks for three addresses. Its pool allows two.
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {namespace: metallb-system, name: lan}
spec: {maxAddressesPerService: 2}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web, annotations: {metallb.io/address-count: "3"}}
status:
  loadBalancer: {ingress: [{ip: 192.168.10.200}, {ip: 192.168.10.201}]}
  conditions:
  - {type: metallb.io/AddressAssigned, status: "True", reason: AdditionalAssignFailed, message: '192.168.10.200 from pool "lan"; all addresses: 192.168.10.200 (lan), 192.168.10.201 (lan); the Service lacks some of the addresses that it asks for: the maxAddressesPerService of pool "lan" lets a Service have only 2 of its IPv4 addresses', lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: metallb.io/Announced, status: "True", reason: Announced, message: "layer 2: node2", lastTransitionTime: "2026-07-20T09:00:01Z"}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status:
  node:
    version: 2
    links: {networks: [{interface: eth0, prefix: 192.168.10.0/24}, {interface: eth0, prefix: "fd00:10::/64"}]}
