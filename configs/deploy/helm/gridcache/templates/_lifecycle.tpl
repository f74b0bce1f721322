{{/*
The probes and hooks of a node. Their scripts are part of the pod, because a ConfigMap would change under running pods.
*/}}
{{- define "gridcache.lifecycle" -}}
{{- $settings := include "gridcache.settings" . | fromYaml -}}
{{- $tokenFile := get $settings "http.token_file" | default (dig "http" "token_file" "" $settings) -}}
{{- $arguments := list (include "gridcache.name" .) $tokenFile | compact -}}
{{- $gridctlArguments := ternary (list) (list "--token-file" $tokenFile) (empty $tokenFile) -}}
# Neither probe depends on other members for long, so a partition causes no restarts. /livez also
# succeeds while the node restores a snapshot, however long that takes.
livenessProbe:
  httpGet: {path: /livez, port: http}
  periodSeconds: 10
  timeoutSeconds: 6
  failureThreshold: 3
readinessProbe:
  {{- if eq (include "gridcache.podManagementPolicy" .) "Parallel" }}
  httpGet: {path: /readyz, port: http}
  {{- else }}
  {{- include "gridcache.script" (list . "ready" $arguments) | nindent 2 }}
  timeoutSeconds: 5
  {{- end }}
  periodSeconds: 2
  failureThreshold: 1
{{- if include "gridcache.announcesNames" . }}
# DNS may give the former address of the pod's name for 30 s, so the node starts drained, and no client is sent to it.
startupProbe:
  exec:
    command: {{ concat (list "gridctl" "resume") $gridctlArguments | toJson }}
  initialDelaySeconds: 35
  periodSeconds: 2
  timeoutSeconds: 6
  failureThreshold: 30
{{- end }}
{{- if or (include "gridcache.announcesNames" .) (include "gridcache.skipsHandoff" .) }}
lifecycle:
  {{- if include "gridcache.announcesNames" . }}
  postStart:
    {{- include "gridcache.script" (list . "drain" $gridctlArguments) | nindent 4 }}
  {{- end }}
  {{- if include "gridcache.skipsHandoff" . }}
  preStop:
    {{- include "gridcache.script" (list . "stop" $arguments) | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Takes a list of the root context, the name of a script, and its arguments. */}}
{{- define "gridcache.script" -}}
exec:
  command:
    - bash
    - -c
    - |
      {{- (first .).Files.Get (printf "scripts/%s.sh" (index . 1)) | trimPrefix "# shellcheck shell=bash\n" | trim | nindent 6 }}
    {{- range prepend (last .) (index . 1) }}
    - {{ quote . }}
    {{- end }}
{{- end }}

{{/* Not empty if clients are sent to the names of pods, which they verify. */}}
{{- define "gridcache.announcesNames" -}}
{{- if and .Values.tls.existingSecret (or .Values.sentinel.enabled .Values.clusterMode.enabled) }}true{{ end -}}
{{- end }}

{{/* Not empty if a rollout restarts nodes without a handoff. */}}
{{- define "gridcache.skipsHandoff" -}}
{{- if not .Values.alwaysHandOff }}true{{ end -}}
{{- end }}
