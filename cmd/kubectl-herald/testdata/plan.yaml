# The files in testdata/changes are applied to this cluster. db waits for an address.
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {namespace: metallb-system, name: lan}
spec: {addresses: [192.168.10.200/32]}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: db, creationTimestamp: "2026-07-20T09:30:00Z"}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.21], selector: {app: db}, ports: [{port: 5432}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: default, name: db-1, labels: {kubernetes.io/service-name: db}}
addressType: IPv4
ports: [{port: 80}]
endpoints: [{addresses: [10.244.1.6], nodeName: node1}]
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: {namespace: metallb-system, name: tor}
spec: {myASN: 64512, peerASN: 64513, peerAddress: 192.168.10.1}
