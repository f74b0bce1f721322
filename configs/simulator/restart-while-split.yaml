# Two of five nodes crash and restart while the network is partitioned. When the long partition heals, most
# nodes have lost sight of most others; still, only one side may discard its data.
name: restart-while-split
description: Two nodes restart while a third is partitioned for a long time, and nothing is lost.
nodes:
  count: 5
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
  - {at: 15s, crash: [b, c]}
  - {at: 16s, partition: [[a, d], [e]]}
  - {at: 20s, restart: b}
  - {at: 21s, restart: c}
  - {at: 50s, heal: true}
expect:
  lost_keys: 0
