# web moved from node2 to node1, because node2 has no speaker any more.
apiVersion: v1
kind: Event
metadata: {namespace: default, name: web.3}
involvedObject: {kind: Service, namespace: default, name: web}
type: Normal
reason: nodeAssigned
message: 'announcing from node "node1" with protocol "layer2"'
lastTimestamp: "2026-07-20T09:48:00Z"
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: speaker-2, deletionTimestamp: now}
---
apiVersion: v1
kind: Event
metadata: {namespace: default, name: web.4}
involvedObject: {kind: Service, namespace: default, name: web}
type: Warning
reason: podsTakenOut
message: 'node "node2" does not answer node1, node3: took out web-7d4b9-x2x8k after 112ms'
lastTimestamp: "2026-07-20T09:48:00Z"
