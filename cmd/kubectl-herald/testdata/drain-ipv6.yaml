# The Service has two addresses, and only node2 has IPv6.
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web}
spec: {clusterIPs: [10.96.0.10, "fd00:96::10"], ipFamilyPolicy: RequireDualStack}
status: {loadBalancer: {ingress: [{ip: 192.168.10.200}, {ip: "fd00:10::200"}]}}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {namespace: metallb-system, name: lan}
spec: {addresses: [192.168.10.200-192.168.10.250, "fd00:10::200-fd00:10::250"]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: default, name: web-2, labels: {kubernetes.io/service-name: web}}
addressType: IPv6
ports: [{port: 80}]
endpoints: [{addresses: ["fd00:244:1::5"], nodeName: node1}]
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status:
  node:
    links: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node3}
status:
  node:
    links: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}]}
