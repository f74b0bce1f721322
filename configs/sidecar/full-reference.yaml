# Every setting of gridcached at its default. The table of settings writes this file.
#
# Each one is also a flag and an environment variable: replica_count is --replica-count and
# GRIDCACHE_REPLICA_COUNT, bind_addr of the map resp is --resp-bind-addr and GRIDCACHE_RESP_BIND_ADDR.
# Flags win over variables, variables over the file. A null asks for the default.

# ----- Node

# The name of this node, different from that of every other member; keep it when the node restarts.
# Permitted: a name of 1 to 255 bytes without control characters.
# Default: <host name>-<port>.
local_node_id: null

# Where peers reach this node.
# Permitted: an address such as '10.0.0.1:7946' or '[::1]:7946'.
local_address: 127.0.0.1:7946

# The name that all members share; nodes with another name are turned away.
# Permitted: a name of 1 to 255 bytes without control characters.
cluster_name: gridcache

# Nodes to join the cluster by; the node's own address may be among them, so that all can share one
# list.
# Permitted: a list of up to 256 elements, each an address such as '10.0.0.1:7946' or '[::1]:7946'.
seed_addrs: []

# The failure domain of this node; copies of an entry are spread over as many zones as there are.
# Permitted: a name of at most 255 bytes without control characters.
zone: ""

# How large a share of the keys this node takes, compared with the other members.
# Permitted: an integer from 1 to 100.
weight: 1

# Permits listening where other machines connect, for peers that have to prove nothing (see network)
# and for clients of the Redis protocol, which never have to.
# Permitted: true or false.
insecure: false

# How many threads serve connections; 0 means one for each core.
# Permitted: an integer from 0 to 64.
io_threads: 0

# How long a node that is told to stop may take to leave; for half of it at most it hands over what
# it owns, and what is left is copied by the other owners.
# Permitted: a duration from 0 to 1h.
leave_timeout: 10s

# ----- Membership

# How often a node tells some others what it has learned.
# Permitted: a duration from 10ms to 1m.
gossip_interval: 200ms

# How often a node asks one other whether it is alive.
# Permitted: a duration from 20ms to 1m.
probe_interval: 1s

# How long a probe, with the help of other members, may take before its target is suspected.
# Permitted: a duration from 10ms to 1m.
failure_timeout: 1s

# How long a member may be silent without being declared dead; large clusters wait longer.
# Permitted: a duration from 20ms to 1h.
suspect_timeout: 1s500ms

# ----- Replication

# How many members hold each entry; the same for all members.
# Permitted: an integer from 1 to 8.
replica_count: 3

# How many points of the hash ring a member of weight 1 has; the same for all members.
# Permitted: an integer from 1 to 1024.
virtual_nodes: 256

# How many changes are gathered for a peer before they are sent.
# Permitted: an integer from 1 to 65536.
batch_threshold: 64

# How long a change waits at most for others before it is sent; one that comes after a pause is sent
# at once.
# Permitted: a duration from 1ms to 1s.
batch_window: 1ms

# How far the clock of a peer may be ahead before its changes are refused.
# Permitted: a duration from 1ms to 1h.
maximum_clock_offset: 500ms

# How many mebibytes of slots and hints each I/O thread sends in a second, and how many of slots it
# pulls from all other nodes together.
# Permitted: an integer from 1 to 65536.
hand_over_mb_per_sec: 64

# How many copies each I/O thread brings up to date in a second because a read found them behind; 0
# leaves all to the regular comparison.
# Permitted: an integer from 0 to 1000000.
read_repair_rate_limit_per_sec: 1000

# How many keys of other members the node keeps copies of, because it is asked for them again and
# again; 0 for none.
# Permitted: an integer from 0 to 1000000.
hot_cache_size: 0

# How long such a copy serves reads at most; usually its owner tells at once when the key has
# changed.
# Permitted: a duration from 1ms to 10s.
hot_read_cache_ttl: 1s

# ----- Operations

# How long entries live that are stored without a life time of their own; 0 means for ever.
# Permitted: 0 or a duration from 1ms to 3650d.
ttl: 0

# How many owners must hold a write in memory before the client is answered.
# Permitted: one of 'local', 'one', 'quorum' or 'all'.
write_concern: one

# How many owners must answer a read.
# Permitted: one of 'one', 'quorum' or 'all'.
read_level: one

# Whether the primary of a key answers reads of level one, so that they never lag behind a write
# through another node; any owner answers while it is unreachable, and the hot cache is off.
# Permitted: true or false.
read_from_primary: false

# How long a read may take before the client is told that it failed.
# Permitted: a duration from 1ms to 1m.
read_timeout: 500ms

# How long a write may wait for its copies before the client is told that it failed.
# Permitted: a duration from 1ms to 1m.
write_timeout: 1s

# ----- Failure detection

