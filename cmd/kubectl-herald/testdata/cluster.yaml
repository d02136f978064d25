# Three nodes, one pool that is announced over layer 2, and the Service default/web.
apiVersion: v1
kind: Namespace
metadata: {name: default}
---
apiVersion: v1
kind: Node
metadata: {name: node1}
status: {conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: node2}
status: {conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: node3}
status: {conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: controller-1, labels: {app: metallb, component: controller}}
spec: {nodeName: node1, serviceAccountName: controller, containers: [{name: controller, image: "ghcr.io/herald-lb/controller:v0.2.0", args: [--port=9120]}]}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: controller-2, labels: {app: metallb, component: controller}}
spec: {nodeName: node2, serviceAccountName: controller, containers: [{name: controller, image: "ghcr.io/herald-lb/controller:v0.2.0", args: [--port=9120]}]}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: speaker-1, labels: {app: metallb, component: speaker}}
spec: {nodeName: node1, serviceAccountName: speaker, containers: [{name: speaker, image: "ghcr.io/herald-lb/speaker:v0.2.0"}]}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: speaker-2, labels: {app: metallb, component: speaker}}
spec: {nodeName: node2, serviceAccountName: speaker, containers: [{name: speaker, image: "ghcr.io/herald-lb/speaker:v0.2.0"}]}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: speaker-3, labels: {app: metallb, component: speaker}}
spec: {nodeName: node3, serviceAccountName: speaker, containers: [{name: speaker, image: "ghcr.io/herald-lb/speaker:v0.2.0"}]}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1, labels: {metallb.io/component-type: speaker, metallb.io/node-name: node1}}
status:
  node:
    version: 7
    secondChance: {state: working, hops: [{subnet: "192.168.10.0/24", nodes: [node2, node3]}, {subnet: "fd00:10::/64", nodes: [node2, node3]}]}
    links: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}, {interface: eth0, prefix: "fd00:10::/64"}]}
    signs: {proxy: works, apiServer: works, podNetwork: works}
  result: Valid
  conditions:
  - {type: configReconcilerValid, status: "True", reason: Reconciled, message: "", lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: connected, status: "True", reason: Connected, message: "eth0 192.168.10.0/24, eth0 fd00:10::/64", lastTransitionTime: "2026-07-20T09:00:00Z"}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2, labels: {metallb.io/component-type: speaker, metallb.io/node-name: node2}}
status:
  node:
    version: 7
    secondChance: {state: working, hops: [{subnet: "192.168.10.0/24", nodes: [node1, node3]}, {subnet: "fd00:10::/64", nodes: [node1, node3]}]}
    links: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}, {interface: eth0, prefix: "fd00:10::/64"}]}
    signs: {proxy: works, apiServer: works, podNetwork: works}
  result: Valid
  conditions:
  - {type: configReconcilerValid, status: "True", reason: Reconciled, message: "", lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: connected, status: "True", reason: Connected, message: "eth0 192.168.10.0/24, eth0 fd00:10::/64", lastTransitionTime: "2026-07-20T09:00:00Z"}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node3, labels: {metallb.io/component-type: speaker, metallb.io/node-name: node3}}
status:
  node:
    version: 7
    secondChance: {state: working, hops: [{subnet: "192.168.10.0/24", nodes: [node1, node2]}, {subnet: "fd00:10::/64", nodes: [node1, node2]}]}
    links: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}, {interface: eth0, prefix: "fd00:10::/64"}]}
    signs: {proxy: works, apiServer: works, podNetwork: works}
  result: Valid
  conditions:
  - {type: configReconcilerValid, status: "True", reason: Reconciled, message: "", lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: connected, status: "True", reason: Connected, message: "eth0 192.168.10.0/24, eth0 fd00:10::/64", lastTransitionTime: "2026-07-20T09:00:00Z"}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {namespace: metallb-system, name: lan}
spec: {addresses: [192.168.10.200-192.168.10.250]}
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {namespace: metallb-system, name: lan}
spec: {ipAddressPools: [lan]}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web, annotations: {metallb.io/ip-allocated-from-pool: lan}, creationTimestamp: "2026-07-20T09:00:00Z"}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.10], selector: {app: web}, ports: [{port: 80}]}
status:
  loadBalancer: {ingress: [{ip: 192.168.10.200}]}
  conditions:
  - {type: metallb.io/AddressAssigned, status: "True", reason: IPAllocated, message: '192.168.10.200 from pool "lan"', lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: metallb.io/Announced, status: "True", reason: Announced, message: "layer 2: node2", lastTransitionTime: "2026-07-20T09:00:01Z"}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: default, name: web-1, labels: {kubernetes.io/service-name: web}}
addressType: IPv4
ports: [{port: 80}]
endpoints:
- {addresses: [10.244.1.5], nodeName: node1}
- {addresses: [10.244.3.7], nodeName: node3}
---
apiVersion: metallb.io/v1beta1
kind: ServiceL2Status
metadata: {namespace: metallb-system, name: l2-web, labels: {metallb.io/node: node2, metallb.io/service-name: web, metallb.io/service-namespace: default}}
status: {node: node2, serviceName: web, serviceNamespace: default}
---
apiVersion: v1
kind: Event
metadata: {namespace: default, name: web.1}
involvedObject: {kind: Service, namespace: default, name: web}
type: Normal
reason: IPAllocated
message: 'Assigned IP ["192.168.10.200"]'
lastTimestamp: "2026-07-20T09:00:00Z"
---
apiVersion: v1
kind: Event
metadata: {namespace: default, name: web.2}
involvedObject: {kind: Service, namespace: default, name: web}
type: Normal
reason: nodeAssigned
message: 'announcing from node "node2" with protocol "layer2"'
lastTimestamp: "2026-07-20T09:00:01Z"
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {namespace: kube-node-lease, name: node1, managedFields: [{manager: kubelet, operation: Update, fieldsType: FieldsV1, fieldsV1: {}, apiVersion: coordination.k8s.io/v1, time: "2026-07-20T09:59:55Z"}]}
spec: {renewTime: "2026-07-20T09:59:55.300000Z"}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: metallb-webhook-configuration}
webhooks: [{name: ipaddresspoolvalidationwebhook.metallb.io, admissionReviewVersions: [v1], sideEffects: None, clientConfig: {caBundle: Y2E=}}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: metallb-system, name: webhook-1, labels: {kubernetes.io/service-name: metallb-webhook-service}}
addressType: IPv4
ports: [{port: 80}]
endpoints: [{addresses: [10.244.1.9], nodeName: node1}]
