# A quota refuses one controller and one speaker. All other pods are Ready.
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: controller-2, deletionTimestamp: now}
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: speaker-3, deletionTimestamp: now}
---
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: metallb-system, name: controller, uid: controller}
spec:
  template:
    metadata: {labels: {app: metallb, component: controller}}
    spec: {}
status:
  conditions:
  - type: ReplicaFailure
    status: "True"
    reason: FailedCreate
    message: 'pods "controller-2" is forbidden: exceeded quota: pods, requested: pods=1, used: pods=3, limited: pods=3'
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {namespace: metallb-system, name: speaker, uid: speaker}
spec:
  template:
    metadata: {labels: {app: metallb, component: speaker}}
    spec: {}
status: {observedGeneration: 1, desiredNumberScheduled: 3, currentNumberScheduled: 2}
---
apiVersion: v1
kind: Event
metadata: {namespace: metallb-system, name: speaker.1}
involvedObject: {uid: speaker}
type: Warning
reason: FailedCreate
message: 'Error creating: pods "speaker-3" is forbidden: exceeded quota: pods, requested: pods=1, used: pods=3, limited: pods=3'
lastTimestamp: "2026-07-20T09:59:00Z"
---
apiVersion: v1
kind: Event
metadata: {namespace: metallb-system, name: speaker.2}
involvedObject: {uid: speaker}
type: Warning
reason: FailedCreate
message: an earlier cause
lastTimestamp: "2026-07-20T09:10:00Z"
