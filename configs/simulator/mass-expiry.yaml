# All entries were loaded together with the same TTL, so they expire together. The database briefly takes the
# whole load, and the cache recovers by itself.
name: mass-expiry
description: All entries expire within two seconds.
nodes:
  count: 3
duration: 40s
settle: 15s
workload:
  operations_per_second: 200
  keys: {count: 400, distribution: zipf}
  from: 5s
  fill: 2s
  write_percent: 0
  delete_percent: 0
  conditional_percent: 0
  expiring_percent: 100
  ttl: 12s
  cache_aside: true
expect:
  hit_ratio: at least 80%
  database_load: at most 20%
  lost_keys: 0
  deaths: 0
