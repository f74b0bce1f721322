# The configuration of gridcached.service. "gridcached --help-all" lists every setting.
#
# By default the node listens on loopback only. For a cluster, copy one node's /etc/gridcached/secret to the others, set
# local_address to the address at which they reach this node, and list the same seeds on all of them:
#
#     seed_addrs: [10.0.0.1:7946, 10.0.0.2:7946]

local_address: 127.0.0.1:7946

network:
  secret_file: /etc/gridcached/secret

# The memory limit is 1 GiB, or less if the unit has a MemoryMax=. To choose it:
#
#     storage:
#       max_memory_mb: 4GB

resp:
  bind_addr: 127.0.0.1:6379

http:
  bind_addr: 127.0.0.1:7980
