# Build the image from configs/deploy/container/Containerfile.
image:
  repository: gridcached
  # Quote a tag such as "1.0", which YAML reads as the number 1.
  tag: latest
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of pods, each with one node.
replicas: 3
# The memory limit of each node's cache, in Mi or Gi. The container's memory and the time for a stop follow from it.
memory: 1Gi
# The CPU request of each node, in cores or such as 500m. The number of I/O threads follows from it.
cpu: 1
# How many nodes hold each key (default: 3). Neither this nor the cluster's name (default: the
# release's) can change while the cluster runs.
copiesPerKey: null
clusterName: ""

# OrderedReady starts and stops one pod at a time. Parallel starts all at once, but a rollout can then stop a pod while
# another is unready. The default is the policy of the installed StatefulSet, or else OrderedReady.
podManagementPolicy: ""
# With true, a rollout hands off each node's keys as a scale-down does. It takes longer, but no key lacks a copy
# meanwhile if there are more pods than copies. The chart then needs no Role.
alwaysHandOff: false
# Whether pods run as user and group 10001, or as the platform chooses. The default is true, except on OpenShift.
fixedUser: null

# Which node answers a read:
#   primary  The key's primary, so no read lags.
#   local    An owner in the client's node or zone. This is faster, but a read may miss a write through another node.
# Empty leaves it to the default of the setting read_from_primary.
reads: ""

# Set this if the pods' first address is IPv6.
ipv6: false

auth:
  # Clients need a password, and operators a token. Without them, networkPolicy must be enabled.
  enabled: true
  # A Secret with the keys secret, users.acl, token and, for monitoring, metrics-token; the first is enough if enabled
  # is false. Without it, the chart generates one and keeps it across upgrades.
  # Tools that use 'helm template', such as Argo CD, need an existing one.
  existingSecret: ""

# How clients find another node; see "Connecting clients" in the manual. Both can be enabled.
sentinel:
  enabled: false
  names: [mymaster]
  # Sentinel clients get a port of their own, 6380, which StackExchange.Redis and readers of replicas need. Like 26379, it
  # bypasses a service mesh. With false they use 6379, which stays in the mesh.
  dataPort: true
clusterMode:
  enabled: false

tls:
  # A Secret of type kubernetes.io/tls; with it, clients must use TLS. The certificate has to name the service, and for
  # Sentinel and cluster clients also *.RELEASE-members.NAMESPACE.svc. Restart the pods when it is renewed.
  existingSecret: ""
  # Clients must present a certificate that the Secret's ca.crt verifies.
  verifyClients: false

# For warm starts; set one of the two.
snapshots:
  # Such as s3://bucket/prefix. Give the pods credentials with serviceAccount.annotations or envFrom.
  url: ""
  # A PersistentVolumeClaim that all pods can write to.
  existingClaim: ""

# A ServiceMonitor and the alerts, for the Prometheus Operator.
monitoring:
  enabled: false
  # The labels by which your Prometheus selects them.
  labels: {}

# Admits only pods labelled gridcache-client: "true" to the Redis ports, and only one namespace to the HTTP port.
networkPolicy:
  enabled: false
  # The namespaces whose labelled pods are admitted, besides that of the release.
  clientNamespaces: []
  monitoringNamespace: monitoring

# Further settings of gridcached, nested as in its file. They override what the chart derives.
settings: {}

serviceAccount:
  annotations: {}
envFrom: []
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
