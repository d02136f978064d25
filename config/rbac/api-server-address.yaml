# Lets the controller see the pods of "kubectl herald api-server-manifest". It gives their address to no Service. These pods are in
# kube-system, but a Role there would not do: a kustomization with "namespace:" moves every Role and RoleBinding.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-system:api-server-address
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-system:api-server-address
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metallb-system:api-server-address
subjects:
  - kind: ServiceAccount
    name: controller
    namespace: metallb-system
