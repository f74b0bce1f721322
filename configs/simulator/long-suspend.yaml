# Two machines sleep for longer than tombstones are kept, while keys are deleted. Their monotonic clocks stop, so each
# wakes to a wall clock that has jumped. The operating system tells b why; c was stopped by a hypervisor, and has only its
# peers to go by. Both discard their old entries, and their near copies end. No deleted key is resurrected.
name: long-suspend
description: Machines sleep for longer than tombstones last; deleted keys stay deleted.
nodes:
  count: 5
duration: 110s
settle: 40s
config:
  replica_count: 3
  storage:
    tombstone_grace: 40s
workload:
  # Every key is written once, and some are deleted while the two sleep.
  operations_per_second: 60
  keys:
    count: 500
  fill: 8s
  write_percent: 0
  delete_percent: 10
  conditional_percent: 0
  expiring_percent: 0
  # No request tells the sleepers the time before their gossip does.
  until: 35s
timeline:
  - {at: 15s, suspend: b for 80s}
  - {at: 15s, suspend_vm: c for 85s}
  # A sleeping machine takes no packets, and its network is back a little after it.
  - {at: 15s, partition: [[a, d, e], [b], [c]]}
  - {at: 102s, heal: true}
expect:
  convergence: at most 20s
  lost_keys: 0
