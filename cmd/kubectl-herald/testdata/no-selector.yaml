# The Service has neither a selector nor endpoints.
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web}
spec: {selector: null}
status: {conditions: null}
---
apiVersion: metallb.io/v1beta1
kind: ServiceL2Status
metadata: {namespace: metallb-system, name: l2-web, deletionTimestamp: now}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: default, name: web-1}
endpoints: []
