{{- $_ := include "herald.defaults" . }}
{{- if .Values.speaker.enabled }}
{{- $labels := dict "root" . "component" "speaker" }}
{{- $metricsSecret := .Values.tls.speakerMetricsTLSSecret }}
{{- $healthPort := include "herald.healthPort" .Values.speaker }}
{{- with .Values.speaker }}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ include "herald.fullname" $ }}-speaker
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "herald.merged" (list (include "herald.componentLabels" $labels) .labels) | nindent 4 }}
spec:
  revisionHistoryLimit: {{ .revisionHistoryLimit }}
  minReadySeconds: 2
  updateStrategy:
    {{- include "herald.strategy" .updateStrategy | nindent 4 }}
  selector:
    matchLabels:
      {{- include "herald.selectorLabels" $labels | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "herald.podLabels" (merge (dict "own" dict) $labels) | nindent 8 }}
      annotations:
        {{- $own := print "kubectl.kubernetes.io/default-container: speaker\n" (include "herald.scrapeAnnotations" $) }}
        {{- include "herald.merged" (list $own .podAnnotations) | nindent 8 }}
    spec:
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      serviceAccountName: {{ include "herald.serviceAccount" $labels }}
      # The speaker uses this time to hand its addresses over and to close its BGP sessions.
      terminationGracePeriodSeconds: 5
      hostNetwork: true
      {{- include "herald.placement" . | nindent 6 }}
      {{- with .affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if or .tolerateMaster .tolerations }}
      tolerations:
        {{- if .tolerateMaster }}
        - key: node-role.kubernetes.io/control-plane
          operator: Exists
          effect: NoSchedule
        - key: node-role.kubernetes.io/master
          operator: Exists
          effect: NoSchedule
        - key: CriticalAddonsOnly
          operator: Exists
        {{- end }}
        {{- with .tolerations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- end }}
      {{- with .securityContext }}
      securityContext:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: speaker
          image: {{ include "herald.image" $labels }}
          imagePullPolicy: {{ .image.pullPolicy }}
          terminationMessagePolicy: FallbackToLogsOnError
          {{- with .command }}
          command: [{{ . | quote }}]
          {{- end }}
          args:
            {{- include "herald.flags" (merge (dict "secret" $metricsSecret) $labels) | nindent 12 }}
            {{- if .ignoreExcludeLB }}
            - --ignore-exclude-lb
            {{- end }}
            {{- if .wanConfig }}
            - --ml-wan-config
            {{- end }}
            {{- with .gratuitousARPInterval }}
            - --gratuitous-arp-interval={{ . }}
            {{- end }}
            {{- with .frameLimit }}
            - --l2-frame-limit={{ int . }}
            {{- end }}
            {{- if not (has (toString .pauseTolerance) (list "" "<nil>")) }}
            - --l2-pause-tolerance={{ .pauseTolerance }}
            {{- end }}
            {{- if not .secondChance.enabled }}
            - --second-chance=false
            {{- else if not (has (toString .secondChance.wait) (list "" "<nil>")) }}
            - --second-chance-wait={{ .secondChance.wait }}
            {{- end }}
            {{- if and .secondChance.enabled .secondChance.tunnel }}
            - --second-chance-tunnel
            {{- end }}
            {{- if and .filter.enabled (ne (toString .filter.resetDelay) "") }}
            - --dead-pod-reset-delay={{ .filter.resetDelay }}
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
            - name: METALLB_NODE_NAME
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: spec.nodeName
            - name: METALLB_HOST
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: status.hostIP
            {{- if .memberlist.enabled }}
            - name: METALLB_ML_BIND_ADDR
              {{- if .memberlist.mlBindAddrOverride }}
              value: {{ .memberlist.mlBindAddrOverride | quote }}
              {{- else }}
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: status.podIP
              {{- end }}
            - name: METALLB_ML_BIND_PORT
              value: {{ .memberlist.mlBindPort | quote }}
            # The speakers find each other by this pod label. The others are left out, because kustomizations often replace them.
            - name: METALLB_ML_LABELS
              value: app.kubernetes.io/component=speaker
            - name: METALLB_ML_SECRET_KEY_PATH
              value: {{ .memberlist.mlSecretKeyPath }}
            {{- end }}
            {{- with .extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            {{- if $.Values.prometheus.metricsPort }}
            - name: metricshttps
              containerPort: {{ $.Values.prometheus.metricsPort }}
            {{- end }}
            {{- if .memberlist.enabled }}
            - name: memberlist-tcp
              containerPort: {{ .memberlist.mlBindPort }}
              protocol: TCP
            - name: memberlist-udp
              containerPort: {{ .memberlist.mlBindPort }}
              protocol: UDP
            {{- end }}
          # The pod uses the host network, so the health endpoints listen only on the loopback address.
          {{- if .livenessProbe.enabled }}
          livenessProbe:
            {{- include "herald.probe" (dict "values" .livenessProbe "path" "/healthz" "port" $healthPort "host" "127.0.0.1") | nindent 12 }}
          {{- end }}
          {{- if .readinessProbe.enabled }}
          readinessProbe:
            {{- include "herald.probe" (dict "values" .readinessProbe "path" "/readyz" "port" $healthPort "host" "127.0.0.1") | nindent 12 }}
          {{- end }}
          {{- if .startupProbe.enabled }}
          startupProbe:
            {{- include "herald.probe" (dict "values" .startupProbe "path" "/healthz" "port" $healthPort "host" "127.0.0.1") | nindent 12 }}
          {{- else if .readinessProbe.enabled }}
          startupProbe:
            {{- include "herald.untilReady" (dict "port" $healthPort "host" "127.0.0.1") | nindent 12 }}
          {{- end }}
          {{- with .resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          # NET_RAW is required for the ARP and NDP sockets. SYS_NICE gives BFD real-time priority: without it, a busy node
          # can lose its BFD sessions. The speaker runs as root with only these capabilities, because a container runtime does
          # not give added capabilities to other users.
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              add: [NET_RAW, SYS_NICE{{ if .allowPassivePeers }}, NET_BIND_SERVICE{{ end }}]
          volumeMounts:
            {{- if .memberlist.enabled }}
            - name: memberlist
              mountPath: {{ .memberlist.mlSecretKeyPath }}
              readOnly: true
            {{- end }}
            {{- if .excludeInterfaces.enabled }}
            - name: metallb-excludel2
              mountPath: /etc/metallb
              readOnly: true
            {{- end }}
            - name: memberlist-config
              mountPath: /etc/metallb/memberlist
              readOnly: true
            {{- if $metricsSecret }}
            - name: metrics-tls
              mountPath: /etc/metrics-tls
              readOnly: true
            {{- end }}
        {{- if .filter.enabled }}
            - name: filter-socket
              mountPath: /run/herald
        # The filter keeps clients away from the pods of a dead node. It takes its orders from the
        # speaker, so that the speaker does not need NET_ADMIN.
        - name: filter
          image: {{ include "herald.image" $labels }}
          imagePullPolicy: {{ .image.pullPolicy }}
          terminationMessagePolicy: FallbackToLogsOnError
          command: [/herald-filter]
          {{- with include "herald.filterResources" . | fromYaml }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          # NET_ADMIN is for nftables and conntrack. NET_RAW is for the segments that wake silent clients.
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              add: [NET_ADMIN, NET_RAW]
          volumeMounts:
            - name: filter-socket
              mountPath: /run/herald
            # Kubernetes mounts no token into a container that has something else at this path.
            - name: filter-socket
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
        {{- end }}
        {{- with .extraContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        {{- if .memberlist.enabled }}
        # The controller creates this Secret when it first starts. The pod waits for it.
        - name: memberlist
          secret:
            secretName: {{ include "herald.memberlistSecret" $ }}
            defaultMode: 420
        {{- end }}
        {{- if .excludeInterfaces.enabled }}
        - name: metallb-excludel2
          configMap:
            name: metallb-excludel2
            defaultMode: 420
        {{- end }}
        # Optional: your own gossip settings in the key config.json.
        - name: memberlist-config
          configMap:
            name: metallb-memberlist-config
            optional: true
            defaultMode: 420
        {{- if $metricsSecret }}
        - name: metrics-tls
          secret:
            secretName: {{ $metricsSecret }}
            defaultMode: 420
        {{- end }}
        {{- if .filter.enabled }}
        - name: filter-socket
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
        {{- end }}
{{- end }}
{{- end }}
