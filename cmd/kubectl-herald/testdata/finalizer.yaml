# ServiceLB of k3s is turned off, and has left its finalizer on a Service that is now being deleted.
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web, deletionTimestamp: "2026-07-20T09:30:00Z", finalizers: [service.kubernetes.io/load-balancer-cleanup]}
