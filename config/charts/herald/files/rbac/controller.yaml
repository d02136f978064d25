# Cluster-wide permissions of the controller: read what address assignment depends on, write the status of Services.
# The policy in controller-policy.yaml confines the writes that these roles permit.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-system:controller
rules:
  - apiGroups: [""]
    resources: [services, namespaces, nodes]
    verbs: [get, list, watch]
  # The verb own-fields-only permits nothing. The policy applies to everybody who has it.
  - apiGroups: [""]
    resources: [services/status]
    verbs: [patch, update, own-fields-only]
  # If no node announces a Service, the controller checks whether it has endpoints and reports that on the Service.
  # The endpoints of the Service "kubernetes" are the addresses of the API server, which no Service may get.
  # The controller watches endpoints only if a Service has the addresses of nodes.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list, watch]
  # To warn about a pool that overlaps the cluster IPs.
  - apiGroups: [networking.k8s.io]
    resources: [servicecidrs]
    verbs: [list]
  # Events are created in the namespace of the object that they refer to.
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  # The controller keeps the CA certificate of its webhook in these objects.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingwebhookconfigurations]
    resourceNames: [metallb-webhook-configuration]
    verbs: [get, watch, patch]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [bgppeers.metallb.io]
    verbs: [get, watch, patch]
  # To authenticate and authorize requests for /metrics, and to name objects in warnings only to users who may read them.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  # "kubectl herald report" reads the metrics of a pod with a token of its service account.
  - nonResourceURLs: [/metrics]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-system:controller
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metallb-system:controller
subjects:
  - kind: ServiceAccount
    name: controller
    namespace: metallb-system
---
# Permissions in its own namespace: read the configuration and write its status, elect a leader, and manage the Secrets
# for gossip encryption and for the webhook certificate.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: controller
  namespace: metallb-system
rules:
  - apiGroups: [metallb.io]
    resources: [ipaddresspools, communities, l2advertisements, bgpadvertisements, bgppeers, bfdprofiles]
    verbs: [get, list, watch]
  - apiGroups: [metallb.io]
    resources: [ipaddresspools/status, communities/status, l2advertisements/status, bgpadvertisements/status, bgppeers/status, bfdprofiles/status]
    verbs: [patch, update]
  # While there is no IPAddressPool, the controller reports the configuration of MetalLB 0.13 and older, which it cannot use.
  - apiGroups: [metallb.io]
    resources: [addresspools]
    verbs: [list]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [config]
    verbs: [get]
  # To show on each Service which nodes announce it.
  - apiGroups: [metallb.io]
    resources: [servicel2statuses, servicebgpstatuses]
    verbs: [list, watch]
  # To show on each BGPPeer the state of its sessions on all nodes.
  - apiGroups: [metallb.io]
    resources: [bgpsessionstates]
    verbs: [list, watch]
  - apiGroups: [metallb.io]
    resources: [configurationstates]
    verbs: [get, list, watch, create, patch, update]
  # A new leader makes its pod the owner of this object. With the admission plugin
  # OwnerReferencesPermissionEnforcement, as in OpenShift, only those who may delete it can do that.
  - apiGroups: [metallb.io]
    resources: [configurationstates]
    resourceNames: [controller]
    verbs: [delete]
  - apiGroups: [metallb.io]
    resources: [configurationstates/status]
    verbs: [get, patch, update]
  # RBAC cannot restrict create to a name, because the name is not known when the request is authorized:
  # https://kubernetes.io/docs/reference/access-authn-authz/rbac/#referring-to-resources
  # The policy lets the controller create only the Secrets that the next two rules name.
  # The controller reads only the two Secrets below. It may read all, because it permits the speakers to read some, and Kubernetes lets it grant only
  # permissions that it has. The verb "escalate" for their Role would be worse: whoever takes over the controller could then give the
  # speakers every permission in this namespace.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create, get, watch]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [memberlist]
    verbs: [patch]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [metallb-webhook-cert]
    verbs: [update]
  # To permit the speakers to read the Secrets that BGPPeers name.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles]
    resourceNames: [metallb-bgp-passwords]
    verbs: [get, watch, patch]
  # The leader holds this Lease.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [metallb-controller]
    verbs: [get, list, watch, update]
  # The pod becomes the owner of the ConfigurationState. The pods show whether a MetalLB controller, which does not use
  # the Lease, is still running.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: controller
  namespace: metallb-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: controller
subjects:
  - kind: ServiceAccount
    name: controller
    namespace: metallb-system
