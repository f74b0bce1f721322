apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "gridcache.name" . }}
  labels:
    {{- include "gridcache.labels" . | nindent 4 }}
data:
  gridcached.yaml: |
    {{- include "gridcache.settings" . | nindent 4 }}
