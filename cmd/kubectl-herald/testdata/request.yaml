# web requests an address that another Service has, and keeps its own. api has an invalid request.
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web, annotations: {metallb.io/loadBalancerIPs: 192.168.10.201}}
status:
  conditions:
  - {type: metallb.io/AddressAssigned, status: "True", reason: AllocationFailed, message: '192.168.10.200 from pool "lan"; Failed to allocate IP for "default/web": can''t share "192.168.10.201" with default/db: the address is in use and not shared', lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: metallb.io/Announced, status: "True", reason: Announced, message: "layer 2: node2", lastTransitionTime: "2026-07-20T09:00:01Z"}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: db, annotations: {metallb.io/ip-allocated-from-pool: lan}}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.11], ports: [{port: 5432}]}
status:
  loadBalancer: {ingress: [{ip: 192.168.10.201}]}
  conditions:
  - {type: metallb.io/Announced, status: "True", reason: Announced, message: "layer 2: node1", lastTransitionTime: "2026-07-20T09:00:01Z"}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: api, annotations: {metallb.io/loadBalancerIPs: 192.168.10.999}}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.12], ports: [{port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: default, name: db-2, labels: {kubernetes.io/service-name: db}}
addressType: IPv4
ports: [{port: 80}]
endpoints: [{addresses: [10.244.1.6], nodeName: node1}]
