# The data set is larger than the cache. The least used entries are evicted, popular ones stay, and no node
# mistakes an eviction for a loss.
name: memory-pressure
description: Three times as much data as memory.
nodes:
  count: 3
config:
  storage: {max_memory_mb: 2, max_value_mb: 1, compression: false}
duration: 40s
settle: 15s
workload:
  operations_per_second: 250
  keys: {count: 1000, distribution: zipf, skew: 1.1}
  value_size: [50% of 1KiB to 4KiB, 50% of 4KiB to 16KiB]
  write_percent: 20
  delete_percent: 0
  conditional_percent: 0
  expiring_percent: 0
  cache_aside: true
expect:
  hit_ratio: at least 50%
  deaths: 0
  repairs: at most 10
