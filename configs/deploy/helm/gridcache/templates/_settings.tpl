{{- define "gridcache.mebibytes" -}}
{{- if not (regexMatch "^[0-9]{1,7}([.][0-9]+)?(Mi|Gi)$" .Values.memory) }}{{ fail "memory must be a size in Mi or Gi, such as 512Mi or 4Gi" }}{{ end -}}
{{- if or (hasKey .Values.settings "storage.max_memory_mb") (dig "storage" "max_memory_mb" nil .Values.settings) -}}
{{- fail "set memory instead of settings.storage.max_memory_mb, so that the container's limit follows" -}}
{{- end -}}
{{- $size := mulf (regexFind "^[0-9.]+" .Values.memory) (ternary 1024 1 (hasSuffix "Gi" .Values.memory)) | int -}}
{{- if lt $size 32 }}{{ fail "memory must be at least 32Mi" }}{{ end -}}
{{- $size -}}
{{- end }}

{{/* A handoff of small entries between busy nodes moves about 4 MiB per second. */}}
{{- define "gridcache.leaveMinutes" -}}
{{- min 1440 (add 1 (div (add (include "gridcache.mebibytes" .) 255) 256)) -}}
{{- end }}

{{- define "gridcache.snapshotSeconds" -}}
{{- add 60 (div (include "gridcache.mebibytes" .) 32) -}}
{{- end }}

{{/* Ignoring replicaCount would change the number of copies of a release that was installed with it. */}}
{{- define "gridcache.copiesPerKey" -}}
{{- if .Values.replicaCount -}}
{{- fail (printf "replicaCount is now called copiesPerKey; set that to %d and replicaCount to null. The number of pods is replicas" (int .Values.replicaCount)) -}}
{{- end -}}
{{- $count := .Values.copiesPerKey | default 3 | int -}}
{{- $setting := get (.Values.settings | default dict) "replica_count" | int -}}
{{- if and .Values.copiesPerKey $setting (ne $setting $count) -}}
{{- fail (printf "copiesPerKey is %d, but settings.replica_count is %d; remove settings.replica_count" $count $setting) -}}
{{- end -}}
{{- $count -}}
{{- end }}

{{/* What the chart derives for the configuration file. */}}
{{- define "gridcache.derivedSettings" -}}
{{- $any := ternary "[::]" "0.0.0.0" .Values.ipv6 -}}
cluster_name: {{ .Values.clusterName | default (include "gridcache.name" .) | quote }}
replica_count: {{ include "gridcache.copiesPerKey" . }}
# A pod that cannot join stays unready, which stops a rollout.
min_initial_members: {{ min 2 .Values.replicas }}
{{- with .Values.reads }}
{{- if hasKey $.Values.settings "read_from_primary" }}{{ fail "set reads or settings.read_from_primary, not both" }}{{ end }}
read_from_primary: {{ eq . "primary" }}
{{- end }}
{{- $cpu := toString .Values.cpu }}
io_threads: {{ max 2 (divf (trimSuffix "m" $cpu) (ternary 1000 1 (hasSuffix "m" $cpu)) | ceil | int) }}
max_leave_time: {{ include "gridcache.leaveMinutes" . }}m
network:
  bind_addr: "{{ $any }}:7946"
  secret_file: /etc/gridcached-secret/secret
storage:
  max_memory_mb: {{ include "gridcache.mebibytes" . }}
log:
  format: json
resp:
  bind_addr: "{{ $any }}:6379"
  {{- if .Values.auth.enabled }}
  users_file: /etc/gridcached-secret/users.acl
  {{- end }}
  {{- if .Values.sentinel.enabled }}
  sentinel_addr: "{{ $any }}:26379"
  {{- if .Values.sentinel.dataPort }}
  sentinel_data_addr: "{{ $any }}:6380"
  {{- end }}
  sentinel_names: {{ toJson .Values.sentinel.names }}
  {{- end }}
  {{- if .Values.clusterMode.enabled }}
  cluster: true
  {{- end }}
  {{- if .Values.tls.existingSecret }}
  tls:
    certificate_file: /etc/gridcached-tls/tls.crt
    key_file: /etc/gridcached-tls/tls.key
    {{- if .Values.tls.verifyClients }}
    ca_file: /etc/gridcached-tls/ca.crt
    {{- end }}
  {{- else if .Values.tls.verifyClients }}
  {{- fail "tls.verifyClients needs tls.existingSecret" }}
  {{- end }}
http:
  bind_addr: "{{ $any }}:7980"
  drain_delay: 5s
  {{- if .Values.auth.enabled }}
  token_file: /etc/gridcached-secret/token
  {{- else }}
  host_names: [.{{ include "gridcache.name" . }}-members]
insecure: true
  {{- if not .Values.networkPolicy.enabled }}
  {{- fail "without auth.enabled, any pod could read the cache and stop its nodes; set networkPolicy.enabled" }}
  {{- end }}
  {{- end }}
{{- if and .Values.snapshots.url .Values.snapshots.existingClaim }}
{{- fail "set snapshots.url or snapshots.existingClaim, not both" }}
{{- else if or .Values.snapshots.url .Values.snapshots.existingClaim }}
snapshot:
  url: {{ .Values.snapshots.url | default "file:///var/lib/gridcached" | quote }}
  shutdown_timeout: {{ include "gridcache.snapshotSeconds" . }}s
{{- end }}
{{- end }}

{{- define "gridcache.settings" -}}
{{- mergeOverwrite (include "gridcache.derivedSettings" . | fromYaml) (deepCopy .Values.settings) | toYaml -}}
{{- end }}
