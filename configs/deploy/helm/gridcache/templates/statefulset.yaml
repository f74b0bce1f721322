{{- $name := include "gridcache.name" . -}}
{{- $mebibytes := include "gridcache.mebibytes" . -}}
{{- /* OpenShift admits only the user and group that it assigns. */ -}}
{{- $isOpenShift := .Capabilities.APIVersions.Has "security.openshift.io/v1" -}}
{{- $hasFixedUser := ternary .Values.fixedUser (not $isOpenShift) (kindIs "bool" .Values.fixedUser) -}}
{{- $secretMode := ternary "0440" "0444" $hasFixedUser -}}
{{- include "gridcache.checkUpgrade" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "gridcache.name" . }}
  labels:
    {{- include "gridcache.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-members
  replicas: {{ .Values.replicas }}
  podManagementPolicy: {{ include "gridcache.podManagementPolicy" . }}
  # Gives the other nodes time to resync before the next pod is replaced.
  minReadySeconds: 15
  selector:
    matchLabels: {{ include "gridcache.selector" . }}
  template:
    metadata:
      labels:
        {{- merge (include "gridcache.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        {{- /* Members authenticate and encrypt by themselves, and must reach each other without a mesh's proxy. */}}
        {{- /* The ports for Sentinel clients tell them apart by their addresses, which a proxy would hide. */}}
        {{- /* A running node no longer needs min_initial_members, so scaling to one pod does not restart and empty it. */}}
        {{- $annotations := dict
          "checksum/settings" (omit (include "gridcache.settings" . | fromYaml) "min_initial_members" | toYaml | sha256sum)
          "traffic.sidecar.istio.io/excludeInboundPorts" "7946,6380,26379" "traffic.sidecar.istio.io/excludeOutboundPorts" "7946"
          "config.linkerd.io/skip-inbound-ports" "7946,6380,26379" "config.linkerd.io/skip-outbound-ports" "7946"
          "config.linkerd.io/opaque-ports" "6379" }}
        {{- if not .Values.auth.enabled }}
        {{- $_ := merge $annotations (dict "prometheus.io/scrape" "true" "prometheus.io/port" "7980") }}
        {{- end }}
        {{- mergeOverwrite $annotations .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      # The drain delay, the final snapshot, max_leave_time, and a margin.
      terminationGracePeriodSeconds: {{ add 5 (include "gridcache.snapshotSeconds" .) (mul 60 (include "gridcache.leaveMinutes" .)) 40 }}
      serviceAccountName: {{ $name }}
      # The variables of a service named gridcache would look like settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        {{- if $hasFixedUser }}
        runAsUser: 10001
        fsGroup: 10001
        {{- end }}
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - maxSkew: 1
          topologyKey: {{ . }}
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ include "gridcache.selector" $ }}
        {{- end }}
      {{- range list "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
      {{- if get $.Values . }}
      {{- dict . (get $.Values .) | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      containers:
        - name: gridcached
          {{- $tag := .Values.image.tag }}
          image: {{ printf "%s:%v" .Values.image.repository (ternary $tag (int64 $tag) (kindIs "string" $tag)) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: ["--config", "/etc/gridcached/gridcached.yaml"]
          env:
            - name: GRIDCACHE_LOCAL_NODE_ID
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            # Kubernetes 1.35 and later copy this label from the pod's node; before that the zone is empty.
            - name: GRIDCACHE_ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            {{- if include "gridcache.skipsHandoff" . }}
            - name: POD_REVISION
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['controller-revision-hash']"}}
            {{- end }}
            # Not the pod's DNS name, whose old address stays cached after a restart.
            - name: GRIDCACHE_LOCAL_ADDRESS
              value: {{ ternary "'[$(POD_IP)]:7946'" "$(POD_IP):7946" .Values.ipv6 }}
            - name: GRIDCACHE_SEED_ADDRS
              value: {{ $name }}-members.$(NAMESPACE).svc:7946
            {{- if include "gridcache.announcesNames" . }}
            # Clients verify the name that they are sent to.
            - name: GRIDCACHE_RESP_ANNOUNCE_ADDR
              value: $(GRIDCACHE_LOCAL_NODE_ID).{{ $name }}-members.$(NAMESPACE).svc:6379
            {{- end }}
          {{- with .Values.envFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: members, containerPort: 7946}
            - {name: redis, containerPort: 6379}
            - {name: http, containerPort: 7980}
            {{- if .Values.sentinel.enabled }}
            - {name: sentinel, containerPort: 26379}
            {{- if .Values.sentinel.dataPort }}
            - {name: sentinel-data, containerPort: 6380}
            {{- end }}
            {{- end }}
          {{- include "gridcache.lifecycle" . | nindent 10 }}
          # A third more than the cache, and room for the program and for the largest values in transit.
          {{- $limit := add (div (mul $mebibytes 4) 3) 256 }}
          resources:
            requests: {cpu: {{ quote .Values.cpu }}, memory: {{ $limit }}Mi}
            limits: {memory: {{ $limit }}Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: configuration, mountPath: /etc/gridcached}
            - {name: secret, mountPath: /etc/gridcached-secret}
            {{- if include "gridcache.skipsHandoff" . }}
            - {name: account, mountPath: /etc/gridcached-account}
            {{- end }}
            {{- if .Values.tls.existingSecret }}
            - {name: tls, mountPath: /etc/gridcached-tls}
            {{- end }}
            {{- if .Values.snapshots.existingClaim }}
            - {name: snapshots, mountPath: /var/lib/gridcached}
            {{- end }}
      volumes:
        - name: configuration
          configMap: {name: {{ $name }}}
        - name: secret
          secret: {secretName: {{ include "gridcache.secretName" . | quote }}, defaultMode: {{ $secretMode }}}
        {{- if include "gridcache.skipsHandoff" . }}
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
        {{- end }}
        {{- with .Values.tls.existingSecret }}
        - name: tls
          secret: {secretName: {{ quote . }}, defaultMode: {{ $secretMode }}}
        {{- end }}
        {{- with .Values.snapshots.existingClaim }}
        - name: snapshots
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
