# A node joins a filled cache, and its handoff is limited to 1 MiB/s. For seconds it owns keys that it does
# not hold: it must ask the former owners and never report such a key as missing.
name: slow-join
description: A new owner whose handoff takes seconds reports no false miss.
nodes:
  count: 4
  late: [d]
planes: 1
duration: 20s
settle: 35s
config:
  replica_count: 2
  handoff_mb_per_sec: 1
  storage: {compression: false}
workload:
  from: 6s
  fill: 2s
  operations_per_second: 600
  keys: {count: 1000}
  write_percent: 10
  write_concern: one
  read_level: one
  value_size: 4KiB to 24KiB
timeline:
  - {at: 12s, restart: d}
expect:
  lost_keys: 0