membership:
  # For which kind of network the membership settings are that are not set: one data centre, several
  # regions, one machine, or a data centre where failures must be found within about a second.
  # Permitted: one of 'lan', 'wan', 'local' or 'fast'.
  profile: lan

  # How long a member may take to answer a probe, however fast it usually is, before others are
  # asked to try.
  # Permitted: a duration from 1ms to 1m.
  min_probe_timeout: 100ms

  # How many others are asked to try when a member does not answer.
  # Permitted: an integer from 1 to 16.
  indirect_probes: 3

  # How many times suspect_timeout a member may be silent while nobody else confirms that it is.
  # Permitted: an integer from 1 to 16.
  unconfirmed_factor: 3

  # How long a suspected member has to answer when its machine refuses the connections of three
  # members.
  # Permitted: a duration from 10ms to 1m.
  refusal_timeout: 200ms

  # How many others a node tells what it has learned each time.
  # Permitted: an integer from 1 to 16.
  gossip_fanout: 3

  # How often a node tells one piece of news, as a multiple of the binary digits of the number of
  # members.
  # Permitted: an integer from 1 to 16.
  transmission_multiplier: 3

  # About how many members a node keeps news to tell; others learn the rest by comparing what they
  # see.
  # Permitted: an integer from 1 to 65536.
  max_rumors: 512

  # How large a message about members may grow by the news that is added to it.
  # Permitted: an integer from 512 to 65536.
  max_message_bytes: 1400

  # How often a node asks others for the difference when they see other members than it does.
  # Permitted: a duration from 10ms to 1h.
  comparison_interval: 1s

  # How soon the seeds are asked again when none has answered; the pauses grow.
  # Permitted: a duration from 10ms to 1h.
  join_retry_interval: 1s

  # How long a node waits for an answer of its seeds before it serves as the first member.
  # Permitted: a duration from 10ms to 1h.
  founder_grace: 3s

  # How soon dead members and missing seeds are looked for again; the pauses grow.
  # Permitted: a duration from 10ms to 1h.
  reconnect_interval: 2s

  # The longest pause in looking for dead members and missing seeds.
  # Permitted: a duration from 10ms to 1h.
  max_reconnect_interval: 10s

  # How long a dead member is remembered; afterwards only its address is contacted.
  # Permitted: a duration from 1s to 365d.
  dead_member_retention: 1d

  # How long a member that keeps failing has to be well before it comes back; the time doubles with
  # every failure.
  # Permitted: a duration from 100ms to 1d.
  hold_down: 30s

  # The longest time that such a member has to be well.
  # Permitted: a duration from 100ms to 1d.
  max_hold_down: 10m

  # How many members a node knows at most, dead ones included.
  # Permitted: an integer from 1 to 16384.
  max_members: 4096

# ----- Network

network:
  # What connects the nodes, the same for all members: tcp within a data centre, quic over ways that
  # are long or lose packets.
  # Permitted: one of 'tcp' or 'quic'.
  type: tcp

  # Where this node listens for peers, when that is not the address at which they reach it.
  # Permitted: an address such as '10.0.0.1:7946' or '[::1]:7946'.
  # Default: <local_address>.
  bind_addr: null

  # How long connecting to a peer may take.
  # Permitted: a duration from 10ms to 1m.
  timeout: 2s

  # How long the way to a peer and back is taken to be until it is measured, with quic; less than it
  # is costs a few repeated packets, more than it is costs time when packets are lost.
  # Permitted: a duration from 1ms to 2s.
  initial_round_trip: 20ms

  # How many connections of peers one address may have; several nodes may share one, and each has
  # one more than it has threads.
  # Permitted: an integer from 8 to 1000000.
  max_connections_per_address: 1024

  # A file with a secret that all members know, of 32 characters or more; of several, one in each
  # line, a peer may know any, and the first is the one that this node shows.
  # Permitted: a path, from the folder in which gridcached is started.
  secret_file: ""

  tls:
    # The authorities that must have signed the certificates of peers, in PEM.
    # Permitted: a path, from the folder in which gridcached is started.
    ca_file: ""

    # This node's certificate, in PEM, for the URI gridcache://CLUSTER/NODE.
    # Permitted: a path, from the folder in which gridcached is started.
    certificate_file: ""

    # The key of the certificate, in PEM and without a passphrase.
    # Permitted: a path, from the folder in which gridcached is started.
    key_file: ""

# ----- Storage

storage:
  # How much memory entries and their index may take, in units of 1,048,576 bytes, before unused
  # entries are evicted.
  # Permitted: an integer from 1 to 134217728.
  max_memory_mb: 1024

  # Into how many parts the memory is divided, each with a lock of its own.
  # Permitted: a power of two from 1 to 16384.
  # Default: <64, or fewer so that the largest value fits into one>.
  shard_count: null

  # The largest value, in units of 1,048,576 bytes, the same for all members; with its key it must
  # fit into three quarters of a shard.
  # Permitted: an integer from 1 to 512.
  max_value_mb: 16

  # Whether values are compressed when that saves an eighth.
  # Permitted: true or false.
  compression: true

  # Whether that includes values of 32 to 1023 bytes, with a dictionary that the node learns from
  # the first ones.
  # Permitted: true or false.
  compression_dictionary: false

  # From how many bytes on values are worth the try.
  # Permitted: an integer from 1 to 536870912.
  compression_threshold_bytes: 512

  # How long deletions are remembered while a member is missing that may not have heard of them.
  # Permitted: a duration from 30s to 30d.
  tombstone_grace: 1d

