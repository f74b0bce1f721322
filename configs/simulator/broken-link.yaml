# Two nodes cannot reach each other, but all others reach both. No node is dead, so the placement stays, and
# traffic between the two is relayed through a third node.
name: broken-link
description: The link between two nodes is down; all other links work.
nodes:
  count: 5
config:
  replica_count: 2
duration: 40s
settle: 30s
timeline:
  - {at: 8s, one_way_partition: {from: a, to: [b]}}
  - {at: 8s, one_way_partition: {from: b, to: [a]}}
  - {at: 38s, heal: true}
expect:
  deaths: 0
  lost_keys: 0
  lag_p99: at most 2s
