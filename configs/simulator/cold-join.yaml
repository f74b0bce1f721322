# A fourth node joins a cluster under load. It fetches what it does not have yet from the others, so its cold
# cache causes no load spike on the database.
name: cold-join
description: A node that joins under load costs no hits.
nodes:
  count: 4
duration: 40s
settle: 20s
workload:
  operations_per_second: 300
  keys: {count: 500, distribution: zipf}
  from: 6s
  fill: 4s
  write_percent: 10
  delete_percent: 0
  conditional_percent: 0
  expiring_percent: 0
  cache_aside: true
timeline:
  - {at: 10ms, crash: d}
  - {at: 22s, restart: d}
expect:
  hit_ratio: at least 99%
  lost_keys: 0
