# One node has a loose cable: it is cut off for five seconds out of ten, long enough to be declared dead each
# time. Twice it rejoins immediately. Then it is held down until it has been stable for 30 seconds, so the
# others see three deaths instead of eighteen and keep their slots. Once the link is stable, the node rejoins
# permanently.
name: loose-plug
description: One node is cut off for five seconds, eighteen times.
nodes:
  count: 5
duration: 200s
settle: 60s
timeline:
  - {at: 10s, flap: {between: e, and: [a, b, c, d], down: 5s, up: 5s}}
  - {at: 189s, heal: true}
expect:
  verdicts: at most 4
  lost_keys: 0
  convergence: at most 45s
