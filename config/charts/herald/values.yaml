# The values have the same names as in MetalLB's chart, so you can use your values.yaml from MetalLB. Values for MetalLB's FRR modes
# (frrk8s, frr-k8s, speaker.frr, speaker.reloader, speaker.frrMetrics, speaker.initContainers) are accepted and have no effect,
# because the speaker itself implements BGP and BFD. After the installation, Helm lists the values without an effect that you have set.
# Helm refuses a misspelled name. It refuses other unknown names in a new installation, and lists them after an upgrade.
#
# An empty value means the default. The exceptions are "resources", "securityContext", "rollingUpdate", "tlsConfig" and the
# "labels" of alerts: for these values, null removes the default.

# IPAddressPools by name. Each has a "spec", which is passed through, and may have "labels" and "annotations". Null removes an entry.
# For example: {lan: {spec: {addresses: [192.168.1.240-192.168.1.250], answerPing: true}}}. "kubectl herald init" finds a range.
# Jobs write these objects and those of the next five values. "helm uninstall" keeps them.
# In a HelmChart of k3s or RKE2, set failurePolicy: abort. By default, an invalid value makes them uninstall Herald and install it again.
ipAddressPools: {}
# L2Advertisements by name. {all: {}} announces all pools.
l2Advertisements: {}
# BGPAdvertisements by name.
bgpAdvertisements: {}
# BGPPeers by name.
bgpPeers: {}
# BFDProfiles by name.
bfdProfiles: {}
# Communities by name.
communities: {}

imagePullSecrets: []
# Value of the label app.kubernetes.io/name; the default is "metallb". The selectors of the workloads contain this label and
# are immutable. With the default, "helm upgrade" can replace a release of MetalLB's chart, node by node.
nameOverride: ""
# Full name: the prefix of object names. The default is the release name, plus "-metallb" if the release name contains neither "metallb" nor "herald".
fullnameOverride: ""

# Handle only Services with this spec.loadBalancerClass. By default, Herald handles only Services without a class.
loadBalancerClass: ""

rbac:
  # Create roles and role bindings. For service accounts, see controller.serviceAccount and speaker.serviceAccount.
  # The ValidatingAdmissionPolicies do not depend on this value.
  create: true

# TLS settings of the HTTPS servers for metrics.
tls:
  # Comma-separated names from Go's crypto/tls package. They apply only to TLS 1.2; TLS 1.3 has fixed cipher suites.
  cipherSuites: ""
  # Comma-separated numbers from the IANA registry "TLS Supported Groups".
  curvePreferences: ""
  # VersionTLS12 or VersionTLS13 (default).
  minVersion: ""
  # Secrets of type kubernetes.io/tls. By default, each process creates a self-signed certificate when it starts.
  controllerMetricsTLSSecret: ""
  speakerMetricsTLSSecret: ""

prometheus:
  # Add the annotations prometheus.io/scrape, /scheme and /port to the pods, and to the Services for ServiceMonitors.
  scrapeAnnotations: false
  # HTTPS port for metrics; clients need permission to get /metrics. 0 disables metrics.
  metricsPort: 9120
  # Permit the Prometheus service account to find the pods of this namespace and to read their metrics.
  rbacPrometheus: true
  serviceAccount: ""
  namespace: ""

  # Enable podMonitor or serviceMonitor, not both. They require the Prometheus operator (https://prometheus-operator.dev).
  podMonitor:
    enabled: false
    additionalLabels: {}
    annotations: {}
    jobLabel: app.kubernetes.io/name
    interval: ""
    tlsConfig:
      insecureSkipVerify: true
    metricRelabelings: []
    relabelings: []
  serviceMonitor:
    enabled: false
    speaker:
      additionalLabels: {}
      annotations: {}
      # Self-signed certificates cannot be verified. If you have set tls.*MetricsTLSSecret, set the CA here.
      tlsConfig:
        insecureSkipVerify: true
    controller:
      additionalLabels: {}
      annotations: {}
      tlsConfig:
        insecureSkipVerify: true
    jobLabel: app.kubernetes.io/name
    interval: ""
    metricRelabelings: []
    relabelings: []

  prometheusRule:
    enabled: false
    additionalLabels: {}
    annotations: {}
    # Fires when a configuration object is invalid and Herald uses its last valid version.
    staleConfig:
      enabled: true
      labels:
        severity: warning
    configNotLoaded:
      enabled: true
      labels:
        severity: warning
    # Fires when another program keeps changing what Herald writes, for example the status of Services.
    contestedStatus:
      enabled: true
      labels:
        severity: warning
    # Fires when another machine uses the address of a Service.
    addressConflict:
      enabled: true
      labels:
        severity: critical
    addressPoolExhausted:
      enabled: true
      # Regular expression for the names of pools that this alert ignores.
      excludePools: ""
      labels:
        severity: critical
    addressPoolUsage:
      enabled: true
      excludePools: ""
      thresholds:
        - percent: 75
          labels:
            severity: warning
        - percent: 85
          labels:
            severity: warning
        - percent: 95
          labels:
            severity: critical
    speakersUnreachable:
      enabled: true
      labels:
        severity: critical
    nodeFaulty:
      enabled: true
      labels:
        severity: warning
    bgpSessionDown:
      enabled: true
      labels:
        severity: critical
    apiServerAddress:
      enabled: true
      labels:
        severity: critical
    # Additional rules. They are added to the rule group of the alerts above.
    extraAlerts: []

  # A ConfigMap with a Grafana dashboard. The Grafana sidecar finds the ConfigMap by the label below.
  grafanaDashboard:
    enabled: false
    labels:
      grafana_dashboard: "1"

