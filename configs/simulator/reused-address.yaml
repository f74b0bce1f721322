# An orchestrator moves containers: two nodes go down, and each comes back with the other's address. Nodes are
# identified by name, not by address.
name: reused-address
description: Two nodes restart and swap addresses.
nodes:
  count: 4
duration: 40s
settle: 30s
timeline:
  - {at: 10s, exchange_addresses: b with c}
  - {at: 10s, crash: [b, c]}
  - {at: 14s, restart: [b, c]}
expect:
  write_availability: at least 85%
  convergence: at most 20s
