# A rolling deploy: each node in turn leaves gracefully and comes back empty. It hands off its data before it
# exits, so the application's database sees no extra load.
name: rolling-deploy
description: Every node leaves and returns, one at a time, and no entry is lost.
nodes:
  count: 5
duration: 78s
settle: 20s
workload:
  expiring_percent: 0
  delete_percent: 0
  conditional_percent: 0
  from: 5s
timeline:
  - {at: 8s, leave: a}
  - {at: 13s, restart: a}
  - {at: 22s, leave: b}
  - {at: 27s, restart: b}
  - {at: 36s, leave: c}
  - {at: 41s, restart: c}
  - {at: 50s, leave: d}
  - {at: 55s, restart: d}
  - {at: 64s, leave: e}
  - {at: 69s, restart: e}
expect:
  hit_ratio: at least 99.9%
  write_availability: at least 98%
  lost_keys: 0
  deaths: 0
