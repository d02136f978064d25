# k3s runs its own load balancer, the clock of node2 is wrong, and no controller answers the webhook.
apiVersion: v1
kind: Pod
metadata: {namespace: kube-system, name: svclb-web-x7k2p}
spec: {containers: [{name: lb-tcp-80, image: "rancher/klipper-lb:v0.4.13"}]}
---
# This kube-vip serves only the control plane, which is no problem.
apiVersion: v1
kind: Pod
metadata: {namespace: kube-system, name: kube-vip-node1}
spec: {containers: [{name: kube-vip, image: "ghcr.io/kube-vip/kube-vip:v1.0.0", env: [{name: svc_enable, value: "false"}]}]}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {namespace: kube-node-lease, name: node2, managedFields: [{manager: kubelet, operation: Update, fieldsType: FieldsV1, fieldsV1: {}, apiVersion: coordination.k8s.io/v1, time: "2026-07-20T09:59:55Z"}]}
spec: {renewTime: "2026-07-20T10:01:30.000000Z"}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node3}
status:
  node:
    unforwarded: [{address: 192.168.10.200, message: "net.ipv4.conf.eth0.forwarding is 0: packets for 192.168.10.200 are not forwarded to pods. Set net.ipv4.ip_forward to 1"}]
  conditions:
  - {type: nodeMisconfigured, status: "True", reason: NodeMisconfigured, message: "net.ipv4.conf.eth0.forwarding is 0: packets for 192.168.10.200 are not forwarded to pods. Set net.ipv4.ip_forward to 1", lastTransitionTime: "2026-07-20T09:50:00Z"}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: metallb-system, name: webhook-1, deletionTimestamp: now}