# ----- Log

log:
  # The least important messages that are written.
  # Permitted: one of 'debug', 'info', 'warn' or 'error'.
  level: info

  # How messages are written: for people or for programs.
  # Permitted: one of 'text' or 'json'.
  format: text

# ----- Redis protocol

resp:
  # Where clients of the Redis protocol connect; off serves none, port 0 picks a free one.
  # Permitted: 'off' or an address such as '10.0.0.1:7946' or '[::1]:7946'.
  bind_addr: 127.0.0.1:6379

  # Where clients of memcached connect; off serves none, port 0 picks a free one.
  # Permitted: 'off' or an address such as '10.0.0.1:7946' or '[::1]:7946'.
  memcached_addr: off

  # How many clients may be connected, as far as the limit of open files permits; further ones are
  # turned away.
  # Permitted: an integer from 1 to 1000000.
  max_clients: 10000

  # How many mebibytes of unread replies and messages, and of requests behind them, are buffered for
  # one client of either protocol; a client that exceeds this and does not read is closed.
  # Permitted: an integer from 1 to 65536.
  max_backlog_mb: 256

  # A file with a line for each user, as in the access control lists of Redis; then clients have to
  # authenticate.
  # Permitted: a path, from the folder in which gridcached is started.
  users_file: ""

  # How long values live that are stored without an expiry after SELECT; the others live as long as
  # ttl says.
  # Permitted: a list of up to 15 elements, each a number from 1 to 15 and a duration, such as
  # '1:10m', or 0 for none.
  key_space_ttls: []

  # How much of this node's memory the values of a key space may take before its own are evicted;
  # give all nodes the same.
  # Permitted: a list of up to 16 elements, each a number from 0 to 15 and a size of 64KiB or more,
  # such as '1:100MiB'.
  key_space_limits: []

  # Which events of keys are published, as by notify-keyspace-events of Redis; give all nodes the
  # same.
  # Permitted: some of the letters KEAg$xenm, such as 'Ex'.
  key_events: ""

  # Whether clients of Redis Cluster are told which node owns which keys, so that they ask it at
  # once.
  # Permitted: true or false.
  cluster: false

  # Whether such a client gets MOVED, once for each change of owners, when it reads at a node that
  # does not own the key, so that it renews its list.
  # Permitted: true or false.
  cluster_redirect: false

  tls:
    # The certificate that clients are shown, in PEM, for the name by which they reach this node;
    # then they have to speak TLS 1.3.
    # Permitted: a path, from the folder in which gridcached is started.
    certificate_file: ""

    # The key of that certificate, in PEM and without a passphrase.
    # Permitted: a path, from the folder in which gridcached is started.
    key_file: ""

    # The authorities in PEM by one of which certificates of clients must be signed; without it,
    # clients need none.
    # Permitted: a path, from the folder in which gridcached is started.
    ca_file: ""

# ----- HTTP

http:
  # Where probes, metrics, the dashboard and gridctl are served; off serves none, port 0 picks a
  # free one.
  # Permitted: 'off' or an address such as '10.0.0.1:7946' or '[::1]:7946'.
  bind_addr: 127.0.0.1:7980

  # A file whose first line everybody has to show who asks for more than probes: 16 characters or
  # more.
  # Permitted: a path, from the folder in which gridcached is started.
  token_file: ""

  # Names by which this node may be asked when there is no token, so that no web page can ask under
  # a name of its own; '.example.org' stands for every name that ends so, and probes are answered in
  # any case.
  # Permitted: a list of up to 64 elements, each a host name without a port, such as
  # 'cache.example.org'.
  host_names: []

  # How long a node that is told to stop goes on as before once /readyz has turned to 503, so that
  # load balancers notice; a node without peers, or without this port, ends at once.
  # Permitted: a duration from 0 to 1m.
  drain_delay: 2s

  h3:
    # Where the same is served over HTTP/3, at a port of UDP; off serves none, port 0 picks a free
    # one.
    # Permitted: 'off' or an address such as '10.0.0.1:7946' or '[::1]:7946'.
    bind_addr: off

    # The certificate that clients of HTTP/3 are shown, in PEM, for the name by which they reach
    # this node.
    # Permitted: a path, from the folder in which gridcached is started.
    certificate_file: ""

    # The key of that certificate, in PEM and without a passphrase.
    # Permitted: a path, from the folder in which gridcached is started.
    key_file: ""

# ----- OpenTelemetry

otlp:
  # A collector of OpenTelemetry to send the metrics to, by HTTP with JSON, at the path /v1/metrics.
  # Permitted: a URL that begins with http:// or https://.
  endpoint: ""

  # How often they are sent; after a failure the pauses are shorter at first.
  # Permitted: a duration from 1s to 1h.
  interval: 1m

  # A file with lines such as 'Authorization: Bearer TOKEN', for a collector that wants to see them.
  # Permitted: a path, from the folder in which gridcached is started.
  headers_file: ""
