# The cache is full, and only a key's primary sees its reads. It tells the other owners which keys are hot, so they keep
# their copies, and neither a rolling deploy nor a crash sends those keys to the application's database.
name: full-rollout
description: A full cluster keeps its hot keys through a rolling deploy and a crash.
nodes:
  count: 3
config:
  read_from_primary: true
  storage: {max_memory_mb: 2, max_value_mb: 1, compression: false}
duration: 100s
settle: 20s
workload:
  operations_per_second: 140
  keys: {count: 50000, distribution: hotspot, hot_part: 0.3%, hot_share: 70%}
  value_size: 4KiB
  write_percent: 0
  delete_percent: 0
  conditional_percent: 0
  expiring_percent: 0
  read_level: one
  cache_aside: true
timeline:
  - {at: 45s, leave: a}
  - {at: 50s, restart: a}
  - {at: 58s, leave: b}
  - {at: 63s, restart: b}
  - {at: 71s, leave: c}
  - {at: 76s, restart: c}
  - {at: 84s, crash: a}
  - {at: 94s, restart: a}
expect:
  # Three of ten reads are of cold keys, and nearly all of those miss in any case.
  fault_database_load: at most 31.5%
  fault_hit_ratio: at least 97%
