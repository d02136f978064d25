# The operator knows the annotation, and needs no hint.
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ingressroutes.traefik.io}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: cart, annotations: {metallb.io/remove-dead-pods: "true"}}
spec: {type: ClusterIP}