# The controller assigns addresses to Services.
controller:
  enabled: true
  # One replica leads and assigns addresses; the others are on standby. All of them serve the admission webhook.
  replicas: 2
  # Leader election. Another replica takes over when the leader has not renewed its Lease for the lease duration.
  leaderElection:
    # Whole seconds; must be more than renewDeadline. While the API server is slow, the leader increases the duration
    # automatically.
    leaseDuration: 3s
    # A leader that cannot renew its Lease for this time stops writing.
    renewDeadline: 2500ms
    # Pause between two renewals. While the leader has nothing to do, this pause and the lease are 2 s longer.
    retryPeriod: 450ms
  # all, debug, info, warn, error or none.
  logLevel: info
  command: ""
  # Flags for which the chart has no value, such as --pprof-bind-address=127.0.0.1:6060.
  extraArgs: []
  # Additional environment variables, as in the specification of a container.
  extraEnv: []
  # enabled, disabled or onlywebhook. With "disabled", nobody can read BGPPeers in their old version v1beta1.
  webhookMode: enabled
  # Serve Herald's status page at the path /herald/ on prometheus.metricsPort, and permit the controller to read the events that the page shows.
  # Clients need permission to get /herald/*.
  statusPage: false
  # Mark the pods behind LoadBalancer Services as not ready as soon as the speakers lose their node. Kubernetes needs about 50 s for that.
  # The controller gets a ClusterRole for the status of pods and for EndpointSlices. ValidatingAdmissionPolicies confine it to their readiness.
  removeDeadPods: true
  # With removeDeadPods, also mark the pods of Services that an Ingress, HTTPRoute or GRPCRoute names, or that have the annotation
  # metallb.io/remove-dead-pods: "true". The controller may then list these routes.
  removeDeadBackends: true
  # Keep the address of "kubectl herald api-server-manifest" from Services. The controller gets a ClusterRole to watch pods for that.
  # While it may not watch the pods in kube-system, it assigns no new addresses.
  protectAPIServerAddress: true
  image:
    repository: ghcr.io/herald-lb/controller
    # The default is the appVersion of the chart. A version of MetalLB is ignored with the default repository, and refused with your own.
    tag: ""
    pullPolicy: IfNotPresent
  # Number of old Deployment revisions that Kubernetes keeps for a rollback.
  revisionHistoryLimit: 3
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 0
      maxUnavailable: 1
  # Limits how many replicas are evicted at the same time when nodes are drained. Applies only with more than one replica.
  # The budget blocks the drain of the last node that can run a controller.
  podDisruptionBudget:
    enabled: false
    maxUnavailable: 1
  serviceAccount:
    create: true
    # The default is the full name (see fullnameOverride) plus "-controller".
    name: ""
    annotations: {}
  # Security context of the pod.
  securityContext:
    runAsNonRoot: true
    runAsUser: 65534
    runAsGroup: 65534
    fsGroup: 65534
    seccompProfile:
      type: RuntimeDefault
  # There is no CPU limit, because throttling would delay the assignment of addresses.
  resources:
    requests:
      cpu: 10m
      memory: 64Mi
  nodeSelector: {}
  tolerations: []
  priorityClassName: system-cluster-critical
  runtimeClassName: ""
  # By default, the replicas run on different nodes if possible.
  affinity: {}
  # A constraint without a labelSelector applies to the pods of the controller.
  topologySpreadConstraints: []
  podAnnotations: {}
  labels: {}
  # Both probes share one port. To change the port, set it for one probe, or set the same value for both.
  livenessProbe:
    enabled: true
    port: 17472
    failureThreshold: 3
    initialDelaySeconds: 0
    periodSeconds: 10
    successThreshold: 1
    timeoutSeconds: 1
  readinessProbe:
    enabled: true
    port: 17472
    failureThreshold: 2
    initialDelaySeconds: 0
    periodSeconds: 10
    successThreshold: 1
    timeoutSeconds: 1
  extraContainers: []

