# The network splits in two. Each side declares the other dead and keeps accepting writes. When the partition
# heals they merge without a restart, and the last write of each key wins.
name: split-brain
description: Both sides of a partition declare each other dead, accept writes and merge.
nodes:
  count: 5
duration: 40s
settle: 30s
timeline:
  - at: 8s
    partition: [[a, b], [c, d, e]]
  - at: 28s
    heal: true
expect:
  # Every node is declared dead by the other side, although it is running.
  false_deaths: 5
  lost_keys: 0
  convergence: at most 20s
