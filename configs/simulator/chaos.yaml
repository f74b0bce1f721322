# Every kind of fault, chosen by the seed, often several at a time.
name: chaos
description: Random partitions, crashes, pauses, leaves, clock steps and packet loss.
nodes:
  count: 5
duration: 60s
settle: 90s
random_faults:
  every: 5s
