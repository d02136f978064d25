{{- $_ := include "herald.defaults" . }}
{{- if .Values.controller.enabled }}
{{- $labels := dict "root" . "component" "controller" }}
{{- $metricsSecret := .Values.tls.controllerMetricsTLSSecret }}
{{- with .Values.controller }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "herald.fullname" $ }}-controller
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "herald.merged" (list (include "herald.componentLabels" $labels) .labels) | nindent 4 }}
spec:
  replicas: {{ .replicas }}
  revisionHistoryLimit: {{ .revisionHistoryLimit }}
  strategy:
    {{- include "herald.strategy" .strategy | nindent 4 }}
  selector:
    matchLabels:
      {{- include "herald.selectorLabels" $labels | nindent 6 }}
  template:
    metadata:
      labels:
        # The label leader-election marks pods that write only while they hold the Lease. MetalLB's controller does not have it.
        {{- include "herald.podLabels" (merge (dict "own" (dict "herald-lb.io/leader-election" "lease")) $labels) | nindent 8 }}
      {{- if or .podAnnotations $.Values.prometheus.scrapeAnnotations }}
      annotations:
        {{- include "herald.merged" (list (include "herald.scrapeAnnotations" $) .podAnnotations) | nindent 8 }}
      {{- end }}
    spec:
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      serviceAccountName: {{ include "herald.serviceAccount" $labels }}
      terminationGracePeriodSeconds: 10
      {{- include "herald.placement" . | nindent 6 }}
      affinity:
        {{- if .affinity }}
        {{- toYaml .affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "herald.selectorLabels" $labels | nindent 20 }}
        {{- end }}
      {{- with .topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        {{- $selector := dict "matchLabels" (fromYaml (include "herald.selectorLabels" $labels)) }}
        - {{ toYaml (hasKey . "labelSelector" | ternary . (merge (dict "labelSelector" $selector) .)) | nindent 10 | trim }}
        {{- end }}
      {{- end }}
      {{- with .tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .securityContext }}
      securityContext:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: controller
          image: {{ include "herald.image" $labels }}
          imagePullPolicy: {{ .image.pullPolicy }}
          terminationMessagePolicy: FallbackToLogsOnError
          {{- with .command }}
          command: [{{ . | quote }}]
          {{- end }}
          args:
            {{- include "herald.flags" (merge (dict "secret" $metricsSecret) $labels) | nindent 12 }}
            - --webhook-mode={{ .webhookMode }}
            - --lease-duration={{ .leaderElection.leaseDuration }}
            - --lease-renew-deadline={{ .leaderElection.renewDeadline }}
            - --lease-retry-period={{ .leaderElection.retryPeriod }}
            {{- if not .removeDeadBackends }}
            - --remove-dead-backends=false
            {{- end }}
            {{- if not .removeDeadPods }}
            - --remove-dead-pods=false
            {{- end }}
            {{- if not .protectAPIServerAddress }}
            - --protect-api-server-address=false
            {{- end }}
            {{- if .statusPage }}
            - --status-page
            {{- end }}
            {{- with .extraArgs }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          env:
            - name: METALLB_NAMESPACE
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.namespace
            - name: METALLB_POD_NAME
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.name
            {{- if $.Values.speaker.memberlist.enabled }}
            # The controller creates this Secret, which holds the key for gossip encryption.
            - name: METALLB_ML_SECRET_NAME
              value: {{ include "herald.memberlistSecret" $ }}
            - name: METALLB_DEPLOYMENT
              value: {{ include "herald.fullname" $ }}-controller
            {{- end }}
            {{- with .extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            {{- if $.Values.prometheus.metricsPort }}
            - name: metricshttps
              containerPort: {{ $.Values.prometheus.metricsPort }}
            {{- end }}
            - name: health
              containerPort: {{ include "herald.healthPort" . }}
            {{- if ne .webhookMode "disabled" }}
            - name: webhook-server
              containerPort: 9443
            {{- end }}
          {{- if ne .webhookMode "disabled" }}
          # After the pod was deleted, the API server still sends requests to its webhook for about a second.
          lifecycle:
            preStop:
              sleep:
                seconds: 2
          {{- end }}
          {{- if .livenessProbe.enabled }}
          livenessProbe:
            {{- include "herald.probe" (dict "values" .livenessProbe "path" "/healthz" "port" "health") | nindent 12 }}
          {{- end }}
          {{- if .readinessProbe.enabled }}
          readinessProbe:
            {{- include "herald.probe" (dict "values" .readinessProbe "path" "/readyz" "port" "health") | nindent 12 }}
          startupProbe:
            {{- include "herald.untilReady" (dict "port" "health") | nindent 12 }}
          {{- end }}
          {{- with .resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          {{- if $metricsSecret }}
          volumeMounts:
            - name: metrics-tls
              mountPath: /etc/metrics-tls
              readOnly: true
          {{- end }}
        {{- with .extraContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- if $metricsSecret }}
      volumes:
        - name: metrics-tls
          secret:
            secretName: {{ $metricsSecret }}
            defaultMode: 420
      {{- end }}
{{- if and .podDisruptionBudget.enabled (gt (int .replicas) 1) }}
---
# Evicts one replica at a time when nodes are drained. A replica that is not ready does not block a drain.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "herald.fullname" $ }}-controller
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "herald.componentLabels" $labels | nindent 4 }}
spec:
  maxUnavailable: {{ .podDisruptionBudget.maxUnavailable }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "herald.selectorLabels" $labels | nindent 6 }}
{{- end }}
{{- end }}
{{- end }}
