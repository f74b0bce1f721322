# Every setting of gridcached at its default. Generated from the settings table.
#
# Each is also a flag and an environment variable: replica_count is --replica-count and
# GRIDCACHE_REPLICA_COUNT; bind_addr under resp is --resp-bind-addr and GRIDCACHE_RESP_BIND_ADDR.
# Flags override variables, which override the file. null selects the default.

# ----- Node

# Node name, unique in the cluster; keep it across restarts.
# Allowed: a name of 1 to 255 bytes without control characters.
# Default: <host name>-<port>.
local_node_id: null

# Address advertised to peers.
# Allowed: an address such as '10.0.0.1:7946' or '[::1]:7946'.
local_address: 127.0.0.1:7946

# Cluster name; nodes with a different name are rejected.
# Allowed: a name of 1 to 255 bytes without control characters.
cluster_name: gridcache

# Seed nodes to contact when joining; the list may include this node, so all nodes can share it.
# Allowed: a list of up to 256 items, each an address such as '10.0.0.1:7946' or '[::1]:7946'.
seed_addrs: []

# Live members, including this node, that it must see before it first serves clients.
# Allowed: an integer from 1 to 16384.
min_initial_members: 1

# Failure domain of this node; replicas are spread across zones.
# Allowed: a name of at most 255 bytes without control characters.
zone: ""

# This node's share of the keys, relative to the other members; with 0 it owns nothing.
# Allowed: an integer from 0 to 100.
weight: 1

# Allow unauthenticated listeners on non-loopback addresses, and world-readable secret files.
# Allowed: true or false.
insecure: false

# Number of I/O threads; 0 means one per CPU core, limited by the cgroup's CPU and memory, and to
# 64.
# Allowed: an integer from 0 to 64.
io_threads: 0

# Time limit for a graceful shutdown, handoff included, or auto to go on while the handoff makes
# progress; entries that were not handed off and have no other replica are lost.
# Allowed: 'auto' or a duration from 0 to 1h.
leave_timeout: auto

# Time limit for a graceful shutdown if leave_timeout is auto; keep it below the time after which
# the service manager kills the node.
# Allowed: a duration from 1s to 1d.
max_leave_time: 1h

# ----- Membership

# Interval between gossip rounds.
# Allowed: a duration from 10ms to 1m.
gossip_interval: 200ms

# Interval between failure detection probes.
# Allowed: a duration from 20ms to 1m.
probe_interval: 1s

# Time limit for a probe, including indirect probes, before its target is suspected.
# Allowed: a duration from 10ms to 1m.
failure_timeout: 1s

# Time a suspected member has to respond before it is declared dead; it grows with cluster size.
# Allowed: a duration from 20ms to 1h.
suspect_timeout: 1s500ms

# ----- Replication

# Number of replicas of each entry; must match on all members.
# Allowed: an integer from 1 to 8.
replica_count: 3

# Hash ring points per unit of weight; must match on all members.
# Allowed: an integer from 1 to 1024.
virtual_nodes: 256

# Number of queued changes that triggers a replication batch.
# Allowed: an integer from 1 to 65536.
batch_threshold: 64

# Maximum time a change waits for its batch; the first change after an idle period is sent
# immediately.
# Allowed: a duration from 1ms to 1s.
batch_window: 1ms

# Maximum time a peer's clock may be ahead before its changes are rejected.
# Allowed: a duration from 1ms to 1h.
maximum_clock_offset: 500ms

# Handoff rate limit per I/O thread, for slots and hints sent and for slots pulled from all peers
# combined; it also allows only one entry for every 600 bytes.
# Allowed: a size from 1 to 65536 MiB.
handoff_mb_per_sec: 64

# Maximum read repairs per second per I/O thread; 0 leaves all repair to anti-entropy.
# Allowed: an integer from 0 to 1000000.
read_repair_rate_limit_per_sec: 1000

# Maximum number of entries in the near cache, which holds hot keys of other members; 0 disables it.
# Allowed: an integer from 0 to 1000000.
near_cache_size: 0

