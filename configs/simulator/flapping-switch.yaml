# A switch restarts repeatedly and cuts off the node behind it for a second each time. TCP takes up to
# another second to retransmit. Both together are no longer than the suspicion timeout, so the node must not be
# declared dead and its slots must not move.
name: flapping-switch
description: One node is cut off for a second, six times.
nodes:
  count: 5
duration: 45s
settle: 20s
config:
  suspect_timeout: 2s
timeline:
  - {at: 10s, flap: {between: e, and: [a, b, c, d], down: 1s, up: 4s}}
  - {at: 39s, heal: true}
expect:
  deaths: 0
  lost_keys: 0
  hit_ratio: at least 75%
