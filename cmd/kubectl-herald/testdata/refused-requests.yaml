# Services that request what they cannot have, for more causes than "status" lists one by one.
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {namespace: metallb-system, name: lan}
spec: {autoAssign: false}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {namespace: metallb-system, name: shop}
spec: {addresses: [192.168.20.0/29], serviceAllocation: {namespaces: [shop]}}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {namespace: metallb-system, name: full}
spec: {autoAssign: false, addresses: [192.168.10.199/32]}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: db, annotations: {metallb.io/ip-allocated-from-pool: full, metallb.io/address-pool: full}, creationTimestamp: "2026-07-20T09:00:00Z"}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.11], ports: [{port: 80}]}
status:
  loadBalancer: {ingress: [{ip: 192.168.10.199}]}
  conditions:
  - {type: metallb.io/Announced, status: "True", reason: Announced, message: "layer 2: node1", lastTransitionTime: "2026-07-20T09:00:01Z"}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: conflict, annotations: {metallb.io/loadBalancerIPs: 192.168.10.199}, creationTimestamp: "2026-07-20T09:00:00Z"}
spec: {type: LoadBalancer, clusterIPs: [10.96.1.1], ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: in-no-pool, annotations: {metallb.io/loadBalancerIPs: 192.0.2.1}, creationTimestamp: "2026-07-20T09:00:00Z"}
spec: {type: LoadBalancer, clusterIPs: [10.96.1.2], ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: no-request, creationTimestamp: "2026-07-20T09:00:00Z"}
spec: {type: LoadBalancer, clusterIPs: [10.96.1.3], ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: no-request-2, creationTimestamp: "2026-07-20T09:00:00Z"}
spec: {type: LoadBalancer, clusterIPs: [10.96.1.4], ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: other-family, annotations: {metallb.io/loadBalancerIPs: "fd00:10::1"}, creationTimestamp: "2026-07-20T09:00:00Z"}
spec: {type: LoadBalancer, clusterIPs: [10.96.1.5], ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: pool-full, annotations: {metallb.io/address-pool: full}, creationTimestamp: "2026-07-20T09:00:00Z"}
spec: {type: LoadBalancer, clusterIPs: [10.96.1.6], ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: two-pools, annotations: {metallb.io/loadBalancerIPs: 192.168.10.201, metallb.io/address-pool: full}, creationTimestamp: "2026-07-20T09:00:00Z"}
spec: {type: LoadBalancer, clusterIPs: [10.96.1.7], ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: unknown-pool, annotations: {metallb.io/address-pool: lam}, creationTimestamp: "2026-07-20T09:00:00Z"}
spec: {type: LoadBalancer, clusterIPs: [10.96.1.8], ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: unknown-pool-2, annotations: {metallb.io/address-pool: lon}, creationTimestamp: "2026-07-20T09:00:00Z"}
spec: {type: LoadBalancer, clusterIPs: [10.96.1.9], ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: wrong-namespace, annotations: {metallb.io/address-pool: shop}, creationTimestamp: "2026-07-20T09:00:00Z"}
spec: {type: LoadBalancer, clusterIPs: [10.96.1.10], ports: [{port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: default, name: db-2, labels: {kubernetes.io/service-name: db}}
addressType: IPv4
ports: [{port: 80}]
endpoints: [{addresses: [10.244.1.6], nodeName: node1}]