# Memory limit of the near cache, up to 1/8 of storage.max_memory_mb; 0 for 1/32 of that.
# Allowed: a size from 0 to 1048576 MiB.
near_cache_max_mb: 0

# How long near cache entries are served after their owner has last shown that its invalidations
# arrive.
# Allowed: a duration from 1ms to 10s.
near_cache_ttl: 1s

# ----- Operations

# TTL of entries stored without one; 0 means no expiry.
# Allowed: 0 or a duration from 1ms to 3650d.
ttl: 0

# Replicas that must hold a write in memory before it is acknowledged.
# Allowed: one of 'local', 'one', 'quorum' or 'all'.
write_concern: one

# Replicas that must answer a read.
# Allowed: one of 'one', 'quorum' or 'all'.
read_level: one

# Send reads to the key's primary, so they see writes made through any node; with false, the nearest
# replica or the near cache answers, and may lag.
# Allowed: true or false.
# Default: <true, or false with a near cache, resp.replica_addr or the write concern local>.
read_from_primary: null

# Time limit for a read.
# Allowed: a duration from 1ms to 1m.
# Default: <500ms, or 1s with the wan profile>.
read_timeout: null

# Time limit for a write to reach the replicas that its write concern requires.
# Allowed: a duration from 1ms to 1m.
# Default: <1s, or 2s with the wan profile>.
write_timeout: null

# ----- Failure detection

membership:
  # Preset for the membership settings, read_timeout and write_timeout: lan for one data centre, wan
  # for several regions, local for one machine, fast for failure detection in about a second.
  # Allowed: one of 'lan', 'wan', 'local' or 'fast'.
  profile: lan

  # Minimum wait for a direct probe before indirect probes start.
  # Allowed: a duration from 1ms to 1m.
  min_probe_timeout: 100ms

  # Number of members asked to probe an unresponsive member.
  # Allowed: an integer from 1 to 16.
  indirect_probes: 3

  # Multiplier of suspect_timeout while no other member confirms the suspicion.
  # Allowed: an integer from 1 to 16.
  unconfirmed_factor: 3

  # Suspicion timeout for a member whose host refuses connections from three members.
  # Allowed: a duration from 10ms to 1m.
  refusal_timeout: 200ms

  # Number of members contacted in each gossip round.
  # Allowed: an integer from 1 to 16.
  gossip_fanout: 3

  # Transmissions of each gossip update, as a multiple of log2 of the cluster size.
  # Allowed: an integer from 1 to 16.
  transmission_multiplier: 3

  # Maximum queued gossip updates; push-pull sync delivers the rest.
  # Allowed: an integer from 1 to 65536.
  max_rumors: 512

  # Maximum size of a membership message with piggybacked gossip updates.
  # Allowed: a size from 512B to 64KiB.
  max_message_bytes: 1400

  # Interval between push-pull syncs while membership views differ.
  # Allowed: a duration from 10ms to 1h.
  comparison_interval: 1s

  # Initial backoff between attempts to reach the seeds.
  # Allowed: a duration from 10ms to 1h.
  join_retry_interval: 1s

  # Bootstrap timeout: time to wait for a seed or a call before serving as the first member.
  # Allowed: a duration from 10ms to 1h.
  bootstrap_timeout: 3s

  # Initial backoff between attempts to reach dead members and missing seeds.
  # Allowed: a duration from 10ms to 1h.
  reconnect_interval: 2s

  # Maximum backoff between attempts to reach dead members and missing seeds.
  # Allowed: a duration from 10ms to 1h.
  max_reconnect_interval: 10s

  # Time a dead member stays in the member list; afterwards only its address is retried.
  # Allowed: a duration from 1s to 365d.
  dead_member_retention: 1d

  # Time a flapping member must stay healthy before it is readmitted; it doubles with each failure.
  # Allowed: a duration from 100ms to 1d.
  hold_down: 30s

  # Maximum hold-down time of a flapping member.
  # Allowed: a duration from 100ms to 1d.
  max_hold_down: 10m

  # Maximum size of the member list, including dead members.
  # Allowed: an integer from 1 to 16384.
  max_members: 4096

