# A process is restarted repeatedly and crashes after three seconds each time. Twice it gets its slots back
# immediately. After that it is quarantined: it is a member but owns no slots until it has run for 30 seconds,
# so the others keep their data.
name: crash-loop
description: A node crashes three seconds after each restart, until the eighth succeeds.
nodes:
  count: 5
duration: 100s
settle: 50s
timeline:
  - {at: 10s, crash: b}
  - {at: 16s, restart: b}
  - {at: 19s, crash: b}
  - {at: 25s, restart: b}
  - {at: 28s, crash: b}
  - {at: 34s, restart: b}
  - {at: 37s, crash: b}
  - {at: 43s, restart: b}
  - {at: 46s, crash: b}
  - {at: 52s, restart: b}
  - {at: 55s, crash: b}
  - {at: 61s, restart: b}
  - {at: 64s, crash: b}
  - {at: 70s, restart: b}
  - {at: 73s, crash: b}
  - {at: 79s, restart: b}
expect:
  lost_keys: 0
  false_deaths: 0
  moved_slots: at most 150000
