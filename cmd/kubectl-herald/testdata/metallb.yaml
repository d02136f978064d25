# MetalLB writes no conditions, and does not have BGPSessionStates. The Service shop has no endpoint.
# missing: BGPSessionState
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: controller-1}
spec: {containers: [{name: controller, image: "quay.io/metallb/controller:v0.16.2"}]}
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: controller-2, deletionTimestamp: now}
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: speaker-1}
spec: {containers: [{name: frr, image: "quay.io/frrouting/frr:10.4.1"}, {name: speaker, image: "quay.io/metallb/speaker:v0.16.2"}]}
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: speaker-2}
spec: {containers: [{name: speaker, image: "quay.io/metallb/speaker:v0.16.2"}]}
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: speaker-3}
spec: {containers: [{name: speaker, image: "quay.io/metallb/speaker:v0.16.2"}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web}
status: {conditions: null}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: shop, annotations: {metallb.io/ip-allocated-from-pool: lan}}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.40], ports: [{port: 80}]}
status: {loadBalancer: {ingress: [{ip: 192.168.10.201}]}}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status: {node: null, conditions: [{type: configReconcilerValid, status: "True", reason: Reconciled, message: "", lastTransitionTime: "2026-07-20T09:00:00Z"}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status: {node: null, conditions: [{type: configReconcilerValid, status: "True", reason: Reconciled, message: "", lastTransitionTime: "2026-07-20T09:00:00Z"}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node3}
status: {node: null, conditions: [{type: configReconcilerValid, status: "True", reason: Reconciled, message: "", lastTransitionTime: "2026-07-20T09:00:00Z"}]}
