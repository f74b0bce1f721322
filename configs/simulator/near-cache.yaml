# Nodes keep near copies while connections break and the owners are short of memory.
# A copy must end when its invalidation is lost, and when its owner evicts the entry.
name: near-cache
description: Near copies end with their entries, through lost invalidations and evictions.
nodes:
  count: 4
config:
  replica_count: 2
  near_cache_size: 1000
  storage: {max_memory_mb: 2, max_value_mb: 1, compression: false}
duration: 40s
settle: 35s
workload:
  operations_per_second: 400
  keys: {count: 3000, distribution: zipf, skew: 0.9}
  value_size: [90% of 1KiB, 10% of 32KiB]
  write_percent: 10
  delete_percent: 0
  conditional_percent: 0
  expiring_percent: 0
  cache_aside: true
random_faults:
  every: 3s
  kinds: [forget_connections, loss]
