{{- $_ := include "herald.defaults" . }}
{{- with .Values.prometheus.prometheusRule }}
{{- if .enabled }}
{{- /* Annotations contain Prometheus templates, hence the backquotes. Only the leading controller counts addresses in use,
hence the maximum over all pods. IPv4 and IPv6 are separate, because an IPv6 range practically never fills up. */}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "herald.fullname" $ }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "herald.merged" (list (include "herald.labels" $) .additionalLabels) | nindent 4 }}
  {{- with .annotations }}
  annotations:
    {{- include "herald.strings" . | nindent 4 }}
  {{- end }}
spec:
  groups:
    - name: metallb.rules
      rules:
        {{- if .staleConfig.enabled }}
        - alert: MetalLBStaleConfig
          expr: metallb_k8s_client_config_stale_bool == 1
          for: 1m
          annotations:
            summary: Part of the configuration is invalid
            description: {{`'{{ $labels.pod }} reports an invalid object and uses its last valid version. Find the object with: kubectl get configurationstates.metallb.io -A'`}}
          {{- with .staleConfig.labels }}
          labels:
            {{- include "herald.strings" . | nindent 12 }}
          {{- end }}
        {{- end }}
        {{- if .configNotLoaded.enabled }}
        - alert: MetalLBConfigNotLoaded
          expr: metallb_k8s_client_config_loaded_bool == 0
          for: 1m
          annotations:
            summary: The configuration is not loaded
            description: {{`'{{ $labels.pod }} has not loaded its configuration since it started. See its log.'`}}
          {{- with .configNotLoaded.labels }}
          labels:
            {{- include "herald.strings" . | nindent 12 }}
          {{- end }}
        {{- end }}
        {{- if .contestedStatus.enabled }}
        - alert: MetalLBContestedStatus
          expr: sum by (kind) (metallb_k8s_client_contested_objects) > 0
          for: 10m
          annotations:
            summary: Another program keeps changing what Herald writes
            description: {{`'Another program keeps changing {{ $value }} objects of kind {{ $labels.kind }}. Find it with: kubectl get events -A --field-selector reason=statusContested'`}}
          {{- with .contestedStatus.labels }}
          labels:
            {{- include "herald.strings" . | nindent 12 }}
          {{- end }}
        {{- end }}
        {{- if .addressConflict.enabled }}
        - alert: MetalLBAddressConflict
          expr: max by (ip, mac) (metallb_layer2_address_conflict) == 1
          annotations:
            summary: Another machine uses the address of a Service
            description: {{`'The machine with the MAC address {{ $labels.mac }} uses {{ $labels.ip }}. Find the Service with: kubectl herald why {{ $labels.ip }}'`}}
          {{- with .addressConflict.labels }}
          labels:
            {{- include "herald.strings" . | nindent 12 }}
          {{- end }}
        {{- end }}
        {{- if .addressPoolExhausted.enabled }}
        - alert: MetalLBAddressPoolExhausted
          expr: |-
            {{- include "herald.poolUsage" (dict "excludePools" .addressPoolExhausted.excludePools "condition" ">= 100") | nindent 12 }}
          for: 1m
          annotations:
            summary: An address pool is exhausted
            description: {{`'All {{ $labels.family }} addresses of pool {{ $labels.pool }} are in use.'`}}
          {{- with .addressPoolExhausted.labels }}
          labels:
            {{- include "herald.strings" . | nindent 12 }}
          {{- end }}
        {{- end }}
        {{- if .addressPoolUsage.enabled }}
        {{- $excludePools := .addressPoolUsage.excludePools }}
        {{- range .addressPoolUsage.thresholds }}
        - alert: MetalLBAddressPoolUsage{{ .percent }}Percent
          expr: |-
            {{- include "herald.poolUsage" (dict "excludePools" $excludePools "condition" (printf "> %v" .percent)) | nindent 12 }}
          annotations:
            summary: An address pool is more than {{ .percent }} % full
            description: {{`'{{ $value | humanize }} % of the {{ $labels.family }} addresses of pool {{ $labels.pool }} are in use.'`}}
          {{- with .labels }}
          labels:
            {{- include "herald.strings" . | nindent 12 }}
          {{- end }}
        {{- end }}
        {{- end }}
        {{- if .speakersUnreachable.enabled }}
        - alert: MetalLBSpeakersUnreachable
          expr: sum by (member, port, reason) (metallb_speaker_members_unreachable) > 0
          for: 1m
          annotations:
            summary: Speakers cannot reach each other
            description: {{`'Gossip with the speaker on {{ $labels.member }} fails on port {{ $labels.port }} ({{ $labels.reason }}), as seen by {{ $value }} of the others. Several nodes may answer for the same address. See: kubectl get configurationstates.metallb.io -A'`}}
          {{- with .speakersUnreachable.labels }}
          labels:
            {{- include "herald.strings" . | nindent 12 }}
          {{- end }}
        {{- end }}
        {{- if .nodeFaulty.enabled }}
        - alert: MetalLBNodeFaulty
          expr: max by (reason) (metallb_controller_faulty_nodes) > 0
          for: 2m
          annotations:
            summary: A node may not deliver the traffic of Services
            description: {{`'Nodes with the fault {{ $labels.reason }}: {{ $value }}. See: kubectl herald status'`}}
          {{- with .nodeFaulty.labels }}
          labels:
            {{- include "herald.strings" . | nindent 12 }}
          {{- end }}
        {{- end }}
        {{- if .bgpSessionDown.enabled }}
        - alert: MetalLBBGPSessionDown
          expr: metallb_bgp_session_up == 0
          for: 1m
          annotations:
            summary: A BGP session is down
            description: {{`'{{ $labels.pod }} has no BGP session with {{ $labels.peer }}. Find the reason with: kubectl get bgpsessionstates.metallb.io -A'`}}
          {{- with .bgpSessionDown.labels }}
          labels:
            {{- include "herald.strings" . | nindent 12 }}
          {{- end }}
        {{- end }}
        {{- if .apiServerAddress.enabled }}
        - alert: MetalLBAPIServerAddressUnsafe
          expr: sum by (ip) (metallb_api_server_address_owner) != 1 or max by (ip) (metallb_api_server_address_conflicts) > 0
          for: 1m
          annotations:
            summary: The address of the API server does not have exactly one owner
            description: {{`'{{ $labels.ip }} has no owner, or several machines answer for it. See: kubectl herald doctor'`}}
          {{- with .apiServerAddress.labels }}
          labels:
            {{- include "herald.strings" . | nindent 12 }}
          {{- end }}
        {{- end }}
        {{- range $alert := .extraAlerts }}
        {{- range $field, $texts := pick $alert "labels" "annotations" }}
        {{- $_ := set $alert $field (include "herald.strings" $texts | fromYaml) }}
        {{- end }}
        - {{ toYaml $alert | nindent 10 | trim }}
        {{- end }}
{{- end }}
{{- end }}
