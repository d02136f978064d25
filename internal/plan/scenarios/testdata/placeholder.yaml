# The Service of a Gateway of Cilium has one IPv4 placeholder as its endpoint, which counts for both
# families. A machine outside the cluster gets only the traffic of its own family.

# ==== A Gateway, and a machine outside the cluster
---
apiVersion: v1
kind: Node
metadata: {name: node-a}
---
apiVersion: v1
kind: Node
metadata: {name: node-b}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {namespace: metallb-system, name: both}
spec:
  addresses: [10.0.0.1-10.0.0.9, "2001:db8::1-2001:db8::9"]
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {namespace: metallb-system, name: lan}
spec: {}
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: {namespace: metallb-system, name: router}
spec: {myASN: 64500, peerASN: 64501, peerAddress: 192.0.2.1, dualStackAddressFamily: true}
---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata: {namespace: metallb-system, name: all}
spec: {}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: gateway}
spec:
  type: LoadBalancer
  clusterIPs: [10.96.0.1, "fd00::1"]
  ports: [{name: port-80, port: 80}]
  ipFamilyPolicy: PreferDualStack
  externalTrafficPolicy: Cluster
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: shop, name: gateway, labels: {kubernetes.io/service-name: gateway}}
addressType: IPv4
endpoints: [{addresses: [192.192.192.192]}]
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: local-gateway}
spec:
  type: LoadBalancer
  clusterIPs: [10.96.0.2, "fd00::2"]
  ports: [{name: port-80, port: 80}]
  ipFamilyPolicy: PreferDualStack
  externalTrafficPolicy: Local
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: shop, name: local-gateway, labels: {kubernetes.io/service-name: local-gateway}}
addressType: IPv4
endpoints: [{addresses: [192.192.192.192]}]
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: outside}
spec:
  type: LoadBalancer
  clusterIPs: [10.96.0.3, "fd00::3"]
  ports: [{name: port-80, port: 80}]
  ipFamilyPolicy: PreferDualStack
  externalTrafficPolicy: Cluster
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: shop, name: outside, labels: {kubernetes.io/service-name: outside}}
addressType: IPv4
endpoints: [{addresses: [192.0.2.7]}]
