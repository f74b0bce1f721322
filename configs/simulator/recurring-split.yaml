# The link between two machines and the rest fails repeatedly for ten seconds. No single node is at fault, so
# none is held down: each time, both sides keep serving and merge as soon as the link is back.
name: recurring-split
description: The same partition three times within two minutes.
nodes:
  count: 4
duration: 85s
settle: 40s
timeline:
  - {at: 10s, partition: [[a, b], [c, d]]}
  - {at: 20s, heal: true}
  - {at: 40s, partition: [[a, b], [c, d]]}
  - {at: 50s, heal: true}
  - {at: 70s, partition: [[a, b], [c, d]]}
  - {at: 80s, heal: true}
expect:
  lost_keys: 0
  convergence: at most 20s
