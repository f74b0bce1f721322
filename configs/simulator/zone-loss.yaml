# A whole zone loses power. Replicas are in different zones, so the other zones still have every entry.
name: zone-loss
description: One of three zones goes down at once and comes back empty.
nodes:
  count: 6
  zones: [north, south, west]
duration: 50s
settle: 20s
workload:
  expiring_percent: 0
  delete_percent: 0
  conditional_percent: 0
  from: 5s
  write_concern: quorum
timeline:
  - {at: 12s, crash: "zone:south"}
  - {at: 36s, restart: "zone:south"}
expect:
  lost_keys: 0
  deaths: 2
  hit_ratio: at least 99%
  read_availability: at least 90%
