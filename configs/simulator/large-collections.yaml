# Clients increment members of large hashes and sorted sets while one node joins and another leaves. Sending one
# collection whole keeps a thread busy for 40 ms at each end, so a cluster that does it for every change times out.
name: large-collections
description: Changes of large collections neither fail nor get lost during a join and a leave.
nodes:
  count: 5
  late: [e]
  throughput: 50MiB/s
duration: 24s
settle: 35s
config:
  replica_count: 2
workload:
  from: 6s
  operations_per_second: 50
  write_concern: one
  read_level: one
  collections:
    clients: 0
    transfer_clients: 0
    large: {keys: 6, size: 2MiB, clients: 32, pause: 80ms}
timeline:
  - {at: 11s, restart: e}
  - {at: 17s, leave: d}
expect:
  deaths: 0
