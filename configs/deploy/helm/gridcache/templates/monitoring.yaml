{{- if .Values.monitoring.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "gridcache.name" . }}
  labels:
    {{- include "gridcache.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  jobLabel: app
  selector:
    matchLabels:
      app: {{ include "gridcache.name" . | quote }}
      app.kubernetes.io/component: members
  endpoints:
    - port: http
      {{- if .Values.auth.enabled }}
      authorization:
        credentials: {name: {{ include "gridcache.secretName" . | quote }}, key: metrics-token}
      {{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "gridcache.name" . }}
  labels:
    {{- include "gridcache.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- /* Each release has its own copy of the rules, so each copy selects only that release's series. */}}
  {{- $alerts := .Files.Get "alerts.yml" | fromYaml }}
  {{- $release := printf "namespace=%q, job=%q" .Release.Namespace (include "gridcache.name" .) }}
  {{- range $alerts.groups }}
  {{- range .rules }}
  {{- $_ := set . "expr" (regexReplaceAll "gridcache_[a-z0-9_]+" .expr (printf "${0}{%s}" $release) | replace "}{" ", ") }}
  {{- end }}
  {{- end }}
  {{- toYaml $alerts | nindent 2 }}
{{- end }}
