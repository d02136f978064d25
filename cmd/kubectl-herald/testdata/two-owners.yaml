# Each address of a dual-stack Service has another owner. The name of the second object is computed from the Service.
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {namespace: metallb-system, name: lan}
spec: {addresses: [192.168.10.200-192.168.10.250, "fd00:10::200-fd00:10::250"]}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web}
spec: {clusterIPs: [10.96.0.10, "fd00:96::10"], ipFamilyPolicy: PreferDualStack}
status: {loadBalancer: {ingress: [{ip: 192.168.10.200}, {ip: "fd00:10::200"}]}}
---
apiVersion: metallb.io/v1beta1
kind: ServiceL2Status
metadata: {namespace: metallb-system, name: l2-194976c3aefc2c69, labels: {metallb.io/service-name: web, metallb.io/service-namespace: default}}
status: {node: node3, serviceName: web, serviceNamespace: default}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: default, name: web-2, labels: {kubernetes.io/service-name: web}}
addressType: IPv6
ports: [{port: 80}]
endpoints: [{addresses: ["fd00:244:1::5"], nodeName: node1}]
