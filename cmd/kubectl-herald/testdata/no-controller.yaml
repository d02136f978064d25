# The controller was scaled to 0, and a new Service waits.
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: controller-1, deletionTimestamp: now}
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: controller-2, deletionTimestamp: now}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: api, creationTimestamp: "2026-07-20T09:50:00Z"}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.20], ports: [{port: 80}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: metallb-system, name: controller, uid: controller}
spec:
  replicas: 0
  template:
    metadata: {labels: {app: metallb, component: controller}}
    spec: {}
status: {}