# ----- Network

network:
  # Peer transport: tcp within a data centre, quic for high-latency or lossy links; must match on
  # all members.
  # Allowed: one of 'tcp' or 'quic'.
  type: tcp

  # Listen address for peers, if it differs from the advertised address.
  # Allowed: an address such as '10.0.0.1:7946' or '[::1]:7946'.
  # Default: <local_address>.
  bind_addr: null

  # Connect timeout for peers.
  # Allowed: a duration from 10ms to 1m.
  timeout: 2s

  # Initial RTT estimate for QUIC; too low a value causes spurious retransmissions, too high a value
  # slows loss recovery.
  # Allowed: a duration from 1ms to 2s.
  initial_round_trip: 20ms

  # Maximum peer connections from one IP address; each node at that address opens one per I/O
  # thread, plus one.
  # Allowed: an integer from 8 to 1000000.
  max_connections_per_address: 1024

  # File with the cluster's shared secrets, one per line, each of at least 32 characters; this node
  # presents the first and accepts any.
  # Allowed: a path, absolute or relative to the working directory.
  secret_file: ""

  tls:
    # CA certificates (PEM) that verify peers.
    # Allowed: a path, absolute or relative to the working directory.
    ca_file: ""

    # This node's certificate (PEM), issued for the URI gridcache://CLUSTER/NODE.
    # Allowed: a path, absolute or relative to the working directory.
    certificate_file: ""

    # Unencrypted private key (PEM) of the node certificate.
    # Allowed: a path, absolute or relative to the working directory.
    key_file: ""

# ----- Storage

storage:
  # Memory limit for entries, their index and replication queues; entries are evicted to stay within
  # it.
  # Allowed: a size from 1 to 134217728 MiB.
  # Default: <1024, or at most half of the cgroup's memory limit if that is less>.
  max_memory_mb: null

  # Number of store shards, each with its own lock.
  # Allowed: a power of two from 1 to 16384.
  # Default: <64, or fewer if the largest value would not fit in a shard>.
  shard_count: null

  # Maximum value size; a value and its key must fit in three quarters of a shard, and the setting
  # must match on all members.
  # Allowed: a size from 1 to 512 MiB.
  max_value_mb: 16

  # Keys that a full node may evict: any (default, allkeys-*), those with a TTL (volatile-*) or none
  # (noeviction); writes that find no room fail with OOM.
  # Allowed: one of 'default', 'allkeys-lru', 'allkeys-lfu', 'allkeys-random', 'volatile-lru',
  # 'volatile-lfu', 'volatile-random', 'volatile-ttl' or 'noeviction'.
  eviction_policy: default

  # Compress values when that saves at least one eighth.
  # Allowed: true or false.
  compression: true

  # Also compress values of 32 to 1023 bytes, with a dictionary trained on the first ones stored.
  # Allowed: true or false.
  compression_dictionary: false

  # Minimum value size for compression.
  # Allowed: a size from 1B to 512MiB.
  compression_threshold_bytes: 512

  # Time tombstones are kept while a member that may have missed them is absent.
  # Allowed: a duration from 30s to 30d.
  tombstone_grace: 1d

# ----- Snapshots

