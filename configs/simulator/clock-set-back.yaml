# c crashes, is partitioned from the others, has its clock set back by a minute and restarts, so its new epoch
# is earlier than the old one. When the partition heals, c learns of its previous process, which appears
# newer.
#
# It must rejoin and not be displaced by a process that no longer exists.
name: clock-set-back
description: A node restarts with its clock set back and rejoins later.
nodes:
  count: 5
duration: 80s
settle: 30s
timeline:
  - {at: 20s, crash: c}
  - {at: 21s, partition: [[a, b, d, e], [c]]}
  - {at: 22s, clock_step: c by -60s}
  - {at: 23s, restart: c}
  - {at: 45s, heal: true}
expect:
  deaths: at most 1
