# Herald was removed. Its CRDs and the statuses have stayed.
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: controller-1, deletionTimestamp: now}
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: controller-2, deletionTimestamp: now}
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
