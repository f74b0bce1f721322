{{- if include "gridcache.skipsHandoff" . -}}
# A pod that stops reads its StatefulSet, to tell a rollout from a scale-down.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "gridcache.name" . }}
  labels:
    {{- include "gridcache.labels" . | nindent 4 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ include "gridcache.name" . | quote }}]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "gridcache.name" . }}
  labels:
    {{- include "gridcache.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "gridcache.name" . | quote }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "gridcache.name" . | quote }}}
{{- end }}
