# web has got its address before its annotation became invalid.
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web, annotations: {metallb.io/address-count: three}}
status:
  conditions:
  - {type: metallb.io/AddressAssigned, status: "True", reason: LoadBalancerFailed, message: '192.168.10.200 from pool "lan"; metallb.io/address-count: "three": want a number from 1 to 16', lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: metallb.io/Announced, status: "True", reason: Announced, message: "layer 2: node2", lastTransitionTime: "2026-07-20T09:00:01Z"}
