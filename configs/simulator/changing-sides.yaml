# During a long partition, one member of the majority moves to the minority side; the partition heals later.
# That one member is enough to preserve the deletes of its former side.
name: changing-sides
description: A member changes sides in a long partition; deleted keys stay deleted.
nodes:
  count: 5
duration: 100s
settle: 40s
config:
  storage:
    tombstone_grace: 40s
workload:
  # Every key is written once, and some are deleted.
  operations_per_second: 50
  from: 3s
  keys:
    count: 400
  fill: 8s
  write_percent: 0
  delete_percent: 15
  conditional_percent: 0
  expiring_percent: 0
timeline:
  - {at: 15s, partition: [[a, b, c], [d, e]]}
  - {at: 75s, partition: [[a, b], [c, d, e]]}
  - {at: 90s, heal: true}
