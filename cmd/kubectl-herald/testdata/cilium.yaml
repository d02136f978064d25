# Cilium 1.19.1 replaces kube-proxy, with its default settings. A pool has the nodes' addresses, and a Service relies on PreferSameNode.
apiVersion: v1
kind: Pod
metadata: {namespace: kube-system, name: cilium-b5x7z}
spec: {containers: [{name: cilium-agent, image: "registry.example.org:5000/rancher/mirrored-cilium-cilium:v1.19.1@sha256:0123"}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {namespace: kube-system, name: cilium-config}
data: {kube-proxy-replacement: "true", default-lb-service-ipam: lbipam}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {namespace: metallb-system, name: nodes}
spec: {nodeAddresses: {}}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web}
spec: {trafficDistribution: PreferSameNode}
