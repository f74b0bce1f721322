# An app whose pods form the cluster; each reaches its own node at 127.0.0.1:6379. It needs Kubernetes 1.29 or later,
# an image built from ../container/Containerfile, your app's image below, and a secret:
#
#     kubectl create secret generic app-cache --from-literal=secret="$(openssl rand -hex 32)" \
#         --from-literal=token="$(openssl rand -hex 32)"
#     kubectl apply --filename sidecar.yaml

apiVersion: v1
kind: ConfigMap
metadata:
  name: app-cache
data:
  gridcached.yaml: |
    cluster_name: app
    replica_count: 3
    # A majority of the replicas. Use 1 if the app may run as a single pod.
    min_initial_members: 2
    max_leave_time: 1m
    network:
      bind_addr: 0.0.0.0:7946
      secret_file: /etc/gridcached-secret/secret
    storage:
      max_memory_mb: 256
    log:
      format: json
    http:
      bind_addr: 0.0.0.0:7980
      token_file: /etc/gridcached-secret/token
      # The only client has already exited when the node is told to stop.
      drain_delay: 0s
---
# The seed for all nodes. They must find each other before their pods are ready.
apiVersion: v1
kind: Service
metadata:
  name: app-cache
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: app}
  ports:
    - {name: members, port: 7946}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: app
spec:
  replicas: 3
  # Replace one pod at a time, and give the nodes time to resync in between.
  minReadySeconds: 15
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {app: app}
  template:
    metadata:
      labels: {app: app}
      # The node starts before the proxy of a service mesh, and encrypts its traffic itself.
      annotations:
        traffic.sidecar.istio.io/excludeInboundPorts: "7946"
        traffic.sidecar.istio.io/excludeOutboundPorts: "7946"
        config.linkerd.io/skip-inbound-ports: "7946"
        config.linkerd.io/skip-outbound-ports: "7946"
    spec:
      # The app's own shutdown, then snapshot.shutdown_timeout (one minute by default), max_leave_time and a margin.
      terminationGracePeriodSeconds: 210
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: app}
      initContainers:
        - name: gridcached
          image: gridcached:latest
          imagePullPolicy: IfNotPresent
          # Makes it a sidecar container, which starts before the app and stops after it.
          restartPolicy: Always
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
            # For IPv6, write "[$(POD_IP)]:7946", and "[::]" for 0.0.0.0 in the settings above.
            - name: GRIDCACHE_LOCAL_ADDRESS
              value: $(POD_IP):7946
            - name: GRIDCACHE_SEED_ADDRS
              value: app-cache.$(NAMESPACE).svc:7946
          ports:
            - {name: members, containerPort: 7946}
            - {name: cache-http, containerPort: 7980}
          # The app starts once the node is ready. The limit is a day, because a restart would begin a restore again.
          startupProbe:
            httpGet: {path: /readyz, port: 7980}
            periodSeconds: 2
            failureThreshold: 43200
          livenessProbe:
            httpGet: {path: /livez, port: 7980}
            periodSeconds: 10
            timeoutSeconds: 6
            failureThreshold: 3
          resources:
            requests: {cpu: 250m, memory: 512Mi}
            limits: {cpu: "1", memory: 512Mi}
          # The user is that of the image, or the one that OpenShift assigns.
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: cache-configuration, mountPath: /etc/gridcached}
            - {name: cache-secret, mountPath: /etc/gridcached-secret}
      containers:
        - name: app
          image: app:latest
          env:
            - {name: REDIS_URL, value: "redis://127.0.0.1:6379"}
      volumes:
        - name: cache-configuration
          configMap: {name: app-cache}
        - name: cache-secret
          # Only the node's container mounts it.
          secret: {secretName: app-cache, defaultMode: 0444}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: app
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: app}
