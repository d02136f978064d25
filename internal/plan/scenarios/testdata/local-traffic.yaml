# With externalTrafficPolicy Local, only nodes with a ready endpoint are candidates. A terminating endpoint counts while it
# is serving, but its node ranks last.

# ==== Endpoints on two nodes
---
apiVersion: v1
kind: Node
metadata: {name: node-a}
---
apiVersion: v1
kind: Node
metadata: {name: node-b}
---
apiVersion: v1
kind: Node
metadata: {name: node-c}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {namespace: metallb-system, name: blue}
spec:
  addresses: [10.0.0.1-10.0.0.99]
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {namespace: metallb-system, name: lan}
spec: {}
---
apiVersion: v1
kind: Service
metadata:
  namespace: shop
  name: web
spec:
  type: LoadBalancer
  clusterIPs: [10.96.0.1]
  ports: [{port: 80}]
  externalTrafficPolicy: Local
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: shop, name: web-1, labels: {kubernetes.io/service-name: web}}
addressType: IPv4
endpoints:
  - {nodeName: node-a, addresses: [10.244.0.5], conditions: {ready: true}}
  - {nodeName: node-c, addresses: [10.244.2.6], conditions: {ready: true}}
---
apiVersion: v1
kind: Service
metadata:
  namespace: shop
  name: not-local
spec:
  type: LoadBalancer
  clusterIPs: [10.96.0.2]
  ports: [{port: 80}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: shop, name: not-local-1, labels: {kubernetes.io/service-name: not-local}}
addressType: IPv4
endpoints:
  - {nodeName: node-c, addresses: [10.244.2.5], conditions: {ready: true}}

# ==== The endpoint on node-c is terminating and still serving
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: shop, name: web-1, labels: {kubernetes.io/service-name: web}}
addressType: IPv4
endpoints:
  - {nodeName: node-a, addresses: [10.244.0.5], conditions: {ready: true}}
  - {nodeName: node-c, addresses: [10.244.2.6], conditions: {ready: false, serving: true, terminating: true}}

# ==== The endpoint on node-c is deleted
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: shop, name: web-1, labels: {kubernetes.io/service-name: web}}
addressType: IPv4
endpoints:
  - {nodeName: node-a, addresses: [10.244.0.5], conditions: {ready: true}}

# ==== The other endpoint is not ready
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: shop, name: web-1, labels: {kubernetes.io/service-name: web}}
addressType: IPv4
endpoints:
  - {nodeName: node-a, addresses: [10.244.0.5], conditions: {ready: false, serving: false}}

# ==== The L2Advertisement selects only a node without endpoints
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: shop, name: web-1, labels: {kubernetes.io/service-name: web}}
addressType: IPv4
endpoints:
  - {nodeName: node-a, addresses: [10.244.0.5], conditions: {ready: true}}
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {namespace: metallb-system, name: lan}
spec:
  nodeSelectors: [{matchLabels: {edge: yes-please}}]
---
apiVersion: v1
kind: Node
metadata: {name: node-b, labels: {edge: yes-please}}
