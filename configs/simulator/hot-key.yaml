# For two of every ten seconds, 90% of the requests go to a single key.
name: hot-key
description: Bursts of requests for one key.
nodes:
  count: 4
duration: 40s
settle: 15s
workload:
  clients: 8
  operations_per_second: 300
  keys: {count: 300, distribution: zipf, skew: 1.1}
  bursts: {every: 10s, for: 2s, share: 90%, keys: 1}
  from: 5s
  write_percent: 5
  delete_percent: 0
  conditional_percent: 0
  expiring_percent: 0
  cache_aside: true
expect:
  read_availability: at least 99.9%
  write_availability: at least 99.9%
  lag_p99: at most 50ms
  deaths: 0
