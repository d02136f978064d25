# web has a private address and a public one, whose pool is full.
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {namespace: metallb-system, name: public}
spec: {addresses: [198.51.100.10/32], autoAssign: false}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {namespace: metallb-system, name: unused}
spec: {addresses: [198.51.100.20/32], autoAssign: false}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web, annotations: {metallb.io/loadBalancerIPs: "192.168.10.200,198.51.100.10"}}
status:
  loadBalancer: {ingress: [{ip: 192.168.10.200}, {ip: 198.51.100.10}]}
  conditions:
  - {type: metallb.io/AddressAssigned, status: "True", reason: Assigned, message: '192.168.10.200 from pool "lan"; all addresses: 192.168.10.200 (lan), 198.51.100.10 (public)', lastTransitionTime: "2026-07-20T09:00:00Z"}
