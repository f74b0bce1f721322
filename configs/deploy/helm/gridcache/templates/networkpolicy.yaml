{{- if .Values.networkPolicy.enabled -}}
# Opens the Redis ports to pods labelled gridcache-client, and the HTTP port, which can stop a node, to one namespace.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "gridcache.name" . }}
  labels:
    {{- include "gridcache.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{ include "gridcache.selector" . }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{ include "gridcache.selector" . }}
      ports: [{port: members}, {port: 7946, protocol: UDP}]
    - from:
        - podSelector:
            matchLabels: {gridcache-client: "true"}
        {{- range .Values.networkPolicy.clientNamespaces }}
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: {{ quote . }}}
          podSelector:
            matchLabels: {gridcache-client: "true"}
        {{- end }}
      ports: [{port: redis}{{ if .Values.sentinel.enabled }}, {port: sentinel}{{ if .Values.sentinel.dataPort }}, {port: sentinel-data}{{ end }}{{ end }}]
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: {{ quote .Values.networkPolicy.monitoringNamespace }}}
      ports: [{port: http}]
{{- end }}
