# One wall clock falls two seconds behind, four times the permitted offset. If the node went by it, it would refuse
# the writes of all others.
#
# It follows the time of the cluster instead, and clients notice nothing.
name: clock-behind
description: A clock falls behind by more than the permitted offset.
nodes:
  count: 5
duration: 40s
settle: 20s
workload:
  from: 3s
timeline:
  - {at: 15s, clock_step: b by -2s}
expect:
  deaths: 0
  lost_keys: 0
  write_availability: at least 99.9%
  lag_max: at most 1s
