# One node receives from all others, but nothing it sends arrives. After the partition heals, it must be
# stable for 30 seconds before it rejoins, because a half-connected node would only flap.
name: one-way-partition
description: An asymmetric partition in which one node receives but cannot send.
nodes:
  count: 4
duration: 36s
settle: 60s
timeline:
  - at: 8s
    one_way_partition: {from: a, to: [b, c, d]}
  - at: 24s
    heal: true
expect:
  lost_keys: 0
  convergence: at most 45s
