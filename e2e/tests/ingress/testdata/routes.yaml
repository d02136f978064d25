# Only Herald reads these routes: they belong to no Gateway.
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: {name: grpc}
spec:
  rules:
  - backendRefs: [{name: grpc, port: 80}]
---
apiVersion: v1
kind: Namespace
metadata: {name: other}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: foreign, namespace: other}
spec:
  rules:
  - backendRefs:
    - {name: foreign, namespace: default, port: 80}
    - {name: foreign, port: 80}
