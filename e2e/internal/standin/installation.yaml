# An installation of MetalLB with its usual names, roles and settings. Only the readiness probes are more frequent, for a short test.
apiVersion: v1
kind: Namespace
metadata:
  name: metallb-system
  labels:
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: controller, namespace: metallb-system, labels: {app: metallb}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: speaker, namespace: metallb-system, labels: {app: metallb}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "metallb-system:controller", labels: {app: metallb}}
rules:
- {apiGroups: [""], resources: [services, namespaces], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [nodes], verbs: [list]}
- {apiGroups: [""], resources: [services/status], verbs: [update]}
- {apiGroups: [""], resources: [events], verbs: [create, patch]}
- {apiGroups: [admissionregistration.k8s.io], resources: [validatingwebhookconfigurations], resourceNames: [metallb-webhook-configuration], verbs: [create, delete, get, list, patch, update, watch]}
- {apiGroups: [admissionregistration.k8s.io], resources: [validatingwebhookconfigurations], verbs: [list, watch]}
- {apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], resourceNames: [bgppeers.metallb.io], verbs: [create, delete, get, list, patch, update, watch]}
- {apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [list, watch]}
- {apiGroups: [metallb.io], resources: [configurationstates], verbs: ["*"]}
- {apiGroups: [metallb.io], resources: [configurationstates/status], verbs: [get, patch, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "metallb-system:speaker", labels: {app: metallb}}
rules:
- {apiGroups: [""], resources: [services, endpoints, nodes, namespaces], verbs: [get, list, watch]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [events], verbs: [create, patch]}
- {apiGroups: [metallb.io], resources: [servicel2statuses, servicel2statuses/status, configurationstates, configurationstates/status], verbs: ["*"]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: controller, namespace: metallb-system, labels: {app: metallb}}
rules:
- {apiGroups: [""], resources: [secrets], verbs: [create, delete, get, list, patch, update, watch]}
- {apiGroups: [apps], resources: [deployments], resourceNames: [controller], verbs: [get]}
- {apiGroups: [metallb.io], resources: [ipaddresspools, bgppeers, bgpadvertisements, l2advertisements, communities, bfdprofiles], verbs: [get, list, watch]}
- {apiGroups: [metallb.io], resources: [ipaddresspools/status], verbs: [update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: pod-lister, namespace: metallb-system, labels: {app: metallb}}
rules:
- {apiGroups: [""], resources: [pods], verbs: [get, list]}
- {apiGroups: [""], resources: [secrets, configmaps], verbs: [get, list, watch]}
- {apiGroups: [metallb.io], resources: [ipaddresspools, bgppeers, bgpadvertisements, l2advertisements, communities, bfdprofiles], verbs: [get, list, watch]}
- {apiGroups: [metallb.io], resources: [servicebgpstatuses, servicebgpstatuses/status], verbs: ["*"]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "metallb-system:controller", labels: {app: metallb}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "metallb-system:controller"}
subjects: [{kind: ServiceAccount, name: controller, namespace: metallb-system}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "metallb-system:speaker", labels: {app: metallb}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "metallb-system:speaker"}
subjects: [{kind: ServiceAccount, name: speaker, namespace: metallb-system}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: controller, namespace: metallb-system, labels: {app: metallb}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: controller}
subjects: [{kind: ServiceAccount, name: controller, namespace: metallb-system}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: pod-lister, namespace: metallb-system, labels: {app: metallb}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: pod-lister}
subjects:
- {kind: ServiceAccount, name: controller, namespace: metallb-system}
- {kind: ServiceAccount, name: speaker, namespace: metallb-system}
---
# A key for gossip encryption that was created manually. It is longer than the part that is used.
apiVersion: v1
kind: Secret
metadata: {name: memberlist, namespace: metallb-system}
stringData: {secretkey: "bWFkZSBieSBoYW5kLCBhbmQgbG9uZ2VyIHRoYW4gd2hhdCB0aGUgcmluZyB0YWtlcyBvZiBpdA=="}
---
apiVersion: v1
kind: Secret
metadata: {name: metallb-webhook-cert, namespace: metallb-system, labels: {app: metallb}}
---
apiVersion: v1
kind: Service
metadata: {name: metallb-webhook-service, namespace: metallb-system, labels: {app: metallb}}
spec:
  selector: {component: controller}
  ports: [{port: 443, targetPort: 9443}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: metallb-excludel2, namespace: metallb-system}
data:
  excludel2.yaml: |
    announcedInterfacesToExclude: ["^docker.*", "^cbr.*", "^dummy.*", "^virbr.*", "^lxcbr.*", "^veth.*", "^lo$", "^cali.*", "^tunl.*", "^flannel.*", "^kube-ipvs.*", "^cni.*", "^nodelocaldns.*", "^lxc.*"]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: controller, namespace: metallb-system, labels: {app: metallb, component: controller}}
spec:
  revisionHistoryLimit: 3
  selector: {matchLabels: {app: metallb, component: controller}}
  template:
    metadata: {labels: {app: metallb, component: controller}}
    spec:
      serviceAccountName: controller
      terminationGracePeriodSeconds: 0
      nodeSelector: {kubernetes.io/os: linux}
      securityContext: {runAsNonRoot: true, runAsUser: 65534, fsGroup: 65534}
      containers:
      - name: controller
        image: quay.io/metallb/controller:v0.16.2
        args: [--port=9120, --log-level=info, --webhook-mode=enabled, --tls-min-version=VersionTLS12]
        env:
        - {name: METALLB_ML_SECRET_NAME, value: memberlist}
        - {name: METALLB_DEPLOYMENT, value: controller}
        - {name: METALLB_BGP_TYPE, value: frr-k8s}
        - {name: METALLB_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        ports:
        - {name: metricshttps, containerPort: 9120}
        - {name: webhook-server, containerPort: 9443}
        livenessProbe: {httpGet: {path: /healthz, port: 17472}, initialDelaySeconds: 10, periodSeconds: 10, timeoutSeconds: 1, failureThreshold: 3}
        readinessProbe: {httpGet: {path: /readyz, port: 17472}, periodSeconds: 1, timeoutSeconds: 1, failureThreshold: 3}
        securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: speaker, namespace: metallb-system, labels: {app: metallb, component: speaker}}
spec:
  selector: {matchLabels: {app: metallb, component: speaker}}
  template:
    metadata: {labels: {app: metallb, component: speaker}}
    spec:
      serviceAccountName: speaker
      hostNetwork: true
      terminationGracePeriodSeconds: 2
      nodeSelector: {kubernetes.io/os: linux}
      tolerations:
      - {key: node-role.kubernetes.io/master, effect: NoSchedule, operator: Exists}
      - {key: node-role.kubernetes.io/control-plane, effect: NoSchedule, operator: Exists}
      volumes:
      - {name: memberlist, secret: {secretName: memberlist, defaultMode: 420}}
      - {name: metallb-excludel2, configMap: {name: metallb-excludel2, defaultMode: 256}}
      containers:
      - name: speaker
        image: quay.io/metallb/speaker:v0.16.2
        args: [--port=9120, --log-level=info, --frrk8s-namespace=frr-k8s-system]
        env:
        - {name: METALLB_NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
        - {name: METALLB_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: METALLB_HOST, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
        - {name: METALLB_ML_BIND_ADDR, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        - {name: METALLB_ML_LABELS, value: "app=metallb,component=speaker"}
        - {name: METALLB_ML_SECRET_KEY_PATH, value: /etc/ml_secret_key}
        - {name: METALLB_BGP_TYPE, value: frr-k8s}
        - {name: FRR_LOGGING_LEVEL, value: info}
        ports:
        - {name: metricshttps, containerPort: 9120}
        - {name: memberlist-tcp, containerPort: 7946}
        - {name: memberlist-udp, containerPort: 7946, protocol: UDP}
        livenessProbe: {httpGet: {host: 127.0.0.1, path: /healthz, port: 17472}, initialDelaySeconds: 10, periodSeconds: 10, timeoutSeconds: 1, failureThreshold: 3}
        readinessProbe: {httpGet: {host: 127.0.0.1, path: /readyz, port: 17472}, periodSeconds: 1, timeoutSeconds: 1, failureThreshold: 3}
        securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL], add: [NET_RAW]}}
        volumeMounts:
        - {name: memberlist, mountPath: /etc/ml_secret_key}
        - {name: metallb-excludel2, mountPath: /etc/metallb, readOnly: true}
---
# The webhook configuration has failurePolicy Fail.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: metallb-webhook-configuration, labels: {app: metallb}}
webhooks:
- name: bgppeersvalidationwebhook.metallb.io
  admissionReviewVersions: [v1]
  clientConfig: {service: {name: metallb-webhook-service, namespace: metallb-system, path: /validate-metallb-io-v1beta2-bgppeer}}
  failurePolicy: Fail
  sideEffects: None
  rules: [{apiGroups: [metallb.io], apiVersions: [v1beta2], resources: [bgppeers], operations: [CREATE, UPDATE]}]
- name: bfdprofilevalidationwebhook.metallb.io
  admissionReviewVersions: [v1]
  clientConfig: {service: {name: metallb-webhook-service, namespace: metallb-system, path: /validate-metallb-io-v1beta1-bfdprofile}}
  failurePolicy: Fail
  sideEffects: None
  rules: [{apiGroups: [metallb.io], apiVersions: [v1beta1], resources: [bfdprofiles], operations: [CREATE, DELETE]}]
- name: bgpadvertisementvalidationwebhook.metallb.io
  admissionReviewVersions: [v1]
  clientConfig: {service: {name: metallb-webhook-service, namespace: metallb-system, path: /validate-metallb-io-v1beta1-bgpadvertisement}}
  failurePolicy: Fail
  sideEffects: None
  rules: [{apiGroups: [metallb.io], apiVersions: [v1beta1], resources: [bgpadvertisements], operations: [CREATE, UPDATE]}]
- name: communityvalidationwebhook.metallb.io
  admissionReviewVersions: [v1]
  clientConfig: {service: {name: metallb-webhook-service, namespace: metallb-system, path: /validate-metallb-io-v1beta1-community}}
  failurePolicy: Fail
  sideEffects: None
  rules: [{apiGroups: [metallb.io], apiVersions: [v1beta1], resources: [communities], operations: [CREATE, UPDATE]}]
- name: ipaddresspoolvalidationwebhook.metallb.io
  admissionReviewVersions: [v1]
  clientConfig: {service: {name: metallb-webhook-service, namespace: metallb-system, path: /validate-metallb-io-v1beta1-ipaddresspool}}
  failurePolicy: Fail
  sideEffects: None
  rules: [{apiGroups: [metallb.io], apiVersions: [v1beta1], resources: [ipaddresspools], operations: [CREATE, UPDATE]}]
- name: l2advertisementvalidationwebhook.metallb.io
  admissionReviewVersions: [v1]
  clientConfig: {service: {name: metallb-webhook-service, namespace: metallb-system, path: /validate-metallb-io-v1beta1-l2advertisement}}
  failurePolicy: Fail
  sideEffects: None
  rules: [{apiGroups: [metallb.io], apiVersions: [v1beta1], resources: [l2advertisements], operations: [CREATE, UPDATE]}]
