# The nodes are a quarter busy. For three seconds the clients ask for thirty times as much, and later one node stalls.
# Clients wait meanwhile, and the rule `recovery` compares the service after each with that before.
name: request-burst
description: A burst far beyond the CPU capacity, and a stall, only slow the cluster down.
nodes:
  count: 4
  capacity: 6000
config:
  replica_count: 2
duration: 26s
settle: 20s
workload:
  clients: 160
  operations_per_second: 500
  schedule: [15000 from 10s, 500 from 13s]
  write_concern: one
  read_level: one
  from: 5s
timeline:
  - {at: 19s, pause: b for 300ms}
expect:
  false_deaths: 0
  read_availability: at least 100%
  write_availability: at least 100%
