# One node crashes just as another is partitioned. Both sides have lost a member, but when the long partition
# heals they must not both consider themselves the minority: one of them has to keep the old data.
name: lonely-survivor
description: One of three nodes crashes, another is partitioned for a long time, and nothing is lost.
nodes:
  count: 3
duration: 70s
settle: 30s
config:
  storage:
    tombstone_grace: 40s
workload:
  # Every key is written once, to all owners, before anything goes wrong.
  from: 5s
  fill: 4s
  write_concern: all
  write_percent: 0
  delete_percent: 0
  conditional_percent: 0
  expiring_percent: 0
timeline:
  - {at: 15s, crash: b}
  - {at: 15s, partition: [[a, b], [c]]}
  - {at: 50s, heal: true}
expect:
  lost_keys: 0
