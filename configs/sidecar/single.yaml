# A single node: a cache for applications on the same machine.
#
#     gridcached --config configs/sidecar/single.yaml
#     redis-cli -p 6379 set greeting hello

local_node_id: single
local_address: 127.0.0.1:7946

replica_count: 1
ttl: 1h

storage:
  max_memory_mb: 512
  max_value_mb: 4

resp:
  bind_addr: 127.0.0.1:6379
