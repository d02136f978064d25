# DNS over TCP, TLS and UDP share an address. The Service for TCP has no ready pod.
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web, deletionTimestamp: now}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: dns-tcp, annotations: {metallb.io/ip-allocated-from-pool: lan, metallb.io/allow-shared-ip: dns}}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.11], selector: {app: dns-tcp}, ports: [{port: 53, protocol: TCP}]}
status:
  loadBalancer: {ingress: [{ip: 192.168.10.201}]}
  conditions:
  - {type: metallb.io/AddressAssigned, status: "True", reason: IPAllocated, message: '192.168.10.201 from pool "lan"', lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: metallb.io/Announced, status: "False", reason: NoEndpoints, message: "the Service has no ready endpoint", lastTransitionTime: "2026-07-20T09:00:01Z"}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: dns-udp, annotations: {metallb.io/ip-allocated-from-pool: lan, metallb.io/allow-shared-ip: dns}}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.12], selector: {app: dns-udp}, ports: [{port: 53, protocol: UDP}]}
status:
  loadBalancer: {ingress: [{ip: 192.168.10.201}]}
  conditions:
  - {type: metallb.io/AddressAssigned, status: "True", reason: IPAllocated, message: '192.168.10.201 from pool "lan"', lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: metallb.io/Announced, status: "True", reason: Announced, message: "layer 2: node3", lastTransitionTime: "2026-07-20T09:00:01Z"}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: default, name: dns-udp-1, labels: {kubernetes.io/service-name: dns-udp}}
addressType: IPv4
ports: [{port: 80}]
endpoints: [{addresses: [10.244.1.6], nodeName: node1}]
---
apiVersion: metallb.io/v1beta1
kind: ServiceL2Status
metadata: {namespace: metallb-system, name: l2-dns-udp, labels: {metallb.io/node: node3, metallb.io/service-name: dns-udp, metallb.io/service-namespace: default}}
status: {node: node3, serviceName: dns-udp, serviceNamespace: default}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: dns-tls, annotations: {metallb.io/ip-allocated-from-pool: lan, metallb.io/allow-shared-ip: dns}}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.13], selector: {app: dns-udp}, ports: [{port: 853, protocol: TCP}]}
status:
  loadBalancer: {ingress: [{ip: 192.168.10.201}]}
  conditions:
  - {type: metallb.io/AddressAssigned, status: "True", reason: IPAllocated, message: '192.168.10.201 from pool "lan"', lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: metallb.io/Announced, status: "True", reason: Announced, message: "layer 2: node3", lastTransitionTime: "2026-07-20T09:00:01Z"}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: default, name: dns-tls-1, labels: {kubernetes.io/service-name: dns-tls}}
addressType: IPv4
ports: [{port: 80}]
endpoints: [{addresses: [10.244.1.6], nodeName: node1}]
---
apiVersion: metallb.io/v1beta1
kind: ServiceL2Status
metadata: {namespace: metallb-system, name: l2-dns-tls, labels: {metallb.io/node: node3, metallb.io/service-name: dns-tls, metallb.io/service-namespace: default}}
status: {node: node3, serviceName: dns-tls, serviceNamespace: default}
