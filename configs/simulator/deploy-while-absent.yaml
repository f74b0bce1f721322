# One member is cut off for longer than deletions are remembered, and meanwhile all the others are restarted. No process that runs has
# ever seen it: the new ones know by the history that they inherited that it has to give up what is old.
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