# The speaker runs on each node and announces addresses.
speaker:
  enabled: true
  logLevel: info
  command: ""
  extraArgs: []
  extraEnv: []
  # Run on control-plane nodes as well, and on nodes with the taint CriticalAddonsOnly.
  tolerateMaster: true
  # Gossip between the speakers. With gossip, they notice a dead node within 2 seconds, and usually much sooner.
  # Without it, layer 2 has no failover: the addresses of a failed node move only when its Node object is deleted.
  memberlist:
    enabled: true
    mlBindPort: 7946
    # The default is the address of the pod.
    mlBindAddrOverride: ""
    mlSecretKeyPath: /etc/ml_secret_key
  # Do not announce over layer 2 on the interfaces of container runtimes and pod networks: see the ConfigMap metallb-excludel2.
  excludeInterfaces:
    enabled: true
  # Announce addresses also from nodes with the label node.kubernetes.io/exclude-from-external-load-balancers.
  ignoreExcludeLB: false
  # Allow BGPPeers with passive: true. The speakers then have the capability NET_BIND_SERVICE, to listen on TCP port 179.
  allowPassivePeers: false
  # Use slower gossip timings, for nodes in distant locations.
  wanConfig: false
  # Seconds between repeated ARP and NDP announcements of each address. Empty or 0 means 60.
  gratuitousARPInterval: null
  # How long the other nodes wait for a silent node before they take its addresses, from 0s to 30s. Empty or "auto" means 1s on virtual
  # machines, on Wi-Fi and in tunnels, and 250ms on other nodes. The Node annotation metallb.io/pause-tolerance takes precedence.
  pauseTolerance: ""
  # The most unrequested ARP and NDP frames that a speaker sends on an interface in any second, for switches with ARP inspection: at least 4.
  # A failover and many new Services then take longer. With 0, these have no limit, and everything else stays within 10.
  frameLimit: 0
  # Nodes pass the TCP segments of unknown connections to each other, so that open connections survive
  # a move of their address or route. This needs the filter.
  secondChance:
    enabled: true
    # Pass them in a VXLAN tunnel on UDP port 7948. The nodes then need no common subnet, as in racks,
    # and the network sees no foreign source address.
    tunnel: false
    # How long the open connections through a silent node wait for it, from the start of its silence,
    # up to 1m. Empty means 5s.
    wait: ""
  # The second container of the pod. It keeps clients away from the pods of a dead node, and applies
  # the second chance. It has the capabilities NET_ADMIN and NET_RAW, and uses the speaker's image.
  filter:
    enabled: true
    # How long open connections to the pods of a dead node wait before they are reset, up to 5m. The
    # pause tolerance is added. Empty means 10s, and 0 turns the resets off.
    resetDelay: ""
    # Empty means the speaker's requests and limits, but a request of 16Mi if the speaker has no
    # memory limit. The filter needs about 8 MB, and hardly any CPU time.
    resources: {}
  image:
    repository: ghcr.io/herald-lb/speaker
    tag: ""
    pullPolicy: IfNotPresent
  revisionHistoryLimit: 3
  # Update one node at a time, so that the other nodes can take over its addresses.
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 1
  serviceAccount:
    create: true
    name: ""
    annotations: {}
  securityContext:
    seccompProfile:
      type: RuntimeDefault
  # The Secret with the key for gossip encryption. The controller creates the Secret. The default is the full name plus "-memberlist".
  secretName: ""
  resources:
    requests:
      cpu: 10m
      memory: 64Mi
  nodeSelector: {}
  tolerations: []
  # Without a high priority, another pod may preempt a speaker. The node then announces nothing.
  priorityClassName: system-node-critical
  runtimeClassName: ""
  affinity: {}
  podAnnotations: {}
  labels: {}
  livenessProbe:
    enabled: true
    port: 17472
    failureThreshold: 3
    initialDelaySeconds: 0
    periodSeconds: 10
    successThreshold: 1
    timeoutSeconds: 1
  readinessProbe:
    enabled: true
    port: 17472
    failureThreshold: 2
    initialDelaySeconds: 0
    periodSeconds: 10
    successThreshold: 1
    timeoutSeconds: 1
  # A limit for the start. Without it, a startup probe asks every second until the speaker is ready, and has no limit.
  startupProbe:
    enabled: false
    failureThreshold: 30
    periodSeconds: 5
  extraContainers: []

crds:
  # Install and upgrade the CRDs. "helm uninstall" keeps the CRDs and their objects.
  # With false, apply config/crd yourself.
  enabled: true
  # What happens to configuration changes while the webhook is unreachable. With "Ignore", the changes are accepted, and problems are
  # reported in the status of the objects. With "Fail", the changes are refused.
  validationFailurePolicy: Ignore

# NetworkPolicies work only with a network plugin that enforces them. Speakers use the host network, where no policy applies.
networkpolicies:
  enabled: false
  # Deny all other traffic from and to the pods of the namespace.
  defaultDeny: false
  # The port on which the API server itself listens (not the port of the Service "kubernetes").
  apiPort: 6443