snapshot:
  # Folder or bucket for snapshots, shared by all members; empty disables them.
  # Allowed: file:///absolute/folder or s3://bucket/prefix.
  url: ""

  # Time between snapshots while the cluster runs; 0 saves only at shutdown and on request.
  # Allowed: 0 or a duration from 1s to 365d.
  interval: 5m

  # Maximum age of a snapshot that is restored after a crash; writes and deletes since then are
  # lost.
  # Allowed: a duration from 0 to 365d.
  max_age: 15m

  # Number of snapshots kept.
  # Allowed: an integer from 1 to 1000.
  keep: 2

  # Number of further snapshots held because no later one has their entries, as after a cold start.
  # Allowed: an integer from 1 to 1000.
  max_held: 4

  # Write rate limit per node, except at shutdown; 0 for no limit.
  # Allowed: a size from 0 to 65536 MiB.
  mb_per_sec: 64

  # Time allowed for the snapshot when all members stop together.
  # Allowed: a duration from 1s to 1d.
  shutdown_timeout: 1m

  # Snapshots of another cluster to start from when this one has none; they are never changed.
  # Allowed: file:///absolute/folder or s3://bucket/prefix.
  source_url: ""

  # Snapshot at snapshot.source_url to start from; empty for the latest.
  # Allowed: the 16 hexadecimal digits that 'gridctl snapshot list' shows.
  source_id: ""

  # URL of the S3 server; empty for AWS_ENDPOINT_URL, or else Amazon S3.
  # Allowed: a URL that begins with http:// or https://.
  endpoint: ""

  # S3 region; empty for AWS_REGION, ~/.aws/config, or else us-east-1.
  # Allowed: a name of at most 255 bytes without control characters.
  region: ""

  # Name the bucket in the path instead of the host name; auto does so with a custom endpoint.
  # Allowed: one of 'auto', 'true' or 'false'.
  path_style: auto

  # S3 credentials in the format of ~/.aws/credentials; empty for the sources of the AWS SDKs.
  # Allowed: a path, absolute or relative to the working directory.
  credentials_file: ""

  # CA certificates (PEM) that verify the S3 server; empty for AWS_CA_BUNDLE, or else the system's.
  # Allowed: a path, absolute or relative to the working directory.
  ca_file: ""

# ----- Log

log:
  # Minimum level of logged events.
  # Allowed: one of 'debug', 'info', 'warn' or 'error'.
  level: info

  # Log format.
  # Allowed: one of 'text' or 'json'.
  format: text

# ----- Redis protocol

resp:
  # Listen address for Redis clients; off disables it, and port 0 picks a free port.
  # Allowed: 'off' or an address such as '10.0.0.1:7946' or '[::1]:7946'.
  bind_addr: 127.0.0.1:6379

  # Path of a Unix socket for Redis clients, beside or instead of resp.bind_addr; it does not use
  # TLS.
  # Allowed: a path of at most 103 bytes.
  unix_socket: ""

  # Permissions of the Unix socket; a client needs write permission.
  # Allowed: three octal digits, such as 660.
  unix_socket_mode: 660

  # Listen address for memcached clients; off disables it, and port 0 picks a free port.
  # Allowed: 'off' or an address such as '10.0.0.1:7946' or '[::1]:7946'.
  memcached_addr: off

  # Logical database that memcached clients use, and that their flush_all empties; use the same on
  # all nodes.
  # Allowed: an integer from 0 to 15.
  memcached_database: 0

  # Listen address for Redis Sentinel clients; off disables it, and port 0 picks a free port.
  # Allowed: 'off' or an address such as '10.0.0.1:7946' or '[::1]:7946'.
  sentinel_addr: off

  # Master names that Sentinel clients may ask for; use the same on all nodes.
  # Allowed: a list of up to 64 items, each a name of printable ASCII characters without spaces or
  # commas, such as 'mymaster'.
  sentinel_names: [mymaster]

  # Listen address that Sentinels name to their clients instead of resp.bind_addr, where the node
  # calls itself a replica unless it is the client's master; off disables it, and port 0 picks a
  # free port.
  # Allowed: 'off' or an address such as '10.0.0.1:7946' or '[::1]:7946'.
  sentinel_data_addr: off

  # Second listen address for Redis clients, where the node calls itself a replica, so that cluster
  # clients can read in their zone; off disables it, and port 0 picks a free port.
  # Allowed: 'off' or an address such as '10.0.0.1:7946' or '[::1]:7946'.
  replica_addr: off

  # Maximum client connections, subject to the open-file limit.
  # Allowed: an integer from 1 to 1000000.
  max_clients: 10000

  # Maximum buffered replies, messages and pipelined requests per Redis or memcached client; a
  # client that exceeds it without reading is disconnected.
  # Allowed: a size from 1 to 65536 MiB.
  max_backlog_mb: 256

  # Redis ACL file, one user per line; when set, clients must authenticate.
  # Allowed: a path, absolute or relative to the working directory.
  users_file: ""

  # Default TTL per logical database (SELECT); unlisted databases use ttl.
  # Allowed: a list of up to 15 items, each a number from 1 to 15 and a duration, such as '1:10m',
  # or 0 for none.
  database_ttls: []

  # Memory limit per logical database on this node, above which its entries are evicted; use the
  # same on all nodes.
  # Allowed: a list of up to 16 items, each a number from 0 to 15 and a size of 64KiB or more, such
  # as '1:100MiB'.
  database_limits: []

  # Keyspace notifications to publish, as in Redis's notify-keyspace-events; use the same on all
  # nodes.
  # Allowed: some of the letters KEAg$lshzxenm, such as 'Ex'.
  key_events: ""

  # Report slot ownership to Redis Cluster clients, so they send requests directly to an owner.
  # Allowed: true or false.
  cluster: false

  # Reply MOVED, once per ownership change, when a cluster client reads from a non-owner, so it
  # refreshes its slot map.
  # Allowed: true or false.
  cluster_redirect: false

  # Address reported to Redis Cluster and Sentinel clients, for port mapping or certificates with
  # names; off, port 0 or an empty host keep what resp.bind_addr gives.
  # Allowed: 'off' or an address such as '10.0.0.1:7946' or '[::1]:7946'.
  announce_addr: off

  tls:
    # Server certificate (PEM) for the name that clients connect to; when set, clients must use TLS
    # 1.2 or 1.3.
    # Allowed: a path, absolute or relative to the working directory.
    certificate_file: ""

    # Unencrypted private key (PEM) of the server certificate.
    # Allowed: a path, absolute or relative to the working directory.
    key_file: ""

    # CA certificates (PEM) that verify clients; when set, clients must present a certificate.
    # Allowed: a path, absolute or relative to the working directory.
    ca_file: ""

