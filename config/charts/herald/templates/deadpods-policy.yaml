{{- $_ := include "herald.defaults" . }}
{{- /* The policy of config/deadpods with the names of this release. */}}
{{- if and .Values.rbac.create .Values.controller.removeDeadPods }}
{{- $account := printf "system:serviceaccount:%s:%s" .Release.Namespace (include "herald.serviceAccount" (dict "root" . "component" "controller")) }}
{{- $text := .Files.Get "files/deadpods-policy.yaml" | replace "system:serviceaccount:metallb-system:controller" $account }}
{{- range $document := splitList "\n---\n" ($text | replace "metallb-dead-pods" (printf "%s-dead-pods" (include "herald.fullname" .))) }}
{{- $object := fromYaml $document }}
---
apiVersion: {{ $object.apiVersion }}
kind: {{ $object.kind }}
metadata:
  name: {{ $object.metadata.name }}
  labels:
    {{- include "herald.labels" $ | nindent 4 }}
spec:
  {{- toYaml $object.spec | nindent 2 }}
{{- end }}
{{- end }}
