# Pod Security refuses all speakers.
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
    spec: {}
status: {observedGeneration: 1, desiredNumberScheduled: 3}
---
apiVersion: v1
kind: Event
metadata: {namespace: metallb-system, name: speaker.1}
involvedObject: {uid: speaker}
type: Warning
reason: FailedCreate
message: 'Error creating: pods "speaker-x7k2p" is forbidden: violates PodSecurity "baseline:latest": host namespaces (hostNetwork=true)'
lastTimestamp: "2026-07-20T09:59:00Z"
