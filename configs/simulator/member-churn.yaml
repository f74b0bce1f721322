# A capped feed, a sliding window and a set hold 20 members each, while more than the largest value passes through
# them. The records of removed members must neither make a write fail nor outgrow the live members.
name: member-churn
description: Collections whose members come and go stay small.
nodes:
  count: 4
duration: 60s
settle: 30s
config:
  replica_count: 2
  storage: {max_value_mb: 1}
workload:
  from: 6s
  operations_per_second: 20
  collections:
    clients: 0
    transfer_clients: 0
    churn: {keys: 3, members: 20, member_size: 2KiB, pause: 70ms}
expect:
  deaths: 0
