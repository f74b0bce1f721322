# One wall clock steps back by 300 ms, and another runs fast for a while. Newer writes must still win, and
# nothing is rejected while the clocks are within `maximum_clock_offset` of one another.
name: clock-jump
description: One clock steps back and another runs fast.
nodes:
  count: 4
duration: 40s
settle: 20s
timeline:
  - {at: 10s, clock_step: b by -300ms}
  - {at: 14s, clock_drift: c by 1%}
  - {at: 30s, clock_drift: c by 0}
expect:
  deaths: 0
  lost_keys: 0
  write_availability: at least 95%
