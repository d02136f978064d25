# Another program overwrites the status of web.
apiVersion: v1
kind: Event
metadata: {namespace: default, name: web.5}
involvedObject: {kind: Service, namespace: default, name: web}
type: Warning
reason: statusContested
message: "cloud-controller-manager keeps changing the status of this Service"
lastTimestamp: "2026-07-20T09:55:00Z"
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web}
status:
  conditions:
  - {type: metallb.io/AddressAssigned, status: "True", reason: IPAllocated, message: '192.168.10.200 from pool "lan"; the field manager "cloud-controller-manager" keeps changing the status', lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: metallb.io/Announced, status: "True", reason: Announced, message: 'layer 2: node2', lastTransitionTime: "2026-07-20T09:00:00Z"}
