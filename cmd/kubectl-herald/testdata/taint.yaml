# Only the taint of node2 keeps new speakers away for good.
---
apiVersion: v1
kind: Node
metadata: {name: node1}
spec: {taints: [{key: CriticalAddonsOnly, value: "true", effect: NoExecute}]}
---
apiVersion: v1
kind: Node
metadata: {name: node2}
spec: {taints: [{key: dedicated, value: ingress, effect: NoSchedule}]}
---
apiVersion: v1
kind: Node
metadata: {name: node3}
spec: {taints: [{key: spare, effect: PreferNoSchedule}, {key: node.kubernetes.io/not-ready, effect: NoSchedule}]}
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: speaker-3, creationTimestamp: "2026-07-20T09:00:00Z"}
spec: {tolerations: [{key: CriticalAddonsOnly, operator: Exists}]}
