# Cluster-wide permissions of the speaker: read what announcements depend on, create events.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-system:speaker
rules:
  - apiGroups: [""]
    resources: [services, nodes, namespaces]
    verbs: [get, list, watch]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [get, list, watch]
  # Events are created in the namespace of the object that they refer to.
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  # To authenticate and authorize requests for /metrics.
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
  name: metallb-system:speaker
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metallb-system:speaker
subjects:
  - kind: ServiceAccount
    name: speaker
    namespace: metallb-system
---
# Permissions in its own namespace: find the other speakers, read the configuration, write status objects. The role has the
# name of MetalLB's role for the same purpose. It replaces that role, which permits listing all Secrets of the namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: pod-lister
  namespace: metallb-system
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list]
  - apiGroups: [metallb.io]
    resources: [ipaddresspools, communities, l2advertisements, bgpadvertisements, bgppeers, bfdprofiles]
    verbs: [get, list, watch]
  - apiGroups: [metallb.io]
    resources: [servicel2statuses, servicebgpstatuses, bgpsessionstates, configurationstates]
    verbs: [get, list, watch, create, patch, update, delete]
  - apiGroups: [metallb.io]
    resources: [servicel2statuses/status, servicebgpstatuses/status, bgpsessionstates/status, configurationstates/status]
    verbs: [get, patch, update]
  # This verb permits nothing. The policy in speaker-policy.yaml applies to everybody who has it.
  - apiGroups: [metallb.io]
    resources: [configurationstates, configurationstates/status]
    verbs: [own-node-only]
  # The Secret that the speaker mounts. It reads it again when another speaker uses a newer gossip key.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [memberlist]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: pod-lister
  namespace: metallb-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: pod-lister
subjects:
  - kind: ServiceAccount
    name: speaker
    namespace: metallb-system
---
# Permits the speakers to read the Secrets that BGPPeers name in passwordSecret, and no others. The controller writes the rules. This
# file has no key "rules", so that kubectl apply, Helm, Argo CD and Flux do not change them.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-bgp-passwords
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: metallb-bgp-passwords
  namespace: metallb-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metallb-bgp-passwords
subjects:
  - kind: ServiceAccount
    name: speaker
    namespace: metallb-system
