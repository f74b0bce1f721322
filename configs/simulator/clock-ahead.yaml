# A wall clock is 40 minutes ahead for three seconds, as after a host or time server error. If the member
# stamped its writes with that time, the others would reject all its writes for 40 minutes.
#
# All nodes must continue unaffected, except that the member treats entries with a TTL as expired meanwhile.
name: clock-ahead
description: A clock is briefly far ahead.
nodes:
  count: 4
duration: 40s
settle: 20s
timeline:
  - {at: 15s, clock_step: b by 40m}
  - {at: 18s, clock_step: b by -40m}
expect:
  deaths: 0
  lost_keys: 0
  write_availability: at least 95%
  lag_max: at most 2s
