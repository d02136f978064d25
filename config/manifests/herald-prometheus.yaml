apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app: metallb
  name: prometheus
  namespace: metallb-system
rules:
- apiGroups:
  - ""
  resources:
  - pods
  - services
  - endpoints
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - discovery.k8s.io
  resources:
  - endpointslices
  verbs:
  - get
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app: metallb
  name: prometheus
  namespace: metallb-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: prometheus
subjects:
- kind: ServiceAccount
  name: prometheus-k8s
  namespace: monitoring
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app: metallb
  name: metallb-system:prometheus
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metallb-system:metrics-reader
subjects:
- kind: ServiceAccount
  name: prometheus-k8s
  namespace: monitoring
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app: metallb
    component: controller
  name: controller-monitor-service
  namespace: metallb-system
spec:
  clusterIP: None
  ports:
  - name: metricshttps
    port: 9120
    targetPort: metricshttps
  selector:
    app: metallb
    component: controller
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app: metallb
    component: speaker
  name: speaker-monitor-service
  namespace: metallb-system
spec:
  clusterIP: None
  ports:
  - name: metricshttps
    port: 9120
    targetPort: metricshttps
  selector:
    app: metallb
    component: speaker
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  labels:
    app: metallb
  name: metallb
  namespace: metallb-system
