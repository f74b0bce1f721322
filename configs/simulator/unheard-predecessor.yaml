# Two nodes have never been able to reach each other. When a third crashes, one of them becomes the owner of
# keys that only the other holds. It has not synced them, so it must not report them as missing.
name: unheard-predecessor
description: A new owner cannot reach the one node that has its keys.
nodes:
  count: 4
  start_interval: 5s
duration: 70s
settle: 30s
config:
  replica_count: 2
workload:
  # Every key is written once and only read afterwards.
  from: 22s
  fill: 4s
  operations_per_second: 100
  write_concern: all
  read_level: one
  write_percent: 0
  delete_percent: 0
  conditional_percent: 0
  expiring_percent: 0
timeline:
  - {at: 0s, one_way_partition: {from: a, to: [c]}}
  - {at: 0s, one_way_partition: {from: c, to: [a]}}
  - {at: 30s, crash: b}
  - {at: 69s, heal: true}
expect:
  hit_ratio: 100%
  lost_keys: 0
