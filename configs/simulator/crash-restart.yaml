# Two nodes crash and lose their stores: one is down long enough to be declared dead, the other is not.
name: crash-restart
description: Crashes with loss of the store, and restarts under a new epoch.
nodes:
  count: 4
duration: 36s
settle: 20s
timeline:
  - at: 8s
    crash: b
  - at: 18s
    restart: b
  - at: 28s
    crash: c
  - at: 29s
    restart: c
expect:
  # b and, when its peers do not notice the restart first, c.
  deaths: 1 to 2
  false_deaths: 0
  lost_keys: 0