spec:
  groups:
  - name: metallb.rules
    rules:
    - alert: MetalLBStaleConfig
      annotations:
        description: '{{ $labels.pod }} reports an invalid object and uses its last
          valid version. Find the object with: kubectl get configurationstates.metallb.io
          -A'
        summary: Part of the configuration is invalid
      expr: metallb_k8s_client_config_stale_bool == 1
      for: 1m
      labels:
        severity: warning
    - alert: MetalLBConfigNotLoaded
      annotations:
        description: '{{ $labels.pod }} has not loaded its configuration since it
          started. See its log.'
        summary: The configuration is not loaded
      expr: metallb_k8s_client_config_loaded_bool == 0
      for: 1m
      labels:
        severity: warning
    - alert: MetalLBContestedStatus
      annotations:
        description: 'Another program keeps changing {{ $value }} objects of kind
          {{ $labels.kind }}. Find it with: kubectl get events -A --field-selector
          reason=statusContested'
        summary: Another program keeps changing what Herald writes
      expr: sum by (kind) (metallb_k8s_client_contested_objects) > 0
      for: 10m
      labels:
        severity: warning
    - alert: MetalLBAddressConflict
      annotations:
        description: 'The machine with the MAC address {{ $labels.mac }} uses {{ $labels.ip
          }}. Find the Service with: kubectl herald why {{ $labels.ip }}'
        summary: Another machine uses the address of a Service
      expr: max by (ip, mac) (metallb_layer2_address_conflict) == 1
      labels:
        severity: critical
    - alert: MetalLBAddressPoolExhausted
      annotations:
        description: All {{ $labels.family }} addresses of pool {{ $labels.pool }}
          are in use.
        summary: An address pool is exhausted
      expr: |-
        label_replace(
          max without (instance, pod) (metallb_allocator_ipv4_addresses_in_use_total)
          / max without (instance, pod) (metallb_allocator_ipv4_addresses_total > 0)
          * 100 >= 100,
          "family", "IPv4", "", ""
        )
        or
        label_replace(
          max without (instance, pod) (metallb_allocator_ipv6_addresses_in_use_total)
          / max without (instance, pod) (metallb_allocator_ipv6_addresses_total > 0)
          * 100 >= 100,
          "family", "IPv6", "", ""
        )
      for: 1m
      labels:
        severity: critical
    - alert: MetalLBAddressPoolUsage75Percent
      annotations:
        description: '{{ $value | humanize }} % of the {{ $labels.family }} addresses
          of pool {{ $labels.pool }} are in use.'
        summary: An address pool is more than 75 % full
      expr: |-
        label_replace(
          max without (instance, pod) (metallb_allocator_ipv4_addresses_in_use_total)
          / max without (instance, pod) (metallb_allocator_ipv4_addresses_total > 0)
          * 100 > 75,
          "family", "IPv4", "", ""
        )
        or
        label_replace(
          max without (instance, pod) (metallb_allocator_ipv6_addresses_in_use_total)
          / max without (instance, pod) (metallb_allocator_ipv6_addresses_total > 0)
          * 100 > 75,
          "family", "IPv6", "", ""
        )
      labels:
        severity: warning
    - alert: MetalLBAddressPoolUsage85Percent
      annotations:
        description: '{{ $value | humanize }} % of the {{ $labels.family }} addresses
          of pool {{ $labels.pool }} are in use.'
        summary: An address pool is more than 85 % full
      expr: |-
        label_replace(
          max without (instance, pod) (metallb_allocator_ipv4_addresses_in_use_total)
          / max without (instance, pod) (metallb_allocator_ipv4_addresses_total > 0)
          * 100 > 85,
          "family", "IPv4", "", ""
        )
        or
        label_replace(
          max without (instance, pod) (metallb_allocator_ipv6_addresses_in_use_total)
          / max without (instance, pod) (metallb_allocator_ipv6_addresses_total > 0)
          * 100 > 85,
          "family", "IPv6", "", ""
        )
      labels:
        severity: warning
    - alert: MetalLBAddressPoolUsage95Percent
      annotations:
        description: '{{ $value | humanize }} % of the {{ $labels.family }} addresses
          of pool {{ $labels.pool }} are in use.'
        summary: An address pool is more than 95 % full
      expr: |-
        label_replace(
          max without (instance, pod) (metallb_allocator_ipv4_addresses_in_use_total)
          / max without (instance, pod) (metallb_allocator_ipv4_addresses_total > 0)
          * 100 > 95,
          "family", "IPv4", "", ""
        )
        or
        label_replace(
          max without (instance, pod) (metallb_allocator_ipv6_addresses_in_use_total)
          / max without (instance, pod) (metallb_allocator_ipv6_addresses_total > 0)
          * 100 > 95,
          "family", "IPv6", "", ""
        )
      labels:
        severity: critical
    - alert: MetalLBSpeakersUnreachable
      annotations:
        description: 'Gossip with the speaker on {{ $labels.member }} fails on port
          {{ $labels.port }} ({{ $labels.reason }}), as seen by {{ $value }} of the
          others. Several nodes may answer for the same address. See: kubectl get
          configurationstates.metallb.io -A'
        summary: Speakers cannot reach each other
      expr: sum by (member, port, reason) (metallb_speaker_members_unreachable) >
        0
      for: 1m
      labels:
        severity: critical
    - alert: MetalLBNodeFaulty
      annotations:
        description: 'Nodes with the fault {{ $labels.reason }}: {{ $value }}. See:
          kubectl herald status'
        summary: A node may not deliver the traffic of Services
      expr: max by (reason) (metallb_controller_faulty_nodes) > 0
      for: 2m
      labels:
        severity: warning
    - alert: MetalLBBGPSessionDown
      annotations:
        description: '{{ $labels.pod }} has no BGP session with {{ $labels.peer }}.
          Find the reason with: kubectl get bgpsessionstates.metallb.io -A'
        summary: A BGP session is down
      expr: metallb_bgp_session_up == 0
      for: 1m
      labels:
        severity: critical
    - alert: MetalLBAPIServerAddressUnsafe
      annotations:
        description: '{{ $labels.ip }} has no owner, or several machines answer for
          it. See: kubectl herald doctor'
        summary: The address of the API server does not have exactly one owner
      expr: sum by (ip) (metallb_api_server_address_owner) != 1 or max by (ip) (metallb_api_server_address_conflicts)
        > 0
      for: 1m
      labels:
        severity: critical
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  labels:
    app: metallb
    component: controller
  name: controller
  namespace: metallb-system
spec:
  endpoints:
  - bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
    honorLabels: true
    port: metricshttps
    scheme: https
    tlsConfig:
      insecureSkipVerify: true
  jobLabel: app
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      app: metallb
      component: controller
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  labels:
    app: metallb
    component: speaker
  name: speaker
  namespace: metallb-system
spec:
  endpoints:
  - bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
    honorLabels: true
    port: metricshttps
    scheme: https
    tlsConfig:
      insecureSkipVerify: true
  jobLabel: app
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      app: metallb
      component: speaker
