# No faults: no node may be declared dead, and no connection may break.
name: healthy
description: Five nodes, no faults.
nodes:
  count: 5
duration: 30s
settle: 15s
expect:
  deaths: 0
  lost_keys: 0
  read_availability: at least 97%
  lag_p99: at most 100ms
  convergence: at most 2s
