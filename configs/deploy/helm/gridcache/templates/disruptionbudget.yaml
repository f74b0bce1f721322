# Allow one voluntary disruption at a time, so that replicas can be restored in between.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "gridcache.name" . }}
  labels:
    {{- include "gridcache.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "gridcache.selector" . }}
