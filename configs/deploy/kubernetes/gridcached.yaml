# A three-node cluster, rendered from ../helm by `.ci/full/89-deployment --update`. It needs Kubernetes 1.31 or later, an
# image built from ../container/Containerfile, and a secret. Only its network policy protects the Redis and HTTP ports.
#
#     kubectl create secret generic gridcached --from-literal=secret="$(openssl rand -hex 32)"
#     kubectl apply --filename gridcached.yaml

---
# Opens the Redis ports to pods labelled gridcache-client, and the HTTP port, which can stop a node, to one namespace.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: gridcached
  labels:
    app: "gridcached"
    app.kubernetes.io/name: gridcache
    app.kubernetes.io/instance: "gridcached"
spec:
  podSelector:
    matchLabels: {app: "gridcached"}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app: "gridcached"}
      ports: [{port: members}, {port: 7946, protocol: UDP}]
    - from:
        - podSelector:
            matchLabels: {gridcache-client: "true"}
      ports: [{port: redis}]
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: "monitoring"}
      ports: [{port: http}]
---
# Allow one voluntary disruption at a time, so that replicas can be restored in between.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: gridcached
  labels:
    app: "gridcached"
    app.kubernetes.io/name: gridcache
    app.kubernetes.io/instance: "gridcached"
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: "gridcached"}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: gridcached
  labels:
    app: "gridcached"
    app.kubernetes.io/name: gridcache
    app.kubernetes.io/instance: "gridcached"
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: gridcached
  labels:
    app: "gridcached"
    app.kubernetes.io/name: gridcache
    app.kubernetes.io/instance: "gridcached"
data:
  gridcached.yaml: |
    cluster_name: kubernetes
    http:
      bind_addr: 0.0.0.0:7980
      drain_delay: 5s
      host_names:
      - .gridcached-members
    insecure: true
    io_threads: 2
    log:
      format: json
    max_leave_time: 5m
    min_initial_members: 2
    network:
      bind_addr: 0.0.0.0:7946
      secret_file: /etc/gridcached-secret/secret
    read_from_primary: true
    replica_count: 3
    resp:
      bind_addr: 0.0.0.0:6379
    storage:
      max_memory_mb: 1024
---
# Gives each node a DNS name and serves as the seed for all of them. Nodes must find each other before they
# are ready, so addresses that are not ready are published too.
apiVersion: v1
kind: Service
metadata:
  name: gridcached-members
  labels:
    app: "gridcached"
    app.kubernetes.io/name: gridcache
    app.kubernetes.io/instance: "gridcached"
    app.kubernetes.io/component: members
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: "gridcached"}
  ports:
    - {name: members, port: 7946, appProtocol: tcp}
    - {name: http, port: 7980}
    - {name: redis, port: 6379, appProtocol: tcp}
---
# For applications: routes to a ready node, in their own zone if it has one.
apiVersion: v1
kind: Service
metadata:
  name: gridcached
  labels:
    app: "gridcached"
    app.kubernetes.io/name: gridcache
    app.kubernetes.io/instance: "gridcached"
spec:
  trafficDistribution: PreferClose
  selector: {app: "gridcached"}
  ports:
    - {name: redis, port: 6379, appProtocol: tcp}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: gridcached
  labels:
    app: "gridcached"
    app.kubernetes.io/name: gridcache
    app.kubernetes.io/instance: "gridcached"
spec:
  serviceName: gridcached-members
  replicas: 3
  # min_initial_members needs Parallel: with OrderedReady the first pod would wait for a second that never starts.
  # A rolling update still waits for each node to be ready.
  podManagementPolicy: Parallel
  # Gives the other nodes time to resync before the next pod is replaced.
  minReadySeconds: 15
  selector:
    matchLabels: {app: "gridcached"}
  template:
    metadata:
      labels:
        app: gridcached
        app.kubernetes.io/instance: gridcached
        app.kubernetes.io/name: gridcache
      annotations:
        checksum/settings: 0b20ab0c7d7d95ab4d39ae985dbb13ce7085715f7d99afbee6e47e1a9a986de0
        config.linkerd.io/opaque-ports: "6379"
        config.linkerd.io/skip-inbound-ports: 7946,6380,26379
        config.linkerd.io/skip-outbound-ports: "7946"
        prometheus.io/port: "7980"
        prometheus.io/scrape: "true"
        traffic.sidecar.istio.io/excludeInboundPorts: 7946,6380,26379
        traffic.sidecar.istio.io/excludeOutboundPorts: "7946"
    spec:
      # The drain delay, the final snapshot, max_leave_time, and a margin.
      terminationGracePeriodSeconds: 437
      serviceAccountName: gridcached
      # The variables of a service named gridcache would look like settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: "gridcached"}
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: "gridcached"}
      containers:
        - name: gridcached
          image: "gridcached:latest"
          imagePullPolicy: IfNotPresent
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
            # Not the pod's DNS name, whose old address stays cached after a restart.
            - name: GRIDCACHE_LOCAL_ADDRESS
              value: $(POD_IP):7946
            - name: GRIDCACHE_SEED_ADDRS
              value: gridcached-members.$(NAMESPACE).svc:7946
          ports:
            - {name: members, containerPort: 7946}
            - {name: redis, containerPort: 6379}
            - {name: http, containerPort: 7980}
          # Neither probe depends on other members for long, so a partition causes no restarts. /livez also
          # succeeds while the node restores a snapshot, however long that takes.
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            timeoutSeconds: 6
            failureThreshold: 3
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            failureThreshold: 1
          # A third more than the cache, and room for the program and for the largest values in transit.
          resources:
            requests: {cpu: "0.5", memory: 1621Mi}
            limits: {memory: 1621Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: configuration, mountPath: /etc/gridcached}
            - {name: secret, mountPath: /etc/gridcached-secret}
      volumes:
        - name: configuration
          configMap: {name: gridcached}
        - name: secret
          secret: {secretName: "gridcached", defaultMode: 0440}
