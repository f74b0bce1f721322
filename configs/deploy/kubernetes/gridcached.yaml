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
    replica_count: 3
    resp:
      bind_addr: 0.0.0.0:6379
    storage:
      max_memory_mb: 1024
---
# A pod that stops reads its StatefulSet, to tell a rollout from a scale-down.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gridcached
  labels:
    app: "gridcached"
    app.kubernetes.io/name: gridcache
    app.kubernetes.io/instance: "gridcached"
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["gridcached"]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gridcached
  labels:
    app: "gridcached"
    app.kubernetes.io/name: gridcache
    app.kubernetes.io/instance: "gridcached"
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: "gridcached"}
subjects:
  - {kind: ServiceAccount, name: "gridcached"}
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
  podManagementPolicy: OrderedReady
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
        checksum/settings: c342a266aef676f2f3cfdb7111cd0cb591233527560da509e807128a1e392f8a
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
            - name: POD_REVISION
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['controller-revision-hash']"}}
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
            exec:
              command:
                - bash
                - -c
                - |
                  # The readiness probe: /readyz, with one exception. Kubernetes creates a pod only when the earlier ones are ready, so a
                  # node that awaits min_initial_members passes until the last pod that it needs has an address.
                  # Arguments: the StatefulSet, and the file of the HTTP token if there is one.
                  get() {
                      exec 3<>"/dev/tcp/$POD_IP/7980" && printf 'GET %s HTTP/1.0\r\nAuthorization: Bearer %s\r\n\r\n' "$1" "${2-}" >&3 && cat <&3
                  }
                  reply=$(get /readyz) || exit 1
                  [[ $reply != HTTP/1.?\ 200\ * ]] || exit 0
                  echo "${reply##*$'\n'}"
                  metrics=$(get /metrics "${2:+$(head -n 1 "$2")}")
                  [[ $metrics =~ gridcache_awaited_members\ ([1-9][0-9]*) ]] || exit 1
                  awaited=${BASH_REMATCH[1]}
                  [[ $metrics =~ gridcache_members\{state=\"alive\"\}\ ([0-9]+) ]] || exit 1
                  last=$((BASH_REMATCH[1] + awaited - 1))
                  domain=$1-members.$NAMESPACE.svc
                  # The name of the service shows that DNS works.
                  ((${GRIDCACHE_LOCAL_NODE_ID##*-} < last)) && getent ahosts "$domain" >/dev/null && ! getent ahosts "$1-$last.$domain" >/dev/null
                - "ready"
                - "gridcached"
            timeoutSeconds: 5
            periodSeconds: 2
            failureThreshold: 1
          lifecycle:
            preStop:
              exec:
                command:
                  - bash
                  - -c
                  - |
                    # The preStop hook: stops the node for a restart if a rollout is replacing its pod. In any other case, and after any
                    # error, the SIGTERM that follows makes the node hand off.
                    # Arguments: the StatefulSet, and the file of the HTTP token if there is one.
                    set -euo pipefail
                    request() {
                        printf 'Authorization: Bearer %s\n' "${1:+$(head -n 1 "$1")}" |
                            curl --silent --show-error --fail --noproxy '*' --max-time 3 --header @- "${@:2}"
                    }
                    account=/etc/gridcached-account
                    url=https://kubernetes.default.svc:$KUBERNETES_SERVICE_PORT/apis/apps/v1/namespaces/$NAMESPACE/statefulsets/$1
                    # The controller deletes the first pod before it writes the status.
                    for _ in 1 2 3 4; do
                        is_rollout=$(request "$account/token" --cacert "$account/ca.crt" "$url" |
                            jq --argjson ordinal "${GRIDCACHE_LOCAL_NODE_ID##*-}" --arg revision "$POD_REVISION" '
                                select(.status.observedGeneration == .metadata.generation)
                                | .metadata.deletionTimestamp == null and $ordinal < .spec.replicas and .status.updateRevision != $revision')
                        [[ -z $is_rollout ]] || break
                        sleep 1
                    done
                    [[ $is_rollout != true ]] || request "${2-}" --request PUT 'http://127.0.0.1:7980/v1/leave?restart=true'
                  - "stop"
                  - "gridcached"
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
            - {name: account, mountPath: /etc/gridcached-account}
      volumes:
        - name: configuration
          configMap: {name: gridcached}
        - name: secret
          secret: {secretName: "gridcached", defaultMode: 0440}
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
