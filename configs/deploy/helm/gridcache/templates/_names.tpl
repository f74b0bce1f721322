{{/* The release's name; as a subchart, with that of this chart behind it. */}}
{{- define "gridcache.name" -}}
{{- $name := ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name) .Chart.IsRoot -}}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,50}[a-z0-9])?$" $name) -}}
{{- fail "the release's name must begin with a letter, and have up to 52 letters, digits and hyphens" -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{- define "gridcache.secretName" -}}
{{- .Values.auth.existingSecret | default (include "gridcache.name" .) -}}
{{- end }}

{{- define "gridcache.labels" -}}
app: {{ include "gridcache.name" . | quote }}
app.kubernetes.io/name: gridcache
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "gridcache.selector" -}}
{app: {{ include "gridcache.name" . | quote }}}
{{- end }}
