# Each of three regions has a copy of every key, so reads stay in their region, also while a node joins and another leaves.
# The node that leaves has no clients. Then a whole region goes down, and the other two carry on.
name: three-regions
description: Reads stay in their region, and two regions outlast the loss of the third.
nodes:
  count: 8
  late: [g]
  zones: [europe, america, asia]
between_zones:
  pairs:
    - {zones: [europe, america], delay: 40ms}
    - {zones: [america, asia], delay: 55ms}
    - {zones: [europe, asia], delay: 75ms}
config:
  replica_count: 3
  membership: {profile: wan}
duration: 65s
settle: 30s
workload:
  clients: 7
  from: 10s
  fill: 4s
  keys: {count: 1000}
  write_percent: 10
  delete_percent: 0
  conditional_percent: 0
  expiring_percent: 0
  write_concern: one
  read_level: one
timeline:
  - {at: 18s, restart: g}
  - {at: 28s, leave: h}
  - {at: 42s, crash: "zone:asia"}
expect:
  cross_zone_reads: at most 1%
  deaths: 2
  false_deaths: 0
  hit_ratio: at least 99%
  read_availability: at least 99%
  write_availability: at least 99%
