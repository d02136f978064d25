# The speakers tolerate no node that they select.
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: speaker-1, deletionTimestamp: now}
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: speaker-2, deletionTimestamp: now}
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: speaker-3, deletionTimestamp: now}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {namespace: metallb-system, name: speaker, uid: speaker}
spec:
  template:
    metadata: {labels: {app: metallb, component: speaker}}
    spec: {nodeSelector: {rack: "1"}}
status: {observedGeneration: 1}
---
apiVersion: v1
kind: Node
metadata: {name: node1}
spec: {taints: [{key: dedicated, value: db, effect: NoSchedule}]}
