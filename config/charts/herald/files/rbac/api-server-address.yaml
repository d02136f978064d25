# Lets the controller see the pods of "kubectl herald api-server-manifest". It gives their address to no Service.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-system:api-server-address
  namespace: kube-system
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: metallb-system:api-server-address
  namespace: kube-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metallb-system:api-server-address
subjects:
  - kind: ServiceAccount
    name: controller
    namespace: metallb-system
