# An autoscaler stops three of five nodes at the same moment, and each key has one replica. The three hand off to the two
# that stay, not to each other, so no key is lost.
name: scale-down
description: Three of five nodes leave together.
nodes:
  count: 5
config:
  replica_count: 1
duration: 30s
settle: 20s
workload:
  from: 3s
  keys: {count: 2000}
  write_percent: 50
  delete_percent: 0
  expiring_percent: 0
timeline:
  - {at: 20s, leave: [c, d, e]}
expect:
  deaths: 0
  lost_keys: 0
