# Most reads have a staleness bound while the links between members keep stalling, so writes wait in outboxes.
# An owner must refuse such a read rather than vouch for writes that have not reached it.
name: bounded-reads
description: Bounded-staleness reads miss no older write, however long replication stalls.
nodes:
  count: 4
duration: 40s
settle: 35s
workload:
  operations_per_second: 300
  keys: {count: 300}
  write_concern: local
  bounded_percent: 90
random_faults:
  every: 2s
  kinds: [one_way_partition, forget_connections, clog, loss]
