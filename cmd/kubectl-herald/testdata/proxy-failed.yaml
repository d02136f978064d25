# kube-proxy has failed on all nodes, so node2 still announces the address.
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status:
  node:
    proxyDown: true
    signs: {proxy: failed}
  conditions:
  - {type: kubeProxyFailed, status: "True", reason: KubeProxyFailed, message: "the health check of kube-proxy fails: http://127.0.0.1:10256/healthz", lastTransitionTime: "2026-07-20T09:50:00Z"}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status:
  node:
    proxyDown: true
    signs: {proxy: failed}
  conditions:
  - {type: kubeProxyFailed, status: "True", reason: KubeProxyFailed, message: "the health check of kube-proxy fails: http://127.0.0.1:10256/healthz", lastTransitionTime: "2026-07-20T09:50:00Z"}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node3}
status:
  node:
    proxyDown: true
    signs: {proxy: failed}
  conditions:
  - {type: kubeProxyFailed, status: "True", reason: KubeProxyFailed, message: "the health check of kube-proxy fails: http://127.0.0.1:10256/healthz", lastTransitionTime: "2026-07-20T09:50:00Z"}
