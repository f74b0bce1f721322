# A node is suspended and declared dead. The others overwrite and delete its keys, and evict those changes, because
# memory is full. When the node resumes, it must not go on serving what was replaced.
name: long-pause
description: A node misses changes that the others then evict.
nodes:
  count: 5
config:
  storage: {max_memory_mb: 2, max_value_mb: 1, compression: false}
duration: 60s
settle: 30s
workload:
  operations_per_second: 300
  keys: {count: 1500}
  value_size: 2KiB to 8KiB
  write_percent: 50
  delete_percent: 15
  expiring_percent: 0
timeline:
  - {at: 15s, pause: b for 40s}
expect:
  deaths: 1
