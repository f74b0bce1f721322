# One member is partitioned for longer than tombstones are kept, and meanwhile all the others restart. No
# running process has ever seen it: the new ones know from their inherited lineage that it must discard its
# old entries.
name: deploy-while-absent
description: A rolling deploy during a long absence; deleted keys stay deleted.
nodes:
  count: 3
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
  - {at: 15s, partition: [[a, b], [c]]}
  - {at: 40s, leave: a}
  - {at: 46s, restart: a}
  - {at: 60s, leave: b}
  - {at: 66s, restart: b}
  - {at: 90s, heal: true}
