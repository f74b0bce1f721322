# Clients change one key through several nodes in a row while memory is full, clocks are skewed, one node
# joins and another leaves. None of that is a fault: every reply must be one that a single sequential cache
# could give.
name: back-to-back
description: Changes of one key through different nodes keep their order, with full memory, a join and a leave.
nodes:
  count: 6
  late: [f]
  clock_spread: 400ms
duration: 25s
settle: 35s
config:
  replica_count: 2
  storage: {max_memory_mb: 2, max_value_mb: 1, shard_count: 1}
workload:
  from: 6s
  clients: 0
  value_size: 4KiB to 24KiB
  ttl: 200ms to 10s
  sequences: {clients: 6, keys: 2000, pause: 30ms, flush_every: 10s, list_every: 3s}
timeline:
  - {at: 15s, restart: f}
  - {at: 15s200ms, leave: b}
expect:
  deaths: 0
