# A three-node cluster. It needs an image built from ../container/Containerfile, and a secret:
#
#     kubectl create secret generic gridcached --from-literal=secret="$(openssl rand -hex 32)"
#     kubectl apply --filename gridcached.yaml

apiVersion: v1
kind: ConfigMap
metadata:
  name: gridcached
data:
  gridcached.yaml: |
    cluster_name: kubernetes
    replica_count: 3
    # A majority of the replicas: a pod that cannot join stays unready, which stops a rollout. Use 1 for a single pod.
    min_initial_members: 2
    max_leave_time: 8m
    # The network policy below restricts clients; members authenticate with the shared secret.
    insecure: true
    network:
      bind_addr: 0.0.0.0:7946
      secret_file: /etc/gridcached-secret/secret
    storage:
      max_memory_mb: 1024
    log:
      format: json
    resp:
      bind_addr: 0.0.0.0:6379
    http:
      bind_addr: 0.0.0.0:7980
      # Also accept host names such as gridcached-0.gridcached-members.
      host_names: [.gridcached-members]
      drain_delay: 5s
---
# Gives each node a DNS name and serves as the seed for all of them. Nodes must find each other before they
# are ready, so addresses that are not ready are published too.
apiVersion: v1
kind: Service
metadata:
  name: gridcached-members
  labels: {app: gridcached}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: gridcached}
  ports:
    - {name: members, port: 7946}
    - {name: http, port: 7980}
---
# For applications: routes to any ready node.
apiVersion: v1
kind: Service
metadata:
  name: gridcached
spec:
  selector: {app: gridcached}
  ports:
    - {name: redis, port: 6379}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: gridcached
spec:
  serviceName: gridcached-members
  replicas: 3
  # min_initial_members needs Parallel: with OrderedReady the first pod would wait for a second that never starts.
  # A rolling update still waits for each node to be ready.
  podManagementPolicy: Parallel
  # Gives the other nodes time to resync before the next pod is replaced.
  minReadySeconds: 15
  selector:
    matchLabels: {app: gridcached}
  template:
    metadata:
      labels: {app: gridcached}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7980"
    spec:
      # The drain delay, snapshot.shutdown_timeout (one minute by default), max_leave_time, and a margin.
      terminationGracePeriodSeconds: 600
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: gridcached}
      containers:
        - name: gridcached
          image: gridcached:latest
          imagePullPolicy: IfNotPresent
          args: ["--config", "/etc/gridcached/gridcached.yaml"]
          env:
            - name: GRIDCACHE_LOCAL_NODE_ID
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            # Not the pod's DNS name, whose old address stays cached after a restart. For IPv6, write "[$(POD_IP)]:7946".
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
          resources:
            requests: {cpu: 500m, memory: 1536Mi}
            limits: {memory: 1536Mi}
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
          secret: {secretName: gridcached, defaultMode: 0440}
---
# Allow one voluntary disruption at a time, so that replicas can be restored in between.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: gridcached
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: gridcached}
---
# Redis and HTTP clients are not authenticated, so access is restricted: the Redis port to pods labelled
# gridcache-client, and the HTTP port, which can stop a node, to the monitoring namespace.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: gridcached
spec:
  podSelector:
    matchLabels: {app: gridcached}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app: gridcached}
      ports: [{port: members}]
    - from:
        - podSelector:
            matchLabels: {gridcache-client: "true"}
      ports: [{port: redis}]
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: monitoring}
      ports: [{port: http}]
