# Outboxes hold only five keys, so whatever an unreachable owner misses must be found by comparing slots.
name: small-outbox
description: Overflowing outboxes during partitions and pauses.
nodes:
  count: 5
config:
  replica_count: 2
outbox_keys: 5
duration: 60s
settle: 90s
random_faults:
  every: 6s
  kinds: [partition, one_way_partition, pause, loss]
