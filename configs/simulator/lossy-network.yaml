# A bad network: 5% of the segments are lost and 0.05% arrive corrupted.
name: lossy-network
description: Packet loss, delay and corruption.
nodes:
  count: 5
network:
  delay_min: 1ms
  delay_mean: 4ms
  loss: 5%
  corruption: 0.05%
duration: 30s
settle: 45s
expect:
  lost_keys: 0
  read_availability: at least 90%
  write_availability: at least 90%
  lag_p50: at most 50ms
