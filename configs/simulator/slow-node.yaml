# One machine is overloaded: every event takes its process 2 ms longer. It replies late but stays alive, and
# the others read from other owners.
name: slow-node
description: A node that is slow for twenty seconds is not declared dead.
nodes:
  count: 4
duration: 40s
settle: 20s
workload:
  expiring_percent: 0
  delete_percent: 0
  conditional_percent: 0
  from: 5s
timeline:
  - {at: 10s, slow: b by 2ms for 20s}
expect:
  false_deaths: 0
  hit_ratio: at least 99%
  read_availability: at least 95%
  lost_keys: 0