# ----- HTTP

http:
  # Listen address for health probes, metrics, the dashboard and gridctl; off disables it, and port
  # 0 picks a free port.
  # Allowed: 'off' or an address such as '10.0.0.1:7946' or '[::1]:7946'.
  bind_addr: 127.0.0.1:7980

  # File whose first line is the bearer token, of at least 16 characters, required for everything
  # but health probes.
  # Allowed: a path, absolute or relative to the working directory.
  token_file: ""

  # Host headers accepted when no token is set, against DNS rebinding; '.example.org' matches all
  # subdomains, and health probes are exempt.
  # Allowed: a list of up to 64 items, each a host name without a port, such as 'cache.example.org'.
  host_names: []

  # Time a stopping node keeps serving so that load balancers, Sentinel clients and cluster clients
  # turn to other nodes; skipped without peers.
  # Allowed: a duration from 0 to 1m.
  drain_delay: 2s

  h3:
    # UDP listen address for HTTP/3; off disables it, and port 0 picks a free port.
    # Allowed: 'off' or an address such as '10.0.0.1:7946' or '[::1]:7946'.
    bind_addr: off

    # HTTP/3 server certificate (PEM) for the name that clients connect to.
    # Allowed: a path, absolute or relative to the working directory.
    certificate_file: ""

    # Unencrypted private key (PEM) of the HTTP/3 certificate.
    # Allowed: a path, absolute or relative to the working directory.
    key_file: ""

# ----- OpenTelemetry

otlp:
  # Base URL of an OpenTelemetry collector; metrics are posted as JSON to /v1/metrics.
  # Allowed: a URL that begins with http:// or https://.
  endpoint: ""

  # Export interval; after a failure, retries start sooner.
  # Allowed: a duration from 1s to 1h.
  interval: 1m

  # File with request headers for the collector, one per line, such as 'Authorization: Bearer
  # TOKEN'.
  # Allowed: a path, absolute or relative to the working directory.
  headers_file: ""
