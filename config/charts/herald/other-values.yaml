# The values that the chart accepts although values.yaml does not have them. See templates/_values.tpl.

# Old names of MetalLB's chart, and the names of today. If both are set, the name of today wins.
renamed:
  controller.tlsMinVersion: tls.minVersion
  controller.tlsCipherSuites: tls.cipherSuites
  prometheus.controllerMetricsTLSSecret: tls.controllerMetricsTLSSecret
  prometheus.speakerMetricsTLSSecret: tls.speakerMetricsTLSSecret

# Values without an effect, and the reason that the notes give.
unused:
  the speaker itself implements BGP and BFD:
    [frr-k8s, frrk8s, speaker.bgpDebounceTimeout, speaker.frr, speaker.frrMetrics, speaker.initContainers, speaker.reloader]
  the programs themselves serve HTTPS on prometheus.metricsPort and check the permissions of clients:
    [prometheus.rbacProxy, prometheus.secureMetricsPort]
  Kubernetes no longer has PodSecurityPolicies: [psp]
  these alerts are not about pools:
    - prometheus.prometheusRule.apiServerAddress.excludePools
    - prometheus.prometheusRule.bgpSessionDown.excludePools
    - prometheus.prometheusRule.configNotLoaded.excludePools
    - prometheus.prometheusRule.contestedStatus.excludePools
    - prometheus.prometheusRule.speakersUnreachable.excludePools
    - prometheus.prometheusRule.staleConfig.excludePools

accepted:
  # Helm passes these values to a subchart.
  - enabled
  - global
  - crds.global
  # guards.yaml refuses these values unless they are empty.
  - configInline
  - existingConfigMap
  # The startup probe has the settings of the other probes.
  - speaker.startupProbe.initialDelaySeconds
  - speaker.startupProbe.port
  - speaker.startupProbe.successThreshold
  - speaker.startupProbe.timeoutSeconds
