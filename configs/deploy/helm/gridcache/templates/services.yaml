# Gives each node a DNS name and serves as the seed for all of them. Nodes must find each other before they
# are ready, so addresses that are not ready are published too.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "gridcache.name" . }}-members
  labels:
    {{- include "gridcache.labels" . | nindent 4 }}
    app.kubernetes.io/component: members
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "gridcache.selector" . }}
  ports:
    - {name: members, port: 7946, appProtocol: tcp}
    - {name: http, port: 7980}
    - {name: redis, port: 6379, appProtocol: tcp}
    {{- if .Values.sentinel.enabled }}
    - {name: sentinel, port: 26379, appProtocol: tcp}
    {{- if .Values.sentinel.dataPort }}
    - {name: sentinel-data, port: 6380, appProtocol: tcp}
    {{- end }}
    {{- end }}
---
# For applications: routes to a ready node, in their own zone if it has one.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "gridcache.name" . }}
  labels:
    {{- include "gridcache.labels" . | nindent 4 }}
spec:
  {{- if semverCompare ">=1.31.0-0" .Capabilities.KubeVersion.Version }}
  trafficDistribution: PreferClose
  {{- end }}
  selector: {{ include "gridcache.selector" . }}
  ports:
    - {name: redis, port: 6379, appProtocol: tcp}
    {{- if .Values.sentinel.enabled }}
    - {name: sentinel, port: 26379, appProtocol: tcp}
    {{- end }}
