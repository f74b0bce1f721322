# Two members are partitioned for longer than tombstones are kept. When they return, the deletes they missed
# are no longer known, so they discard entries of that age and resync them from the others. No deleted key is
# resurrected.
name: long-absence
description: A partition outlasts the tombstones; deleted keys stay deleted.
nodes:
  count: 5
duration: 85s
settle: 40s
config:
  storage:
    tombstone_grace: 40s
workload:
  # Every key is written once, and some are deleted while the two are away.
  # What the two wrote meanwhile might be lost.
  operations_per_second: 100
  keys:
    count: 500
  fill: 8s
  write_percent: 0
  delete_percent: 10
  conditional_percent: 0
timeline:
  - at: 15s
    partition: [[a, b], [c, d, e]]
  - at: 80s
    heal: true
expect:
  convergence: at most 20s
  lost_keys: 0
