# An update has removed the speaker from the tainted node with the only pod.
---
apiVersion: v1
kind: Node
metadata: {name: node2}
spec: {taints: [{key: dedicated, value: ingress, effect: NoSchedule}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web}
spec: {externalTrafficPolicy: Local}
status:
  conditions:
  - {type: metallb.io/Announced, status: "False", reason: NoSpeaker, message: 'externalTrafficPolicy is Local, and ready pods are only on node2 (no live speaker)', lastTransitionTime: "2026-07-20T09:00:00Z"}
---
apiVersion: metallb.io/v1beta1
kind: ServiceL2Status
metadata: {namespace: metallb-system, name: l2-web, deletionTimestamp: now}
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: speaker-2, deletionTimestamp: now}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: default, name: web-1}
endpoints: [{addresses: [10.244.2.5], nodeName: node2}]
