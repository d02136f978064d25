{{- $_ := include "herald.defaults" . }}
{{- /* The roles of config/rbac with the names of this release. The controller knows only one name for the Role that it writes. */}}
{{- if .Values.rbac.create }}
{{- $fullname := include "herald.fullname" . }}
{{- $named := dict "memberlist" (include "herald.memberlistSecret" .) }}
{{- $files := list "controller" "speaker" "metrics-reader" }}
{{- if .Values.controller.removeDeadPods }}
{{- $files = append $files "dead-pods" }}
{{- end }}
{{- if .Values.controller.protectAPIServerAddress }}
{{- $files = append $files "api-server-address" }}
{{- end }}
{{- range $file := $files }}
{{- range $document := splitList "\n---\n" ($.Files.Get (printf "files/rbac/%s.yaml" $file)) }}
{{- $object := fromYaml $document }}
{{- $prefix := ternary "" (printf "%s-" $fullname) (hasPrefix "metallb-" $object.metadata.name) }}
---
apiVersion: {{ $object.apiVersion }}
kind: {{ $object.kind }}
metadata:
  {{- if hasPrefix "Cluster" $object.kind }}
  name: {{ $object.metadata.name | replace "metallb-system:" (printf "%s:" $fullname) }}
  {{- else }}
  name: {{ $prefix }}{{ $object.metadata.name }}
  namespace: {{ $.Release.Namespace }}
  {{- end }}
  labels:
    {{- include "herald.labels" $ | nindent 4 }}
{{- with $object.roleRef }}
roleRef:
  apiGroup: {{ .apiGroup }}
  kind: {{ .kind }}
  {{- if hasPrefix "metallb-system:" .name }}
  name: {{ .name | replace "metallb-system:" (printf "%s:" $fullname) }}
  {{- else }}
  name: {{ $prefix }}{{ .name }}
  {{- end }}
{{- end }}
{{- with $object.subjects }}
subjects:
  {{- range . }}
  - kind: {{ .kind }}
    name: {{ include "herald.serviceAccount" (dict "root" $ "component" .name) }}
    namespace: {{ $.Release.Namespace }}
  {{- end }}
{{- end }}
{{- with $object.rules }}
rules:
  {{- range . }}
  {{- $rule := . }}
  {{- if and (eq $file "controller") (has "events" .resources) $.Values.controller.statusPage }}
  {{- $rule = merge (dict "verbs" (concat .verbs (list "list" "watch"))) . }}
  {{- end }}
  {{- if .resourceNames }}
  {{- $names := list }}
  {{- range .resourceNames }}
  {{- $names = append $names (default . (get $named .)) }}
  {{- end }}
  {{- $rule = merge (dict "resourceNames" $names) . }}
  {{- end }}
  {{- $readsRoutes := or (has "ingresses" .resources) (has "httproutes" .resources) }}
  {{- if or (not $readsRoutes) $.Values.controller.removeDeadBackends }}
  - {{ toYaml $rule | nindent 4 | trim }}
  {{- end }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
