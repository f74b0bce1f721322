{{- if not .Values.auth.existingSecret }}
{{- $former := (lookup "v1" "Secret" .Release.Namespace (include "gridcache.name" .)).data | default dict }}
{{- $values := dict }}
{{- range list "secret" "token" "password" "admin-password" }}
{{- $_ := set $values . (get $former . | b64dec | default (randAlphaNum 48)) }}
{{- end }}
{{- $_ := set $values "metrics-token" (sha256sum $values.token) }}
{{- $user := printf "user default on #%s ~* &* +@all -@admin +role +config|get" (sha256sum $values.password) }}
{{- $admin := printf "user admin on #%s ~* &* +@all" (sha256sum (get $values "admin-password")) }}
{{- $_ := set $values "users.acl" (printf "%s\n%s\n" $user $admin) -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "gridcache.name" . }}
  labels:
    {{- include "gridcache.labels" . | nindent 4 }}
data:
  {{- range $key, $value := $values }}
  {{ $key }}: {{ b64enc $value }}
  {{- end }}
{{- end }}
